/**
 * Compiles an IAM policy, as MinIO reads it, to rights. The rights never allow reading, destroying or publishing an
 * object that the policy does not, and they allow every action that it names. A policy with no such rights is refused.
 *
 *   statements ─► allowances (one action on one prefix) ─► the rights that they give ─► each allowance is covered
 */

import { z } from "zod";
import { DepositoError } from "../../base/errors.ts";
import { PatternSet } from "../../base/pattern-set.ts";
import { settingsErrorMap } from "../../base/settings-errors.ts";
import { maxNameBytes } from "../../catalog/model/names.ts";
import {
  allows,
  maxRights,
  maxRightsBytes,
  normalizeRights,
  prefixesOf,
  type Right,
  type Rights,
} from "../../catalog/model/rights.ts";
import { actionsGiving, type PolicyAction, policyActions } from "./policy-actions.ts";

/** Accepts one value or a list. */
function oneOrMore<Value>(value: z.ZodType<Value>): z.ZodType<readonly Value[]> {
  return z.preprocess(
    (input) => (input === undefined || Array.isArray(input) ? input : [input]),
    z.array(value).min(1),
  );
}

const texts = oneOrMore(z.string().max(maxNameBytes));
const policySchema = z.strictObject({
  Version: z.literal(["2012-10-17", ""]).optional(),
  Id: z.string().optional(),
  ID: z.string().optional(),
  Statement: oneOrMore(z.looseObject({})),
});
const statementSchema = z.strictObject({
  Sid: z.string().optional(),
  Effect: z.literal("Allow"),
  Action: texts,
  // Optional here, so that an action without resources, such as admin:*, is refused for the action.
  Resource: texts.optional(),
  Condition: z.record(z.string(), z.record(z.string(), texts)).optional(),
});
type Condition = NonNullable<z.infer<typeof statementSchema>["Condition"]>;

const doNotRemove = "Do not just remove it: the policy would then allow more";
const adviceByElement: Readonly<Record<string, string>> = {
  NotAction: "List the allowed actions in Action",
  NotResource: "List the allowed buckets and prefixes in Resource",
  Principal: "Remove it, and attach the policy to a user",
};
const arnPrefix = "arn:aws:s3:::";
/** S3 shows all files in a bucket of this name, so it is no prefix of theirs. */
const allFilesBucket = "all-files";

/** One action on one prefix. */
interface Allowance {
  /** Names the statement in messages. */
  readonly statement: string;
  readonly action: PolicyAction;
  readonly prefix: string;
  /** Set if only a part of the prefix is meant. Rights cannot say that, so this is the error unless others cover it. */
  readonly ifUncovered?: string | undefined;
  /** Only the folders directly under the prefix are to be listed, so a right to list inside it covers it too. */
  readonly isOneLevel?: true | undefined;
}

type Scope = Omit<Allowance, "statement" | "action">;

/** What a resource stands for in an action on objects, and in an action on buckets. */
type Resource = Readonly<Partial<Record<PolicyAction["on"], Scope>>>;

/**
 * `document` is the parsed JSON. The caller limits its size, and rejects repeated fields, which parsing would drop.
 * @throws {DepositoError} `invalid-body`, which names the statement, the element and what to write instead
 */
export function compilePolicy(document: unknown): Rights {
  const allowances: Allowance[] = [];
  const prefixes = new Set<string>();
  let prefixBytes = 0;
  for (const [index, statement] of parse(policySchema, document, "the policy").Statement.entries()) {
    const { Sid } = statement;
    const name = `statement ${index + 1}${typeof Sid === "string" && Sid !== "" ? ` (${Sid})` : ""}`;
    for (const allowance of allowancesOf(statement, name)) {
      if (!prefixes.has(allowance.prefix)) prefixBytes += Buffer.byteLength(allowance.prefix);
      if (prefixes.add(allowance.prefix).size > maxRights || prefixBytes > maxRightsBytes)
        throw refusal(
          name,
          `a policy can name at most ${maxRights} prefixes, of ${maxRightsBytes} bytes together. Use shorter ones that cover several`,
        );
      allowances.push(allowance);
    }
  }
  const rights = rightsGivenBy(allowances.filter(({ ifUncovered }) => ifUncovered === undefined));
  for (const allowance of allowances) requireCovered(allowance, rights);
  for (const allowance of allowances) requireLockForDefault(allowance, rights);
  return rights;
}

function rightsGivenBy(allowances: readonly Allowance[]): Rights {
  const prefixesByAction = new Map(
    [...Map.groupBy(allowances, ({ action }) => action)].map(([action, group]) => [
      action,
      [...new Set(group.map(({ prefix }) => prefix))],
    ]),
  );
  const isAllowed = (action: PolicyAction, name: string) =>
    prefixesByAction.get(action)?.some((prefix) => name.startsWith(prefix)) === true;
  const rights = [...prefixesByAction].flatMap(([{ gives, needs }, prefixes]): Right[] => {
    if (gives !== "alone" && gives !== "together") return [];
    const others = gives === "together" ? actionsGiving(needs[0]) : [];
    return prefixes
      .filter((prefix) => others.every((other) => isAllowed(other, prefix)))
      .map((prefix) => ({ prefix, actions: needs.slice(0, 1) }));
  });
  return normalizeRights(rights);
}

function requireCovered({ statement, action, prefix, ifUncovered, isOneLevel }: Allowance, rights: Rights): void {
  const { name, needs } = action;
  if (needs.length === 0 || needs.some((right) => allows(rights, right, prefix))) return;
  if (isOneLevel && prefixesOf(rights, "list").some((listed) => listed.startsWith(prefix))) return;
  if (ifUncovered !== undefined) throw refusal(statement, ifUncovered);
  const givers = actionsGiving(needs[0]);
  const missing = givers[0]?.gives === "together" ? givers.filter((other) => other !== action) : givers.slice(0, 1);
  const others = missing.map((other) => other.name).join(" and ");
  const orUploads = needs.includes("add") ? " (or s3:PutObject)" : "";
  throw refusal(
    statement,
    `the Action ${name} can be allowed only together with ${others}${orUploads}. Allow that on ${arnPrefix}${prefix}* too, or list the actions without ${name}`,
  );
}

/** The action that sets a bucket's default retention is the only one that needs two rights. */
function requireLockForDefault({ statement, action, prefix }: Allowance, rights: Rights): void {
  if (action.name !== "s3:PutBucketObjectLockConfiguration" || allows(rights, "lock", prefix)) return;
  const givers = actionsGiving("lock").map(({ name }) => name);
  throw refusal(
    statement,
    `the Action ${action.name} locks files, so it can be allowed only together with ${givers.join(" and ")}. Allow those on ${arnPrefix}${prefix}* too, or list the actions without those that configure the bucket`,
  );
}

/** Yields one at a time, because resources multiply with the prefixes of a condition. */
function* allowancesOf(input: Readonly<Record<string, unknown>>, statement: string): Generator<Allowance> {
  if (input["Effect"] === "Deny")
    throw refusal(statement, `the Effect Deny is not supported. ${doNotRemove}. Narrow each Allow instead`);
  for (const [element, advice] of Object.entries(adviceByElement))
    if (element in input) throw refusal(statement, `${element} is not supported. ${advice}`);
  const { Action, Resource, Condition = {} } = parse(statementSchema, input, statement);
  const actions = new Set([...new Set(Action)].flatMap((pattern) => actionsMatching(pattern, statement)));
  if (Resource === undefined) throw refusal(statement, `Resource is missing. Write, for example, ${arnPrefix}BUCKET/*`);
  const resources = [...new Set(Resource)].map((resource) => parseResource(resource, statement));
  const listed = parseCondition(Condition, statement);
  const isListing = ({ needs }: PolicyAction) => needs.includes("list");
  const unfit = [...actions].find((action) => Action.includes(action.name) && !isListing(action));
  if (listed !== undefined && unfit !== undefined)
    throw refusal(statement, `s3:prefix does not apply to the Action ${unfit.name}. Give it a statement of its own`);
  for (const action of actions) {
    if (action.gives === "never-if-named" && !Action.includes(action.name)) continue;
    const scopes = resources.flatMap((resource) => resource[action.on] ?? []);
    if (listed === undefined) yield* scopes.map((scope) => ({ statement, action, ...scope }));
    // No other request has a prefix, so none meets the condition.
    else if (isListing(action))
      for (const bucket of new Set(scopes.map(({ prefix }) => prefix)))
        yield* listed.map((scope) => ({ statement, action, ...inBucket(bucket, scope, statement) }));
  }
}

function actionsMatching(pattern: string, statement: string): readonly PolicyAction[] {
  if (/^(?:admin|kms|sts):/.test(pattern))
    throw refusal(
      statement,
      `the Action ${pattern} is not supported: a policy gives rights to buckets and objects only. Remove it, and use the root key for administration`,
    );
  const patterns = new PatternSet([pattern]);
  const actions = policyActions.filter(({ name }) => patterns.matches(name));
  if (actions.length > 0) return actions;
  const similar = policyActions.find(({ name }) => name.toLowerCase() === pattern.toLowerCase());
  const advice = similar === undefined ? "Correct its spelling, or remove it" : `Write ${similar.name}`;
  throw refusal(statement, `the Action ${pattern} is unknown. ${advice}`);
}

/** As in MinIO, `photos/*` also names the bucket, and `photos*` also names the objects of the buckets that it matches. */
function parseResource(resource: string, statement: string): Resource {
  const element = `the Resource ${resource}`;
  if (resource !== "*" && !resource.startsWith(arnPrefix))
    throw refusal(statement, `${element} is not a bucket or an object. Start it with ${arnPrefix}`);
  const path = resource === "*" ? resource : resource.slice(arnPrefix.length);
  const [, start] = /^([^/*]*)\*+\/\*+$/.exec(path) ?? [];
  const prefix = start ?? withoutFinalWildcard(path);
  requirePlain(prefix, element, statement, true);
  if (path === "" || path.startsWith("/")) throw refusal(statement, `${element} names no bucket. Write its name, or *`);
  if (prefix.split("/")[0] === allFilesBucket)
    throw refusal(statement, `${element} is the virtual bucket of all files. Name the real buckets, or write *`);
  const isInBucket = /\/./s.test(prefix);
  if (prefix !== path) return isInBucket ? { objects: { prefix } } : { objects: { prefix }, bucket: { prefix } };
  if (!isInBucket) return { bucket: { prefix: prefix.endsWith("/") ? prefix : `${prefix}/` } };
  const ifUncovered = `${element} is a single object, but rights apply to prefixes. Write ${resource}* if every name that begins like it may be included`;
  return { objects: { prefix, ifUncovered } };
}

/**
 * Returns the prefixes inside a bucket that may be listed, or undefined if there is no condition. Whoever may list with
 * exactly one prefix sees every name under it, so StringEquals allows as much as StringLike with a final `*`.
 */
function parseCondition(condition: Condition, statement: string): readonly Scope[] | undefined {
  const tests = Object.entries(condition).flatMap(([operator, keys]) =>
    Object.entries(keys).map(([key, values]) => ({ operator, key, values })),
  );
  if (tests.length === 0) return undefined;
  const isMatch = ({ operator }: (typeof tests)[number]) => operator === "StringEquals" || operator === "StringLike";
  const byPrefix = tests.find((test) => isMatch(test) && test.key === "s3:prefix");
  const byFolder = tests.find((test) => isMatch(test) && test.key === "s3:delimiter" && test.values.join() === "/");
  const other = tests.find((test) => test !== byPrefix && test !== byFolder) ?? tests[0];
  if (byPrefix === undefined || tests.length > (byFolder === undefined ? 1 : 2))
    throw refusal(
      statement,
      `the Condition ${other?.operator} ${other?.key} is not supported. ${doNotRemove}. The only supported condition is one StringEquals or StringLike on s3:prefix, for s3:ListBucket`,
    );
  const isLike = byPrefix.operator === "StringLike";
  return [...new Set(byPrefix.values)].map((value) => {
    const prefix = isLike ? withoutFinalWildcard(value) : value;
    requirePlain(prefix, `the s3:prefix ${value}`, statement, isLike);
    // A home folder's policy shows the folders above it, one level each. Listings show the way to a right anyway.
    if (byFolder === undefined || prefix !== value) return { prefix };
    return { prefix, isOneLevel: true, ifUncovered: oneLevelMessage(value) };
  });
}

function oneLevelMessage(prefix: string): string {
  return `the Condition on s3:delimiter allows only one level of "${prefix}", but rights include subfolders. Allow s3:ListBucket for a folder in it too, with StringLike and the s3:prefix ${prefix}FOLDER/*`;
}

function inBucket(bucket: string, scope: Scope, statement: string): Scope {
  if (scope.prefix !== "" && !bucket.endsWith("/"))
    throw refusal(statement, `s3:prefix cannot apply to the Resource ${arnPrefix}${bucket}*. Name each bucket`);
  requirePlain(bucket + scope.prefix, `the s3:prefix ${scope.prefix}`, statement, false);
  return { ...scope, prefix: bucket + scope.prefix };
}

function withoutFinalWildcard(pattern: string): string {
  return pattern.replace(/(?<!\*)\*+$/, "");
}

function requirePlain(prefix: string, element: string, statement: string, hasWildcards: boolean): void {
  if (prefix.includes("${"))
    throw refusal(statement, `${element} has a variable. Write the name itself, in one policy for each user`);
  if (hasWildcards && /[*?]/.test(prefix))
    throw refusal(statement, `${element} has a wildcard other than a final *. List each prefix that it stands for`);
  if (/[\p{Cc}\p{Cs}]/u.test(prefix) || Buffer.byteLength(prefix) > maxNameBytes)
    throw refusal(statement, `${element} must have at most ${maxNameBytes} bytes, and no control characters`);
}

function parse<Value>(schema: z.ZodType<Value>, input: unknown, where: string): Value {
  const { data, error } = schema.safeParse(input, { error: settingsErrorMap });
  if (error === undefined) return data;
  const [issue] = error.issues;
  const path = issue?.path.join(".") ?? "";
  throw refusal(where, `${path === "" ? "" : `${path}: `}${issue?.message}`);
}

function refusal(where: string, reason: string): DepositoError {
  return new DepositoError("invalid-body", `${where}: ${reason}`);
}
