/**
 * Decides which backups a remote keeps. Besides the recent ones, a history keeps each point that was the newest at a
 * full hour of the last day, or at a midnight (UTC) of its period.
 *
 *   points      ·  · ●│ ·  ●│      │ ● │ · ● ● ●      ● stays
 *   boundaries        │     │      │   │        now
 */

import type { RemoteBackup, RemoteRecord } from "../../catalog/model/remote-types.ts";
import type { WallMs } from "../../catalog/model/types.ts";
import {
  type FinishedBackup,
  isFinished,
  isPartial,
  isPoint,
  isUnreadable,
  keepsNewestPoint,
  overtakenBackups,
  recentBackups,
} from "../../catalog/remotes/backups.ts";

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
export const settleMs = 6 * hourMs;

/** The backups that stay, unreadable ones included. `history` replaces what the remote's history keeps now. */
export function stayingBackups(
  record: RemoteRecord,
  nowMs: WallMs,
  history = historyOf(record, nowMs),
): ReadonlySet<RemoteBackup> {
  const newestPoint = keepsNewestPoint(record) ? record.backups.filter(isPoint).slice(-1) : [];
  return new Set([...recentBackups(record), ...newestPoint, ...history]);
}

/** The finished backups that stay, oldest first. */
export function keptBackups(record: RemoteRecord, nowMs: WallMs): readonly FinishedBackup[] {
  const staying = stayingBackups(record, nowMs);
  return record.backups.filter(isFinished).filter((backup) => staying.has(backup));
}

/** The backups that the history keeps. */
export function historyOf(record: RemoteRecord, nowMs: WallMs): readonly RemoteBackup[] {
  return historyAt(record, trustedTime(record, nowMs));
}

/** What the history keeps once it trusts this time. Backups from below level 9 count as points: their time has no others. */
export function historyAt({ backups, historyMs = 0 }: RemoteRecord, nowMs: WallMs): readonly RemoteBackup[] {
  if (historyMs === 0) return [];
  const all = backups.filter((backup) => isFinished(backup) || isUnreadable(backup));
  const points = all.filter((backup) => !isPartial(backup));
  const whole = points.filter((point) => isFinished(point) && !point.hasDamage && !point.summary?.hasGaps);
  const keptEvery = (stepMs: number, periodMs: number) => {
    const stepOf = ({ at }: Pick<RemoteBackup, "at">) => Math.floor(at / stepMs);
    const lastOfSteps = (row: readonly RemoteBackup[]) =>
      row.filter((backup, position) => {
        const [own, later] = [stepOf(backup), stepOf(row[position + 1] ?? backup)];
        // The maximum, because the clock may have been set back between the two.
        return (own !== later || backup === row.at(-1)) && Math.max(own, later) >= stepOf({ at: nowMs - periodMs });
      });
    // While one file holds up the points, partial backups are the history of all other files.
    const covered = new Set(points.map(stepOf));
    return [points, whole]
      .flatMap(lastOfSteps)
      .concat(lastOfSteps(all).filter((backup) => !covered.has(stepOf(backup))));
  };
  // Without the first point, a history would not reach back to its set-up on its first day.
  const first = points.filter(({ summary }) => summary?.files !== 0).slice(0, 1);
  return [
    ...first.filter(({ at }) => nowMs - at <= historyMs),
    ...keptEvery(hourMs, Math.min(dayMs, historyMs)),
    ...(historyMs > dayMs ? keptEvery(dayMs, historyMs) : []),
  ];
}

/** The backups to delete. One that was begun after the newest finished one may still finish, unless it is overtaken. */
export function supersededBackups(record: RemoteRecord, nowMs: WallMs): readonly RemoteBackup[] {
  const { backups } = record;
  const kept = stayingBackups(record, nowMs);
  const older = backups.slice(0, Math.max(0, backups.findLastIndex(isFinished)));
  return [...new Set([...older.filter((backup) => !kept.has(backup)), ...overtakenBackups(backups)])];
}

/** A clock may jump ahead by years. So a new time counts only once a backup that bears it is some hours old. */
function trustedTime({ backups }: RemoteRecord, nowMs: WallMs): WallMs {
  const settled = backups.findLast(({ at }) => at <= nowMs - settleMs);
  return Math.min(nowMs, (settled?.at ?? nowMs) + 2 * settleMs);
}
