import type { Clock } from "../clock.ts";

/**
 * Limits work to so many bytes a second. Each piece may begin as soon as those before it are paid for, whatever its own
 * size: so one larger than a second's worth gets its turn too, and the rate holds over any longer time.
 */
export class ByteThrottle {
  readonly #clock: Clock;
  readonly #bytesPerMs: number;
  /** When all that was taken so far is paid for, on the monotonic clock. */
  #paidUntilMs = 0;
  readonly #waiters = new Set<() => void>();
  #isClosed = false;

  constructor(clock: Clock, maxMiBPerSecond: number) {
    this.#clock = clock;
    this.#bytesPerMs = (maxMiBPerSecond * 1024 * 1024) / 1000;
  }

  /** How long until all that was taken is paid for. */
  get debtMs(): number {
    return Math.max(0, this.#paidUntilMs - this.#clock.monotonicMs());
  }

  /** Counts bytes that do not wait for their turn here; a negative number gives back what was counted and did not move. */
  charge(bytes: number): void {
    this.#paidUntilMs = Math.max(this.#clock.monotonicMs(), this.#paidUntilMs) + bytes / this.#bytesPerMs;
  }

  /** Waits until `bytes` may be moved; false when this was closed meanwhile. */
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
