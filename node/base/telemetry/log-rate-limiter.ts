/** Limits identical log messages to a few per window of time, and counts the suppressed ones. */

import type { Clock } from "../clock.ts";

export class LogRateLimiter {
  readonly #clock: Pick<Clock, "after">;
  readonly #perWindow: number;
  readonly #windowMs: number;
  readonly #counts = new Map<string, number>();

  constructor(clock: Pick<Clock, "after">, perWindow: number, windowMs = 1000) {
    this.#clock = clock;
    this.#perWindow = perWindow;
    this.#windowMs = windowMs;
  }

  /**
   * Whether `text` may be logged now. If lines were suppressed, `onSuppressed` receives their number at the end of the
   * window.
   */
  allow(text: string, onSuppressed: (suppressed: number) => void): boolean {
    const count = (this.#counts.get(text) ?? 0) + 1;
    this.#counts.set(text, count);
    if (count === 1)
      this.#clock.after(this.#windowMs, () => {
        const suppressed = (this.#counts.get(text) ?? 0) - this.#perWindow;
        this.#counts.delete(text);
        if (suppressed > 0) onSuppressed(suppressed);
      });
    return count <= this.#perWindow;
  }
}
