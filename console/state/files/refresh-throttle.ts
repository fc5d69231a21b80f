/** What a page asks for again and again may be work for a node: that takes a twentieth of the time at most. */
const idleRatio = 20;

/** When something is due again that began at `startMs` and is done now. */
export function nextRefreshAt(startMs: number): number {
  const nowMs = performance.now();
  return nowMs + idleRatio * (nowMs - startMs);
}
