/** Runs a background job repeatedly from `start` until `close`. Each run decides the delay before the next one. */

import { alignedDelay, type Clock } from "../clock.ts";
import { DepositoError } from "../errors.ts";

export interface PeriodicTaskOptions {
  readonly clock: Clock;
  /** Runs the job once. Resolves to the delay in milliseconds before the next run. */
  readonly runOnce: (signal: AbortSignal) => Promise<number>;
  /** Returns the retry delay in milliseconds after a failed run. Throws if the error must stop the node. */
  readonly onFailure: (error: DepositoError) => number;
  /** Called with an unexpected error. The process must exit. */
  readonly onFatal: (error: unknown) => void;
}

export class PeriodicTask {
  readonly #options: PeriodicTaskOptions;
  readonly #stopping = new AbortController();
  #running: Promise<void> = Promise.resolve();
  #cancelTimer: (() => void) | undefined;

  constructor(options: PeriodicTaskOptions) {
    this.#options = options;
  }

  start(): void {
    if (!this.#stopping.signal.aborted) this.#running = this.#run();
  }

  /** Aborts the current run, and resolves when it has finished. */
  async close(): Promise<void> {
    this.#stopping.abort(new DepositoError("no-quorum", "this node is stopping"));
    this.#cancelTimer?.();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { clock, runOnce, onFailure, onFatal } = this.#options;
    const { signal } = this.#stopping;
    try {
      const delayMs = await runOnce(signal).catch((error: unknown) => {
        if (signal.aborted || !(error instanceof DepositoError)) throw error;
        return onFailure(error);
      });
      if (!signal.aborted) this.#cancelTimer = clock.after(alignedDelay(clock, delayMs), () => this.start());
    } catch (error) {
      if (!signal.aborted) onFatal(error);
    }
  }
}
