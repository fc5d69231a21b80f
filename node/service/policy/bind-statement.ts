/** Turns a statement of a parsed policy into one that `decide` can use, for one principal. */

import type { Coverage } from "../../base/pattern-set.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import type { Claim } from "../../catalog/model/people.ts";
import {
  createKeyAction,
  factsOf,
  isAdminAction,
  isListing,
  metricsAction,
  type S3Action,
  type Subject,
} from "./actions.ts";
import { claimVariable, valuesOfClaim, variableOfClaim } from "./claims.ts";
import { type Condition, testOf } from "./conditions.ts";
import type { Question, Statement } from "./decide.ts";
import { anyVariable, type PolicyStatement } from "./parse-policy.ts";
import { allOrNone, least, literalStart, most, opposite, Patterns } from "./patterns.ts";

/** What the variables stand for. */
export interface Variables {
  /** Undefined for an anonymous caller, for whom a text with a variable matches nothing. */
  readonly userName: string | undefined;
  readonly claims?: readonly Claim[] | undefined;
  /** See `SessionClaimValues`. */
  readonly unknownClaims?: readonly string[];
}

export interface Binding extends Variables {
  /** Such as "the policy backup". */
  readonly origin: string;
  /** The folder of the bucket whose policy this is. The statement applies nowhere else. */
  readonly bucket?: string;
  /** See `Statement.hidesNames`. */
  readonly hidesNames?: boolean;
}

/** About how much memory a document takes once it is parsed and bound. */
export function compiledBytes(document: string): number {
  return 1500 + 6 * document.length;
}

/** Returns a function that binds the statement. Unless it has variables or tests claims, all callers share the result. */
export function sharingBinder(
  written: PolicyStatement,
  place: Omit<Binding, keyof Variables>,
): (variables: Variables) => Statement {
  const hasVariable = (text: string) => text.includes("${");
  const isPersonal =
    written.resources.some(hasVariable) ||
    written.conditions.some(({ key, values }) => key.startsWith("jwt:") || values.some(hasVariable));
  if (isPersonal) return (variables) => bindStatement(written, { ...place, ...variables });
  let shared: Statement | undefined;
  return () => (shared ??= bindStatement(written, { ...place, userName: undefined }));
}

const subjectsOfActions = new WeakMap<ReadonlySet<S3Action>, readonly Subject[]>();

function subjectsOf(actions: ReadonlySet<S3Action>): readonly Subject[] {
  const subjects = subjectsOfActions.get(actions) ?? [
    ...new Set([...actions].flatMap((action) => (isAdminAction(action) ? [] : factsOf(action).on))),
  ];
  subjectsOfActions.set(actions, subjects);
  return subjects;
}

export function bindStatement(written: PolicyStatement, binding: Binding): Statement {
  const { origin, userName, claims, unknownClaims = [], bucket = "" } = binding;
  const { effect, actions, isNotResource } = written;
  if (failsClosed(written, binding)) {
    const closed = { ...written, resources: effect === "Deny" ? ["*"] : [], isNotResource: false, conditions: [] };
    // An action that is named outright, such as that of the metrics, needs no resource.
    return bindStatement({ ...closed, named: [] }, binding);
  }
  const fill = (patterns: readonly string[]) =>
    patterns.flatMap((text) => {
      if (!text.includes("${")) return text;
      if (userName === undefined || lacksClaim(text, claims)) return [];
      return text.replaceAll(anyVariable, (_, claim?: string) => (claim && variableOfClaim(claims, claim)) ?? userName);
    });
  const resources = fill(written.resources);
  const conditions = written.conditions.map((condition) => ({ ...condition, values: fill(condition.values) }));
  // A person's statement sets may have different claims, so these conditions are decided here and not by the request.
  const onClaims = conditions.filter(({ key }) => claims !== undefined && key.startsWith("jwt:"));
  const isVoid = onClaims.some((condition) =>
    unknownClaims.includes(condition.key.slice("jwt:".length))
      ? effect === "Allow"
      : testOf(condition, effect)(questionAbout(claims)) === "none",
  );
  const source = `${written.label} of ${origin}`;
  // It must not even show the names of its buckets.
  if (isVoid)
    return {
      effect,
      source,
      meaning: () => undefined,
      concerns: () => false,
      applies: () => "none",
      prefixes: () => [],
    };
  const tests = conditions.filter((each) => !onClaims.includes(each)).map((condition) => testOf(condition, effect));
  const patterns = new Patterns(resources);
  const subjects = subjectsOf(actions);
  let known: Partial<Record<Subject | "listing" | "any", readonly string[]>> | undefined;
  const coverageOn = (subject: Subject, question: Question): Coverage => {
    const coverage = subject === "object" ? objectsIn(patterns, question) : bucketsIn(patterns, question);
    return isNotResource ? opposite(coverage) : coverage;
  };
  return {
    effect,
    source,
    bucket,
    hidesNames: binding.hidesNames === true,
    meaning: () => JSON.stringify([bucket, [...actions], isNotResource, resources, conditions]),
    concerns: (action) =>
      action === undefined
        ? effect === "Allow"
        : actions.has(action) && (bucket === "" || (action !== "s3:ListAllMyBuckets" && !isAdminAction(action))),
    applies(question) {
      const { action, name, isPrefix } = question;
      const isInside = name.startsWith(bucket);
      if (!isInside && !(isPrefix && bucket.startsWith(name))) return "none";
      const asked = isInside ? question : { ...question, name: bucket };
      const limit = isInside ? "all" : "some";
      if (action === undefined) return least(limit, subjects.map((on) => coverageOn(on, asked)).reduce(most, "none"));
      let coverage = least(limit, coverageOn(factsOf(action).on, asked));
      // No resource names the metrics. A wildcard action includes them only together with all files.
      if (action === metricsAction) coverage = allOrNone(coverage === "all" || written.named.includes(action));
      if (action === createKeyAction) coverage = "all";
      for (const test of tests) if (coverage !== "none") coverage = least(coverage, test(asked));
      return coverage;
    },
    prefixes(action) {
      const kind = action === undefined ? "any" : isListing(action) ? "listing" : factsOf(action).on;
      known ??= {};
      const found = known[kind];
      if (found !== undefined) return found;
      const on = action === undefined ? subjects : [factsOf(action).on];
      const all = isNotResource ? [""] : on.flatMap((subject) => resources.flatMap((each) => startOf(each, subject)));
      const inside = new Set(
        all.flatMap((prefix) => (bucket.startsWith(prefix) ? bucket : prefix.startsWith(bucket) ? prefix : [])),
      );
      return (known[kind] = kind === "listing" ? listedIn([...inside], conditions) : [...inside]);
    },
  };
}

function questionAbout(claims: Variables["claims"]): Question {
  const factOf = (key: string) => valuesOfClaim(claims, key.slice("jwt:".length));
  return { action: undefined, right: "any", name: "", isPrefix: true, factOf };
}

/**
 * Whether a variable has no safe value, and skipping its pattern could allow more. An example is a `Deny` on
 * `home/${jwt:email}/*` for a person without that claim. Such a `Deny` applies to every resource, and such an `Allow`
 * to none.
 */
function failsClosed(
  { effect, resources, isNotResource, conditions }: PolicyStatement,
  { userName, claims }: Variables,
): boolean {
  const values = conditions.flatMap((condition) => condition.values);
  // A pattern cannot quote a `*` or a `?`.
  if (/[*?]/.test(userName ?? "") && [...resources, ...values].some((text) => text.includes("${"))) return true;
  const needed = effect === "Allow" && !isNotResource ? values : [...resources, ...values];
  return needed.some((text) => lacksClaim(text, claims));
}

function lacksClaim(text: string, claims: Variables["claims"]): boolean {
  return text.matchAll(claimVariable).some(([, name = ""]) => variableOfClaim(claims, name) === undefined);
}

/** The resource `photos` names a bucket, so it does not match a top-level file named `photos`. `photos*` does. */
function objectsIn(patterns: Patterns, { name, isPrefix }: Question): Coverage {
  if (isPrefix) return patterns.coverage(name);
  return allOrNone(name.includes("/") ? patterns.matches(name) : patterns.coverage(name) === "all");
}

/** As in MinIO, `photos/*` also names the bucket. */
function bucketsIn(patterns: Patterns, question: Question): Coverage {
  const bucket = bucketOf(question.name);
  if (bucket === "") return objectsIn(patterns, question);
  return allOrNone(patterns.matches(bucket) || patterns.matches(bucket.slice(0, -1)));
}

/** The prefix of the names that a pattern can match as an object or through their bucket. */
function startOf(pattern: string, subject: Subject): readonly string[] {
  const start = literalStart(pattern);
  const isBucket = start === pattern && !pattern.includes("/");
  if (subject === "object") return isBucket ? [] : [start];
  if (isBucket) return [`${pattern}/`];
  return /\/./s.test(start) ? [] : [start];
}

/** Beyond this, a statement's buckets stand for their listed folders. A publication has one bucket, so it stays exact. */
const maxListedPrefixes = 2048;

function listedIn(prefixes: readonly string[], conditions: readonly Condition[]): readonly string[] {
  const byPrefix = conditions.find(
    ({ operator, key }) => key === "s3:prefix" && /^String(?:Equals|Like)$/.test(operator),
  );
  if (byPrefix === undefined || (prefixes.length - 1) * byPrefix.values.length > maxListedPrefixes) return prefixes;
  const folders = byPrefix.values.map((value) => (byPrefix.operator === "StringLike" ? literalStart(value) : value));
  return prefixes.flatMap((prefix) => (prefix.endsWith("/") ? folders.map((folder) => prefix + folder) : prefix));
}
