/** Finds the lifecycle rules that would delete more here than they did at MinIO. */

import type { RuleElement } from "../../s3-format/lifecycle/document.ts";
import type { LifecycleConfiguration } from "../../service/folders/lifecycle/configuration.ts";
import type { ReportProblem } from "../problems.ts";
import { Refusal } from "./system-files.ts";

/**
 * MinIO before April 2025 applies only the first rule with `NewerNoncurrentVersions` that matches a key, and matches it
 * as an empty object without tags. A volume does not say which release served it last. `earlier` are the rules that
 * precede this one.
 * @throws {Refusal}
 */
export function requireCountedByMinio(rule: RuleElement, earlier: readonly RuleElement[]): void {
  const own = countingOf(rule);
  if (own === undefined) return;
  if (own.isSkipped)
    throw new Refusal(
      "MinIO before April 2025 ignores NewerNoncurrentVersions beside a tag or a minimum size, and deposito would delete versions by it",
    );
  const isOverruled = earlier.map(countingOf).some((other) => {
    if (other === undefined || other.isSkipped) return false;
    const overlaps = other.prefix.startsWith(own.prefix) || own.prefix.startsWith(other.prefix);
    return overlaps && (other.count > own.count || other.days > own.days);
  });
  if (isOverruled)
    throw new Refusal(
      "an earlier rule keeps more versions of the same keys. MinIO before April 2025 applies only that one, and deposito would apply both",
    );
}

function countingOf({ Status, Prefix, Filter = {}, NoncurrentVersionExpiration: action }: RuleElement) {
  const count = Number(action?.NewerNoncurrentVersions ?? 0);
  if (Status !== "Enabled" || count === 0) return undefined;
  const conditions = Filter.And ?? Filter;
  return {
    count,
    days: Number(action?.NoncurrentDays ?? 0),
    prefix: Prefix || (conditions.Prefix ?? ""),
    isSkipped: (conditions.Tag ?? conditions.ObjectSizeGreaterThan) !== undefined,
  };
}

/** For a bucket with compressed versions. MinIO compares a rule with their stored size, and deposito with the full one. */
export function withoutMinimumSizes(
  lifecycle: LifecycleConfiguration | undefined,
  bucket: string,
  report: ReportProblem,
): LifecycleConfiguration | undefined {
  const rules = (lifecycle?.rules ?? []).filter(({ s3Rule, effect }) => {
    if (effect?.filtered?.some(({ largerThanBytes }) => largerThanBytes !== undefined) !== true) return true;
    const reason =
      "MinIO compares ObjectSizeGreaterThan with the compressed size, so deposito would delete more objects";
    report({ kind: "lifecycle", subject: `lifecycle rule ${s3Rule.ID} of bucket ${bucket}`, reason });
    return false;
  });
  return rules.length === 0 ? undefined : { ...lifecycle, rules };
}
