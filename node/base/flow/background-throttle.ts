/**
 * Throttles background work such as garbage collection and scrub, so that it does not slow down client requests. The
 * work runs in short steps with pauses in between.
 */

import type { Clock } from "../clock.ts";
import { sleep, unlessAborted } from "./abort.ts";

/** Schedules the steps of long-running work. */
export interface Throttle {
  /** Runs one step and returns its result. @throws the signal's reason if the signal aborts before the step starts. */
  run<Result>(signal: AbortSignal, work: () => Promise<Result>): Promise<Result>;
}

export interface BackgroundThrottleOptions {
  readonly clock: Clock;
  /** Whether the node currently has no client requests. */
  readonly isIdle: () => boolean;
  /** While there are requests, the pause after a step is the step's duration times this factor. */
  readonly busyPauseFactor: number;
}

/** An idle node pauses too, because another node may run on the same machine. */
const idlePauseFactor = 0.25;
/** On a busy machine, waiting makes steps slow. This cap on the pause ensures that the work finishes under any load. */
const maxPauseMs = 100;

/** Runs each step immediately, for work that must not yield to clients. */
export const unthrottled: Throttle = {
  run: async (signal, work) => {
    signal.throwIfAborted();
    return await work();
  },
};

/**
 * Runs the steps of all background work one at a time. A step takes a few milliseconds. The pause after it is short
 * while the node is idle, and many times the step's duration while there are requests.
 *
 *   garbage collection ─┐
 *   scrub              ─┼─► queue ──► step ──► pause ──► step ──► pause ──►
 *   count              ─┘
 */
export class BackgroundThrottle implements Throttle {
  readonly #options: BackgroundThrottleOptions;
  /** Resolves when all earlier steps have finished. */
  #queueTail: Promise<void> = Promise.resolve();
  #lastDurationMs = 0;
  #lastEndMs = 0;

  constructor(options: BackgroundThrottleOptions) {
    this.#options = options;
  }

  async run<Result>(signal: AbortSignal, work: () => Promise<Result>): Promise<Result> {
    const { clock } = this.#options;
    const previous = this.#queueTail;
    const done = Promise.withResolvers<void>();
    this.#queueTail = done.promise;
    try {
      await unlessAborted(signal, previous);
      await this.#pause(signal);
      const startMs = clock.monotonicMs();
      try {
        return await work();
      } finally {
        this.#lastEndMs = clock.monotonicMs();
        this.#lastDurationMs = this.#lastEndMs - startMs;
      }
    } finally {
      // An aborted step stays in the queue until the earlier steps finish, so that later steps cannot overtake them.
      void previous.then(done.resolve);
    }
  }

  async #pause(signal: AbortSignal): Promise<void> {
    const { clock, isIdle, busyPauseFactor } = this.#options;
    const pauseMs = Math.min(maxPauseMs, this.#lastDurationMs * (isIdle() ? idlePauseFactor : busyPauseFactor));
    const remainingMs = this.#lastEndMs + pauseMs - clock.monotonicMs();
    // Always yield to the event loop between two steps, even if a step did no I/O.
    if (remainingMs > 0) await sleep(clock, remainingMs, signal);
    else if (this.#lastEndMs > 0) await new Promise<void>((resolve) => clock.defer(resolve));
    signal.throwIfAborted();
  }
}

/** Yields the items of `pages`, and fetches each one in a separate throttled step. */
export async function* throttlePages<Page>(
  throttle: Throttle,
  signal: AbortSignal,
  pages: AsyncIterable<Page>,
): AsyncGenerator<Page, void, void> {
  const source = pages[Symbol.asyncIterator]();
  try {
    for (;;) {
      const next = await throttle.run(signal, () => source.next());
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    await source.return?.();
  }
}
