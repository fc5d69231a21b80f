/**
 * Linearizable reads without writing to the log (dissertation §6.4).
 *
 *   door                      leader                              voters
 *    │ read-index-request ──►  waiting                               │
 *    │                         round n+1 begins: readIndex = commit  │
 *    │                         heartbeat-request {n+1} ────────────► │
 *    │                         heartbeat-response {n+1} ◄─────────── │  a quorum: still the leader
 *    │ ◄── read-index-response {readIndex}                           │
 *
 * Rounds grow within a term, so an answer to an older round confirms nothing that came after it; a read that arrives
 * while a round is under way waits for the next one.
 *
 * A round shows that a quorum was still in this leader's term after the read began, so that no later leader had been
 * elected before. A voter that asks for a read shows that for itself by its question. So if leader and door are a
 * quorum, as among three voters, the question is answered without a round.
 */
import type { LogIndex, NodeId } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import type { RaftOptions } from "./types.ts";

/** One read: `position` is never used twice by `from`. */
export interface Read {
  readonly from: NodeId;
  readonly position: number;
}

/** More reads than this are refused, from all doors together. */
const maxReads = 65_536;

/** The leader's side: reads that wait for the next round, and those that wait for the one under way. */
export class ReadRounds {
  #round = 0;
  /** The one that confirms the reads under way. */
  #inFlightRound = 0;
  #readIndex: LogIndex | undefined;
  #inFlight = new Map<string, Read>();
  #waiting = new Map<string, Read>();

  /** The newest round; it goes out with every heartbeat. */
  get round(): number {
    return this.#round;
  }

  /** The heartbeats that follow have another number, so that their answers can be told from those to earlier ones. */
  nextRound(): void {
    this.#round += 1;
  }

  get isInFlight(): boolean {
    return this.#inFlight.size > 0;
  }

  get isWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  /** Registers a read once, however often it is asked; false when there are too many. */
  add(read: Read): boolean {
    const key = `${read.position} ${read.from}`;
    if (this.#inFlight.has(key)) return true;
    if (this.#inFlight.size + this.#waiting.size >= maxReads) return false;
    this.#waiting.set(key, read);
    return true;
  }

  /** Begins the next round for all that wait; `readIndex` is the commit index now. */
  startRound(readIndex: LogIndex): void {
    invariant(!this.isInFlight, () => `round ${this.#inFlightRound} is under way`);
    this.nextRound();
    this.#inFlightRound = this.#round;
    this.#readIndex = readIndex;
    this.#inFlight = this.#waiting;
    this.#waiting = new Map();
  }

  /** A quorum has answered `round`: the reads it confirms. */
  takeConfirmed(round: number): { readonly readIndex: LogIndex; readonly reads: readonly Read[] } | undefined {
    if (!this.isInFlight || this.#readIndex === undefined || round < this.#inFlightRound) return undefined;
    const reads = [...this.#inFlight.values()];
    this.#inFlight = new Map();
    return { readIndex: this.#readIndex, reads };
  }

  /** Gives up all reads. */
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
  /** What this node knew to be committed when it asked. */
  readonly committed: LogIndex;
}

/**
 * How long a door waits for the leader's answer. That takes up to three round trips: the question's, the round under way and its own. A
 * leader stays in office while each is shorter than an election timeout.
 */
export function readExpiryMs({ electionTimeoutMs }: Pick<RaftOptions, "electionTimeoutMs">): number {
  return 3 * electionTimeoutMs;
}

/** The door's side: reads that were sent to the leader and not answered yet. */
export class ForwardedReads {
  readonly #reads = new Map<number, ForwardedRead>();
  #lastPosition = Number.NEGATIVE_INFINITY;

  /** Checks that positions grow: a position used again could be answered by the read before. */
  register(position: number): void {
    invariant(position > this.#lastPosition, () => `read ${position} after ${this.#lastPosition}`);
    this.#lastPosition = position;
  }

  add(position: number, nowMs: number, committed: LogIndex): void {
    this.#reads.set(position, { requestedMs: nowMs, sentMs: nowMs, committed });
  }

  /** Removes and returns the read; undefined if nothing waits for it any more. */
  take(position: number): ForwardedRead | undefined {
    const read = this.#reads.get(position);
    this.#reads.delete(position);
    return read;
  }

  /** Removes and returns what was asked at least `afterMs` ago. */
  takeExpired(nowMs: number, afterMs: number): readonly number[] {
    const expired = [...this.#reads].flatMap(([position, { requestedMs }]) =>
      nowMs - requestedMs >= afterMs ? [position] : [],
    );
    for (const position of expired) this.#reads.delete(position);
    return expired;
  }

  /** Returns the reads that were last sent at least `afterMs` ago, and counts them as sent now. */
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

  /** When `resend` or `takeExpired` has something to do; Infinity when nothing waits. */
  dueMs(resendMs: number, expireMs: number): number {
    let due = Number.POSITIVE_INFINITY;
    if (this.#reads.size === 0) return due;
    for (const { requestedMs, sentMs } of this.#reads.values())
      due = Math.min(due, sentMs + resendMs, requestedMs + expireMs);
    return due;
  }
}
