import type { Clock } from "../clock.ts";
import { sleep, unlessAborted } from "./abort.ts";

/** Runs the pieces of long work in turns. */
export interface Throttle {
  /** The result of the piece. @throws the signal's reason if it aborts before the piece has begun. */
  run<Result>(signal: AbortSignal, work: () => Promise<Result>): Promise<Result>;
}

export interface BackgroundThrottleOptions {
  readonly clock: Clock;
  /** Whether there are no requests now. */
  readonly isIdle: () => boolean;
  /** While there are requests, the rest after a piece is so many times as long as the piece. */
  readonly busyPauseFactor: number;
}

/** A rest is left even then, since another node may run on the same machine. */
const idlePauseFactor = 0.25;
/** On a busy machine a piece lasts long by waiting; this bounds the rest after it, so that the work ends under any load. */
const maxPauseMs = 100;

/** For work that must not wait for clients. */
export const unthrottled: Throttle = {
  run: async (signal, work) => {
    signal.throwIfAborted();
    return await work();
  },
};

/**
 * Lets background work use the time that clients leave. All of it takes turns: a piece of some milliseconds, then a rest,
 * which is short while there are no requests and else many times as long as the piece.
 *
 *   garbage collection ─┐
 *   scrub              ─┼─► in turn ──► piece ──► rest ──► piece ──► rest ──►
 *   count              ─┘
 */
export class BackgroundThrottle implements Throttle {
  readonly #options: BackgroundThrottleOptions;
  /** Resolves when all earlier pieces have had their turn. */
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
      // An aborted piece keeps its place in the queue until the earlier ones are done, so that later ones do not
      // overtake them.
      void previous.then(done.resolve);
    }
  }

  async #pause(signal: AbortSignal): Promise<void> {
    const { clock, isIdle, busyPauseFactor } = this.#options;
    const pauseMs = Math.min(maxPauseMs, this.#lastDurationMs * (isIdle() ? idlePauseFactor : busyPauseFactor));
    const remainingMs = this.#lastEndMs + pauseMs - clock.monotonicMs();
    // Between two pieces others have their turn, also where all that a piece needed was in memory.
    if (remainingMs > 0) await sleep(clock, remainingMs, signal);
    else if (this.#lastEndMs > 0) await new Promise<void>((resolve) => clock.defer(resolve));
    signal.throwIfAborted();
  }
}

/** The same pages, each made in a piece of its own. */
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
