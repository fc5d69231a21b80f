import { type LogIndex, logIndex } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import { CatchUpTracker } from "./catch-up.ts";

export type ProgressState = "probe" | "replicate" | "snapshot";

/**
 * What the leader knows of one follower's log, and what it may send next.
 *
 *              matched                    matched up to the leader's base
 *   probe ───────────────► replicate   snapshot ───────────► replicate
 *     ▲  one append at        │           ▲
 *     │  a time               │ rejected, │ what it needs is trimmed
 *     └───────────────────────┘ refused   └── from either state
 */
export class Progress {
  #state: ProgressState = "probe";
  #matchIndex: LogIndex = logIndex(0);
  #nextIndex: LogIndex;
  /** The last index of each append under way, ascending. */
  #inflight: LogIndex[] = [];
  /** Probing: the one append is under way. */
  #probing = false;
  #lastAppendMs = Number.NEGATIVE_INFINITY;
  /** The number of the newest heartbeat when the last append left. */
  #lastAppendRound = Number.NEGATIVE_INFINITY;
  #load: { readonly from: LogIndex; readonly requestedMs: number } | undefined;
  readonly #maxInflight: number;
  /** How many appends may be under way: one after a loss, and one more for each that is acknowledged (as TCP's slow start). */
  #window: number;
  readonly catchUp = new CatchUpTracker();
  #lastResponseMs = Number.NEGATIVE_INFINITY;
  #silentSinceMs = Number.NEGATIVE_INFINITY;
  /** When the last heartbeat left for it. */
  lastHeartbeatMs = Number.NEGATIVE_INFINITY;
  /** When it last got a notice in place of a heartbeat. */
  lastNoticeMs = Number.NEGATIVE_INFINITY;
  /** The latest read round that the follower has answered. */
  confirmedRound = 0;
  /** The highest commit index the follower can have learned from what was sent. */
  sentCommit: LogIndex = logIndex(0);
  /** The follower waits to learn that the log is committed up to here. */
  #awaitedCommit: LogIndex = logIndex(0);
  /** Something sent may be lost: send an append that finds out, without the same entries again. */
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

  /** When the follower was last heard. */
  get lastResponseMs(): number {
    return this.#lastResponseMs;
  }

  /** When it was first asked for an answer since then; infinite if it was not, as at rest. */
  get silentSinceMs(): number {
    return this.#silentSinceMs;
  }

  onResponse(nowMs: number): void {
    this.#lastResponseMs = nowMs;
    this.#silentSinceMs = Number.POSITIVE_INFINITY;
  }

  /** A message has left that the follower must answer. */
  onRequestSent(nowMs: number): void {
    this.#silentSinceMs = Math.min(this.#silentSinceMs, nowMs);
  }

  /** Whether no more entries may be under way; an empty append still may. */
  get isWindowFull(): boolean {
    return this.#state === "probe" ? this.#probing : this.#inflight.length >= this.#window;
  }

  /** Whether the follower waits for a commit index that it was not sent yet. */
  get isAwaitingCommit(): boolean {
    return this.sentCommit < this.#awaitedCommit;
  }

  /** The follower cannot go on before it has applied the log up to `index`. */
  awaitCommit(index: LogIndex): void {
    if (index > this.#awaitedCommit) this.#awaitedCommit = index;
  }

  /** Whether an append may leave now; `lastIndex` is the leader's. */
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

  /** An append of `count` entries from `nextIndex` on has left, after the heartbeat `round`. */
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

  /** The follower holds everything up to `index`; `base` is where the leader's log begins. True when that is news. */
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
   * The follower has no match at `previousIndex`; `guess` is where it may have one, `followerIndex` where its log ends or was
   * known to agree. Stale answers are ignored (false).
   */
  onRejected(previousIndex: LogIndex, guess: LogIndex, followerIndex: LogIndex): boolean {
    if (this.#state === "snapshot") return false;
    if (followerIndex < this.#matchIndex) {
      // It lost acknowledged entries, or the message is late: to assume less costs one round, never safety.
      this.#matchIndex = logIndex(0);
      this.#transition("probe", logIndex(guess + 1));
      return true;
    }
    if (this.#state === "replicate") {
      if (previousIndex <= this.#matchIndex) return false;
      // The rest of the window may still wait for a slow link, and each of its answers could send another one.
      this.#window = 1;
      this.#transition("probe", logIndex(this.#matchIndex + 1));
      return true;
    }
    if (previousIndex !== this.#nextIndex - 1) return false;
    this.#transition("probe", logIndex(Math.max(Math.min(previousIndex, guess + 1), this.#matchIndex + 1)));
    return true;
  }

  /** The connection broke: whatever is under way may be lost. */
  onUnreachable(): void {
    this.onRequestSent(this.#lastResponseMs);
    if (this.#state === "replicate") this.#transition("probe", logIndex(this.#matchIndex + 1));
  }

  /**
   * The follower has answered the heartbeat `round`. Where that left after the last append, and this is unanswered for `afterMs`, it may
   * be lost, or be on its way for longer: heartbeats overtake it.
   */
  onHeartbeatResponse(round: number, nowMs: number, afterMs: number, lastIndex: LogIndex): void {
    if (round > this.#lastAppendRound && nowMs - this.#lastAppendMs >= afterMs) this.suspectLoss(lastIndex);
  }

  /** What was sent may be lost. */
  suspectLoss(lastIndex: LogIndex): void {
    if (this.#state === "probe" ? this.#probing : this.#matchIndex < lastIndex) this.needsProbe = true;
  }

  /** The follower was told to pull a snapshot. */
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
