/** Lists the configured folders for a key, page by page. It reads only the buckets in which the key has a right. */

import { bucketOf, type Folder } from "../../catalog/folders/folder.ts";
import { folderPages } from "../../catalog/folders/read-folders.ts";
import type { CatalogReader } from "../../catalog/model/types.ts";
import type { Grant } from "../request/grant.ts";
import { searchFor } from "./pages.ts";

export interface FoldersQuery {
  /** Only the folders that contain this prefix or lie under it. */
  readonly folder?: string | undefined;
  /** Only the folders whose names contain this text, in any case. */
  readonly search?: string | undefined;
  readonly after?: string | undefined;
  /** Undefined for the whole list. */
  readonly limit?: number | undefined;
}

export interface FolderPage<Entry> {
  readonly entries: readonly Entry[];
  /** The folder of the last entry, if more follow. */
  readonly next: string | undefined;
}

/** `entryOf` decides what the key may see of a folder, and returns undefined to omit it. */
export async function listFolders<Entry>(
  catalog: CatalogReader,
  grant: Grant,
  { folder = "", search, after, limit }: FoldersQuery,
  entryOf: (row: Folder) => Entry | undefined,
): Promise<FolderPage<Entry>> {
  const buckets = grant.hasFullAccess ? [""] : grant.folders.map((prefix) => bucketOf(prefix) || prefix);
  // A folder that contains `folder` may be visible for the sake of a right in any other bucket.
  const prefixes = folder === "" ? buckets : [folder];
  const matches = searchFor(search);
  const entries: Entry[] = [];
  let last: string | undefined;
  for await (const rows of folderPages(catalog, grant.clientId, prefixes, after))
    for (const row of rows) {
      if (!matches(row.prefix)) continue;
      await grant.pacer?.next();
      const entry = entryOf(row);
      if (entry === undefined) continue;
      if (entries.length === limit) return { entries, next: last };
      entries.push(entry);
      last = row.prefix;
    }
  return { entries, next: undefined };
}
