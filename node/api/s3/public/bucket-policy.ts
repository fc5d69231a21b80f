/**
 * Converts between S3 bucket policies and the publication settings of a folder. The only supported policies are those
 * that allow anonymous reading and listing.
 */

import { z } from "zod";
import { PatternSet } from "../../../base/pattern-set.ts";
import { settingsErrorMap } from "../../../base/settings-errors.ts";
import { maxPolicyBytes } from "../../../catalog/model/limits.ts";
import { maxNameBytes } from "../../../catalog/model/names.ts";
import type { Publication } from "../../../catalog/tables/publications.ts";
import { S3Error } from "../errors.ts";
import { parseStrictJson } from "../request/strict-json.ts";

/** What a bucket policy allows anonymous users to do. */
export interface PolicyPermissions {
  /** Same format as in `PublicationSettings`. */
  readonly reads: readonly string[];
  readonly lists: readonly string[];
}

/** Accepts one value or a list. Rejects an empty list, which would pass every check on its values. */
function oneOrMore<Value>(value: z.ZodType<Value>): z.ZodType<readonly Value[]> {
  return z.preprocess((input) => (Array.isArray(input) ? input : [input]), z.array(value).min(1));
}

const texts = oneOrMore(z.string().max(maxNameBytes));
const supportedActions = ["s3:GetObject", "s3:ListBucket", "s3:GetBucketLocation"] as const;
type Action = (typeof supportedActions)[number];
const conditionKeys = z.record(z.string(), texts).refine((keys) => Object.keys(keys).length > 0, "must not be empty");
const statementSchema = z.strictObject({
  Sid: z.string().optional(),
  Effect: z.literal("Allow"),
  Principal: z.union(
    [z.string().transform((name) => [name]), z.strictObject({ AWS: texts }).transform(({ AWS }) => AWS)],
    {
      error:
        'must be "*" or {"AWS": "*"}, which mean everyone. To give access to a specific user, add a key (deposito key add)',
    },
  ),
  Action: texts,
  Resource: oneOrMore(z.string()),
  Condition: z.record(z.string(), conditionKeys).optional(),
});
const policySchema = z.strictObject({
  Version: z.string().optional(),
  Id: z.string().optional(),
  // MinIO stores and returns `Id` in this spelling.
  ID: z.string().optional(),
  Statement: oneOrMore(statementSchema),
});
const effectsSchema = z.object({ Statement: oneOrMore(z.object({ Effect: z.string() })) });
type Statement = z.infer<typeof statementSchema>;

/** @throws {S3Error} `MalformedPolicy`; `NotImplemented` if the policy uses an unsupported feature */
export function parseBucketPolicy(text: string, bucket: string): PolicyPermissions {
  const json = parseStrictJson(text, (reason) => new S3Error("MalformedPolicy", `The policy is not valid: ${reason}`));
  // Report a Deny first: fixing other errors in such a statement would be wasted effort.
  if (effectsSchema.safeParse(json).data?.Statement.some(({ Effect }) => Effect === "Deny") === true)
    throw unsupportedRestriction("Deny", "Narrow each Allow to the prefixes that everyone may read");
  const { data, error } = policySchema.safeParse(json, { error: settingsErrorMap });
  if (data === undefined) {
    const [issue] = error.issues;
    throw new S3Error("MalformedPolicy", `${issue?.path.join(".") || "the policy"}: ${issue?.message}`);
  }
  const permissions = data.Statement.map((statement) => parseStatement(statement, bucket));
  const reads = [...new Set(permissions.flatMap((each) => each.reads))];
  // Only a `*` followed by many `?` in place of the bucket's name turns one resource into more than two patterns.
  if (reads.reduce((length, pattern) => length + pattern.length, 0) > 2 * maxPolicyBytes)
    throw new S3Error("MalformedPolicy", `The resources are too ambiguous: start each with arn:aws:s3:::${bucket}/`);
  return { reads, lists: [...new Set(permissions.flatMap(({ lists }) => lists))] };
}

function parseStatement({ Principal, Action, Resource, Condition = {} }: Statement, bucket: string): PolicyPermissions {
  const unsupported = Principal.find((name) => name !== "*");
  if (unsupported !== undefined)
    throw notSupported(`the Principal ${unsupported}`, "give others a key of their own (deposito key add)");
  const resources = Resource.map((resource) => parseResource(resource, bucket));
  const actions = Action.map(parseAction);
  const prefixes = prefixesOf(Condition, actions);
  return {
    reads: actions.includes("s3:GetObject") ? resources.flatMap(({ keyPatterns }) => keyPatterns) : [],
    lists: actions.includes("s3:ListBucket") && resources.some(({ isBucket }) => isBucket) ? prefixes : [],
  };
}

/** As at Amazon, the case of an action does not matter. */
function parseAction(name: string): Action {
  const action = supportedActions.find((each) => each.toLowerCase() === name.toLowerCase());
  if (action !== undefined) return action;
  throw notSupported(
    `the Action ${name}`,
    "a policy can allow s3:GetObject and s3:ListBucket. For uploads, use a key or a presigned link",
  );
}

/**
 * Works out what a resource covers in this bucket. Its wildcards may also stand for the bucket's name and the `/` behind
 * it, so `photos*` covers both the bucket and all its keys.
 */
function parseResource(
  resource: string,
  bucket: string,
): { readonly isBucket: boolean; readonly keyPatterns: readonly string[] } {
  const [, path = ""] = /^arn:aws:s3:[^:]*:[^:]*:(.+)$/s.exec(resource) ?? [];
  if (path.includes("${"))
    throw notSupported(`the variable in the Resource ${resource}`, "write the name itself, or use * or ?");
  const invalid = () => new S3Error("MalformedPolicy", `Policy has invalid resource: ${resource}`);
  if (path.length > bucket.length + 1 + maxNameBytes) throw invalid();
  const isBucket = new PatternSet([path]).matches(bucket);
  const keyPatterns = PatternSet.remainders(path, `${bucket}/`).filter((pattern) => pattern !== "");
  if ((!isBucket && keyPatterns.length === 0) || keyPatterns.some(({ length }) => length > maxNameBytes))
    throw invalid();
  return { isBucket, keyPatterns };
}

/** Returns the prefixes that a condition allows to be listed. `mc` uses such a condition to make a folder public. */
function prefixesOf(condition: NonNullable<Statement["Condition"]>, actions: readonly Action[]): readonly string[] {
  const conditions = Object.entries(condition).flatMap(([operator, keys]) =>
    Object.entries(keys).map(([key, values]) => ({ operator, key, values })),
  );
  const [only] = conditions;
  if (only === undefined) return [""];
  const { operator, key, values } = only;
  const isPrefix = /^String(?:Equals|Like)$/.test(operator) && key === "s3:prefix" && !actions.includes("s3:GetObject");
  // StringEquals has no wildcards: its `*` allows only the prefix "*", and must not open the whole listing.
  const isLike = operator === "StringLike";
  const prefixes = isLike ? values.map((value) => value.replace(/(?<!\*)\*+$/, "")) : values;
  const isPlain = (prefix: string) => !prefix.includes("${") && !(isLike && /[*?]/.test(prefix));
  if (conditions.length === 1 && isPrefix && prefixes.every(isPlain)) return prefixes;
  throw unsupportedRestriction(
    `The Condition ${operator} ${key}`,
    "The only supported condition is a single StringEquals or StringLike on s3:prefix, for listing, with no variable and no wildcard but a final *. For limited access, use a key or a presigned link",
  );
}

/** The error warns against the obvious fix, removing the restriction, because that could expose data. */
function unsupportedRestriction(what: string, advice: string): S3Error {
  const warning = "Do not just remove it: the rest of the policy could then make the protected objects public";
  return new S3Error(
    "NotImplemented",
    `${what} is not supported, and the policy was not applied. ${warning}. ${advice}.`,
  );
}

function notSupported(what: string, reason: string): S3Error {
  return new S3Error("NotImplemented", `${what} is not supported: ${reason}`);
}

/** Formats publication settings as a bucket policy, for a folder that was published through the HTTP API. */
export function formatBucketPolicy(
  bucket: string,
  { reads = [], lists = [] }: Pick<Publication, "reads" | "lists">,
): string {
  const arn = `arn:aws:s3:::${bucket}`;
  const common = { Effect: "Allow", Principal: "*" };
  // Without s3:GetBucketLocation, `mc anonymous` reports the bucket as private.
  const listStatement = lists.includes("")
    ? { Action: ["s3:GetBucketLocation", "s3:ListBucket"] }
    : { Action: "s3:ListBucket", Condition: { StringEquals: { "s3:prefix": lists } } };
  return JSON.stringify({
    Version: "2012-10-17",
    Statement: [
      ...(reads.length > 0
        ? [{ ...common, Action: "s3:GetObject", Resource: reads.map((pattern) => `${arn}/${pattern}`) }]
        : []),
      ...(lists.length > 0 ? [{ ...common, ...listStatement, Resource: arn }] : []),
    ],
  });
}
