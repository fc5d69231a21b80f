/** Throttles the console's periodic reloads of listings and folder usage, which can be expensive for a node. */

/** The pause after a reload is this many times its duration, so reloads take at most 5 % of the time. */
const idleRatio = 20;

/** Returns the earliest time for the next reload, given one that started at `startMs` and has just finished. */
export function nextRefreshAt(startMs: number): number {
  const nowMs = performance.now();
  return nowMs + idleRatio * (nowMs - startMs);
}
