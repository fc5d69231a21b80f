import { list } from "../read/list.ts";
import type { Grant } from "../request/grant.ts";
import { listS3Versions, type S3VersionsCursor, type S3VersionsPage } from "../versions/s3-list.ts";
import type { FolderOptions } from "./options.ts";

/** Whether S3 lists no object, version or delete marker in the bucket. The undo history and an empty marker file do not count. */
export async function isBucketEmpty(
  { replication: { catalog }, ticks }: FolderOptions,
  grant: Grant,
  bucket: string,
): Promise<boolean> {
  const scope = { grant, prefix: bucket, delimiter: undefined };
  const { records } = await list(catalog, ticks, { ...scope, after: undefined, limit: 2 });
  if (records.some(({ name, blob }) => name !== bucket || blob.sizeBytes > 0)) return false;
  let after: S3VersionsCursor | undefined = { name: bucket };
  while (after !== undefined) {
    const page: S3VersionsPage = await listS3Versions({ catalog, ticks }, { ...scope, after, limit: 1 });
    if (page.items.length > 0) return false;
    after = page.next;
  }
  return true;
}
