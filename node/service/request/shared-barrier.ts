/**
 * Lets requests that arrive close together share one read barrier, the wait that makes a local read linearizable:
 *
 *   pass ──► collect requests until the tick ends (1 ms on a busy cluster) ──► barrier ──► all continue
 *
 * Each barrier wakes two processes, so on a busy machine fewer barriers leave more time for requests.
 */

import type { Clock } from "../../base/clock.ts";

/** How long requests on a busy cluster wait to share a barrier. The barrier itself takes longer than this. */
const coalesceMs = 1;

export interface SharedBarrierOptions {
  readonly clock: Clock;
  /** The cluster's read barrier. It costs the same messages for one request as for many. */
  readonly barrier: () => Promise<void>;
}

export class SharedBarrier {
  readonly #options: SharedBarrierOptions;
  #pending: Promise<void> | undefined;
  #count = 0;
  /** How many requests shared the last barrier, and how long it took. */
  #last = { count: 0, tookMs: 0 };

  constructor(options: SharedBarrierOptions) {
    this.#options = options;
  }

  /**
   * Resolves when this node has applied everything that was acknowledged before the call.
   * @throws {DepositoError} `no-quorum`, `too-many-requests`
   */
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
    // Requests that arrive from now on may depend on later changes, so they need the next barrier.
    this.#pending = undefined;
    this.#count = 0;
    const startMs = clock.monotonicMs();
    await barrier();
    this.#last = { count, tookMs: clock.monotonicMs() - startMs };
  }
}
