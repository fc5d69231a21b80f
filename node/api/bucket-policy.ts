/** Reads and changes a bucket's policy, for both APIs. */

import type { Folder } from "../catalog/folders/folder.ts";
import type { PublicName } from "../catalog/model/names.ts";
import type { PublicationSettings } from "../catalog/tables/publications.ts";
import { formatBucketPolicy } from "../s3-format/bucket/bucket-policy.ts";
import { type PolicyChange, policyInEffect } from "../service/policy/policy-change.ts";

/** The text of the policy in effect. A bucket that was published without a policy gets one that says the same. */
export function policyOfBucket(bucket: string, row: Folder | undefined): string | undefined {
  const publication = row?.publication;
  const published =
    publication && hasPolicy(publication) ? (publication.policy ?? formatBucketPolicy(bucket, publication)) : undefined;
  return policyInEffect(row, published);
}

export function hasPolicy({ reads, lists }: Partial<PublicationSettings> = {}): boolean {
  return reads !== undefined || lists !== undefined;
}

/** Publishes a bucket that has no public name yet under `ownName`. Undefined if there is nothing to change. */
export function withPublicName(
  row: Folder | undefined,
  change: PolicyChange,
  ownName: () => PublicName,
): PolicyChange | undefined {
  const isPublic = row?.publication !== undefined;
  const { bucketPolicy, ...settings } = change;
  const onlyRemoves = Object.values(settings).every((value) => value === null || value === undefined);
  if (!isPublic && onlyRemoves && bucketPolicy === undefined) return undefined;
  const name = ownName();
  return isPublic || onlyRemoves ? change : { ...change, name };
}
