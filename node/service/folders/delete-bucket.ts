import { DepositoError } from "../../base/errors.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { foldersIn } from "../../catalog/folders/read-folders.ts";
import { list } from "../read/list.ts";
import type { Grant } from "../request/grant.ts";
import { requireFullAccess } from "../request/permissions.ts";
import { proposeOnce, proposeSetting } from "../request/propose-once.ts";
import { listS3Versions, type S3VersionsCursor, type S3VersionsPage } from "../versions/s3-list.ts";
import { deleteMarkedBucket, isLegacyLevel, tryLegacyWrite } from "./legacy-buckets.ts";
import type { DeleteBucketContext, FolderOptions } from "./options.ts";

/** Each further one needs a file or a setting that came during the one before, and left the bucket empty. */
const maxAttempts = 8;

/** False: it is not empty. See `catalog/apply/decide-folders.ts` for the two commands. */
export async function deleteBucket(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  { whenEmpty, ...context }: DeleteBucketContext,
): Promise<boolean> {
  const { replication, clock } = options;
  const { catalog } = replication;
  const { clientId } = grant;
  const mayDelete = async () => {
    if (!(await isBucketEmpty(options, grant, bucket))) return false;
    if (!isLegacyLevel(options)) requireRights(options, grant, bucket);
    return true;
  };
  // The bucket of this name is another one than an earlier attempt of the request has deleted.
  if (context.idempotency?.storedResponse(catalog)?.type === "done") return true;
  if (!(await mayDelete())) return false;
  // Where the level is raised during the request, the removal of the marker file may use up its id.
  const deleteContext = isLegacyLevel(options) ? { isAborted: context.isAborted } : context;
  if (await tryLegacyWrite(options, () => deleteMarkedBucket(options, grant, bucket, { ...context, whenEmpty })))
    return true;
  for (let attempt = 1; attempt <= maxAttempts; attempt++) {
    const command = { type: "delete-bucket", clientId, folder: bucket, at: clock.wallMs() } as const;
    await proposeSetting(replication, command, { isAborted: context.isAborted }, grant);
    const emptyAt = replication.applied;
    if (!(await mayDelete())) return false;
    await whenEmpty?.();
    const outcome = await proposeOnce(replication, { ...command, emptyAt }, deleteContext, grant);
    if (outcome.type !== "refused") return true;
    if (outcome.code !== "precondition-failed") throw refusalError(outcome);
  }
  throw new DepositoError("no-quorum", "other requests change this bucket all the time: ask again");
}

/** A limited key does not get around its limits by deleting a bucket and creating it again. */
function requireRights({ replication }: FolderOptions, grant: Grant, bucket: string): void {
  const folders = foldersIn(replication.catalog, grant.clientId, bucket);
  if (folders.some(({ rules, publication }) => rules !== undefined || publication !== undefined))
    requireFullAccess(grant, "delete a bucket that has rules or is published");
}

/** Whether S3 lists no object, version or delete marker in the bucket. The undo history and an empty marker file do not count. */
async function isBucketEmpty(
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
