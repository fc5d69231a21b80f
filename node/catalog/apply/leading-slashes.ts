/**
 * Keeps a bucket with `hasMinioKeys` free of keys that begin with `/`. S3 would list such a key, and a request for it
 * would read or delete another object. Only S3 drops the slashes, so the HTTP API could otherwise write one.
 */
import type { ClientId } from "../../base/ids.ts";
import { bucketOf } from "../folders/folder.ts";
import { readFolderRow } from "../folders/read-folders.ts";
import { refuse } from "../model/preconditions.ts";
import type { CatalogView, Outcome } from "../model/types.ts";

export function refuseLeadingSlash(
  view: CatalogView,
  { clientId, name }: { readonly clientId: ClientId; readonly name: string },
): Outcome | undefined {
  const bucket = bucketOf(name);
  if (name[bucket.length] !== "/" || readFolderRow(view, clientId, bucket)?.settings?.hasMinioKeys !== true)
    return undefined;
  return refuse(
    "invalid-name",
    `${bucket} has MinIO's keys, so S3 could not address ${name}: write a single / after the bucket's name`,
  );
}
