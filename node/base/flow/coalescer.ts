/**
 * Delays a flush by a few event loop ticks, so that work arriving in the meantime can share one message or one disk
 * sync.
 */

import type { Clock } from "../clock.ts";

/** These ticks take microseconds on an idle event loop. On a busy loop they take longer, and more work arrives. */
const maxTicks = 8;
/** Caps the delay when the event loop is slow. */
const maxDelayMs = 10;

/** Adapts the delay to the load: after a batch of a single item, the next flush waits only one tick. */
export class Coalescer {
  readonly #clock: Clock;
  #ticks = maxTicks;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `flush` once the wait is over. */
  schedule(flush: () => void): void {
    const clock = this.#clock;
    const deadlineMs = clock.monotonicMs() + maxDelayMs;
    let ticksLeft = this.#ticks;
    const tick = (): void => {
      ticksLeft -= 1;
      if (ticksLeft > 0 && clock.monotonicMs() < deadlineMs) clock.defer(tick);
      else flush();
    };
    clock.defer(tick);
  }

  /** Records how many items the last flush contained, which sets the next delay. */
  recordBatchSize(count: number): void {
    this.#ticks = count > 1 ? maxTicks : 1;
  }
}
