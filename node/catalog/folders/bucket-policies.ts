/**
 * Indexes the buckets that have a `Folder.policy`. A request for one bucket reads that bucket's row. But a key's
 * folders, and a listing across buckets, depend on other buckets' policies, and must not take a scan.
 *
 * A client's first 100 such buckets are *listed* in one row, and a question across buckets reads their policies. From
 * level 10, further ones are only counted there, and enter these rows:
 *
 *   subject         entries                                                     the number with each
 *   a user          the buckets whose policy names that user                    the policy's length
 *   public writes   the buckets whose policy lets everyone write                1
 *   denials         the statements that deny to everyone, without resources     how many statements it stands for
 *
 * For example, `shop` is the 101st bucket with a policy. The policy has 300 characters, allows the user ana to read, and
 * denies `s3:*` to everyone over plain HTTP. The bucket enters:
 *
 *   user ana        shop/                                                       300
 *   denials         Deny s3:* on any name, if aws:SecureTransport is false      1
 *
 * Ana's requests find `shop` in her row. A listing of all buckets tests the one denial: over HTTPS the listing is whole,
 * and over HTTP it checks each name against the policy of that name's bucket. A second bucket with the same `Deny` only
 * raises the 1 to 2.
 *
 * The service limits the first two rows. From level 11, `denials` limits itself and refuses no policy: a statement that
 * does not fit is counted under a wider one (`formsOf`). An entry only says what *may* be denied somewhere, so a wider
 * one can mark a listing as partial, but never allows or hides a name.
 */

import type { ClientId, LogIndex } from "../../base/ids.ts";
import { DecodeCache } from "../codec/decode-cache.ts";
import { decodeFields, encodeFields, fieldsOf, integerOf, listOf, textOf } from "../codec/fields.ts";
import { hasFeature } from "../model/level.ts";
import { maxPolicyBytes } from "../model/limits.ts";
import { maxNameBytes } from "../model/names.ts";
import type { CatalogView, ClientRecord } from "../model/types.ts";
import type { Draft } from "../tables/draft.ts";
import { bucketPoliciesKey, policySubjectKey } from "../tables/keys.ts";
import type { Folder } from "./folder.ts";

export const maxListedPolicies = 100;
/**
 * The limits of a subject's row, because one request may compile all of the row's entries. `formIn` applies the limits
 * to `denials` in the log, so they must never change.
 */
export const maxSubjectEntries = 500;
export const maxSubjectLength = 100_000;
/**
 * The `Sid` that a wider form (`formsOf`) gets if the original statement tests a claim of a person's token (`jwt:`).
 */
export const onClaimsSid = "OnClaims";

/** The row of a client's buckets with a policy. It decodes to a new object whenever one of their policies has changed. */
export interface PolicyBuckets {
  /** The log index of the latest change to one of the policies. */
  readonly changedBy: number;
  /** The buckets' folders. */
  readonly listed: readonly string[];
  readonly unlistedCount: number;
}

export type PolicySubject = `user ${string}` | "public writes" | "denials";

/** Each text with the sum of the numbers that buckets have entered for it. */
export type SubjectEntries = ReadonlyMap<string, number>;

const noEntries: SubjectEntries = new Map();
const bucketsCache = new DecodeCache<PolicyBuckets>();
const entriesCache = new DecodeCache<SubjectEntries>();

/** Undefined if no bucket has a policy. */
export function readPolicyBuckets(
  view: CatalogView,
  client: Pick<ClientRecord, "clientId" | "folders">,
): PolicyBuckets | undefined {
  const value = client.folders && view.get(bucketPoliciesKey(client.clientId));
  return value && bucketsCache.getOrDecode(value, decodeBuckets);
}

/** What the unlisted buckets have entered. */
export function readSubject(view: CatalogView, clientId: ClientId, subject: PolicySubject): SubjectEntries {
  const value = view.get(policySubjectKey(clientId, subject));
  return value === undefined ? noEntries : entriesCache.getOrDecode(value, decodeEntries);
}

function decodeBuckets(value: Uint8Array): PolicyBuckets {
  return decodeFields(value, "catalog-damaged", "the buckets with a policy", ([changedBy, listed, unlisted = 0]) => ({
    changedBy: integerOf(changedBy),
    listed: listOf(listed).map((bucket) => textOf(bucket, maxNameBytes)),
    unlistedCount: integerOf(unlisted),
  }));
}

function decodeEntries(value: Uint8Array): SubjectEntries {
  const entryOf = (entry: unknown) => {
    const [text, count] = fieldsOf(entry, 2);
    // JSON may write a number or a character longer than its author did.
    return [textOf(text, 8 * maxPolicyBytes), integerOf(count)] as const;
  };
  return decodeFields(value, "catalog-damaged", "an index of bucket policies", (all) => new Map(all.map(entryOf)));
}

/** Call it for each change of a folder's row. The log index makes the client's row change with each policy. */
export function noteBucketPolicy(
  draft: Draft,
  index: LogIndex,
  clientId: ClientId,
  before: Folder | undefined,
  after: Folder,
): void {
  const isSamePolicy = before?.policy === after.policy;
  if (isSamePolicy && (after.policy === undefined || allowsWrites(before) === allowsWrites(after))) return;
  const key = bucketPoliciesKey(clientId);
  const value = draft.get(key);
  let { listed = [], unlistedCount = 0 } = (value && decodeBuckets(value)) ?? {};
  if (listed.includes(after.prefix)) {
    if (isSamePolicy) return;
    listed = listed.filter((each) => each !== after.prefix);
  } else if (before?.policy !== undefined && unlistedCount > 0) {
    unlistedCount -= 1;
    enter(draft, clientId, before, -1);
  }
  if (after.policy !== undefined) {
    if (listed.length < maxListedPolicies || !hasFeature(draft.cluster.level, "manyBucketPolicies"))
      listed = [...listed, after.prefix];
    else {
      unlistedCount += 1;
      enter(draft, clientId, after, 1);
    }
  }
  const fields = unlistedCount === 0 ? [index, listed] : [index, listed, unlistedCount];
  draft.write(key, listed.length + unlistedCount === 0 ? undefined : encodeFields(fields));
}

function allowsWrites(folder: Pick<Folder, "publication"> | undefined): boolean {
  return folder?.publication?.byPolicy === "writes";
}

/** Adds the entries of an unlisted bucket to the subjects' rows, or takes them out again if `change` is -1. */
function enter(draft: Draft, clientId: ClientId, folder: Folder, change: 1 | -1): void {
  for (const [subject, own] of entriesOf(folder.prefix, folder.policy, allowsWrites(folder))) {
    const entries = new Map(readSubject(draft, clientId, subject));
    const mayWiden = subject === "denials" && hasFeature(draft.cluster.level, "widenedDenials");
    for (const [written, number] of own) {
      const text = mayWiden ? formIn(entries, written, change) : written;
      entries.set(text, (entries.get(text) ?? 0) + change * number);
    }
    const left = [...entries].filter(([, count]) => count > 0);
    draft.write(policySubjectKey(clientId, subject), left.length === 0 ? undefined : encodeFields(left));
  }
}

/**
 * The entry that counts a denial: the narrowest form that the row has or, for a new denial, has room for.
 *
 * Suppose that bucket A's denial was entered under a wide form, and bucket B has since entered the same denial under
 * its narrow form. When A's policy goes, the narrow entry is taken out. The wide entry stays, and now stands for B. So
 * each denial is always covered, and the row is empty once the last denial is gone.
 */
function formIn(entries: SubjectEntries, denial: string, change: 1 | -1): string {
  const { withoutConditions, everything } = formsOf(denial);
  const fits = (text: string, share: number) =>
    change === 1 &&
    entries.size < share * maxSubjectEntries &&
    entries.keys().reduce((sum, { length }) => sum + length, text.length) <= share * maxSubjectLength;
  if ((entries.get(denial) ?? 0) > 0 || fits(denial, 1)) return denial;
  // `withoutConditions` may exceed the row's limits by a quarter, because it is needed only when the row is full.
  return (entries.get(withoutConditions) ?? 0) > 0 || fits(withoutConditions, 1.25) ? withoutConditions : everything;
}

/** The wider forms of an entry of `denials`. The log stores them, so they must never change. */
function formsOf(denial: string): { readonly withoutConditions: string; readonly everything: string } {
  const { Effect, Principal, Action, NotAction }: WrittenStatement = JSON.parse(denial);
  const start = { Sid: /jwt:/i.test(denial) ? onClaimsSid : undefined, Effect, Principal };
  const Resource = ["arn:aws:s3:::*"];
  return {
    withoutConditions: JSON.stringify({ ...start, Action, NotAction, Resource }),
    everything: JSON.stringify({ ...start, Action: "*", Resource }),
  };
}

/** A statement that `parsePolicy` has accepted. */
interface WrittenStatement {
  readonly Effect: string;
  readonly Principal: string | { readonly AWS: string | readonly string[] };
  readonly [element: string]: unknown;
}

/** What a bucket with this policy enters if it is not listed. The log stores the result, so it must never change. */
export function entriesOf(
  bucket: string,
  policy: string | undefined,
  hasPublicWrites: boolean,
): ReadonlyMap<PolicySubject, SubjectEntries> {
  const entries = new Map<PolicySubject, Map<string, number>>();
  const add = (subject: PolicySubject, text: string, number = 1) =>
    entries.set(subject, (entries.get(subject) ?? new Map<string, number>()).set(text, number));
  const statements: readonly WrittenStatement[] = policy === undefined ? [] : [JSON.parse(policy).Statement].flat();
  for (const { Effect, Principal, Action, NotAction, Resource, NotResource, Condition } of statements) {
    const principals = typeof Principal === "string" ? [Principal] : [Principal.AWS].flat();
    if (Effect === "Deny" && principals.includes("*")) {
      // A variable without a value makes a `Deny` apply whatever its conditions say, so the variables stay.
      // Only those of the path count: the parser does not check an ARN's region and account.
      const paths = [Resource ?? NotResource]
        .flat()
        .map((arn) => /^arn:aws:s3:[^:]*:[^:]*:(.*)$/s.exec(String(arn))?.[1]);
      const variables = new Set(paths.join().match(/\$\{[^}]*\}/g));
      const anywhere = ["*", ...variables].map((pattern) => `arn:aws:s3:::${pattern}`);
      add("denials", JSON.stringify({ Effect, Principal: "*", Action, NotAction, Resource: anywhere, Condition }));
    } else for (const each of principals) if (each !== "*") add(`user ${userNamedBy(each)}`, bucket, policy?.length);
  }
  if (hasPublicWrites) add("public writes", bucket);
  return entries;
}

/** Takes a user's name, or the ARN of a user. */
export function userNamedBy(principal: string): string {
  return /^arn:aws:iam::[^:]*:user\/(.+)$/s.exec(principal)?.[1] ?? principal;
}
