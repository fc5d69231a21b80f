import { DepositoError } from "../../base/errors.ts";
import { foldersIn } from "../../catalog/folders/lookup.ts";
import { refusalError } from "../../catalog/refusal-error.ts";
import { requireWhole } from "../allowed.ts";
import type { Grant } from "../grant.ts";
import { type AskedSetting, orderOnce, orderSetting } from "../order-once.ts";
import { deleteMarkedBucket, isReleased, wroteAtLevel3 } from "../released/buckets.ts";
import { isEmpty } from "./bucket-contents.ts";
import type { FolderOptions } from "./options.ts";

export interface BucketDeletion extends AskedSetting {
  /** Removes what else goes with the bucket, once it was found empty. */
  readonly whenEmpty?: (() => Promise<void>) | undefined;
}

/** Each further one needs a file or a setting that came during the one before, and left the bucket empty. */
const mostAttempts = 8;

/** False: it is not empty. See `catalog/folders/decide-folders.ts` for the two commands. */
export async function deleteBucket(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  { whenEmpty, ...asked }: BucketDeletion,
): Promise<boolean> {
  const { replication, clock } = options;
  const { catalog } = replication;
  const { clientId } = grant;
  const mayGo = async () => {
    if (!(await isEmpty(options, grant, bucket))) return false;
    if (!isReleased(options)) requireRights(options, grant, bucket);
    return true;
  };
  // The bucket of this name is another one than an earlier attempt of the request has deleted.
  if (asked.commands?.former(catalog)?.type === "done") return true;
  if (!(await mayGo())) return false;
  // Where the level is raised during the request, the removal of the marker file may use up its id.
  const once = isReleased(options) ? { hasLeft: asked.hasLeft } : asked;
  if (await wroteAtLevel3(options, () => deleteMarkedBucket(options, grant, bucket, { ...asked, whenEmpty })))
    return true;
  for (let attempt = 1; attempt <= mostAttempts; attempt++) {
    const command = { type: "delete-bucket", clientId, folder: bucket, at: clock.wallMs() } as const;
    await orderSetting(replication, command, { hasLeft: asked.hasLeft }, grant);
    const emptyAt = replication.applied;
    if (!(await mayGo())) return false;
    await whenEmpty?.();
    const outcome = await orderOnce(replication, { ...command, emptyAt }, once, grant);
    if (outcome.type !== "refused") return true;
    if (outcome.code !== "precondition-failed") throw refusalError(outcome);
  }
  throw new DepositoError("no-quorum", "other requests change this bucket all the time: ask again");
}

/** A limited key does not get around its limits by deleting a bucket and creating it again. */
function requireRights({ replication }: FolderOptions, grant: Grant, bucket: string): void {
  const folders = foldersIn(replication.catalog, grant.clientId, bucket);
  if (folders.some(({ rules, publication }) => rules !== undefined || publication !== undefined))
    requireWhole(grant, "delete a bucket that has rules or is published");
}
