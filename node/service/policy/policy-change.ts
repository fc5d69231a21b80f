/** Turns a bucket policy into the change that stores it, and puts together the policy that is in effect. */

import { DepositoError } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import {
  entriesOf,
  maxListedPolicies,
  maxSubjectEntries,
  maxSubjectLength,
  type PolicySubject,
  readPolicyBuckets,
  readSubject,
  type SubjectEntries,
} from "../../catalog/folders/bucket-policies.ts";
import type { Folder } from "../../catalog/folders/folder.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { readKeyByPublicId } from "../../catalog/tables/access-keys.ts";
import type { PublicationChange } from "../../catalog/tables/publications.ts";
import { readClient, readLevel } from "../../catalog/tables/read-rows.ts";
import { type BucketPolicy, isPublic, publicPartOf, readBucketPolicy, usersNamedIn } from "./bucket-policy.ts";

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
  const removal = { reads: null, lists: null, policy: null, bucketPolicy: null };
  if (text === undefined) return removal;
  const policy = readBucketPolicy(JSON.parse(text), bucket);
  const change = { ...removal, ...changeOfPolicy(policy, text) };
  if (typeof change.bucketPolicy !== "string") return change;
  for (const name of usersNamedIn(policy, clientId)) {
    const user = readKeyByPublicId(view, name);
    if (user?.clientId !== clientId || user.isUser !== true)
      throw new DepositoError("invalid-body", `the Principal ${name} is not a user of this client: add the user first`);
  }
  checkPolicyLimit(view, clientId, `${bucket}/`, change);
  return change;
}

/** Checks that the bucket with this folder may get a `Folder.policy`. @throws {DepositoError} `limit-reached` */
export function checkPolicyLimit(view: CatalogView, clientId: ClientId, folder: string, change: PolicyChange): void {
  const client = readClient(view, clientId);
  const others = (client && readPolicyBuckets(view, client))?.listed.filter((each) => each !== folder) ?? [];
  if (others.length < maxListedPolicies) return;
  const refusal = indexRefusal(readLevel(view), folder, change, (subject) => readSubject(view, clientId, subject));
  if (refusal !== undefined) throw new DepositoError("limit-reached", refusal);
}

/** For the policies that name one user, which that user's principal holds. */
const maxNamingLength = 500_000;

/** Why the index of unlisted policies has no room for this one; undefined if it has. */
export function indexRefusal(
  level: number,
  folder: string,
  { bucketPolicy, byPolicy }: PolicyChange,
  entriesIn: (subject: PolicySubject) => SubjectEntries,
): string | undefined {
  const sumOf = (entries: SubjectEntries) => entries.values().reduce((sum, number) => sum + number, 0);
  for (const [subject, own] of entriesOf(folder, bucketPolicy ?? undefined, byPolicy === "writes")) {
    if (subject === "denials" && hasFeature(level, "widenedDenials")) continue;
    const before = entriesIn(subject);
    const after = new Map([...before, ...own]);
    if (subject.startsWith("user ") && sumOf(after) > Math.max(maxNamingLength, sumOf(before)))
      return `the bucket policies that name the ${subject} can have ${maxNamingLength} characters together: attach policies to users instead`;
    const fits = after.size <= maxSubjectEntries && [...after.keys()].join("").length <= maxSubjectLength;
    if (fits || after.size === before.size) continue;
    if (subject === "denials")
      return `below cluster level 11, bucket policies can have ${maxSubjectEntries} denials for everyone that differ in their actions or conditions, with ${maxSubjectLength} characters together: upgrade every node, and then run deposito node raise-level`;
    const what = subject === "public writes" ? "let everyone write" : `name the ${subject}`;
    return `${before.size} bucket policies ${what}, the limit: attach policies to users instead`;
  }
  return undefined;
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
