/** Time that runs as usual, and can be moved on: what is due by then happens at once. */
export class FakeTime {
  readonly #due = new Map<NodeJS.Timeout, { readonly atMs: number; readonly act: () => void }>();
  #aheadMs = 0;

  /** For this whole process, which must not have read the time before. */
  constructor() {
    const now = performance.now.bind(performance);
    const later = globalThis.setTimeout;
    const cancel = globalThis.clearTimeout;
    performance.now = () => now() + this.#aheadMs;
    const start = (task: (...given: unknown[]) => void, delayMs = 0, ...given: unknown[]): NodeJS.Timeout => {
      const act = () => {
        stop(timer);
        task(...given);
      };
      const timer = later(act, delayMs);
      this.#due.set(timer, { atMs: performance.now() + delayMs, act });
      return timer;
    };
    const stop = (timer: NodeJS.Timeout | undefined): void => {
      if (timer !== undefined) this.#due.delete(timer);
      cancel(timer);
    };
    Object.assign(globalThis, { setTimeout: start, clearTimeout: stop });
  }

  moveOn(byMs: number): void {
    this.#aheadMs += byMs;
    const nowMs = performance.now();
    for (const { atMs, act } of this.#due.values()) if (atMs <= nowMs) act();
  }
}
