import { alignedDelay, type Clock } from "../clock.ts";
import { DepositoError } from "../errors.ts";

export interface PeriodicTaskOptions {
  readonly clock: Clock;
  /** Does the work once; resolves to how long to rest until it is done again. */
  readonly runOnce: (signal: AbortSignal) => Promise<number>;
  /** Returns after which time to try again when a round has failed; throws errors that must end the node. */
  readonly onFailure: (error: DepositoError) => number;
  /** A bug came to light: the process must end. */
  readonly onFatal: (error: unknown) => void;
}

/** Work that a node repeats from `start` to `close`. */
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

  /** Aborts the round under way, and resolves when it has ended. */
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
