/**
 * Limits how many steps of expensive work run per event loop tick, so that many expensive requests delay only each
 * other.
 */

import type { Clock } from "../clock.ts";

export class TickLimiter {
  readonly #clock: Clock;
  readonly #perTick: number;
  /** The number of steps admitted to the next tick. */
  #scheduled = 0;
  readonly #waiters: (() => void)[] = [];

  /** Choose `perTick` so that the steps of one tick take a few milliseconds in total. */
  constructor(clock: Clock, perTick = 4) {
    this.#clock = clock;
    this.#perTick = perTick;
  }

  /** Resolves when the caller may run one step. Callers are served in FIFO order. */
  acquire(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#scheduled === this.#perTick) this.#waiters.push(resolve);
      else {
        this.#scheduled += 1;
        this.#clock.defer(() => this.#admit(resolve));
      }
    });
  }

  #admit(resolve: () => void): void {
    resolve();
    const next = this.#waiters.shift();
    if (next === undefined) this.#scheduled -= 1;
    else this.#clock.defer(() => this.#admit(next));
  }
}
