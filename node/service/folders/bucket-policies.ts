/** Turns a bucket policy into the change that stores it, and puts together the policy that is in effect. */

import { DepositoError } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import { maxBucketPolicies, readBucketsWithPolicy } from "../../catalog/folders/bucket-policies.ts";
import type { Folder } from "../../catalog/folders/folder.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { readKeyByPublicId } from "../../catalog/tables/access-keys.ts";
import type { PublicationChange } from "../../catalog/tables/publications.ts";
import { readClient, readLevel } from "../../catalog/tables/read-rows.ts";
import { storeActions } from "../policy/actions.ts";
import { type BucketPolicy, isPublic, publicPartOf, readBucketPolicy, usersNamedIn } from "../policy/bucket-policy.ts";

/** `bucketPolicy` is the bucket's `Folder.policy`. */
export type PolicyChange = PublicationChange & { readonly bucketPolicy?: string | null | undefined };

/**
 * A policy that only lets everyone read and list is stored as the publication that says the same. `text` is JSON
 * without repeated fields, or undefined to remove the policy. `bucket` has no `/`.
 * @throws {DepositoError} `invalid-body`, `limit-reached`
 */
export function policyChange(
  view: CatalogView,
  clientId: ClientId,
  bucket: string,
  text: string | undefined,
): PolicyChange {
  const level = readLevel(view);
  const isExact = hasFeature(level, "exactPolicies");
  const removal = { reads: null, lists: null, policy: null, ...(isExact && { bucketPolicy: null }) };
  if (text === undefined) return removal;
  const policy = readBucketPolicy(JSON.parse(text), bucket);
  const idle = policy.statements
    .filter(isPublic)
    .flatMap(({ named }) => named.filter((each) => storeActions.includes(each)));
  if (idle.length > 0 && !hasFeature(level, "idleActions"))
    throw new DepositoError(
      "invalid-body",
      `to allow ${idle[0]} to everyone needs feature level 9, and the cluster is at level ${level}: finish its upgrade, and run deposito node raise-level`,
    );
  const change = { ...removal, ...changeOfPolicy(policy, text) };
  if (typeof change.bucketPolicy !== "string") return change;
  if (!isExact)
    throw new DepositoError(
      "invalid-body",
      `a policy that does more than let everyone read and list needs feature level 6, and the cluster is at level ${level}: finish its upgrade, and run deposito node raise-level`,
    );
  for (const name of usersNamedIn(policy, clientId)) {
    const user = readKeyByPublicId(view, name);
    if (user?.clientId !== clientId || user.isUser !== true)
      throw new DepositoError("invalid-body", `the Principal ${name} is not a user of this client: add the user first`);
  }
  checkPolicyLimit(view, clientId, `${bucket}/`);
  return change;
}

/** Checks that the bucket with this folder may get a `Folder.policy`. @throws {DepositoError} `limit-reached` */
export function checkPolicyLimit(view: CatalogView, clientId: ClientId, folder: string): void {
  const client = readClient(view, clientId);
  const others = (client === undefined ? [] : readBucketsWithPolicy(view, client)).filter((each) => each !== folder);
  if (others.length >= maxBucketPolicies)
    throw new DepositoError(
      "limit-reached",
      `${maxBucketPolicies} buckets have a policy that does more than let everyone read and list, the limit: attach policies to users instead`,
    );
}

/** The fields that store a policy in a bucket that has none. */
export function changeOfPolicy(policy: BucketPolicy, text: string): PolicyChange {
  const { reads, lists, allowsWrites, isWholePolicy } = publicPartOf(policy);
  if (isWholePolicy) return { reads, lists, policy: text };
  const opened =
    policy.statements.some(isPublic) && ({ reads, lists, byPolicy: allowsWrites ? "writes" : "reads" } as const);
  return { ...opened, bucketPolicy: text };
}

/**
 * The bucket's own policy, with what it allowed to everyone replaced if the bucket has been published or unpublished
 * since. `published` is the policy that says what the publication does.
 */
export function policyInEffect(row: Folder | undefined, published: string | undefined): string | undefined {
  if (row?.policy === undefined) return published;
  if (row.publication?.byPolicy !== undefined) return row.policy;
  const document: { readonly Statement: unknown } = JSON.parse(row.policy);
  const { statements } = readBucketPolicy(document, row.prefix.slice(0, -1));
  if (published === undefined && !statements.some(isPublic)) return row.policy;
  const kept = [document.Statement].flat().filter((_, at) => !statements.slice(at, at + 1).some(isPublic));
  const Statement = [...kept, ...(published === undefined ? [] : [JSON.parse(published).Statement].flat())];
  return Statement.length === 0 ? undefined : JSON.stringify({ ...document, Statement });
}
