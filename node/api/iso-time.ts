/** Fast timestamp formatting for API responses. */

/** Caches the last formatted second, because adjacent records often share it. */
let last = { second: 0, text: "1970-01-01T00:00:00." };

/** Formats a Unix time in milliseconds as RFC 3339. */
export function isoTime(wallMs: number): string {
  const second = Math.floor(wallMs / 1000);
  if (last.second !== second) last = { second, text: new Date(1000 * second).toISOString().slice(0, -4) };
  return `${last.text}${String(wallMs - 1000 * second).padStart(3, "0")}Z`;
}
