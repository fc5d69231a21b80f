/** Says whether a file or a folder exists, as far as the caller may know. For protocols that have real folders. */

import { bucketOf } from "../../catalog/folders/folder.ts";
import { isConfigured } from "../../catalog/folders/read-folders.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { CatalogReader, CatalogView, FileRecord } from "../../catalog/model/types.ts";
import { hasCurrentFiles } from "../../catalog/tables/folder-entries.ts";
import { fileRange } from "../../catalog/tables/keys.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import type { Grant } from "../request/grant.ts";

/** The file's record. Undefined if there is no such file, or the key may neither read nor list it. */
export function findFile(catalog: CatalogView, grant: Grant, name: FileName): FileRecord | undefined {
  const record = readFile(catalog, grant.clientId, name);
  if (record === undefined || grant.mayAlso("get", name)) return record;
  return grant.mayAlso("list", name, { isPrefix: false }) ? record : undefined;
}

/**
 * Whether the folder exists for this key. It does if it has a file or is a bucket, and the key may list at least a part
 * of it. The folders that the key's rights name always exist, as do their parents: a user with a right on `home/ana/`
 * must be able to store the first file there.
 */
export async function hasFolder(catalog: CatalogReader, grant: Grant, folder: string): Promise<boolean> {
  const { clientId } = grant;
  if (folder === "" || grant.folders.some((own) => own.startsWith(folder))) return true;
  if (grant.access.reach("list", folder) === "none") return false;
  if (bucketOf(folder) === folder && isConfigured(catalog, clientId, folder)) return true;
  const hasFiles = hasCurrentFiles(catalog, clientId, folder);
  return hasFiles ?? (await catalog.range({ ...fileRange(clientId, folder, undefined), limit: 1 })).length > 0;
}
