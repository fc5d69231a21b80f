import type { Clock } from "../clock.ts";

/**
 * Admits a few pieces of long work to each turn of the event loop, so that many expensive requests delay each other and
 * nothing else.
 */
export class TickLimiter {
  readonly #clock: Clock;
  readonly #perTick: number;
  /** Pieces that are admitted to the next turn. */
  #scheduled = 0;
  readonly #waiters: (() => void)[] = [];

  /** `perTick`: so many pieces take some milliseconds together. */
  constructor(clock: Clock, perTick = 4) {
    this.#clock = clock;
    this.#perTick = perTick;
  }

  /** Resolves when a piece may be done; first come, first served. */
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
