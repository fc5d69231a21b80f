/**
 * Decides how long a noncurrent entry of a version history is kept. The leader's expiry, `decide`, listings and dry
 * runs all ask here.
 */
import { type KeptPeriod, keptPeriodsOf, readKeptPeriods, setsPeriod } from "../folders/kept-periods.ts";
import { enclosingRules } from "../folders/read-folders.ts";
import { dueAt, importedAgeStart } from "../folders/rule-actions.ts";
import { originalName } from "../model/names.ts";
import type { CatalogView, FileRecord, VersionEnd, WallMs } from "../model/types.ts";
import { matchingRules, maxKeptNewest } from "../tables/filtered-rules.ts";
import { readClient } from "../tables/read-rows.ts";
import { type FolderRules, foreverMs, rulesContaining, rulesFor } from "../tables/rules.ts";
import { type HistoryEvent, historyPeriodMs, isS3Version } from "./history-entries.ts";

type Noncurrent = FileRecord | HistoryEvent;

/** The settings of a client that decide periods. */
export interface Periods {
  /** Sorted by folder. */
  readonly rules: readonly FolderRules[];
  readonly kept: readonly KeptPeriod[];
}

/**
 * The entry's period, counted from when it became noncurrent. A lock may keep a version for longer. `newerCount` is how
 * many newer noncurrent entries its name is known to have (`newer-entries.ts`).
 */
export function periodOf(view: CatalogView, entry: Noncurrent, newerCount = 0): number {
  return periodUnder(periodsAround(view, entry), entry, newerCount);
}

interface AssuredPeriod {
  /** How long the version is kept at least, however many newer versions arrive. */
  readonly periodMs: number;
  /**
   * The version is kept beyond `periodMs` while it is among the `count` newest noncurrent entries of its name. If
   * another rule deletes the version regardless of that count, `atMostMs` is that rule's period.
   */
  readonly amongNewest?: { readonly count: number; readonly atMostMs: number | undefined };
}

export function assuredPeriodOf(view: CatalogView, version: FileRecord): AssuredPeriod {
  const periods = periodsAround(view, version);
  const periodMs = periodUnder(periods, version, maxKeptNewest);
  const longestMs = periodUnder(periods, version);
  if (periodMs === longestMs) return { periodMs };
  const { filtered } = rulesFor(periods.rules, originalName(version.name) ?? version.name);
  const counts = matchingRules(filtered, "versions", version).flatMap(({ keepsNewest }) => keepsNewest ?? []);
  const atMostMs = longestMs < foreverMs ? longestMs : undefined;
  return { periodMs, amongNewest: { count: Math.min(...counts), atMostMs } };
}

function periodsAround(view: CatalogView, entry: Noncurrent): Periods {
  const { clientId, name } = entry;
  const rules = enclosingRules(view, readClient(view, clientId), originalName(name) ?? name);
  return { rules, kept: readKeptPeriods(view, clientId) };
}

/** Like `periodOf`, under the given settings. */
export function periodUnder(periods: Periods, entry: Noncurrent, newerCount = 0): number {
  const periodMs = periodByRules(periods, entry, newerCount);
  if (entry.importedId === undefined || periodMs === 0 || !isS3Version(entry)) return periodMs;
  // MinIO counts to the next midnight, and an imported entry must not expire earlier than it would have there.
  const endedAt = "type" in entry ? entry.at : (entry.ended as VersionEnd).at;
  return dueAt(importedAgeStart(endedAt), periodMs) - endedAt;
}

function periodByRules({ rules, kept }: Periods, entry: Noncurrent, newerCount: number): number {
  const name = originalName(entry.name) ?? entry.name;
  const inForce = rulesFor(rules, name);
  const filtered = isS3Version(entry) ? inForce.filtered : undefined;
  const inForceMs = matchingRules(filtered, "versions", "type" in entry ? undefined : entry)
    .filter(({ keepsNewest = 0 }) => keepsNewest <= newerCount)
    .reduce((shortestMs, { afterMs }) => Math.min(shortestMs, afterMs), historyPeriodMs(inForce, entry));
  if (kept.length === 0) return inForceMs;
  const part = isS3Version(entry) ? "s3" : "trash";
  const ruledFolder = rulesContaining(rules, name).findLast((row) => setsPeriod(row, part))?.folder ?? "";
  return keptPeriodsOf(kept, name, part, ruledFolder)
    .filter(({ upTo }) => endedBy(entry) <= upTo)
    .reduce((longestMs, { periodMs }) => Math.max(longestMs, periodMs), inForceMs);
}

/** An entry with a period of 0 has always expired, even if a fast clock put `endedAt` in the future. */
export function expiresAt(endedAt: WallMs, periodMs: number): WallMs {
  return periodMs === 0 ? 0 : endedAt + periodMs;
}

/** The log entry that made the entry noncurrent; 0 for a version from before level 5, when no period was kept yet. */
export function endedBy(entry: Noncurrent): number {
  if (!("type" in entry)) return entry.endedBy ?? 0;
  return entry.type === "moved" ? entry.to.position : entry.position;
}
