import type { Clock } from "../clock.ts";

/** They take some microseconds on an idle event loop, and longer on a busy one, where more arrives meanwhile. */
const maxTicks = 8;
/** The most that work waits when the event loop is slow. */
const maxDelayMs = 10;

/**
 * Lets work wait for some turns of the event loop, so that what arrives meanwhile can share a message or a sync. While
 * work comes singly, it waits for one turn only.
 */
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

  /** So many pieces of work were taken together. */
  recordBatchSize(count: number): void {
    this.#ticks = count > 1 ? maxTicks : 1;
  }
}
