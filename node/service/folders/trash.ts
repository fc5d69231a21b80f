/** Changes of a bucket's rules that concern its trash, and leave the period of its S3 versions alone. */
import { DepositoError } from "../../base/errors.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import {
  type FileRules,
  type FolderRules,
  inheritRules,
  ownPeriodMs,
  patchRules,
  withOwnRules,
} from "../../catalog/tables/rules.ts";
import { configuredActions, dayMs } from "./lifecycle/folder-rules.ts";

/** How long a file that is replaced or deleted now can be restored. With versioning, it becomes an S3 version. */
export function trashMsOf({ s3Versions, keepFormerMs = 0, keepUndoMs = 0 }: FileRules): number {
  return s3Versions === "enabled" ? keepFormerMs : keepUndoMs;
}

/**
 * Returns the bucket's rules with a trash of at least `trashMs`. `inForce` includes the inherited rules.
 * @throws {DepositoError} `precondition-failed` below level 6, if the one period for both would shorten that of others
 */
export function withTrash(
  level: number,
  rules: readonly FolderRules[],
  bucket: string,
  { inForce, trashMs }: { readonly inForce: FileRules; readonly trashMs: number },
): readonly FolderRules[] {
  if (trashMsOf(inForce) >= trashMs) return rules;
  const own = rules.find((row) => row.folder === bucket);
  const ofVersions = withOwnRules(own, { keepFormerMs: trashMs }, own);
  const { keepFormerMs = 0, keepUndoMs = 0, s3Versions } = inForce;
  if (hasFeature(level, "separatePeriods"))
    return patchRules(rules, bucket, {
      ...(s3Versions === "enabled" && ofVersions),
      trashMs: Math.max(trashMs, keepUndoMs),
    });
  const longestMs = Math.max(keepFormerMs, keepUndoMs);
  if (longestMs > trashMs)
    throw new DepositoError(
      "precondition-failed",
      `it keeps other versions for ${longestMs / dayMs} days, which this would shorten: choose one period for all with deposito rule set`,
    );
  return patchRules(rules, bucket, ofVersions);
}

/**
 * Prepares a bucket for its first S3 versions. The periods that its folders got before level 6 were set for the trash,
 * but are stored where those of S3 versions are.
 */
export function withSeparateTrash(
  level: number,
  rules: readonly FolderRules[],
  bucket: string,
): readonly FolderRules[] {
  const isVersioned = rules.some(({ folder, s3Versions }) => folder === bucket && s3Versions !== undefined);
  if (isVersioned || !hasFeature(level, "separatePeriods")) return rules;
  const configured = configuredActions(rules, bucket);
  return rules.map((row) => {
    if (!row.folder.startsWith(bucket) || ownPeriodMs(row) === undefined) return row;
    const { keepFormerMs, own: { keepFormerMs: _, ...own } = {}, ...others } = row;
    const separated = { ...others, trashMs: row.trashMs ?? inheritRules({}, row).keepUndoMs };
    if (configured.get(row.folder)?.keepFormerMs !== undefined)
      return { ...separated, keepFormerMs, own: { ...own, keepFormerMs: null } };
    return Object.keys(own).length === 0 ? separated : { ...separated, own };
  });
}
