import type { LogIndex } from "../base/ids.ts";

/**
 * How a follower catches up, in rounds (dissertation §4.2.1): each replicates what the leader had when it began. Under
 * load a follower always lacks something, so what counts is how long a round takes.
 */
export class CatchUpTracker {
  #round: { readonly target: LogIndex; readonly count: number; readonly startMs: number } | undefined;
  /** Entries of the last round that ended, and how long it took. */
  #last = { count: 0, durationMs: Number.POSITIVE_INFINITY };

  /** The follower holds everything up to `matchIndex`, the leader up to `lastIndex`. */
  onMatched(matchIndex: LogIndex, lastIndex: LogIndex, nowMs: number): void {
    const round = this.#round;
    if (round !== undefined && matchIndex >= round.target) {
      this.#last = { count: round.count, durationMs: nowMs - round.startMs };
      this.#round = undefined;
    }
    if (this.#round === undefined && matchIndex < lastIndex)
      this.#round = { target: lastIndex, count: lastIndex - matchIndex, startMs: nowMs };
  }

  /** The entries that the follower lately took within `withinMs`; 0 if it was slower, or has become slower since. */
  entriesWithin(withinMs: number, nowMs: number): number {
    if (this.#round !== undefined && nowMs - this.#round.startMs >= withinMs) return 0;
    return this.#last.durationMs < withinMs ? this.#last.count : 0;
  }
}
