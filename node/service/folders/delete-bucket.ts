/**
 * Deletes an empty bucket with its links. This takes two `delete-bucket` commands with an emptiness scan between them; the second is
 * refused if the bucket changed during the scan. See `catalog/apply/decide-folders.ts` for the commands.
 */

import { DepositoError } from "../../base/errors.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { foldersIn } from "../../catalog/folders/read-folders.ts";
import { sizeOf } from "../../catalog/model/seal.ts";
import { refuseGuardedTrash } from "../access/lasting-denials.ts";
import { endLinksUnder } from "../access/links/link-reach.ts";
import { uploadsTo } from "../multipart/find-uploads.ts";
import { list } from "../read/list.ts";
import type { Grant } from "../request/grant.ts";
import { requireConfigure, requireFullAccess } from "../request/permissions.ts";
import { proposeOnce, proposeSetting } from "../request/propose-once.ts";
import { listS3Versions, type S3VersionsCursor, type S3VersionsPage } from "../versions/s3-list.ts";
import type { DeleteBucketContext, FolderOptions } from "./options.ts";

/** A retry is needed only if a file or setting arrived during the previous attempt and the bucket is still empty. */
const maxAttempts = 8;

/** Returns false if the bucket is not empty. */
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
    // Files count even if the key may not list them.
    if (!(await isBucketEmpty(options, grant.ofClient(), bucket))) return false;
    requireDeletionRights(options, grant, bucket);
    if (!grant.hasFullAccess) await requireOnlyOwnUploads(options, grant, bucket);
    await refuseGuardedTrash(catalog, grant, bucket);
    return true;
  };
  // An earlier attempt of this request deleted the bucket, so any bucket with this name is a new one.
  if (context.idempotency?.storedResponse(catalog)?.type === "done") return true;
  if (!(await mayDelete())) return false;
  for (let attempt = 1; attempt <= maxAttempts; attempt++) {
    const command = { type: "delete-bucket", clientId, folder: bucket, at: clock.wallMs() } as const;
    await proposeSetting(replication, command, { isAborted: context.isAborted }, grant);
    const emptyAt = replication.applied;
    if (!(await mayDelete())) return false;
    await whenEmpty?.();
    // First, so that no link survives a crash between the two. A new link cancels the deletion.
    await endLinksUnder(options, grant, bucket);
    const outcome = await proposeOnce(replication, { ...command, emptyAt }, context, grant);
    if (outcome.type !== "refused") return true;
    if (outcome.code !== "precondition-failed") throw refusalError(outcome);
  }
  throw new DepositoError("no-quorum", "concurrent requests keep changing this bucket; retry the request");
}

/** Stops a restricted key from bypassing its limits by deleting a bucket and creating it again. */
export function requireDeletionRights({ replication }: FolderOptions, grant: Grant, bucket: string): void {
  const folders = foldersIn(replication.catalog, grant.clientId, bucket);
  if (folders.some(({ rules, publication, policy }) => (rules ?? publication ?? policy) !== undefined))
    requireConfigure(grant, bucket, "delete a bucket that has rules or a policy, or is published");
  if (folders.some(({ settings }) => settings?.quotaBytes !== undefined))
    requireFullAccess(grant, "delete a bucket that has a quota");
}

/** A restricted key can abort only its own uploads, and the completion of another would bring the bucket back. */
async function requireOnlyOwnUploads({ replication }: FolderOptions, grant: Grant, bucket: string): Promise<void> {
  for await (const upload of uploadsTo(replication.catalog, grant.clientId, bucket))
    if (!grant.covers(upload.name))
      requireFullAccess(grant, "delete a bucket in which another key has an unfinished upload");
}

/** Whether S3 lists no object, version or delete marker in the bucket. The undo history and an empty marker file do not count. */
async function isBucketEmpty(
  { replication: { catalog }, ticks }: FolderOptions,
  grant: Grant,
  bucket: string,
): Promise<boolean> {
  const scope = { grant, prefix: bucket, delimiter: undefined };
  const { records } = await list(catalog, ticks, { ...scope, after: undefined, limit: 2 });
  if (records.some(({ name, blob }) => name !== bucket || sizeOf({ blob }) > 0)) return false;
  let after: S3VersionsCursor | undefined = { name: bucket };
  while (after !== undefined) {
    const page: S3VersionsPage = await listS3Versions({ catalog, ticks }, { ...scope, after, limit: 1 });
    if (page.items.length > 0) return false;
    after = page.next;
  }
  return true;
}
