/** Spreads one request's steps over event loop ticks by the time that they take, for steps whose cost is unknown. */

import type { Clock } from "../clock.ts";

/** How long one request may keep the event loop. */
export const sliceMs = 10;

export class Pacer {
  readonly #clock: Pick<Clock, "monotonicMs" | "defer">;
  #sliceStartMs: number | undefined;
  #turn = Promise.resolve();

  constructor(clock: Pick<Clock, "monotonicMs" | "defer">) {
    this.#clock = clock;
  }

  /** Resolves when the caller may run one step. Concurrent callers take turns, so that each sees the time of the last. */
  next(): Promise<void> {
    this.#turn = this.#turn.then(async () => {
      const clock = this.#clock;
      this.#sliceStartMs ??= clock.monotonicMs();
      if (clock.monotonicMs() - this.#sliceStartMs < sliceMs) return;
      await new Promise<void>((resolve) => clock.defer(resolve));
      this.#sliceStartMs = clock.monotonicMs();
    });
    return this.#turn;
  }
}

/** Like `items.filter`, with each test as a step of the pacer, if there is one. */
export async function filterPaced<Item>(
  pacer: Pacer | undefined,
  items: readonly Item[],
  test: (item: Item) => boolean,
): Promise<Item[]> {
  if (pacer === undefined) return items.filter(test);
  const kept: Item[] = [];
  for (const item of items) {
    await pacer.next();
    if (test(item)) kept.push(item);
  }
  return kept;
}
