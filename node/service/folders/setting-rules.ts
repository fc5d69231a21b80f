/** Who may change each setting of a bucket. */

import type { BucketChange, BucketSettings } from "../../catalog/folders/folder.ts";
import { foldersIn } from "../../catalog/folders/read-folders.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import type { Grant } from "../request/grant.ts";
import { refusalOf, requireConfigure, requireFullAccess } from "../request/permissions.ts";

/** @throws {DepositoError} `forbidden` */
type RequireRight = (grant: Grant, bucket: string, catalog: CatalogView) => void;

/** A request that lacks several rights is refused for the first in this order. */
const rules: Readonly<Record<keyof BucketSettings, RequireRight>> = {
  // It decides which names the uploads of other keys get, and so which policies apply to them and what is public.
  hasMinioKeys: (grant, bucket) =>
    requireConfigure(grant, bucket, "change how a bucket treats keys", "s3:PutBucketPolicy"),
  idleUploadsMs: (grant, bucket) =>
    requireConfigure(grant, bucket, "change when idle uploads are aborted", "s3:PutLifecycleConfiguration"),
  // Whoever may configure a bucket is usually the one whom its quota limits.
  quotaBytes: (grant) => requireFullAccess(grant, "change a bucket's quota"),
  tags: requireBucketWrite,
  cors: requireBucketWrite,
  subscriptions: requireBucketWrite,
  // To suspend versioning that was never enabled is a setting, but whoever may enable it may do that too.
  isSuspended(grant, bucket) {
    if (!grant.may("configure", bucket)) requireBucketWrite(grant, bucket);
  },
  ownership: requirePublicAccessChange,
  blocks: requirePublicAccessChange,
};

/** @throws {DepositoError} `forbidden` */
export function requireSettingRights(catalog: CatalogView, grant: Grant, bucket: string, change: BucketChange): void {
  for (const [name, requireRight] of Object.entries(rules))
    if (change[name as keyof BucketChange] !== undefined) requireRight(grant, bucket, catalog);
}

/** @throws {DepositoError} `forbidden` */
export function requireBucketWrite(grant: Grant, bucket: string): void {
  if (!grant.may("bucket", bucket)) throw refusalOf(grant, "bucket", bucket, "not change the settings of this bucket");
}

function requirePublicAccessChange(grant: Grant, bucket: string, catalog: CatalogView): void {
  requireBucketWrite(grant, bucket);
  const isPublished = foldersIn(catalog, grant.clientId, bucket).some(({ publication }) => publication);
  // A block also guards against later publishing. Until then, one preset has an exception.
  if (isPublished || !grant.may("change-unused-blocks", bucket))
    requireConfigure(grant, bucket, "change what is public");
}
