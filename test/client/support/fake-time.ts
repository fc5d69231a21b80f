/** A clock that runs normally but can be advanced. Timers that become due fire immediately. */
export class FakeTime {
  readonly #timers = new Map<NodeJS.Timeout, { readonly atMs: number; readonly fire: () => void }>();
  #aheadMs = 0;

  /** Patches the whole process, which must not have read the time before. */
  constructor() {
    const now = performance.now.bind(performance);
    const realSetTimeout = globalThis.setTimeout;
    const realClearTimeout = globalThis.clearTimeout;
    performance.now = () => now() + this.#aheadMs;
    const start = (task: (...args: unknown[]) => void, delayMs = 0, ...args: unknown[]): NodeJS.Timeout => {
      const fire = () => {
        stop(timer);
        task(...args);
      };
      const timer = realSetTimeout(fire, delayMs);
      this.#timers.set(timer, { atMs: performance.now() + delayMs, fire });
      return timer;
    };
    const stop = (timer: NodeJS.Timeout | undefined): void => {
      if (timer !== undefined) this.#timers.delete(timer);
      realClearTimeout(timer);
    };
    Object.assign(globalThis, { setTimeout: start, clearTimeout: stop });
  }

  advance(byMs: number): void {
    this.#aheadMs += byMs;
    const nowMs = performance.now();
    for (const { atMs, fire } of this.#timers.values()) if (atMs <= nowMs) fire();
  }
}
