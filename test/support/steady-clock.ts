/** A real-time clock that keeps a slow machine from causing timeouts. */

import { type Clock, systemClock } from "../../node/base/clock.ts";

/** The most that the clock advances between two readings, however long this process was stalled. */
const stepMs = 10;

/**
 * Follows real time, but nearly stops while this process is descheduled or its event loop is blocked. Components in one
 * process therefore do not time out on each other just because the machine is slow.
 */
export class SteadyClock implements Clock {
  readonly #timers = new Set<{ readonly dueMs: number; readonly task: () => void }>();
  #nowMs = 0;
  #lastReadMs = performance.now();
  #isTicking = false;

  monotonicMs(): number {
    const realMs = performance.now();
    this.#nowMs += Math.min(stepMs, realMs - this.#lastReadMs);
    this.#lastReadMs = realMs;
    return this.#nowMs;
  }

  wallMs(): number {
    return systemClock.wallMs();
  }

  after(delayMs: number, task: () => void): () => void {
    const timer = { dueMs: this.monotonicMs() + delayMs, task };
    this.#timers.add(timer);
    this.#tick();
    return () => this.#timers.delete(timer);
  }

  defer(task: () => void): void {
    systemClock.defer(task);
  }

  #tick(): void {
    if (this.#isTicking || this.#timers.size === 0) return;
    this.#isTicking = true;
    const nextMs = Math.min(...[...this.#timers].map(({ dueMs }) => dueMs));
    systemClock.after(Math.min(stepMs, Math.max(1, nextMs - this.#nowMs)), () => {
      this.#isTicking = false;
      const nowMs = this.monotonicMs();
      const due = [...this.#timers].filter(({ dueMs }) => dueMs <= nowMs).sort((one, other) => one.dueMs - other.dueMs);
      for (const timer of due) if (this.#timers.delete(timer)) timer.task();
      this.#tick();
    });
  }
}
