/** Parses durations in Go's notation, which MinIO's tools use. */

const msPerUnit = { ns: 1e-6, us: 1e-3, µs: 1e-3, ms: 1, s: 1000, m: 60_000, h: 3_600_000 };
const term = /(\d{1,9}(?:\.\d{1,9})?)(ns|us|µs|ms|s|m|h)/gy;

/** Converts `500ms`, `1.5s` or `1m30s` to milliseconds. Returns undefined for invalid input. */
export function parseGoDurationMs(text: string): number | undefined {
  if (text === "" || text.replaceAll(term, "") !== "") return undefined;
  let totalMs = 0;
  for (const [, count, unit] of text.matchAll(term))
    totalMs += Number(count) * msPerUnit[unit as keyof typeof msPerUnit];
  return totalMs;
}
