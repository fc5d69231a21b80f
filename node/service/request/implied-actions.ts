/**
 * A request can have the effect of an action that it does not name: a deposit creates a missing bucket, for example.
 * A `Deny` of such an implied action refuses the request. No `Allow` is needed, because programs work with policies that
 * name only the request's own action.
 */

import { DepositoError } from "../../base/errors.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { isConfigured, rulesOf } from "../../catalog/folders/read-folders.ts";
import { type FileName, isHidden, originalName } from "../../catalog/model/names.ts";
import type { CatalogView, FileRecord } from "../../catalog/model/types.ts";
import { matchingRules } from "../../catalog/tables/filtered-rules.ts";
import { fileRange } from "../../catalog/tables/keys.ts";
import type { FileRules } from "../../catalog/tables/rules.ts";
import { restorableMsOf } from "../../catalog/tables/rules.ts";
import type { ServiceOptions } from "../options.ts";
import type { Details } from "../policy/access.ts";
import type { S3Action } from "../policy/actions.ts";
import type { Grant } from "./grant.ts";
import { GuestRefusal } from "./link-deposits.ts";

type Options = Pick<ServiceOptions, "replication">;

const createBucket = "s3:CreateBucket";
const deleteVersion = "s3:DeleteObjectVersion";

/** `effect` says what the request would do, such as "create the bucket photos/". @throws {DepositoError} `forbidden` */
export function refuseIfDenied(grant: Grant, action: S3Action, name: string, effect: string, details?: Details): void {
  const denial = grant.access.denial(action, name, details);
  if (denial !== undefined)
    throw new DepositoError(
      "forbidden",
      `this request would ${effect}, and ${denial.source} denies ${action}: ask the owner to do that`,
    );
}

/**
 * Refuses a new file or setting at `name` if it would create its bucket, and the key is a link or is denied
 * `s3:CreateBucket`.
 * @throws {DepositoError} `forbidden`
 */
export async function checkNewBucket({ replication }: Options, grant: Grant, name: string): Promise<void> {
  if (!risksDeniedBucket({ replication }, grant, name)) return;
  const bucket = bucketOf(name);
  // Another node may just have created the bucket.
  await replication.barrier();
  const files = await replication.catalog.range({ ...fileRange(grant.clientId, bucket, undefined), limit: 1 });
  if (files.length > 0 || isConfigured(replication.catalog, grant.clientId, bucket)) return;
  if (grant.isGuest) throw new GuestRefusal("this link's folder has been deleted: ask for another link");
  refuseIfDenied(grant, createBucket, bucket, `create the bucket ${bucket}`);
}

/**
 * Whether `checkNewBucket` has anything to look up. This test is synchronous, so a caller can avoid a needless `await`.
 */
export function risksDeniedBucket({ replication }: Options, grant: Grant, name: string): boolean {
  const bucket = (grant.hasDocuments || grant.canChange) && !isHidden(name) ? bucketOf(name) : "";
  if (bucket === "") return false;
  return !grant.access.relyOn(
    () =>
      (!grant.isGuest && grant.access.denial(createBucket, bucket) === undefined) ||
      isConfigured(replication.catalog, grant.clientId, bucket),
  );
}

/**
 * Whether a move that leaves no version behind would evade a `Deny` of `s3:DeleteObjectVersion`. For example, a key
 * could move a file from a folder with a 30-day trash to a folder without one, and delete the file there for good. So
 * the new name needs a trash that lasts as long, no filtered rule that expires the version, and the same `Deny`.
 */
export function losesGuardedTrash(catalog: CatalogView, grant: Grant, file: FileRecord, newName: FileName): boolean {
  const name = originalName(file.name) ?? file.name;
  if (grant.access.denial(deleteVersion, name) === undefined) return false;
  const before = rulesOf(catalog, { clientId: file.clientId, name });
  const after = rulesOf(catalog, { clientId: file.clientId, name: newName });
  const isAsSafe =
    restorableMsOf(after) >= restorableMsOf(before) &&
    (after.s3Versions !== "enabled" || matchingRules(after.filtered, "versions", file).length === 0) &&
    grant.access.denial(deleteVersion, newName) !== undefined;
  return restorableMsOf(before) > 0 && !isAsSafe;
}

/** @throws {DepositoError} `forbidden` if the move `losesGuardedTrash` */
export function checkMoveFromTrash(catalog: CatalogView, grant: Grant, file: FileRecord, newName: FileName): void {
  if (losesGuardedTrash(catalog, grant, file, newName))
    refuseIfDenied(grant, deleteVersion, file.name, `move ${file.name} to where it can be deleted for good sooner`);
}

/**
 * A shorter trash deletes versions, so a key that is denied `s3:DeleteObjectVersion` may not shorten one. `before` and
 * `after` are the rules in force for the folder.
 * @throws {DepositoError} `forbidden`
 */
export function checkTrashPeriod(grant: Grant, folder: string, before: FileRules, after: FileRules): void {
  if (restorableMsOf(after) < restorableMsOf(before))
    refuseIfDenied(grant, deleteVersion, folder, `shorten the trash of ${folder || "all files"}`, { isPrefix: true });
}

/**
 * Refuses a move, copy or revert that takes tags from a name where the key is denied reading them to a name where it is
 * not.
 * @throws {DepositoError} `forbidden`
 */
export function checkCarriedTags(grant: Grant, source: FileRecord, newName: FileName): void {
  if (Object.keys(source.attributes?.tags ?? {}).length === 0) return;
  if (grant.access.peek(() => grant.access.denial("s3:GetObjectTagging", newName)) !== undefined) return;
  const name = originalName(source.name) ?? source.name;
  const effect = `reveal the tags of ${name} at ${newName}`;
  refuseIfDenied(grant, "s3:GetObjectTagging", name, effect);
  if (name !== source.name) refuseIfDenied(grant, "s3:GetObjectVersionTagging", name, effect);
}
