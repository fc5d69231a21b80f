/** A bandwidth limiter: delays work so that it stays within a given number of bytes per second. */

import type { Clock } from "../clock.ts";

/**
 * Each transfer adds a debt of time, and may start as soon as the debt of earlier transfers has elapsed. So even a
 * transfer larger than one second's budget is admitted, and the rate holds on average.
 */
export class ByteThrottle {
  readonly #clock: Clock;
  readonly #bytesPerMs: number;
  /** The monotonic time at which the debt of all charged bytes has elapsed. */
  #paidUntilMs = 0;
  readonly #waiters = new Set<() => void>();
  #isClosed = false;

  constructor(clock: Clock, maxMiBPerSecond: number) {
    this.#clock = clock;
    this.#bytesPerMs = (maxMiBPerSecond * 1024 * 1024) / 1000;
  }

  /** How long a new transfer would have to wait. */
  get debtMs(): number {
    return Math.max(0, this.#paidUntilMs - this.#clock.monotonicMs());
  }

  /** Charges bytes without waiting. A negative number refunds bytes that were charged but not transferred. */
  charge(bytes: number): void {
    this.#paidUntilMs = Math.max(this.#clock.monotonicMs(), this.#paidUntilMs) + bytes / this.#bytesPerMs;
  }

  /** Waits until `bytes` may be transferred. Returns false if the throttle has been closed. */
  async acquire(bytes: number): Promise<boolean> {
    const { debtMs } = this;
    this.charge(bytes);
    if (debtMs > 0 && !this.#isClosed) await this.#wait(debtMs);
    return !this.#isClosed;
  }

  close(): void {
    this.#isClosed = true;
    for (const wake of this.#waiters) wake();
  }

  #wait(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = () => {
        cancel();
        this.#waiters.delete(wake);
        resolve();
      };
      const cancel = this.#clock.after(delayMs, wake);
      this.#waiters.add(wake);
    });
  }
}
