import type { Clock } from "../../base/clock.ts";

/** Work of the leader that goes through all there is, a step at a time, and rests after each round. */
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

  /** Begins anew, with the next leader. */
  reset(): void {
    this.#steps = undefined;
    this.#dueMs = 0;
  }

  /** A part of a round. True: there is more. Rejects as the round does, which begins anew then. */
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
