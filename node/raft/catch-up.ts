/**
 * Measures how fast a follower catches up with the leader's log. The leader uses this to decide whether a learner can
 * be promoted to voter.
 */

import type { LogIndex } from "../base/ids.ts";

/**
 * Tracks catch-up in rounds (dissertation §4.2.1). Each round replicates the entries that the leader had when the round
 * started. Under load a follower always lags, so the duration of a round matters more than the lag.
 */
export class CatchUpTracker {
  #round: { readonly target: LogIndex; readonly count: number; readonly startMs: number } | undefined;
  /** Entry count and duration of the last completed round. */
  #last = { count: 0, durationMs: Number.POSITIVE_INFINITY };

  /** Records that the follower has matched up to `matchIndex`, while the leader's log ends at `lastIndex`. */
  onMatched(matchIndex: LogIndex, lastIndex: LogIndex, nowMs: number): void {
    const round = this.#round;
    if (round !== undefined && matchIndex >= round.target) {
      this.#last = { count: round.count, durationMs: nowMs - round.startMs };
      this.#round = undefined;
    }
    if (this.#round === undefined && matchIndex < lastIndex)
      this.#round = { target: lastIndex, count: lastIndex - matchIndex, startMs: nowMs };
  }

  /**
   * The entry count of the last round if it took less than `withinMs`; 0 if that round or the current one took longer.
   */
  entriesWithin(withinMs: number, nowMs: number): number {
    if (this.#round !== undefined && nowMs - this.#round.startMs >= withinMs) return 0;
    return this.#last.durationMs < withinMs ? this.#last.count : 0;
  }
}
