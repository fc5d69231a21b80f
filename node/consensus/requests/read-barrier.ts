/**
 * Makes reads of the local catalog linearizable (ReadIndex, Raft §6.4). The leader records its commit index, and a
 * majority confirms that it still leads. The barrier resolves once this node has applied the log up to that index.
 */

import { DepositoError } from "../../base/errors.ts";
import type { LogIndex } from "../../base/ids.ts";
import type { Effects } from "../../raft/types.ts";
import type { ProposerOptions } from "./proposer.ts";

interface Reader {
  readonly deadlineMs: number;
  readonly resolve: () => void;
  readonly reject: (error: DepositoError) => void;
}

export interface ReadBarrierOptions
  extends Pick<ProposerOptions, "clock" | "timeoutMs" | "extraWaitMs" | "stallCause" | "applied"> {
  /** Readers beyond this number are refused at once. */
  readonly maxWaiting: number;
  /** The first read position of this process. It grows with every start of the node, so no position is reused. */
  readonly firstPosition: number;
  /** Starts a read in the core. */
  readonly requestReadIndex: (position: number) => void;
}

/** A refused read is retried after this delay, or as soon as a leader is known. */
const retryMs = 50;

/**
 * Only one ReadIndex request is in flight at a time. It covers all reads that were queued when it was sent.
 *
 *   queued ──one request──► in flight ──confirmed──► confirmed ──applied──► resolved
 *     ▲                         │
 *     └─────────refused─────────┘
 */
export class ReadBarrier {
  readonly #options: ReadBarrierOptions;
  #nextPosition: number;
  /** All waiting reads, the oldest first. */
  readonly #readers = new Set<Reader>();
  #queued: Reader[] = [];
  /** The ReadIndex request in flight. */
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

  get waiting(): number {
    return this.#readers.size;
  }

  /** @throws {DepositoError} `no-quorum` after the timeout; `too-many-requests` if too many readers are waiting. */
  barrier(): Promise<void> {
    const { clock, timeoutMs, maxWaiting } = this.#options;
    if (this.#stopped) return Promise.reject(stoppingError());
    if (this.waiting >= maxWaiting)
      return Promise.reject(
        new DepositoError(
          "too-many-requests",
          `${this.waiting} reads are already waiting on this node: ${this.#options.stallCause()}; retry later`,
        ),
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

  /** Retries refused reads at once. Called when a leader becomes known. */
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

  /** Rejects all waiting reads, and all later ones. */
  stop(): void {
    this.#stopped = true;
    this.#cancelRetry?.();
    this.#cancelDeadline?.();
    for (const { reject } of this.#readers) reject(stoppingError());
    this.#readers.clear();
  }

  /** Sends one request at the end of this event loop tick, for all reads that arrived during the tick. */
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

  /** Removes and returns the readers of the request at `position`; undefined if that request is not in flight. */
  #takeInFlight(position: number): readonly Reader[] | undefined {
    if (this.#inFlight?.position !== position) return undefined;
    const { readers } = this.#inFlight;
    this.#inFlight = undefined;
    return readers;
  }

  /** Rejects the readers that have timed out, and sets the shared timer for the next deadline. */
  #rejectExpired(): void {
    const { clock, timeoutMs } = this.#options;
    this.#cancelDeadline = undefined;
    const extraMs = this.#options.extraWaitMs();
    for (const reader of this.#readers) {
      const remainingMs = reader.deadlineMs + extraMs - clock.monotonicMs();
      if (remainingMs > 0) {
        this.#cancelDeadline = clock.after(Math.min(remainingMs, timeoutMs), () => this.#rejectExpired());
        break;
      }
      this.#readers.delete(reader);
      reader.reject(readTimeoutError(timeoutMs + extraMs, this.#options.stallCause()));
    }
    // A request whose readers have all timed out must not delay the next request.
    if (this.#inFlight?.readers.every((reader) => !this.#readers.has(reader))) this.#inFlight = undefined;
    this.#scheduleSend();
  }
}

function readTimeoutError(timeoutMs: number, cause: string): DepositoError {
  return new DepositoError("no-quorum", `timed out after ${timeoutMs} ms: ${cause}; it is safe to retry the request`);
}

function stoppingError(): DepositoError {
  return new DepositoError("no-quorum", "this node is stopping; retry in a moment");
}
