/** The one parser of IAM documents, for users and for buckets. It refuses, by name, whatever it does not know. */

import { z } from "zod";
import { BoundedCache } from "../../base/bounded-cache.ts";
import { DepositoError } from "../../base/errors.ts";
import { PatternSet } from "../../base/pattern-set.ts";
import { settingsErrorMap } from "../../base/settings-errors.ts";
import { maxNameBytes } from "../../catalog/model/names.ts";
import { allFilesBucket } from "../../catalog/model/object-names.ts";
import {
  adminActions,
  createKeyAction,
  isAdminAction,
  isListing,
  metricsAction,
  type S3Action,
  s3Actions,
  versionActionOf,
} from "./actions.ts";
import { claimNames, claimVariable } from "./claims.ts";
import { type Condition, conditionKeyOf, listingKeys, problemOf } from "./conditions.ts";

export interface PolicyStatement {
  /** Such as "statement 2 (ReadPhotos)". */
  readonly label: string;
  readonly effect: "Allow" | "Deny";
  /** After wildcards and `NotAction`. */
  readonly actions: ReadonlySet<S3Action>;
  /** Those that `Action` spells out. */
  readonly named: readonly S3Action[];
  /** Patterns of names with their bucket. They may contain `anyVariable`, as may the values of conditions. */
  readonly resources: readonly string[];
  readonly isNotResource: boolean;
  readonly conditions: readonly Condition[];
  /** As written. They count only in a bucket policy. */
  readonly principals: readonly string[];
}

/** The group is a claim's name, and undefined for the user's name. */
export const anyVariable: RegExp = new RegExp(String.raw`\$\{aws:user(?:name|id)\}|${claimVariable.source}`, "g");

/** Accepts one value or a list. Refuses an empty list, which would pass every check on its values. */
function oneOrMore<Value>(value: z.ZodType<Value>): z.ZodType<readonly Value[]> {
  return z.preprocess(
    (input) => (input === undefined || Array.isArray(input) ? input : [input]),
    z.array(value).min(1),
  );
}

/** zod drops a field named `__proto__`, and a statement that has lost a condition allows more. */
function recordOf<Value>(value: z.ZodType<Value>): z.ZodType<Record<string, Value>> {
  const isWhole = (input: unknown) => !Object.hasOwn(Object(input), "__proto__");
  return z.unknown().refine(isWhole, 'must not contain "__proto__"').pipe(z.record(z.string(), value));
}

const text = z.string().max(maxNameBytes + 100);
const texts = oneOrMore(text);
const values = oneOrMore(z.union([text, z.number(), z.boolean()]).transform(String));
const notEmpty = [(record: object) => Object.keys(record).length > 0, "must not be empty"] as const;
const policySchema = z.strictObject({
  Version: z.literal(["2012-10-17", "2008-10-17", ""]).optional(),
  Id: z.string().optional(),
  // MinIO stores and returns `Id` in this spelling.
  ID: z.string().optional(),
  Statement: oneOrMore(z.looseObject({})),
});
const statementSchema = z.strictObject({
  Sid: z.string().optional(),
  Effect: z.literal(["Allow", "Deny"]),
  Principal: z
    .union([text.transform((name) => [name]), z.strictObject({ AWS: texts }).transform(({ AWS }) => AWS)], {
      error: 'must be "*" for everyone, or {"AWS": ["arn:aws:iam:::user/NAME"]} for users of this client',
    })
    .optional(),
  Action: texts.optional(),
  NotAction: texts.optional(),
  Resource: texts.optional(),
  NotResource: texts.optional(),
  Condition: recordOf(recordOf(values).refine(...notEmpty)).optional(),
});
type Written = z.infer<typeof statementSchema>;

/** The manuals of backup programs put these beside S3's. They allow and deny nothing here. */
const otherService = /^(?:arn:aws:)?(?:ec2|dynamodb):/;
const doNotRemove = "Do not just remove it: the policy could then allow more";

/**
 * `document` is the parsed JSON. The caller limits its size, and refuses repeated fields, which parsing would drop.
 * @throws {DepositoError} `invalid-body`, which names the statement, the element and what to write instead
 */
export function parsePolicy(document: unknown, kind: "user" | "bucket"): readonly PolicyStatement[] {
  const { Version, Statement } = parse(policySchema, document, "the policy");
  return Statement.map((input, index) => {
    const { Sid } = input;
    const label = `statement ${index + 1}${typeof Sid === "string" && Sid !== "" ? ` (${Sid})` : ""}`;
    const written = parse(statementSchema, input, label);
    if (kind === "bucket" && written.Principal === undefined)
      throw policyRefusal(label, 'Principal is missing. Write "*" for everyone');
    // MinIO ignores a Principal in a user's policy. Ignoring "*" is harmless, but ignoring names would widen the
    // statement.
    if (kind === "user" && written.Principal?.some((name) => name !== "*"))
      throw policyRefusal(
        label,
        `Principal can only be "*" in a user's policy. Remove it, and attach the policy to the users that it names`,
        "Principal",
      );
    const statement = statementOf(written, label, kind);
    requireKnownVariables(statement, Version !== "2008-10-17");
    return statement;
  });
}

/** `createKeyAction` counts only where `Action` spells it out, so stored policies with `*` keep their meaning. */
function userActionsFor({ Action = [] }: Written): readonly S3Action[] {
  const isNamed = Action.some((each) => each.toLowerCase() === createKeyAction.toLowerCase());
  return [...s3Actions, ...(isNamed ? adminActions : ([metricsAction] as const))];
}

type Actions = Pick<PolicyStatement, "actions" | "named"> & { readonly needsNoResource: boolean };

/** Most policies of a store name the same actions, and their sets would otherwise take most of the time and memory. */
const knownActions = new BoundedCache<string, Actions>(() => 1 << 20);

function actionsOf(written: Written, label: string, kind: "user" | "bucket"): Actions {
  const [patterns, isNotAction] = oneOf("Action", written.Action, written.NotAction, label);
  const key = JSON.stringify([kind, written.Effect, isNotAction, patterns]);
  const cached = knownActions.get(key);
  if (cached !== undefined) return cached;
  const known = kind === "user" ? userActionsFor(written) : s3Actions;
  const matched = new Set([...new Set(patterns)].flatMap((pattern) => actionsMatching(pattern, written, label, known)));
  const needsNoResource = !isNotAction && matched.size > 0 && matched.values().every(isAdminAction);
  const spelled = new Set(patterns.map((pattern) => pattern.toLowerCase()));
  const named = isNotAction ? [] : known.filter((action) => spelled.has(action.toLowerCase()));
  // As in MinIO, and unlike at Amazon, a `Deny` of `s3:GetObject` also denies `s3:GetObjectVersion`. Otherwise a policy
  // imported from MinIO would expose the versions that it protected there.
  if (written.Effect === "Deny" && !isNotAction) for (const action of matched) matched.add(versionActionOf(action));
  const actions = isNotAction ? new Set(known.filter((action) => !matched.has(action))) : matched;
  return knownActions.set(key, { actions, named, needsNoResource }, key.length + 40 * actions.size + 400);
}

function statementOf(written: Written, label: string, kind: "user" | "bucket"): PolicyStatement {
  const { actions, named, needsNoResource } = actionsOf(written, label, kind);
  const resource = written.Resource ?? (needsNoResource && !written.NotResource ? [] : undefined);
  const [arns, isNotResource] = oneOf("Resource", resource, written.NotResource, label);
  const conditions = conditionsOf(written, label);
  const listingKey = conditions.find(({ key }) => listingKeys.includes(key))?.key;
  const unfit = listingKey && named.find((action) => !isListing(action) && action !== "s3:ListBucketMultipartUploads");
  if (unfit !== undefined)
    throw policyRefusal(label, `${listingKey} does not apply to the Action ${unfit}. Give it a statement of its own`);
  return {
    label,
    effect: written.Effect,
    actions,
    named,
    resources: [...new Set(arns)].flatMap((arn) => (otherService.test(arn) ? [] : patternOf(arn, label))),
    isNotResource,
    conditions,
    principals: written.Principal ?? [],
  };
}

function oneOf(
  element: "Action" | "Resource",
  given: readonly string[] | undefined,
  negated: readonly string[] | undefined,
  label: string,
): readonly [readonly string[], isNegated: boolean] {
  if (given !== undefined && negated !== undefined)
    throw policyRefusal(label, `it has both ${element} and Not${element}. Give each a statement of its own`);
  const list = given ?? negated;
  if (list !== undefined) return [list, given === undefined];
  const example = element === "Action" ? "s3:GetObject" : "arn:aws:s3:::BUCKET/*";
  throw policyRefusal(label, `${element} is missing. Write, for example, ${example}`);
}

function actionsMatching(
  pattern: string,
  { Effect }: Written,
  label: string,
  known: readonly S3Action[],
): readonly S3Action[] {
  if (otherService.test(pattern)) return [];
  if (/^(?:admin|kms|sts):/i.test(pattern) && !known.some((action) => action.toLowerCase() === pattern.toLowerCase()))
    throw policyRefusal(
      label,
      `the Action ${pattern} is not supported: a policy gives rights to buckets and objects only, and the Action of a user's policy may also be ${adminActions.join(" or ")}. ${adviceOnUnsupported(pattern, Effect)}`,
      pattern,
    );
  const actions = matchesAmong(known, pattern);
  if (actions.length > 0) return actions;
  throw policyRefusal(label, `the Action ${pattern} is unknown. Correct its spelling, or remove it`, pattern);
}

/** As at Amazon, the case of an action does not matter. */
function matchesAmong(actions: readonly S3Action[], pattern: string): readonly S3Action[] {
  const patterns = new PatternSet([pattern.toLowerCase()]);
  return actions.filter((action) => patterns.matches(action.toLowerCase()));
}

/** Users make keys without any `Allow`, so a `Deny` that is removed can give them more. */
function adviceOnUnsupported(pattern: string, effect: Written["Effect"]): string {
  if (effect === "Allow") return "Remove it, and make an administrator with deposito user set NAME --admin";
  const covered = /[*?]/.test(pattern) ? matchesAmong(adminActions, pattern) : [];
  if (covered.length > 0) return `Write ${covered.join(" and ")} in its place. ${doNotRemove}`;
  return "Remove it only if nothing relies on it, because deposito cannot deny it here";
}

function patternOf(arn: string, label: string): string {
  const refuse = (reason: string) => policyRefusal(label, `the Resource ${arn} ${reason}`, arn);
  const path = arn === "*" ? arn : /^arn:aws:s3:[^:]*:[^:]*:(.*)$/s.exec(arn)?.[1];
  if (path === undefined) throw refuse("is not a bucket or an object. Start it with arn:aws:s3:::");
  if (path === "" || path.startsWith("/")) throw refuse("names no bucket. Write its name, or *");
  if (path.split("/")[0] === allFilesBucket)
    throw refuse("is the virtual bucket of all files. Name the real buckets, or write *");
  if (/[\p{Cc}\p{Cs}]/u.test(path)) throw refuse("has a control character. Write ? in its place");
  return path;
}

function conditionsOf({ Condition = {} }: Written, label: string): readonly Condition[] {
  return Object.entries(Condition).flatMap(([operator, keys]) =>
    Object.entries(keys).map(([written, given]) => {
      const key = conditionKeyOf(written);
      const problem = key === undefined ? `the key ${written} is unknown` : problemOf({ operator, key, values: given });
      if (key !== undefined && problem === undefined) return { operator, key, values: given };
      throw policyRefusal(
        label,
        `in the Condition, ${problem}. ${doNotRemove}`,
        key === undefined ? written : operator,
      );
    }),
  );
}

function requireKnownVariables({ label, resources, conditions }: PolicyStatement, hasVariables: boolean): void {
  const all = [...resources, ...conditions.flatMap((condition) => condition.values)];
  const unknown = all.find((each) => (hasVariables ? each.replaceAll(anyVariable, "u") : each).includes("${"));
  if (unknown === undefined) return;
  const advice = hasVariables
    ? `The only ones are \${aws:username}, \${aws:userid} and \${jwt:CLAIM} for ${claimNames.join(", ")}`
    : "Write the Version 2012-10-17";
  throw policyRefusal(label, `${unknown} has an unknown variable. ${advice}`);
}

function parse<Value>(schema: z.ZodType<Value>, input: unknown, where: string): Value {
  const { data, error } = schema.safeParse(input, { error: settingsErrorMap });
  if (error === undefined) return data;
  const [issue] = error.issues;
  const word =
    issue?.code === "unrecognized_keys" ? issue.keys[0] : issue?.path.findLast((part) => typeof part === "string");
  const path = issue?.path.join(".") ?? "";
  throw policyRefusal(where, `${path === "" ? "" : `${path}: `}${issue?.message}`, word);
}

/** An offset in the document's text, or else the number of a statement and a field name or string in it. */
interface Place {
  readonly offset?: number | undefined;
  readonly statement?: number | undefined;
  readonly word?: string | undefined;
}

/** A mistake in a document, with its place for an editor. */
export class PolicyError extends DepositoError {
  readonly place: Place;

  constructor(message: string, place: Place) {
    super("invalid-body", message);
    this.place = place;
  }
}

/** `where` is a statement's label, or "the policy". `word` is the field name or string that is wrong. */
export function policyRefusal(where: string, reason: string, word?: string): DepositoError {
  const number = /^statement (\d+)/.exec(where)?.[1];
  return new PolicyError(`${where}: ${reason}`, { statement: number === undefined ? undefined : Number(number), word });
}
