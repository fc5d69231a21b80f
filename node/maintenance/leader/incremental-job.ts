/**
 * Runs one of the leader's recurring scans a step at a time, and pauses after each complete pass. This lets the
 * supervisor interleave several long jobs.
 */

import type { Clock } from "../../base/clock.ts";

/** `runPass` is a generator that yields after each step. */
export class IncrementalJob {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #pauseMs: number;
  readonly #runPass: () => AsyncGenerator<void, void>;
  #steps: AsyncGenerator<void, void> | undefined;
  #dueMs = 0;

  constructor(clock: Pick<Clock, "monotonicMs">, pauseMs: number, runPass: () => AsyncGenerator<void, void>) {
    this.#clock = clock;
    this.#pauseMs = pauseMs;
    this.#runPass = runPass;
  }

  /** Abandons the current pass. Called when leadership changes. */
  reset(): void {
    this.#steps = undefined;
    this.#dueMs = 0;
  }

  /**
   * Runs one step, and returns true if more remain. If the pass throws, this rejects and the next call starts a new
   * pass.
   */
  async step(): Promise<boolean> {
    if (this.#steps === undefined && this.#clock.monotonicMs() < this.#dueMs) return false;
    const steps = this.#steps ?? this.#runPass();
    this.#steps = undefined;
    if ((await steps.next()).done === true) {
      this.#dueMs = this.#clock.monotonicMs() + this.#pauseMs;
      return false;
    }
    this.#steps = steps;
    return true;
  }
}
