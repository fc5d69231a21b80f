/** Says whom a change of a bucket's policy affects, and what it opens to everyone. */

import type { ClientId } from "../../base/ids.ts";
import {
  anonymousStatements,
  type BucketPolicy,
  isPublic,
  publicPartOf,
  readBucketPolicy,
  usersNamedIn,
} from "../policy/bucket-policy.ts";
import type { Statement } from "../policy/decide.ts";

export interface BucketPolicyReach {
  /** Those that the old or the new policy names. */
  readonly users: readonly string[];
  readonly affectsAllKeys: boolean;
  /** Compares whole statements, so one that is rewritten to allow less also counts. */
  readonly becomesPublic: boolean;
  readonly public?: Readonly<Record<"reads" | "lists" | "writes", readonly string[]>>;
}

/**
 * Each text is a valid policy, or undefined for none. `isOtherwisePublic` says that an ACL or a published subfolder may
 * open files, which a removed `Deny` then uncovers.
 */
export function reachOfBucketPolicy(
  clientId: ClientId,
  bucket: string,
  texts: Readonly<Record<"before" | "after", string | undefined>>,
  isOtherwisePublic: boolean,
): BucketPolicyReach {
  const read = (text: string | undefined): BucketPolicy =>
    text === undefined ? { bucket, statements: [] } : readBucketPolicy(JSON.parse(text), bucket);
  const [before, after] = [read(texts.before), read(texts.after)];
  const statements = [...before.statements, ...after.statements];
  const isOpen = after.statements.some(isPublic);
  const { reads, lists, writes } = publicPartOf(after);
  const named = (keys: readonly string[]) => keys.map((key) => `${bucket}/${key}`);
  return {
    users: [...new Set(usersNamedIn({ bucket, statements }, clientId))].sort(),
    affectsAllKeys: statements.some(({ effect, principals }) => effect === "Deny" && principals.includes("*")),
    becomesPublic: hasMore("Allow", after, before) || ((isOpen || isOtherwisePublic) && hasMore("Deny", before, after)),
    ...(isOpen && { public: { reads: named(reads), lists: named(lists), writes: named(writes) } }),
  };
}

/** Whether `one` has a statement for anonymous callers that `other` lacks. */
function hasMore(effect: Statement["effect"], one: BucketPolicy, other: BucketPolicy): boolean {
  const meanings = (policy: BucketPolicy) =>
    new Set(anonymousStatements(policy).flatMap((each) => (each.effect === effect ? each.meaning?.() : [])));
  return !meanings(one).isSubsetOf(meanings(other));
}
