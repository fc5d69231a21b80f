/**
 * Shows S3 clients a bucket's own rules: the periods that `deposito rule set` or the console gave to its folders, or to
 * all files. Each folder's periods are reported as one lifecycle rule with a reserved id:
 *
 *   deposito rule set docs/tmp/ --after 36h delete
 *   GET /docs?lifecycle     ID deposito-rule-delete-129600s-<hash of tmp/>, Prefix tmp/, Expiration after 1 day
 *
 * Programs edit a configuration by reading it and putting it back, so a PUT may *repeat* reported rules. Those are
 * dropped from it. If they were stored, the 36 hours above would become one day, the shortest of nested rules would
 * win, and the bucket would stop following a rule that it inherits.
 *
 * Throughout, `rows` are the rules of the bucket's folders and of all files, and `bucket` is a prefix such as `docs/`.
 */
import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { DepositoError } from "../../../base/errors.ts";
import { type FolderRules, foreverMs, rulesFor, s3VersionsPeriodMs } from "../../../catalog/tables/rules.ts";
import { durationKinds } from "./combine-rules.ts";
import { expiresMarkers, findConfiguration, type LifecycleConfiguration, type LifecycleRule } from "./configuration.ts";
import { configuredActions, dayMs, toS3Rule, withConfiguration } from "./folder-rules.ts";

const reservedIdPrefix = "deposito-rule-";
/** The words of `deposito rule set`, for use in ids. */
const kindNames = { removeAfterMs: "delete", s3VersionsMs: "versions", endUploadsMs: "uploads" } as const;

interface Period {
  readonly kind: (typeof durationKinds)[number];
  readonly periodMs: number;
}

interface FolderPeriods {
  readonly folder: string;
  readonly periods: readonly Period[];
}

/** The rules that a GET lists after those of the stored configuration. */
export function reportedRules(rows: readonly FolderRules[], bucket: string): readonly LifecycleRule[] {
  return reportedPeriods(rows, bucket).map((each) => toReportedRule(each, bucket));
}

/**
 * What a PUT stores: the configuration without the reported rules that it repeats. Undefined if nothing is left.
 * @throws {DepositoError} `precondition-failed` if it alters a reported rule, or only asks to remove one
 */
export function withoutReported(
  configuration: LifecycleConfiguration,
  rows: readonly FolderRules[],
  bucket: string,
): LifecycleConfiguration | undefined {
  const { repeated = [], toStore = [] } = Object.groupBy(configuration.rules, ({ s3Rule }) =>
    s3Rule.ID.startsWith(reservedIdPrefix) ? "repeated" : "toStore",
  );
  // A program that puts its own configuration knows nothing of the reported rules, and does not ask to remove them.
  if (repeated.length === 0) return configuration;
  requireUnaltered(repeated, rows, bucket);
  // If nothing else changes, the PUT was sent to remove the rule that it omits, and must not seem to have succeeded.
  if (haveSameEffects(toStore, findConfiguration(rows, bucket)?.rules ?? []))
    requireNoneOmitted(repeated, rows, bucket);
  return toStore.length === 0 ? undefined : { ...configuration, rules: toStore };
}

/** The periods that delete something and do not come from the configuration. The bucket's include inherited ones. */
function ownPeriods(rows: readonly FolderRules[], bucket: string): readonly FolderPeriods[] {
  const configured = configuredActions(rows, bucket);
  const subfolders = rows.filter(({ folder }) => folder.startsWith(bucket) && folder !== bucket);
  return [{ ...rulesFor(rows, bucket), folder: bucket }, ...subfolders].flatMap((row) => {
    const { folder } = row;
    const periods = durationKinds
      .filter((kind) => configured.get(folder)?.[kind] === undefined)
      .flatMap((kind) => finitePeriod(rows, row, kind) ?? []);
    return periods.length === 0 ? [] : { folder, periods };
  });
}

/** Undefined if the folder sets no such period, or sets "never": `foreverMs` for S3 versions, and 0 for the others. */
function finitePeriod(rows: readonly FolderRules[], row: FolderRules, kind: Period["kind"]): Period | undefined {
  if (kind === "s3VersionsMs") {
    const periodMs = s3VersionsPeriodMs(row, rulesFor(rows, row.folder)) ?? foreverMs;
    return periodMs < foreverMs ? { kind, periodMs } : undefined;
  }
  const periodMs = row[kind] ?? 0;
  return periodMs > 0 ? { kind, periodMs } : undefined;
}

/**
 * Leaves the bucket's rule out if it holds only an inherited period for uploads, which deletes no object. Terraform
 * waits until it reads back exactly what it put, so `deposito rule set / --uploads 7d` would stall it in every bucket.
 */
function reportedPeriods(rows: readonly FolderRules[], bucket: string): readonly FolderPeriods[] {
  const hidden = inheritedUploads(rows, bucket);
  return ownPeriods(rows, bucket).filter((each) => !isDeepStrictEqual(each, hidden));
}

/** The bucket with nothing but the period for uploads that it inherits; undefined if it inherits none. */
function inheritedUploads(rows: readonly FolderRules[], bucket: string): FolderPeriods | undefined {
  if (rows.some(({ folder, endUploadsMs }) => folder === bucket && endUploadsMs !== undefined)) return undefined;
  const periodMs = rulesFor(rows, bucket).endUploadsMs;
  return periodMs === undefined ? undefined : { folder: bucket, periods: [{ kind: "endUploadsMs", periodMs }] };
}

/** S3 counts whole days, so only the id has the exact periods. */
function toReportedRule({ folder, periods }: FolderPeriods, bucket: string): LifecycleRule {
  // Rounded down, because S3 clients expect a rule to act up to a day late.
  const inDays = periods.map(({ kind, periodMs }) => [kind, Math.max(1, Math.floor(periodMs / dayMs)) * dayMs]);
  const effect: FolderRules = { folder, ...Object.fromEntries(inDays) };
  const exact = periods.map(({ kind, periodMs }) => `${kindNames[kind]}-${periodText(periodMs)}`);
  const ID = `${reservedIdPrefix}${exact.join("-")}-${hash("sha256", folder.slice(bucket.length)).slice(0, 12)}`;
  return { s3Rule: { ...toS3Rule(effect, bucket, []), ID }, effect };
}

function periodText(ms: number): string {
  return ms % dayMs === 0 ? `${ms / dayMs}d` : `${ms / 1000}s`;
}

function requireUnaltered(repeated: readonly LifecycleRule[], rows: readonly FolderRules[], bucket: string): void {
  const effectById = new Map(repeatableRules(rows, bucket).map(({ s3Rule, effect }) => [s3Rule.ID, effect]));
  for (const { s3Rule, effect } of repeated)
    if (effect === undefined || !isDeepStrictEqual(effect, effectById.get(s3Rule.ID)) || expiresMarkers(s3Rule))
      throw new DepositoError(
        "precondition-failed",
        `the id ${s3Rule.ID} is reserved for a folder's own rule, which S3 can neither add nor change: read the configuration again, use deposito rule set, or give the lifecycle rule another id`,
      );
}

/**
 * Every rule that a program may have read. The configuration of that time may have overridden any of a folder's
 * periods, so a folder with periods for files and for uploads may have been reported with either, or with both.
 */
function repeatableRules(rows: readonly FolderRules[], bucket: string): readonly LifecycleRule[] {
  const unconfigured = withConfiguration(rows, bucket, undefined);
  return [...ownPeriods(rows, bucket), ...ownPeriods(unconfigured, bucket)].flatMap(({ folder, periods }) =>
    nonEmptySubsets(periods).map((subset) => toReportedRule({ folder, periods: subset }, bucket)),
  );
}

function nonEmptySubsets(periods: readonly Period[]): readonly (readonly Period[])[] {
  const subsets: Period[][] = [];
  for (const period of periods) subsets.push([period], ...subsets.map((subset) => [...subset, period]));
  return subsets;
}

function requireNoneOmitted(repeated: readonly LifecycleRule[], rows: readonly FolderRules[], bucket: string): void {
  const repeatedFolders = new Set(repeated.map(({ effect }) => effect?.folder));
  const omitted = reportedPeriods(rows, bucket).find(({ folder }) => !repeatedFolders.has(folder));
  if (omitted !== undefined)
    throw new DepositoError(
      "precondition-failed",
      `S3 cannot remove a folder's own rule: run deposito rule remove for ${omitted.folder}, or for / if the bucket inherits it`,
    );
}

function haveSameEffects(one: readonly LifecycleRule[], other: readonly LifecycleRule[]): boolean {
  const effectsOf = (rules: readonly LifecycleRule[]) =>
    rules.map(({ s3Rule, effect }) => JSON.stringify([s3Rule.ID, effect])).toSorted();
  return isDeepStrictEqual(effectsOf(one), effectsOf(other));
}
