/**
 * Validates the rules of a PutBucketLifecycleConfiguration request, and converts each enabled rule to the catalog's
 * folder rules. Rejects unsupported features by name.
 */

import type { ReplicaCount } from "../../base/ids.ts";
import type { S3Settings } from "../../base/settings.ts";
import { parseFileName } from "../../catalog/model/names.ts";
import { type FilteredRule, maxKeptNewest } from "../../catalog/tables/filtered-rules.ts";
import { foreverMs } from "../../catalog/tables/rules.ts";
import { combineRules, type Transition, type TransitionRules } from "../../service/folders/lifecycle/combine-rules.ts";
import { expiresMarkers, type LifecycleRule } from "../../service/folders/lifecycle/configuration.ts";
import { dayMs, maxRuleIdLength } from "../../service/folders/lifecycle/folder-rules.ts";
import type { RemoteName } from "../../service/remotes/types.ts";
import { S3Error } from "../errors.ts";
import { replicasOfClass } from "../object/attributes.ts";
import type { LifecycleDocument, RuleElement } from "./document.ts";
import { parseFilter, withOneFilter } from "./parse-filter.ts";
import { invalid, malformed, parseInteger } from "./values.ts";

type NamedRule = RuleElement & { readonly ID: string };
type Deletion = Pick<FilteredRule, "deletes" | "afterMs" | "onDate" | "keepsNewest">;

/** A deletion that depends only on prefix and age is the folder's period. */
const periodKinds = { files: "removeAfterMs", versions: "s3VersionsMs" } as const;

const maxDays = foreverMs / dayMs;

/** What a transition's storage class can name. */
interface StorageClasses extends Pick<S3Settings, "storageClasses"> {
  readonly remotes?: readonly RemoteName[];
}

/** The explanation for each unsupported element, by name. */
const unsupportedReasons: Readonly<Record<string, string>> = {
  Date: "specify Days instead",
  ExpiredObjectAllVersions: "use Expiration together with NoncurrentVersionExpiration",
  AllVersionsExpiration: "use Expiration together with NoncurrentVersionExpiration",
  DelMarkerExpiration: "use NoncurrentVersionExpiration together with ExpiredObjectDeleteMarker",
  NoncurrentVersionTransition: "replaced and deleted versions keep their replica count",
};

/**
 * Parses the rules of a document for the bucket with the file name prefix `bucket`.
 * @throws {S3Error} `MalformedXML`, `InvalidArgument`, `InvalidRequest`; `NotImplemented` if a rule uses an unsupported
 * feature
 */
export function parseLifecycleRules(
  { Rule: rules = [] }: LifecycleDocument,
  bucket: string,
  settings: StorageClasses,
): readonly LifecycleRule[] {
  if (rules.length === 0) throw malformed("at least one Rule is needed");
  const ids = new Set<string>();
  for (const { ID = "" } of rules) {
    if (ID.length > maxRuleIdLength) throw invalid(`ID length should not exceed allowed limit of ${maxRuleIdLength}`);
    if (ID !== "" && ids.has(ID)) throw invalid("Rule ID must be unique. Found same ID for more than one rule");
    ids.add(ID);
  }
  const parsed = rules.map((rule, index): LifecycleRule => {
    const isOn = isEnabled(rule);
    if ([rule.Expiration, ...(rule.Transition ?? [])].some((action) => isInvalidDate(action?.Date)))
      throw invalid("'Date' must be at midnight GMT");
    const s3Rule = {
      ...(isOn ? withOneFilter(rule) : rule),
      ID: rule.ID || unusedRuleId(ids, index + 1, rules.length),
    };
    return { s3Rule, effect: isOn ? toFolderRules(s3Rule, bucket, settings) : undefined };
  });
  requireOneTransition(parsed.flatMap(({ effect }) => effect ?? []));
  return parsed;
}

/** @throws {S3Error} `NotImplemented` if some objects would change their storage class twice */
function requireOneTransition(rules: readonly TransitionRules[]): void {
  const combined = combineRules(rules);
  const conflicting = rules.find(
    ({ later, folder }) => later !== undefined && combined.get(folder)?.later === undefined,
  );
  if (conflicting !== undefined)
    throw new S3Error(
      "NotImplemented",
      `only one Transition per object is supported, but several apply to ${conflicting.folder}`,
    );
}

/**
 * Generates an id for a rule that has none, since clients refer to rules by id. Stepping by `ruleCount` prevents
 * collisions between generated ids.
 */
function unusedRuleId(taken: ReadonlySet<string>, number: number, ruleCount: number): string {
  const id = `rule-${number}`;
  return taken.has(id) ? unusedRuleId(taken, number + ruleCount, ruleCount) : id;
}

function isInvalidDate(date: string | undefined): boolean {
  if (date === undefined) return false;
  const [, day = ""] = /^(\d{4}-\d\d-\d\d)(?:T00:00:00(?:\.0+)?Z)?$/.exec(date.trim()) ?? [];
  const ms = Date.parse(day);
  // `Date.parse` turns 30 February into a day in March. The year 1 is the unset time of Go, and would delete everything.
  return !(ms >= 0 && new Date(ms).toISOString().startsWith(day));
}

function isEnabled({ Status }: RuleElement): boolean {
  if (Status === "Enabled" || Status === "Disabled") return Status === "Enabled";
  throw malformed("the Status of a Rule must be Enabled or Disabled");
}

function toFolderRules(rule: NamedRule, bucket: string, settings: StorageClasses): TransitionRules {
  const { Expiration: expiration, AbortIncompleteMultipartUpload: uploads } = rule;
  const actions = [
    "Expiration",
    "Transition",
    "NoncurrentVersionExpiration",
    "AbortIncompleteMultipartUpload",
  ] as const;
  requireOnly("Rule", rule, ["ID", "Status", "Prefix", "Filter", ...actions]);
  requireOnly("Expiration", expiration, ["Days", "Date", "ExpiredObjectDeleteMarker"]);
  const later = parseTransition(rule, settings);
  if (actions.every((action) => rule[action] === undefined))
    throw new S3Error("InvalidRequest", "At least one action needs to be specified in a rule");
  if (!/^(?:true|false)$/.test(expiration?.ExpiredObjectDeleteMarker?.trim() ?? "false"))
    throw malformed("ExpiredObjectDeleteMarker must be true or false");
  const { prefix, conditions } = parseFilter(rule);
  const folder = bucket + prefix;
  // A prefix need not be a valid name itself: `tmp/.` is invalid, but it is a prefix of `tmp/.cache`.
  parseFileName(folder.replace(/\.$/, "x"));
  if (conditions !== undefined) requireFilterableActions(rule);
  const deletions = [parseExpiration(rule), parseNoncurrentExpiration(rule)].filter((each) => each !== undefined);
  const isPeriod = ({ onDate, keepsNewest }: Deletion) => (conditions ?? onDate ?? keepsNewest) === undefined;
  const periods = deletions.filter(isPeriod).map(({ deletes, afterMs }) => [periodKinds[deletes], afterMs]);
  const filtered = deletions.filter((each) => !isPeriod(each)).map((each) => ({ id: rule.ID, ...each, ...conditions }));
  return {
    folder,
    ...Object.fromEntries(periods),
    ...(uploads && {
      endUploadsMs: parseDaysAsMs("AbortIncompleteMultipartUpload", uploads, "DaysAfterInitiation", 1),
    }),
    ...(later && { later }),
    ...(filtered.length > 0 && { filtered }),
  };
}

/** Uploads and delete markers have neither tags nor a size, so S3 refuses such filters for them too. */
function requireFilterableActions(rule: NamedRule): void {
  if (rule.Transition !== undefined)
    throw new S3Error(
      "NotImplemented",
      "Transition is not supported in a rule that filters by tag or size: filter by prefix only",
    );
  const action = expiresMarkers(rule)
    ? "ExpiredObjectDeleteMarker"
    : rule.AbortIncompleteMultipartUpload && "AbortIncompleteMultipartUpload";
  if (action !== undefined)
    throw new S3Error(
      "InvalidRequest",
      `${action} cannot be specified with tags or object sizes: put it in a rule of its own`,
    );
}

function parseExpiration({ Expiration: expiration }: RuleElement): Deletion | undefined {
  if (expiration === undefined) return undefined;
  const { Days, Date: date, ExpiredObjectDeleteMarker } = expiration;
  if (date !== undefined && Days !== undefined) throw malformed("an Expiration must have either Days or a Date");
  if (date !== undefined) return { deletes: "files", afterMs: 0, onDate: Date.parse(date.trim()) };
  if (Days === undefined && ExpiredObjectDeleteMarker !== undefined) return undefined;
  return { deletes: "files", afterMs: parseDaysAsMs("Expiration", expiration, "Days", 1) };
}

function parseNoncurrentExpiration({ NoncurrentVersionExpiration: action }: RuleElement): Deletion | undefined {
  if (action === undefined) return undefined;
  const name = "NoncurrentVersionExpiration";
  const keepsNewest = parseInteger(
    name,
    { NewerNoncurrentVersions: "0", ...action },
    "NewerNoncurrentVersions",
    0,
    maxKeptNewest,
  );
  if (keepsNewest === 0) return { deletes: "versions", afterMs: parseDaysAsMs(name, action, "NoncurrentDays", 1) };
  // MinIO's clients send the number alone.
  const afterMs = parseDaysAsMs(name, { NoncurrentDays: "0", ...action }, "NoncurrentDays", 0);
  return { deletes: "versions", afterMs, keepsNewest };
}

function parseTransition(
  { Transition: [transition, ...more] = [] }: RuleElement,
  settings: StorageClasses,
): Transition | undefined {
  if (more.length > 0) throw new S3Error("NotImplemented", "more than one Transition in a Rule is not supported");
  if (transition === undefined) return undefined;
  requireOnly("Transition", transition, ["Days", "StorageClass"]);
  const name = transition.StorageClass ?? "";
  const remote = settings.remotes?.find((each) => each.name.toUpperCase() === name.toUpperCase());
  if (remote !== undefined && remote.state !== "active")
    throw invalid(`the remote ${remote.name} is being removed; name another one, or remove the Transition`);
  const replicas = remote === undefined ? replicasOfClass(name, settings) : 1;
  if (replicas === undefined)
    throw invalid(
      `a Transition to ${name || "no StorageClass"} does not specify a replica count; use REPLICAS_<n> or the name of a remote`,
    );
  const afterMs = parseDaysAsMs("Transition", transition, "Days", 0);
  return { afterMs, replicas: replicas as ReplicaCount, ...(remote !== undefined && { remote: remote.id }) };
}

function parseDaysAsMs<Name extends string>(
  action: string,
  element: Partial<Record<NoInfer<Name>, string>>,
  name: Name,
  minDays: number,
): number {
  return parseInteger(action, element, name, minDays, maxDays) * dayMs;
}

function requireOnly<Element extends object>(
  parent: string,
  element: Element | undefined,
  supported: readonly (keyof Element)[],
): void {
  const unsupported = Object.keys(element ?? {}).find((name) => !supported.includes(name as keyof Element));
  if (unsupported === undefined) return;
  const reason = unsupportedReasons[unsupported];
  throw new S3Error(
    "NotImplemented",
    `${unsupported} in ${parent} is not supported${reason === undefined ? "" : `: ${reason}`}`,
  );
}
