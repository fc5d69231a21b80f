/**
 * Decides the time of a change to a name. A history is ordered by the log, so its times need not rise: after a clock
 * that was ahead has been corrected, a change has the present time again.
 */

import { hasFeature } from "./level.ts";
import type { FileRecord, WallMs } from "./types.ts";

/**
 * Times do not go back by less than this. Concurrent requests reach the log slightly out of order, and HTTP dates, which
 * one API rounds up and the other down, could not tell such times apart.
 */
const minStepBackMs = 2000;

/** The time of a change that was requested at `at`, and follows the last change of `before`. */
export function timeAfter(before: Pick<FileRecord, "updatedAt"> | undefined, at: WallMs, level: number): WallMs {
  const lastMs = before?.updatedAt ?? 0;
  return lastMs - at >= minStepBackMs && hasFeature(level, "presentTimes") ? at : Math.max(at, lastMs);
}

/** The `staleUpTo` of a record that replaces `before` under its name at the time `at`. */
export function staleUpToAfter(before: FileRecord | undefined, at: WallMs): WallMs | undefined {
  const latestMs = Math.max(before?.updatedAt ?? 0, before?.staleUpTo ?? 0);
  return latestMs > at ? latestMs : undefined;
}
