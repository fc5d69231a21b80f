/**
 * Shows S3 clients the periods that apply in a bucket but were not set by its lifecycle configuration: the folders' own
 * rules, and those that the bucket inherits. Each folder's periods are reported as one lifecycle rule with a reserved id.
 *
 * Programs edit a configuration by reading it and putting it back. A reported rule must not join the configuration that
 * way: S3 counts whole days, lets the shortest of nested rules win, and would stop following an inherited rule.
 */
import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { DepositoError } from "../../../base/errors.ts";
import { type FolderRules, foreverMs, type Rules } from "../../../catalog/tables/rules.ts";
import { durationKinds } from "./combine-rules.ts";
import { expiresMarkers, type LifecycleConfiguration, type LifecycleRule } from "./configuration.ts";
import { configuredActions, dayMs, toS3Rule } from "./folder-rules.ts";

const reservedId = "deposito-rule-";
/** As in `deposito rule set`. */
const kindNames = { removeAfterMs: "delete", keepFormerMs: "versions", endUploadsMs: "uploads" } as const;

const periodText = (ms: number): string => (ms % dayMs === 0 ? `${ms / dayMs}d` : `${ms / 1000}s`);

/** `inForce` is the effective rules of the bucket's own folder. */
export function reportedRules(
  storedRules: readonly FolderRules[],
  bucket: string,
  inForce: Rules,
): readonly LifecycleRule[] {
  const configured = configuredActions(storedRules, bucket);
  const rows = [{ ...inForce, folder: bucket }, ...storedRules.filter(({ folder }) => folder !== bucket)];
  return rows.flatMap((row) => {
    const { folder } = row;
    const periods = durationKinds.flatMap((kind) => {
      const periodMs = row[kind];
      if (periodMs === undefined || configured.get(folder)?.[kind] !== undefined) return [];
      const expires = kind === "keepFormerMs" ? inForce.s3Versions !== undefined && periodMs < foreverMs : periodMs > 0;
      return expires ? { kind, periodMs } : [];
    });
    if (periods.length === 0) return [];
    // Rounded down, as S3 also acts up to a day late. S3 has no period below a day, so the id has the exact ones.
    const inDays = periods.map(({ kind, periodMs }) => [kind, Math.max(1, Math.floor(periodMs / dayMs)) * dayMs]);
    const asks: FolderRules = { folder, ...Object.fromEntries(inDays) };
    const exact = periods.map(({ kind, periodMs }) => `${kindNames[kind]}-${periodText(periodMs)}`);
    const ID = `${reservedId}${exact.join("-")}-${hash("sha256", folder.slice(bucket.length)).slice(0, 12)}`;
    return { told: { ...toS3Rule(asks, bucket, []), ID }, asks };
  });
}

/**
 * The configuration without the `reported` rules that it repeats; undefined if it has no others.
 * @throws {DepositoError} `precondition-failed` if another rule has a reserved id
 */
export function withoutReported(
  configuration: LifecycleConfiguration,
  reported: readonly LifecycleRule[],
): LifecycleConfiguration | undefined {
  const asksById = new Map(reported.map(({ told, asks }) => [told.ID, asks]));
  const rules = configuration.rules.filter(({ told, asks }) => {
    if (!told.ID.startsWith(reservedId)) return true;
    if (asks !== undefined && isDeepStrictEqual(asks, asksById.get(told.ID)) && !expiresMarkers(told)) return false;
    throw new DepositoError(
      "precondition-failed",
      `the id ${told.ID} is reserved for a folder's own rule, which S3 can neither add nor change: read the configuration again, use deposito rule set, or give the lifecycle rule another id`,
    );
  });
  return rules.length === 0 ? undefined : { ...configuration, rules };
}
