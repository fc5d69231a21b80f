/**
 * The Raft leader's replication state for one follower: how much of the log the follower has, and what may be sent next
 * (flow control).
 */

import { type LogIndex, logIndex } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";

export type ProgressState = "probe" | "replicate" | "snapshot";

/**
 * The state machine for one follower:
 *
 *              matched                    matched up to the leader's base
 *   probe ───────────────► replicate   snapshot ───────────► replicate
 *     ▲  one append at        │           ▲
 *     │  a time               │ rejected, │ needed entries are trimmed
 *     └───────────────────────┘ link lost └── from either state
 */
export class Progress {
  #state: ProgressState = "probe";
  #matchIndex: LogIndex = logIndex(0);
  #nextIndex: LogIndex;
  /** The last index of each append in flight, ascending. */
  #inflight: LogIndex[] = [];
  /** In the probe state: whether the single allowed append is in flight. */
  #probing = false;
  #lastAppendMs = Number.NEGATIVE_INFINITY;
  /** The heartbeat round that was current when the last append was sent. */
  #lastAppendRound = Number.NEGATIVE_INFINITY;
  #load: { readonly from: LogIndex; readonly requestedMs: number } | undefined;
  readonly #maxInflight: number;
  /** How many appends may be in flight: one after a loss, plus one for each acknowledgement (like TCP slow start). */
  #window: number;
  readonly catchUp = new CatchUpTracker();
  #lastResponseMs = Number.NEGATIVE_INFINITY;
  #silentSinceMs = Number.NEGATIVE_INFINITY;
  /** When the last heartbeat was sent. */
  lastHeartbeatMs = Number.NEGATIVE_INFINITY;
  /** When a commit notice was last sent instead of a heartbeat. */
  lastNoticeMs = Number.NEGATIVE_INFINITY;
  /** The latest read round that the follower has responded to. */
  confirmedRound = 0;
  /** The highest commit index that has been sent to the follower. */
  sentCommit: LogIndex = logIndex(0);
  /** The commit index that the follower is waiting to be notified of. */
  #awaitedCommit: LogIndex = logIndex(0);
  /** Set when an append may have been lost. The next append checks for that without resending the entries. */
  needsProbe = false;

  constructor(options: { readonly nextIndex: number; readonly maxInflight: number }) {
    this.#nextIndex = logIndex(options.nextIndex);
    this.#maxInflight = options.maxInflight;
    this.#window = options.maxInflight;
  }

  get state(): ProgressState {
    return this.#state;
  }
  get matchIndex(): LogIndex {
    return this.#matchIndex;
  }
  get nextIndex(): LogIndex {
    return this.#nextIndex;
  }
  get lastAppendMs(): number {
    return this.#lastAppendMs;
  }
  get lastAppendRound(): number {
    return this.#lastAppendRound;
  }
  get load(): { readonly from: LogIndex; readonly requestedMs: number } | undefined {
    return this.#load;
  }

  /** When the follower last responded. */
  get lastResponseMs(): number {
    return this.#lastResponseMs;
  }

  /** When the first request after the last response was sent; Infinity if there was none, as when idle. */
  get silentSinceMs(): number {
    return this.#silentSinceMs;
  }

  onResponse(nowMs: number): void {
    this.#lastResponseMs = nowMs;
    this.#silentSinceMs = Number.POSITIVE_INFINITY;
  }

  /** Records that a message was sent that requires a response. */
  onRequestSent(nowMs: number): void {
    this.#silentSinceMs = Math.min(this.#silentSinceMs, nowMs);
  }

  /** Whether no more entries may be sent. An empty append is still allowed. */
  get isWindowFull(): boolean {
    return this.#state === "probe" ? this.#probing : this.#inflight.length >= this.#window;
  }

  /** Whether the follower is waiting for a commit index that has not been sent to it yet. */
  get isAwaitingCommit(): boolean {
    return this.sentCommit < this.#awaitedCommit;
  }

  /** Records that the follower is blocked until it has applied the log up to `index`. */
  awaitCommit(index: LogIndex): void {
    if (index > this.#awaitedCommit) this.#awaitedCommit = index;
  }

  /** Whether an append may be sent now. `lastIndex` is the end of the leader's log. */
  canSend(lastIndex: LogIndex): boolean {
    if (this.#load !== undefined) return false;
    switch (this.#state) {
      case "probe":
        return this.needsProbe || !this.#probing;
      case "replicate":
        return this.needsProbe || (this.#nextIndex <= lastIndex && this.#inflight.length < this.#window);
      case "snapshot":
        return false;
    }
  }

  /** Records that `count` entries starting at `nextIndex` were sent, after heartbeat `round`. */
  onAppendSent(count: number, nowMs: number, round: number): void {
    this.onRequestSent(nowMs);
    this.#lastAppendMs = nowMs;
    this.#lastAppendRound = round;
    this.needsProbe = false;
    if (this.#state === "probe") this.#probing = true;
    if (this.#state !== "replicate" || count === 0) return;
    const last = logIndex(this.#nextIndex + count - 1);
    this.#inflight.push(last);
    this.#nextIndex = logIndex(last + 1);
  }

  /**
   * Records that the follower has all entries up to `index`, and returns whether its match index advanced. `base` is
   * the base of the leader's log.
   */
  onMatched(index: LogIndex, base: LogIndex): boolean {
    const hasAdvanced = index > this.#matchIndex;
    if (hasAdvanced) this.#matchIndex = index;
    this.#nextIndex = logIndex(Math.max(this.#nextIndex, this.#matchIndex + 1));
    const acknowledged = this.#inflight.findLastIndex((last) => last <= index);
    this.#inflight.splice(0, acknowledged + 1);
    this.#window = Math.min(this.#window + acknowledged + 1, this.#maxInflight);
    const isMatchKnown = this.#state === "probe" || (this.#state === "snapshot" && this.#matchIndex >= base);
    if (isMatchKnown) this.#transition("replicate", logIndex(this.#matchIndex + 1));
    return hasAdvanced;
  }

  /**
   * Handles a rejected append: the follower does not match at `previousIndex`. `guess` is where it may match, and
   * `followerIndex` is where its log ends or is known to match. Returns false for a stale response, which is ignored.
   */
  onRejected(previousIndex: LogIndex, guess: LogIndex, followerIndex: LogIndex): boolean {
    if (this.#state === "snapshot") return false;
    if (followerIndex < this.#matchIndex) {
      // The follower lost acknowledged entries, or the response is late. Assuming less is safe and costs one round
      // trip.
      this.#matchIndex = logIndex(0);
      this.#transition("probe", logIndex(guess + 1));
      return true;
    }
    if (this.#state === "replicate") {
      if (previousIndex <= this.#matchIndex) return false;
      // The other appends in the window may still be queued on a slow link, and each rejection could trigger a new
      // window.
      this.#window = 1;
      this.#transition("probe", logIndex(this.#matchIndex + 1));
      return true;
    }
    if (previousIndex !== this.#nextIndex - 1) return false;
    this.#transition("probe", logIndex(Math.max(Math.min(previousIndex, guess + 1), this.#matchIndex + 1)));
    return true;
  }

  /** Handles a broken connection, after which any append in flight may be lost. */
  onUnreachable(): void {
    this.onRequestSent(this.#lastResponseMs);
    if (this.#state === "replicate") this.#transition("probe", logIndex(this.#matchIndex + 1));
  }

  /**
   * Handles the response to heartbeat `round`. Suspects a loss if that heartbeat was sent after the last append and the
   * append is at least `afterMs` old. The append may also just be slow, because heartbeats overtake appends.
   */
  onHeartbeatResponse(round: number, nowMs: number, afterMs: number, lastIndex: LogIndex): void {
    if (round > this.#lastAppendRound && nowMs - this.#lastAppendMs >= afterMs) this.suspectLoss(lastIndex);
  }

  /** Schedules a probe if any append is still unacknowledged. */
  suspectLoss(lastIndex: LogIndex): void {
    if (this.#state === "probe" ? this.#probing : this.#matchIndex < lastIndex) this.needsProbe = true;
  }

  /** Records that the follower was asked to pull a snapshot. */
  awaitSnapshot(nowMs: number): void {
    if (this.#state !== "snapshot") this.#transition("snapshot", this.#nextIndex);
    this.#lastAppendMs = nowMs;
  }

  startLoad(from: LogIndex, nowMs: number): void {
    invariant(this.#load === undefined, () => `second load from ${from}, first from ${this.#load?.from}`);
    this.#load = { from, requestedMs: nowMs };
  }

  finishLoad(): void {
    this.#load = undefined;
  }

  #transition(state: ProgressState, nextIndex: LogIndex): void {
    invariant(nextIndex > this.#matchIndex, () => `next ${nextIndex}, match ${this.#matchIndex}`);
    this.#state = state;
    this.#nextIndex = logIndex(Math.max(nextIndex, 1));
    this.#inflight = [];
    this.#probing = false;
    this.needsProbe = false;
  }
}

// Measures how fast a follower catches up with the leader's log. The leader uses this to decide whether a learner can
// be promoted to voter.

/**
 * Tracks catch-up in rounds (dissertation §4.2.1). Each round replicates the entries that the leader had when the round
 * started. Under load a follower always lags, so the duration of a round matters more than the lag.
 */
class CatchUpTracker {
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
