/** Exponential back-off: how long to wait before the next attempt at work that keeps failing. */

import type { Random } from "../clock.ts";

export interface Backoff {
  /** The delay after the first failure. It doubles with each further one, up to `maxMs`. */
  readonly firstMs: number;
  readonly maxMs: number;
  /** If set, each delay is up to a quarter longer, so that work that failed together does not retry together. */
  readonly random?: Random;
}

/** `failures` counts the consecutive failures, from 1. `minMs` is a delay that the other side has asked for. */
export function backoffMs({ firstMs, maxMs, random }: Backoff, failures: number, minMs = 0): number {
  const delayMs = Math.min(Math.max(firstMs * 2 ** (failures - 1), minMs), maxMs);
  return random === undefined ? delayMs : delayMs * (1 + random() / 4);
}

/** Retries at a fixed interval. */
export function steadyBackoff(delayMs: number): Backoff {
  return { firstMs: delayMs, maxMs: delayMs };
}
