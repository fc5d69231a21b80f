import type { Clock } from "../../base/clock.ts";
import { DepositoError } from "../../base/errors.ts";
import type { LogIndex } from "../../base/ids.ts";
import type { Effects } from "../../raft/types.ts";

interface Reader {
  readonly deadlineMs: number;
  readonly resolve: () => void;
  readonly reject: (error: DepositoError) => void;
}

export interface ReadBarrierOptions {
  readonly clock: Clock;
  readonly timeoutMs: number;
  /** Readers beyond this number are refused at once. */
  readonly maxWaiting: number;
  /** The first position of this process; grows with every start of the node, so no position is used twice. */
  readonly firstPosition: number;
  /** Starts a read in the core. */
  readonly requestReadIndex: (position: number) => void;
  readonly applied: () => LogIndex;
}

/** A refused read is repeated after this time, or as soon as a leader is known. */
const retryMs = 50;

/**
 * Linearizable reads (Raft §6.4). The leader notes its commit index, and a majority then confirms that it still leads. The
 * barrier resolves once this node has applied everything up to that index.
 *
 *   gathering ──one question──► asked ──confirmed──► confirmed ──applied──► resolved
 *       ▲                         │
 *       └─────────refused─────────┘
 *
 * One question is under way at a time, for all reads that were waiting when it was sent.
 */
export class ReadBarrier {
  readonly #options: ReadBarrierOptions;
  #nextPosition: number;
  /** All waiting reads, the oldest first. */
  readonly #readers = new Set<Reader>();
  #queued: Reader[] = [];
  /** The question under way. */
  #inFlight: { readonly position: number; readonly readers: readonly Reader[] } | undefined;
  #confirmed: { readonly readIndex: LogIndex; readonly readers: readonly Reader[] }[] = [];
  #isSendScheduled = false;
  #cancelRetry: (() => void) | undefined;
  #cancelDeadline: (() => void) | undefined;
  #stopped = false;

  constructor(options: ReadBarrierOptions) {
    this.#options = options;
    this.#nextPosition = options.firstPosition;
  }

  /** How many readers wait. */
  get waiting(): number {
    return this.#readers.size;
  }

  /** @throws {DepositoError} `no-quorum` after the timeout, `too-many-requests` when too many wait already. */
  barrier(): Promise<void> {
    const { clock, timeoutMs, maxWaiting } = this.#options;
    if (this.#stopped) return Promise.reject(stoppingError());
    if (this.waiting >= maxWaiting)
      return Promise.reject(
        new DepositoError("too-many-requests", `${this.waiting} readers of this node wait for a majority already`),
      );
    return new Promise((resolve, reject) => {
      const reader = { deadlineMs: clock.monotonicMs() + timeoutMs, resolve, reject };
      this.#readers.add(reader);
      this.#queued.push(reader);
      this.#cancelDeadline ??= clock.after(timeoutMs, () => this.#rejectExpired());
      this.#scheduleSend();
    });
  }

  confirmed(reads: Effects["confirmedReads"]): void {
    for (const { position, readIndex } of reads) {
      const readers = this.#takeInFlight(position);
      if (readers !== undefined) this.#confirmed.push({ readIndex, readers });
    }
    this.appliedAdvanced();
    this.#scheduleSend();
  }

  refused(positions: readonly number[]): void {
    for (const position of positions) {
      const readers = this.#takeInFlight(position);
      if (readers === undefined) continue;
      this.#queued = [...readers, ...this.#queued];
      this.#cancelRetry ??= this.#options.clock.after(retryMs, () => this.retry());
    }
  }

  /** Asks again at once after a refusal; called when a leader has become known. */
  retry(): void {
    if (this.#cancelRetry === undefined) return;
    this.#cancelRetry();
    this.#cancelRetry = undefined;
    this.#send();
  }

  appliedAdvanced(): void {
    if (this.#confirmed.length === 0) return;
    const applied = this.#options.applied();
    const confirmed = this.#confirmed;
    this.#confirmed = confirmed.filter(({ readIndex }) => readIndex > applied);
    for (const { readIndex, readers } of confirmed) if (readIndex <= applied) this.#resolveReaders(readers);
  }

  #resolveReaders(readers: readonly Reader[]): void {
    for (const reader of readers) if (this.#readers.delete(reader)) reader.resolve();
  }

  /** Refuses every read that waits, and every later one. */
  stop(): void {
    this.#stopped = true;
    this.#cancelRetry?.();
    this.#cancelDeadline?.();
    for (const { reject } of this.#readers) reject(stoppingError());
    this.#readers.clear();
  }

  /** Asks at the end of this turn of the event loop, for all reads that came in it. */
  #scheduleSend(): void {
    if (this.#isSendScheduled || this.#queued.length === 0) return;
    this.#isSendScheduled = true;
    this.#options.clock.defer(() => {
      this.#isSendScheduled = false;
      this.#send();
    });
  }

  #send(): void {
    if (this.#inFlight !== undefined || this.#cancelRetry !== undefined) return;
    const readers = this.#queued.filter((reader) => this.#readers.has(reader));
    this.#queued = [];
    if (readers.length === 0) return;
    const position = this.#nextPosition++;
    this.#inFlight = { position, readers };
    this.#options.requestReadIndex(position);
  }

  /** The readers of that question; undefined if none of them waits any more. */
  #takeInFlight(position: number): readonly Reader[] | undefined {
    if (this.#inFlight?.position !== position) return undefined;
    const { readers } = this.#inFlight;
    this.#inFlight = undefined;
    return readers;
  }

  /** One timer for all readers, set for the next one that is due. */
  #rejectExpired(): void {
    const { clock, timeoutMs } = this.#options;
    this.#cancelDeadline = undefined;
    for (const reader of this.#readers) {
      const remainingMs = reader.deadlineMs - clock.monotonicMs();
      if (remainingMs > 0) {
        this.#cancelDeadline = clock.after(remainingMs, () => this.#rejectExpired());
        break;
      }
      this.#readers.delete(reader);
      reader.reject(readTimeoutError(timeoutMs));
    }
    // A question that no reader waits for any more must not delay the next one.
    if (this.#inFlight?.readers.every((reader) => !this.#readers.has(reader))) this.#inFlight = undefined;
    this.#scheduleSend();
  }
}

function readTimeoutError(timeoutMs: number): DepositoError {
  return new DepositoError(
    "no-quorum",
    `no majority of voters confirmed the read within ${timeoutMs} ms; try again, or ask another node`,
  );
}

function stoppingError(): DepositoError {
  return new DepositoError("no-quorum", "this node is stopping; ask another node");
}
