/** A virtual clock that jumps to the next timer whenever the event loop is idle, for tests that only await. */

import type { Clock } from "../../../node/base/clock.ts";

export class AutoAdvancingClock implements Clock {
  #nowMs = 0;
  #timers: { readonly dueMs: number; readonly task: () => void }[] = [];
  #isAdvancing = false;

  monotonicMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return 1_700_000_000_000 + this.#nowMs;
  }

  after(delayMs: number, task: () => void): () => void {
    const timer = { dueMs: this.#nowMs + delayMs, task };
    const index = this.#timers.findLastIndex(({ dueMs }) => dueMs <= timer.dueMs) + 1;
    this.#timers.splice(index, 0, timer);
    this.#advance();
    return () => {
      this.#timers = this.#timers.filter((other) => other !== timer);
    };
  }

  defer(task: () => void): void {
    this.after(0, task);
  }

  #advance(): void {
    if (this.#isAdvancing || this.#timers.length === 0) return;
    this.#isAdvancing = true;
    // Wait for all microtasks, so that the work started by the last timer has run.
    setImmediate(() => {
      this.#isAdvancing = false;
      const timer = this.#timers.shift();
      if (timer !== undefined) {
        this.#nowMs = timer.dueMs;
        timer.task();
      }
      this.#advance();
    });
  }
}
