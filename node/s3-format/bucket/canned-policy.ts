/** Edits the statements that `mc anonymous set` writes for a prefix, and keeps all others of a bucket policy as written. */

import { publicReads, publicWrites, type S3Action } from "../../service/policy/actions.ts";
import { anonymousStatements, isPlain, publicPartOf, readBucketPolicy } from "../../service/policy/bucket-policy.ts";
import type { PolicyStatement } from "../../service/policy/parse-policy.ts";
import { Principal } from "../../service/policy/principal.ts";
import { readStatements } from "./bucket-policy.ts";

/** The patterns of the keys that everyone may read and write, and the prefixes that everyone may list. */
export interface Permissions {
  readonly reads: readonly string[];
  readonly lists: readonly string[];
  readonly writes: readonly string[];
}

export interface SplitPolicy {
  /** What the statements in `mc`'s form allow. */
  readonly canned: Permissions;
  /** The document with only the other statements. */
  readonly rest: { readonly Statement: readonly unknown[] };
}

const objectWrites = publicWrites.filter((action) => action !== "s3:ListBucketMultipartUploads");
const cannedActions: ReadonlySet<S3Action> = new Set([...publicReads, ...publicWrites]);

/** `text` is a stored policy, and `prefix` the one that is to be edited. @throws {DepositoError} `invalid-body` */
export function splitPolicy(text: string | undefined, bucket: string, prefix: string): SplitPolicy {
  const document: SplitPolicy["rest"] = text === undefined ? { Statement: [] } : JSON.parse(text);
  const statements = text === undefined ? [] : readBucketPolicy(document, bucket).statements;
  const canned = statements.filter((statement) => isCanned(statement, bucket, prefix));
  const Statement = [document.Statement].flat().filter((_, at) => !canned.some((each) => each === statements[at]));
  return { canned: publicPartOf({ bucket, statements: canned }), rest: { ...document, Statement } };
}

/** Whether `joinPolicy` can write the statement again with the same meaning, or the edit is about it. */
function isCanned(statement: PolicyStatement, bucket: string, prefix: string): boolean {
  const { actions, conditions } = statement;
  const writes = objectWrites.filter((action) => actions.has(action));
  if (!isPlain(statement) || !actions.isSubsetOf(cannedActions)) return false;
  if (conditions.length === 0) return writes.length === 0 || writes.length === objectWrites.length;
  const isEdited = publicPartOf({ bucket, statements: [statement] }).lists.includes(prefix);
  return actions.size === 1 && actions.has("s3:ListBucket") && (conditions[0]?.operator === "StringEquals" || isEdited);
}

/** Undefined if no statement is left. */
export function joinPolicy(bucket: string, { canned, rest }: SplitPolicy): string | undefined {
  const arn = `arn:aws:s3:::${bucket}`;
  const common = { Effect: "Allow", Principal: { AWS: ["*"] } };
  const Resource = canned.writes.map((pattern) => `${arn}/${pattern}`);
  const writing = [
    { ...common, Action: ["s3:GetBucketLocation", "s3:ListBucketMultipartUploads"], Resource: [arn] },
    { ...common, Action: objectWrites, Resource },
  ];
  const Statement = [...rest.Statement, ...readStatements(bucket, canned), ...(Resource.length > 0 ? writing : [])];
  return Statement.length === 0 ? undefined : JSON.stringify({ Version: "2012-10-17", ...rest, Statement });
}

/** What `mc` calls the access to a prefix. It is `custom` unless the whole policy agrees with the statements in `mc`'s form. */
export function cannedNameOf(
  text: string,
  bucket: string,
  prefix: string,
): "download" | "upload" | "public" | "custom" {
  const { reads, lists, writes } = splitPolicy(text, bucket, prefix).canned;
  const covers = (pattern: string) => pattern.endsWith("*") && prefix.startsWith(pattern.slice(0, -1));
  const isRead = reads.some(covers) && lists.some((listed) => listed === "" || listed === prefix);
  const isWritten = writes.some(covers);
  const policy = readBucketPolicy(JSON.parse(text), bucket);
  const everyone = new Principal({ sets: [anonymousStatements(policy)] });
  const may = (action: S3Action) =>
    everyone.decide({ action, right: "any", name: `${bucket}/${prefix}`, isPrefix: true, factOf: () => "unknown" })
      .allows !== "none";
  const isListed = publicPartOf(policy).lists.some((listed) => listed.startsWith(prefix) || prefix.startsWith(listed));
  if (isRead !== may("s3:GetObject") || isRead !== isListed) return "custom";
  if (isWritten && may("s3:PutObject")) return isRead ? "public" : "upload";
  return isRead && !objectWrites.some(may) ? "download" : "custom";
}
