/**
 * Shows S3 clients the periods that apply in a bucket but were not set by its lifecycle configuration: the folders' own
 * rules, and those that the bucket inherits. Each folder's periods are reported as one lifecycle rule with a reserved id.
 *
 * Programs edit a configuration by reading it and putting it back. A reported rule must not join the configuration that
 * way: S3 counts whole days, lets the shortest of nested rules win, and would stop following an inherited rule.
 *
 * Terraform waits until it reads back exactly what it put. An inherited period for uploads deletes no object, so a rule
 * with nothing else is reported only if the configuration repeats it, as those written for release 0.6.0 may.
 */
import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { DepositoError } from "../../../base/errors.ts";
import { type FolderRules, foreverMs, rulesFor, s3VersionsPeriodMs } from "../../../catalog/tables/rules.ts";
import { durationKinds } from "./combine-rules.ts";
import { expiresMarkers, findConfiguration, type LifecycleConfiguration, type LifecycleRule } from "./configuration.ts";
import { configuredActions, dayMs, toS3Rule, withConfiguration } from "./folder-rules.ts";

const reservedId = "deposito-rule-";
/** As in `deposito rule set`. */
const kindNames = { removeAfterMs: "delete", s3VersionsMs: "versions", endUploadsMs: "uploads" } as const;

const periodText = (ms: number): string => (ms % dayMs === 0 ? `${ms / dayMs}d` : `${ms / 1000}s`);

interface Period {
  readonly kind: (typeof durationKinds)[number];
  readonly periodMs: number;
}

interface FolderPeriods {
  readonly folder: string;
  readonly periods: readonly Period[];
}

/** `rules` are those of the bucket and of all files. */
export function reportedRules(rules: readonly FolderRules[], bucket: string): readonly LifecycleRule[] {
  const isRepeated = findConfiguration(rules, bucket)?.repeatsInheritedUploads === true;
  const reported = isRepeated ? periodsByFolder(rules, bucket) : alwaysReported(rules, bucket);
  return reported.map(({ folder, periods }) => ruleOf(bucket, folder, periods));
}

function alwaysReported(rules: readonly FolderRules[], bucket: string): readonly FolderPeriods[] {
  const inherited = { folder: bucket, periods: [inheritedUploads(rules, bucket)] };
  return periodsByFolder(rules, bucket).filter((each) => !isDeepStrictEqual(each, inherited));
}

function inheritedUploads(rules: readonly FolderRules[], bucket: string): Period | undefined {
  if (rules.some(({ folder, endUploadsMs }) => folder === bucket && endUploadsMs !== undefined)) return undefined;
  const periodMs = rulesFor(rules, bucket).endUploadsMs;
  return periodMs === undefined ? undefined : { kind: "endUploadsMs", periodMs };
}

function periodsByFolder(rules: readonly FolderRules[], bucket: string): readonly FolderPeriods[] {
  const configured = configuredActions(rules, bucket);
  const inside = rules.filter(({ folder }) => folder.startsWith(bucket) && folder !== bucket);
  return [{ ...rulesFor(rules, bucket), folder: bucket }, ...inside].flatMap((row) => {
    const { folder } = row;
    const periods = durationKinds.flatMap((kind): Period | [] => {
      const isOfVersions = kind === "s3VersionsMs";
      const periodMs = isOfVersions ? s3VersionsPeriodMs(row, rulesFor(rules, folder)) : row[kind];
      if (periodMs === undefined || configured.get(folder)?.[kind] !== undefined) return [];
      return (isOfVersions ? periodMs < foreverMs : periodMs > 0) ? { kind, periodMs } : [];
    });
    return periods.length === 0 ? [] : { folder, periods };
  });
}

function ruleOf(bucket: string, folder: string, periods: readonly Period[]): LifecycleRule {
  // Rounded down, as S3 also acts up to a day late. S3 has no period below a day, so the id has the exact ones.
  const inDays = periods.map(({ kind, periodMs }) => [kind, Math.max(1, Math.floor(periodMs / dayMs)) * dayMs]);
  const effect: FolderRules = { folder, ...Object.fromEntries(inDays) };
  const exact = periods.map(({ kind, periodMs }) => `${kindNames[kind]}-${periodText(periodMs)}`);
  const ID = `${reservedId}${exact.join("-")}-${hash("sha256", folder.slice(bucket.length)).slice(0, 12)}`;
  return { s3Rule: { ...toS3Rule(effect, bucket, []), ID }, effect };
}

/** What may have been reported of the own rules, under the present configuration or another that overrides some. */
function repeatableRules(rules: readonly FolderRules[], bucket: string): readonly LifecycleRule[] {
  return [rules, withConfiguration(rules, bucket, undefined)]
    .flatMap((each) => periodsByFolder(each, bucket))
    .flatMap(({ folder, periods }) =>
      periods
        .reduce<readonly Period[][]>(
          (subsets, period) => subsets.flatMap((subset) => [subset, [...subset, period]]),
          [[]],
        )
        .flatMap((subset) => (subset.length === 0 ? [] : ruleOf(bucket, folder, subset))),
    );
}

/**
 * The configuration without the reported rules that it repeats; undefined if nothing is left to store.
 * @throws {DepositoError} `precondition-failed` if it alters a reported rule, or only asks to remove one
 */
export function withoutReported(
  configuration: LifecycleConfiguration,
  rules: readonly FolderRules[],
  bucket: string,
): LifecycleConfiguration | undefined {
  const isReserved = ({ s3Rule }: LifecycleRule) => s3Rule.ID.startsWith(reservedId);
  const repeated = configuration.rules.filter(isReserved);
  // A program that puts its own configuration knows nothing of the reported rules, and does not ask to remove them.
  if (repeated.length === 0) return configuration;
  const asksById = new Map(repeatableRules(rules, bucket).map(({ s3Rule, effect }) => [s3Rule.ID, effect]));
  for (const { s3Rule, effect } of repeated)
    if (effect === undefined || !isDeepStrictEqual(effect, asksById.get(s3Rule.ID)) || expiresMarkers(s3Rule))
      throw new DepositoError(
        "precondition-failed",
        `the id ${s3Rule.ID} is reserved for a folder's own rule, which S3 can neither add nor change: read the configuration again, use deposito rule set, or give the lifecycle rule another id`,
      );
  const others = configuration.rules.filter((rule) => !isReserved(rule));
  const effectOf = (list: readonly LifecycleRule[] = []) =>
    list.map(({ s3Rule, effect }) => JSON.stringify([s3Rule.ID, effect])).toSorted();
  const repeatedFolders = new Set(repeated.map(({ effect }) => effect?.folder));
  const omitted = alwaysReported(rules, bucket).find(({ folder }) => !repeatedFolders.has(folder));
  if (omitted !== undefined && isDeepStrictEqual(effectOf(others), effectOf(findConfiguration(rules, bucket)?.rules)))
    throw new DepositoError(
      "precondition-failed",
      `S3 cannot remove a folder's own rule: run deposito rule remove for ${omitted.folder}, or for / if the bucket inherits it`,
    );
  const uploads = inheritedUploads(withConfiguration(rules, bucket, undefined), bucket);
  const uploadsId = uploads && ruleOf(bucket, bucket, [uploads]).s3Rule.ID;
  if (repeated.some(({ s3Rule }) => s3Rule.ID === uploadsId))
    return { ...configuration, rules: others, repeatsInheritedUploads: true };
  return others.length === 0 ? undefined : { ...configuration, rules: others };
}
