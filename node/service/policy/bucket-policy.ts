/** Reads a bucket policy: whom each statement binds, and what it publishes. */

import type { ClientId } from "../../base/ids.ts";
import { PatternSet } from "../../base/pattern-set.ts";
import { maxPolicyBytes } from "../../catalog/model/limits.ts";
import { maxNameBytes } from "../../catalog/model/names.ts";
import { factsOf, publicReads, publicWrites, type S3Action, storeActions } from "./actions.ts";
import { bindStatement } from "./bind-statement.ts";
import { confinesAddress } from "./conditions.ts";
import type { Statement } from "./decide.ts";
import { anyVariable, type PolicyStatement, parsePolicy, policyRefusal } from "./parse-policy.ts";
import { literalStart } from "./patterns.ts";

export interface BucketPolicy {
  /** Without the `/`. */
  readonly bucket: string;
  readonly statements: readonly PolicyStatement[];
}

/** What anonymous callers may be allowed at most, in the form of a publication. */
export interface PublicPart {
  readonly reads: readonly string[];
  readonly lists: readonly string[];
  /** Patterns like `reads`, of the keys that they may upload to or delete. */
  readonly writes: readonly string[];
  /** Whether they may do more than read and list, if only to see an upload. */
  readonly allowsWrites: boolean;
  /** Whether `reads` and `lists` say all that the policy does. */
  readonly isWholePolicy: boolean;
}

const publicActions = new Set([...publicReads, ...publicWrites]);
const userArn = /^arn:aws:iam::([^:]*):user\/(.+)$/s;

/** @throws {DepositoError} `invalid-body` */
export function readBucketPolicy(document: unknown, bucket: string): BucketPolicy {
  const statements = parsePolicy(document, "bucket");
  for (const statement of statements) {
    const { label, named, resources } = statement;
    const foreign = resources.find((each) => !mayMatch(each.replaceAll(anyVariable, "*"), bucket));
    if (foreign !== undefined)
      throw policyRefusal(
        label,
        `Policy has invalid resource: arn:aws:s3:::${foreign} is not in the bucket ${bucket}`,
        `arn:aws:s3:::${foreign}`,
      );
    const unfit = isPublic(statement)
      ? named.find((action) => !publicActions.has(action) && !storeActions.includes(action))
      : undefined;
    if (unfit !== undefined)
      throw policyRefusal(
        label,
        `the Action ${unfit} cannot be allowed to everyone, only ${[...publicActions].join(", ")}`,
        unfit,
      );
  }
  return { bucket, statements };
}

function mayMatch(pattern: string, bucket: string): boolean {
  const keys = keyPatternsOf(pattern, bucket);
  return (
    keys.every(({ length }) => length <= maxNameBytes) && (keys.length > 0 || new PatternSet([pattern]).matches(bucket))
  );
}

/** Wildcards may also stand for the bucket's name and the `/` behind it, so `photos*` covers all keys of `photos`. */
function keyPatternsOf(pattern: string, bucket: string): readonly string[] {
  return PatternSet.remainders(pattern, `${bucket}/`).filter((each) => each !== "");
}

export function isPublic({ effect, principals }: PolicyStatement): boolean {
  return effect === "Allow" && principals.includes("*");
}

/** The client as an account of AWS. Terraform wants twelve digits. */
export function accountOf(clientId: ClientId): string {
  return String(Number.parseInt(clientId.slice(0, 8), 16)).padStart(12, "0");
}

/** The users that the policy names. @throws {DepositoError} `invalid-body` for a principal of another client */
export function usersNamedIn({ statements }: BucketPolicy, clientId: ClientId): readonly string[] {
  return statements.flatMap(({ label, principals }) =>
    principals.flatMap((principal) => {
      const [, account = "", name = principal] = userArn.exec(principal) ?? [];
      if (["", clientId, accountOf(clientId)].includes(account)) return principal === "*" ? [] : name;
      throw policyRefusal(
        label,
        `the Principal ${principal} is of another account. Clients share nothing: write arn:aws:iam:::user/NAME`,
        principal,
      );
    }),
  );
}

/** @throws {DepositoError} `invalid-body` */
export function publicPartOf({ bucket, statements }: BucketPolicy): PublicPart {
  const open = statements.filter(isPublic).map((statement) => forEveryone(statement, bucket));
  const keysOf = (...wanted: readonly S3Action[]) => {
    const all = open.flatMap(({ actions, resources, isNotResource }) => {
      if (!wanted.some((action) => actions.has(action))) return [];
      if (isNotResource) return "*";
      return resources.flatMap((each) => (each.includes("${") ? [] : keyPatternsOf(each, bucket)));
    });
    const patterns = [...new Set(all)];
    // Only a `*` followed by many `?` in place of the bucket's name turns one resource into more than two patterns.
    if (patterns.reduce((length, pattern) => length + pattern.length, 0) <= 2 * maxPolicyBytes) return patterns;
    throw policyRefusal("the policy", `the resources are too ambiguous: start each with arn:aws:s3:::${bucket}/`);
  };
  const lists = open.flatMap((statement) =>
    bind(statement, bucket)
      .prefixes("s3:ListBucket", "list")
      .filter((name) => mayList(statement, bucket, name)),
  );
  return {
    reads: keysOf("s3:GetObject"),
    writes: keysOf("s3:PutObject", "s3:DeleteObject"),
    lists: [...new Set(lists.map((prefix) => prefix.slice(bucket.length + 1)))],
    allowsWrites: open.some(({ actions }) => publicWrites.some((action) => actions.has(action))),
    isWholePolicy: statements.every(
      (statement) => isPlain(statement) && [...statement.actions].every((action) => publicReads.includes(action)),
    ),
  };
}

/**
 * Reduces a public statement to the actions that anonymous callers can be allowed. As at Amazon, they may list a bucket
 * only if a resource names the bucket itself. For a user, `photos/*` is enough.
 */
function forEveryone(statement: PolicyStatement, bucket: string): PolicyStatement {
  const namesBucket = statement.isNotResource || new PatternSet(statement.resources).matches(bucket);
  const actions = [...publicActions.intersection(statement.actions)];
  return { ...statement, actions: new Set(actions.filter((each) => namesBucket || factsOf(each).on === "object")) };
}

/** Whether every public statement of the policy is limited to narrow address ranges. */
export function isConfined({ statements }: BucketPolicy): boolean {
  return statements.filter(isPublic).every(({ conditions }) => conditions.some(confinesAddress));
}

/** Whether a `Deny` keeps everyone from reading some files, or in some requests. */
export function deniesReads({ statements }: BucketPolicy): boolean {
  return statements.some(
    ({ effect, principals, actions }) => effect === "Deny" && principals.includes("*") && actions.has("s3:GetObject"),
  );
}

/** Whether the policy's `Allow` statements let everyone read less than its `reads`. */
export function narrowsReads({ statements }: BucketPolicy): boolean {
  return statements.some(
    (each) => isPublic(each) && each.actions.has("s3:GetObject") && (each.isNotResource || each.conditions.length > 0),
  );
}

function mayList(statement: PolicyStatement, bucket: string, name: string): boolean {
  const question = {
    action: "s3:ListBucket",
    right: "list",
    name,
    isPrefix: true,
    factOf: () => "unknown" as const,
  } as const;
  return statement.actions.has(question.action) && bind(statement, bucket).applies(question) !== "none";
}

/**
 * Whether the statement is a simple `Allow` for everyone, without `NotResource`, variables or conditions. One condition
 * on a listing's prefix is accepted, because `mc` writes that.
 */
export function isPlain(statement: PolicyStatement): boolean {
  const { principals, actions, resources, isNotResource, conditions } = statement;
  const isPlainPrefix = ({ operator, key, values }: (typeof conditions)[number]) =>
    key === "s3:prefix" &&
    !values.some((value) => value.includes("${")) &&
    (operator === "StringEquals" ||
      (operator === "StringLike" && values.every((value) => /^\**$/.test(value.slice(literalStart(value).length)))));
  return (
    isPublic(statement) &&
    principals.every((principal) => principal === "*") &&
    !isNotResource &&
    !resources.some((resource) => resource.includes("${")) &&
    conditions.length <= (actions.has("s3:GetObject") ? 0 : 1) &&
    conditions.every(isPlainPrefix)
  );
}

export function anonymousStatements({ bucket, statements }: BucketPolicy): readonly Statement[] {
  return statements
    .filter(({ principals }) => principals.includes("*"))
    .map((each) => bind(isPublic(each) ? forEveryone(each, bucket) : each, bucket));
}

/** Where a statement of the bucket's policy stands. */
export function bindingIn(bucket: string): { readonly origin: string; readonly bucket: string } {
  return { origin: `the policy of the bucket ${bucket}`, bucket: `${bucket}/` };
}

function bind(statement: PolicyStatement, bucket: string): Statement {
  return bindStatement(statement, { ...bindingIn(bucket), userName: undefined });
}
