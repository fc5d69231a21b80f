import { z } from "zod";
import { maxNameBytes } from "../../../catalog/names.ts";
import type { Publication } from "../../../catalog/publications.ts";
import { S3Error } from "../errors.ts";
import { parseStrictJson } from "../strict-json.ts";

/** What a bucket policy lets everyone do; nothing else can be said by one. */
export interface PolicyTerms {
  /** As `PublicTerms` has them. */
  readonly reads: readonly string[];
  readonly lists: readonly string[];
}

/** One value or a list. Never an empty list: every check of its values would pass. */
function oneOrMore<Value>(value: z.ZodType<Value>): z.ZodType<readonly Value[]> {
  return z.preprocess((given) => (Array.isArray(given) ? given : [given]), z.array(value).min(1));
}

const texts = oneOrMore(z.string().max(maxNameBytes));
const conditionKeys = z.record(z.string(), texts).refine((keys) => Object.keys(keys).length > 0, "it is empty");
const statementSchema = z.strictObject({
  Sid: z.string().optional(),
  Effect: z.literal("Allow"),
  Principal: z.union(
    [z.string().transform((name) => [name]), z.strictObject({ AWS: texts }).transform(({ AWS }) => AWS)],
    {
      error: 'it must be "*" or {"AWS": "*"}, which mean everyone. For anyone else, add a key (deposito key add)',
    },
  ),
  Action: texts,
  Resource: texts,
  Condition: z.record(z.string(), conditionKeys).optional(),
});
const policySchema = z.strictObject({
  Version: z.string().optional(),
  Id: z.string().optional(),
  Statement: oneOrMore(statementSchema),
});
const effectsSchema = z.object({ Statement: oneOrMore(z.object({ Effect: z.string() })) });
type Statement = z.infer<typeof statementSchema>;

/** @throws {S3Error} `MalformedPolicy`; `NotImplemented`: it says what cannot be done */
export function parseBucketPolicy(text: string, bucket: string): PolicyTerms {
  const json = parseStrictJson(text, (reason) => new S3Error("MalformedPolicy", `The policy is not valid: ${reason}`));
  // Before any other fault of the statement, whose correction would be in vain.
  if (effectsSchema.safeParse(json).data?.Statement.some(({ Effect }) => Effect === "Deny") === true)
    throw unmetRestriction("Deny", "Narrow each Allow to the prefixes that everyone may read");
  const { data, error } = policySchema.safeParse(json);
  if (data === undefined) {
    const [issue] = error.issues;
    throw new S3Error("MalformedPolicy", `${issue?.path.join(".") || "the policy"}: ${issue?.message}`);
  }
  const terms = data.Statement.map((statement) => termsOf(statement, bucket));
  return {
    reads: [...new Set(terms.flatMap(({ reads }) => reads))],
    lists: [...new Set(terms.flatMap(({ lists }) => lists))],
  };
}

function termsOf({ Principal, Action, Resource, Condition = {} }: Statement, bucket: string): PolicyTerms {
  const other = Principal.find((name) => name !== "*");
  if (other !== undefined) throw unmet(`the Principal ${other}`, "give others a key of their own (deposito key add)");
  const patterns = Resource.map((resource) => patternOf(resource, bucket));
  const ofObjects = patterns.flatMap((pattern) => pattern ?? []);
  const prefixes = prefixesOf(Condition, Action);
  const terms: { reads: string[]; lists: string[] } = { reads: [], lists: [] };
  for (const action of Action) {
    if (action === "s3:GetObject") terms.reads.push(...ofObjects);
    else if (action === "s3:ListBucket" && patterns.includes(undefined)) terms.lists.push(...prefixes);
    else if (action !== "s3:GetBucketLocation" && action !== "s3:ListBucket")
      throw unmet(`the Action ${action}`, "everyone may have s3:GetObject and s3:ListBucket");
  }
  return terms;
}

/** The names of objects in the bucket; undefined: the bucket itself. */
function patternOf(resource: string, bucket: string): string | undefined {
  const [, path = ""] = /^arn:aws:s3:[^:]*:[^:]*:(.+)$/.exec(resource) ?? [];
  if (path === bucket) return undefined;
  const pattern = path.startsWith(`${bucket}/`) ? path.slice(bucket.length + 1) : path === `${bucket}*` ? "*" : "";
  if (pattern === "") throw new S3Error("MalformedPolicy", `Policy has invalid resource: ${resource}`);
  if (pattern.split("*").length > 2 || pattern.includes("?") || pattern.includes("${"))
    throw unmet(`the Resource ${resource}`, "it may have one *, and no other wildcard");
  return pattern;
}

/** What the listed names may begin with: mc's way of making a folder public. */
function prefixesOf(condition: NonNullable<Statement["Condition"]>, actions: readonly string[]): readonly string[] {
  const all = Object.entries(condition).flatMap(([operator, keys]) =>
    Object.entries(keys).map(([key, values]) => ({ operator, key, values })),
  );
  const [only] = all;
  if (only === undefined) return [""];
  const { operator, key, values } = only;
  const isPrefix = /^String(?:Equals|Like)$/.test(operator) && key === "s3:prefix" && !actions.includes("s3:GetObject");
  const beginnings = values.map((value) => value.replace(/\*$/, ""));
  if (all.length === 1 && isPrefix && !beginnings.some((beginning) => /[*?]/.test(beginning))) return beginnings;
  throw unmetRestriction(
    `The Condition ${operator} ${key}`,
    "The only one is a single StringEquals or StringLike s3:prefix, for lists. For limited access, use a key or a presigned link",
  );
}

/** The obvious way to get such a policy accepted is the dangerous one. */
function unmetRestriction(what: string, advice: string): S3Error {
  const warning = "Do not just remove it: the rest of the policy could then open to everyone what it protects";
  return new S3Error(
    "NotImplemented",
    `${what} is not supported, and the policy was not applied. ${warning}. ${advice}.`,
  );
}

function unmet(what: string, why: string): S3Error {
  return new S3Error("NotImplemented", `${what} is not there: ${why}`);
}

/** The same in S3's words, for a folder that was published by another door. */
export function policyOf(bucket: string, { reads = [], lists = [] }: Pick<Publication, "reads" | "lists">): string {
  const arn = `arn:aws:s3:::${bucket}`;
  const common = { Effect: "Allow", Principal: "*" };
  // Without the first action `mc anonymous` says that nobody may read.
  const all = lists.includes("")
    ? { Action: ["s3:GetBucketLocation", "s3:ListBucket"] }
    : { Action: "s3:ListBucket", Condition: { StringEquals: { "s3:prefix": lists } } };
  return JSON.stringify({
    Version: "2012-10-17",
    Statement: [
      ...(reads.length > 0
        ? [{ ...common, Action: "s3:GetObject", Resource: reads.map((pattern) => `${arn}/${pattern}`) }]
        : []),
      ...(lists.length > 0 ? [{ ...common, ...all, Resource: arn }] : []),
    ],
  });
}
