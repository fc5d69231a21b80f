import type { Clock } from "../clock.ts";

const windowMs = 1000;

/** Limits equal log lines to a few in a second, and counts the others. */
export class LogRateLimiter {
  readonly #clock: Pick<Clock, "after">;
  readonly #perSecond: number;
  readonly #counts = new Map<string, number>();

  constructor(clock: Pick<Clock, "after">, perSecond: number) {
    this.#clock = clock;
    this.#perSecond = perSecond;
  }

  /** Whether `text` may be logged now. If not, `onSuppressed` is called at the end of the second with the number of omitted lines. */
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
