/** A bandwidth limiter: delays work so that it stays within a given number of bytes per second. */

import { setMaxListeners } from "node:events";
import type { Clock } from "../clock.ts";
import { sleep } from "./abort.ts";

/**
 * Each transfer adds a debt of time, and may start as soon as the debt of earlier transfers has elapsed. So even a
 * transfer larger than one second's budget is admitted, and the rate holds on average.
 */
export class ByteThrottle {
  readonly #clock: Clock;
  readonly #bytesPerMs: number;
  /** The monotonic time at which the debt of all charged bytes has elapsed. */
  #paidUntilMs = 0;
  readonly #closing = new AbortController();

  constructor(clock: Clock, maxMiBPerSecond: number) {
    this.#clock = clock;
    this.#bytesPerMs = (maxMiBPerSecond * 1024 * 1024) / 1000;
    // Every waiting transfer listens to it.
    setMaxListeners(0, this.#closing.signal);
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
    if (debtMs > 0) await sleep(this.#clock, debtMs, this.#closing.signal);
    return !this.#closing.signal.aborted;
  }

  close(): void {
    this.#closing.abort();
  }
}
