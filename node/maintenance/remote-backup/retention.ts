/**
 * Says why each backup of a remote stays, as restic's `ApplyPolicy` does. A backup without a reason is deleted.
 *
 * Besides the recent ones, a history keeps each point that was the newest at a full hour of the last day, or at a
 * midnight (UTC) of its period.
 *
 *   points      ·  · ●│ ·  ●│      │ ● │ · ● ● ●      ● stays
 *   boundaries        │     │      │   │        now
 *
 * A clock may jump, and a server may be off for weeks. So a period ends only when the clock says so, and the time for
 * which the cluster has run proves it too (`RemoteRecord.agedMs`).
 */

import {
  type Moment,
  maxRemoteBackups,
  type RemoteBackup,
  type RemoteRecord,
} from "../../catalog/model/remote-types.ts";
import type { WallMs } from "../../catalog/model/types.ts";
import {
  type FinishedBackup,
  isFinished,
  isPartial,
  isPoint,
  isWhole,
  overtakenBackups,
  policyOf,
  type RetentionPolicy,
  recentBackups,
  stateOf,
} from "../../catalog/remotes/backups.ts";
import { protectionMs, waitsOf } from "../../catalog/remotes/protection.ts";

export const keepReasons = [
  "recent",
  "newest-point",
  "before-gaps",
  "first",
  "hour",
  "day",
  "read",
  "mirror",
  "protected",
] as const;
export type KeepReason = (typeof keepReasons)[number];
/** Has only the backups that stay. */
export type KeepReasons = ReadonlyMap<RemoteBackup, readonly KeepReason[]>;

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
/** A reader notes its point again after this long. */
export const readRenewalMs = hourMs;
const keptAfterReadMs = dayMs + readRenewalMs;
/** Readers, and a server that is mostly off, must not fill the list, which would end all backups. */
const maxReadPoints = 32;
const maxUnprovenBackups = maxRemoteBackups - 128;

/** Give `now.agedMs` as infinity to learn what stays once the clock is believed. */
export function applyPolicy(backups: readonly RemoteBackup[], policy: RetentionPolicy, now: Moment): KeepReasons {
  const overtaken = overtakenBackups(backups);
  // One that was begun after the newest finished one may still finish.
  const later = backups.slice(backups.findLastIndex(isFinished) + 1).filter((each) => !overtaken.includes(each));
  const points = policy.keepsNewestPoint ? backups.filter(isPoint) : [];
  const kept: Record<KeepReason, readonly RemoteBackup[]> = {
    recent: [...recentBackups(backups, policy), ...later],
    "newest-point": points.slice(-1),
    "before-gaps": lastBeforeGaps(points),
    ...historyOf(backups, policy.historyMs, now),
    read: readLately(backups, now),
    // On a slow line, a mirror would otherwise never finish a recent one. But the mirror may have gone for good.
    mirror: backups.filter(
      (each) => isFinished(each) && policy.copiedIds.includes(each.id) && now.at - each.at < 7 * dayMs,
    ),
    protected: protectedBackups(backups, policy, now),
  };
  const reasons = new Map<RemoteBackup, readonly KeepReason[]>();
  for (const reason of keepReasons)
    for (const backup of new Set(kept[reason])) reasons.set(backup, [...(reasons.get(backup) ?? []), reason]);
  return reasons;
}

/** A new backup replaces a counted one, so the count protects only while lower settings wait. */
function protectedBackups(
  backups: readonly RemoteBackup[],
  policy: RetentionPolicy,
  now: Moment,
): readonly RemoteBackup[] {
  const { protection } = policy;
  if (protection === undefined) return [];
  const counted =
    protection.keepBackups > policy.keepBackups ? recentBackups(backups, { ...policy, ...protection }) : [];
  return [...counted, ...Object.values(historyOf(backups, protection.historyMs, now)).flat()];
}

export function reasonsToKeep(record: RemoteRecord, nowMs: WallMs, policy = policyOf(record)): KeepReasons {
  return applyPolicy(record.backups, policy, { at: nowMs, agedMs: record.agedMs ?? 0 });
}

/** The finished backups that stay, oldest first. */
export function keptBackups(record: RemoteRecord, nowMs: WallMs): readonly FinishedBackup[] {
  const reasons = reasonsToKeep(record, nowMs);
  return record.backups.filter(isFinished).filter((backup) => reasons.has(backup));
}

/** The backups to delete, oldest first. */
export function supersededBackups(
  record: RemoteRecord,
  nowMs: WallMs,
  policy = policyOf(record),
): readonly RemoteBackup[] {
  const reasons = reasonsToKeep(record, nowMs, policy);
  return record.backups.filter((backup) => !reasons.has(backup));
}

/**
 * Whether a point that the catalog does not list has left the history. No other point replaces it, because it may have
 * the only copy of a file. Its period starts with the first listed point that is later, and was begun after the log entry
 * `since`, at which the cluster got the store. A disk from a drawer may have the only history that is left.
 */
export function hasAgedOut(
  point: Pick<RemoteBackup, "at" | "summary">,
  record: RemoteRecord,
  since: number,
  nowMs: WallMs,
): boolean {
  const { historyMs, protection } = policyOf(record);
  const periodMs = Math.max(historyMs, protection?.historyMs ?? 0);
  const later = record.backups.find((each) => isWhole(each) && each.at >= point.at && each.index > since);
  if (periodMs === 0 || later === undefined) return false;
  const row = [{ ...later, at: point.at, summary: point.summary, sizeBytes: 0 }];
  return Object.values(historyOf(row, periodMs, { at: nowMs, agedMs: record.agedMs ?? 0 })).flat().length === 0;
}

/** By how much the clock is ahead of the evidence, among the periods that still lack some. Undefined if none does. */
export function unprovenMs(record: RemoteRecord, nowMs: WallMs): number | undefined {
  const { backups, agedMs = 0 } = record;
  const policy = policyOf(record);
  const { historyMs } = policy.protection ?? policy;
  const lagOf = (sinceMs: number, provenMs: number, periodMs: number) =>
    provenMs < periodMs ? [nowMs - sinceMs - provenMs] : [];
  const lags = [
    ...[...provenAges(backups, { at: nowMs, agedMs })].flatMap(([{ at }, provenMs]) => lagOf(at, provenMs, historyMs)),
    ...backups.flatMap(({ lastRead: read }) => (read ? lagOf(read.at, agedMs - read.agedMs, keptAfterReadMs) : [])),
    ...waitsOf(record).flatMap((since) => lagOf(since.at, agedMs - since.agedMs, protectionMs)),
  ];
  return lags.length === 0 ? undefined : Math.max(...lags);
}

/** If the newest point has gaps, the last one without any may have the only earlier versions of those files. */
function lastBeforeGaps(points: readonly RemoteBackup[]): readonly RemoteBackup[] {
  return points.at(-1)?.summary?.hasGaps ? points.filter(({ summary }) => !summary?.hasGaps).slice(-1) : [];
}

/** Backups from below level 9 count as points: their time has no others. An unreadable one may return. */
function historyOf(
  backups: readonly RemoteBackup[],
  historyMs: number,
  now: Moment,
): Record<"first" | "hour" | "day", readonly RemoteBackup[]> {
  const all = historyMs === 0 ? [] : backups.filter((backup) => stateOf(backup) !== "writing");
  const points = all.filter((backup) => !isPartial(backup));
  const whole = points.filter((point) => isFinished(point) && !point.hasDamage && !point.summary?.hasGaps);
  const ages = provenAges(all, now);
  const mayBeWithin = (backup: RemoteBackup, periodMs: number) => (ages.get(backup) ?? periodMs) < periodMs;
  const keptEvery = (stepMs: number, periodMs: number) => {
    const stepOf = ({ at }: Pick<RemoteBackup, "at">) => Math.floor(at / stepMs);
    const lastOfSteps = (row: readonly RemoteBackup[]) =>
      row.filter((backup, position) => {
        // A backup stands for the time until the next one.
        const next = row[position + 1] ?? backup;
        if (next !== backup && stepOf(next) === stepOf(backup)) return false;
        // The maximum, because the clock may have been set back between the two.
        const isWithin = Math.max(stepOf(backup), stepOf(next)) >= stepOf({ at: now.at - periodMs });
        return isWithin || mayBeWithin(next, periodMs);
      });
    // While the points stall, partial backups are the history of the files that were uploaded.
    const covered = new Set(points.map(stepOf));
    return [points, whole]
      .flatMap(lastOfSteps)
      .concat(lastOfSteps(all).filter((backup) => !covered.has(stepOf(backup))));
  };
  // Without the first point, a history would not reach back to its set-up on its first day.
  const first = points.filter(({ summary }) => summary?.files !== 0).slice(0, 1);
  return {
    first: first.filter((point) => now.at - point.at <= historyMs || mayBeWithin(point, historyMs)),
    hour: keptEvery(hourMs, Math.min(dayMs, historyMs)),
    day: historyMs > dayMs ? keptEvery(dayMs, historyMs) : [],
  };
}

/** Below level 10 nothing records how long the cluster has run, so each gap between two backups proves up to a day. */
function provenAges(backups: readonly RemoteBackup[], now: Moment): ReadonlyMap<RemoteBackup, number> {
  const ages = new Map<RemoteBackup, number>();
  let gapsMs = 0;
  let next: RemoteBackup | undefined;
  for (const backup of backups.slice(-maxUnprovenBackups).toReversed()) {
    if (next !== undefined && next.agedMs === undefined) gapsMs += Math.max(0, Math.min(next.at - backup.at, dayMs));
    ages.set(backup, now.agedMs - (backup.agedMs ?? 0) + gapsMs);
    next = backup;
  }
  return ages;
}

function readLately(backups: readonly RemoteBackup[], now: Moment): readonly RemoteBackup[] {
  const isLately = ({ at, agedMs }: Moment) => Math.min(Math.abs(now.at - at), now.agedMs - agedMs) < keptAfterReadMs;
  return backups
    .filter(({ lastRead }) => lastRead !== undefined && isLately(lastRead))
    .sort((one, other) => (one.lastRead?.at ?? 0) - (other.lastRead?.at ?? 0))
    .slice(-maxReadPoints);
}
