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
  overtakenBackups,
  recentBackups,
} from "../../catalog/remotes/backups.ts";

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

/** The finished backups that stay, oldest first. */
export function keptBackups(record: RemoteRecord, nowMs: WallMs): readonly FinishedBackup[] {
  const kept = new Set([...recentBackups(record), ...historyOf(record, nowMs)]);
  return record.backups.filter(isFinished).filter((backup) => kept.has(backup));
}

/** The backups that the history keeps. Those from below level 9 take part, since they are the only ones of their time. */
export function historyOf({ backups, historyMs = 0 }: RemoteRecord, nowMs: WallMs): readonly FinishedBackup[] {
  if (historyMs === 0) return [];
  const points = backups.filter(isFinished).filter((backup) => !isPartial(backup));
  // Without the first point, a history would not reach back to its set-up on its first day.
  const first = points.find(({ summary }) => summary?.files !== 0);
  return points.filter((point, position) => {
    const next = points[position + 1];
    if (next === undefined || (point === first && nowMs - point.at <= historyMs)) return true;
    const spansBoundary = (stepMs: number, periodMs: number) => {
      const [own, later] = [Math.floor(point.at / stepMs), Math.floor(next.at / stepMs)];
      // The maximum, because the clock may have been set back between the two.
      return own !== later && Math.max(own, later) >= Math.floor((nowMs - periodMs) / stepMs);
    };
    return spansBoundary(hourMs, Math.min(dayMs, historyMs)) || (historyMs > dayMs && spansBoundary(dayMs, historyMs));
  });
}

/** The backups to delete. One that was begun after the newest finished one may still finish, unless it is overtaken. */
export function supersededBackups(record: RemoteRecord, nowMs: WallMs): readonly RemoteBackup[] {
  const { backups } = record;
  const kept = new Set<RemoteBackup>(keptBackups(record, nowMs));
  const older = backups.slice(0, Math.max(0, backups.findLastIndex(isFinished)));
  return [...new Set([...older.filter((backup) => !kept.has(backup)), ...overtakenBackups(backups)])];
}
