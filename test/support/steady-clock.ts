import { type Clock, systemClock } from "../../node/base/clock.ts";

/** As much as passes between two looks at the real time, however long the machine lets this process wait. */
const stepMs = 10;

/**
 * The real time, but it nearly stands still while this process gets no processor or is busy in one turn: nothing that lives in one process
 * is given up by the rest of it because the machine is slow.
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
