import type { Clock } from "../../base/clock.ts";

/** How long requests on a busy group wait to share a barrier, which takes longer anyway. */
const coalesceMs = 1;

export interface SharedBarrierOptions {
  readonly clock: Clock;
  /** The read barrier of the group, which costs the same messages for one request and for many. */
  readonly barrier: () => Promise<void>;
}

/**
 * One read barrier for all requests that come close together:
 *
 *   pass ──► gathering ──the turn ends, or a millisecond on a busy group──► barrier ──► all go on
 *
 * Each barrier wakes two processes, which on a busy machine have more time for requests when there are fewer barriers.
 */
export class SharedBarrier {
  readonly #options: SharedBarrierOptions;
  #pending: Promise<void> | undefined;
  #count = 0;
  /** The last barrier. */
  #last = { count: 0, tookMs: 0 };

  constructor(options: SharedBarrierOptions) {
    this.#options = options;
  }

  /** Resolves when this node has applied everything that was acknowledged before. @throws {DepositoError} `no-quorum`, `too-many-requests` */
  pass(): Promise<void> {
    this.#count += 1;
    this.#pending ??= this.#schedule();
    return this.#pending;
  }

  #schedule(): Promise<void> {
    const { clock } = this.#options;
    const { count, tookMs } = this.#last;
    return new Promise((resolve) => {
      const run = () => resolve(this.#run());
      if (count > 1 && tookMs > coalesceMs) clock.after(coalesceMs, run);
      else clock.defer(run);
    });
  }

  async #run(): Promise<void> {
    const { clock, barrier } = this.#options;
    const count = this.#count;
    // Requests from here on may depend on later changes, so they need the next barrier.
    this.#pending = undefined;
    this.#count = 0;
    const startMs = clock.monotonicMs();
    await barrier();
    this.#last = { count, tookMs: clock.monotonicMs() - startMs };
  }
}
