/**
 * ReadIndex: linearizable reads without a write to the Raft log (dissertation §6.4). Holds the pending reads of the
 * leader and of the coordinator, the node that received the client's request.
 *
 *   coordinator               leader                              voters
 *    │ read-index-request ──►  waiting                               │
 *    │                         round n+1 starts: readIndex = commit  │
 *    │                         heartbeat-request {n+1} ────────────► │
 *    │                         heartbeat-response {n+1} ◄─────────── │  a quorum: still the leader
 *    │ ◄── read-index-response {readIndex}                           │
 *
 * Round numbers increase within a term, so a response to an older round cannot confirm a later read. A read that
 * arrives while a round is in flight waits for the next round.
 *
 * A round proves that a quorum was still in this leader's term after the read started, so no later leader had been
 * elected by then. A voter's read request proves the same for that voter. So if leader and coordinator form a quorum,
 * as two of three voters do, the leader responds without a round.
 */
import type { LogIndex, NodeId } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import type { RaftOptions } from "./types.ts";

/** Identifies a read. The node `from` never reuses a `position`. */
export interface Read {
  readonly from: NodeId;
  readonly position: number;
}

/** The leader refuses reads beyond this number, counted across all coordinators. */
const maxReads = 65_536;

/** The leader's pending reads: those in the round in flight, and those queued for the next round. */
export class ReadRounds {
  #round = 0;
  /** The round that confirms the reads in flight. */
  #inFlightRound = 0;
  #readIndex: LogIndex | undefined;
  #inFlight = new Map<string, Read>();
  #waiting = new Map<string, Read>();

  /** The newest round. Every heartbeat carries it. */
  get round(): number {
    return this.#round;
  }

  /** Increments the round, so that responses to later heartbeats can be distinguished from earlier ones. */
  nextRound(): void {
    this.#round += 1;
  }

  get isInFlight(): boolean {
    return this.#inFlight.size > 0;
  }

  get isWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  /** Queues a read, ignoring duplicates. Returns false if too many reads are pending. */
  add(read: Read): boolean {
    const key = `${read.position} ${read.from}`;
    if (this.#inFlight.has(key)) return true;
    if (this.#inFlight.size + this.#waiting.size >= maxReads) return false;
    this.#waiting.set(key, read);
    return true;
  }

  /** Starts a round for all queued reads. `readIndex` is the current commit index. */
  startRound(readIndex: LogIndex): void {
    invariant(!this.isInFlight, () => `round ${this.#inFlightRound} is still in flight`);
    this.nextRound();
    this.#inFlightRound = this.#round;
    this.#readIndex = readIndex;
    this.#inFlight = this.#waiting;
    this.#waiting = new Map();
  }

  /** Removes and returns the reads that are confirmed now that a quorum has responded to `round`. */
  takeConfirmed(round: number): { readonly readIndex: LogIndex; readonly reads: readonly Read[] } | undefined {
    if (!this.isInFlight || this.#readIndex === undefined || round < this.#inFlightRound) return undefined;
    const reads = [...this.#inFlight.values()];
    this.#inFlight = new Map();
    return { readIndex: this.#readIndex, reads };
  }

  /** Removes and returns all pending reads. */
  drain(): readonly Read[] {
    const reads = [...this.#inFlight.values(), ...this.#waiting.values()];
    this.#inFlight = new Map();
    this.#waiting = new Map();
    return reads;
  }
}

interface ForwardedRead {
  readonly requestedMs: number;
  sentMs: number;
  /** This node's commit index when it sent the request. */
  readonly committed: LogIndex;
}

/**
 * How long a coordinator waits for the leader's response. That takes up to three round trips: the request, the round
 * already in flight, and the read's own round. A leader stays in office as long as each is shorter than an election
 * timeout.
 */
export function readExpiryMs({ electionTimeoutMs }: Pick<RaftOptions, "electionTimeoutMs">): number {
  return 3 * electionTimeoutMs;
}

/** The coordinator's pending reads: sent to the leader, with no response yet. */
export class ForwardedReads {
  readonly #reads = new Map<number, ForwardedRead>();
  #lastPosition = Number.NEGATIVE_INFINITY;

  /** Asserts that positions increase. A reused position could be confirmed by the response to an earlier read. */
  register(position: number): void {
    invariant(position > this.#lastPosition, () => `read ${position} after ${this.#lastPosition}`);
    this.#lastPosition = position;
  }

  add(position: number, nowMs: number, committed: LogIndex): void {
    this.#reads.set(position, { requestedMs: nowMs, sentMs: nowMs, committed });
  }

  /** Removes and returns the read; undefined if it is not pending. */
  take(position: number): ForwardedRead | undefined {
    const read = this.#reads.get(position);
    this.#reads.delete(position);
    return read;
  }

  /** Removes and returns the reads that were requested at least `afterMs` ago. */
  takeExpired(nowMs: number, afterMs: number): readonly number[] {
    const expired = [...this.#reads].flatMap(([position, { requestedMs }]) =>
      nowMs - requestedMs >= afterMs ? [position] : [],
    );
    for (const position of expired) this.#reads.delete(position);
    return expired;
  }

  /** Returns the reads that were last sent at least `afterMs` ago, and marks them as sent now. */
  resend(nowMs: number, afterMs: number): readonly number[] {
    const due: number[] = [];
    for (const [position, read] of this.#reads) {
      if (nowMs - read.sentMs < afterMs) continue;
      read.sentMs = nowMs;
      due.push(position);
    }
    return due;
  }

  drain(): readonly number[] {
    const positions = [...this.#reads.keys()];
    this.#reads.clear();
    return positions;
  }

  /** When `resend` or `takeExpired` next has work; Infinity if no read is pending. */
  dueMs(resendMs: number, expireMs: number): number {
    let due = Number.POSITIVE_INFINITY;
    if (this.#reads.size === 0) return due;
    for (const { requestedMs, sentMs } of this.#reads.values())
      due = Math.min(due, sentMs + resendMs, requestedMs + expireMs);
    return due;
  }
}
