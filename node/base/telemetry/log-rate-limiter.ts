/** Limits identical log messages to a few per second, and counts the suppressed ones. */

import type { Clock } from "../clock.ts";

const windowMs = 1000;

export class LogRateLimiter {
  readonly #clock: Pick<Clock, "after">;
  readonly #perSecond: number;
  readonly #counts = new Map<string, number>();

  constructor(clock: Pick<Clock, "after">, perSecond: number) {
    this.#clock = clock;
    this.#perSecond = perSecond;
  }

  /**
   * Whether `text` may be logged now. If lines were suppressed, `onSuppressed` receives their number at the end of the
   * second.
   */
  allow(text: string, onSuppressed: (suppressed: number) => void): boolean {
    const count = (this.#counts.get(text) ?? 0) + 1;
    this.#counts.set(text, count);
    if (count === 1)
      this.#clock.after(windowMs, () => {
        const suppressed = (this.#counts.get(text) ?? 0) - this.#perSecond;
        this.#counts.delete(text);
        if (suppressed > 0) onSuppressed(suppressed);
      });
    return count <= this.#perSecond;
  }
}
