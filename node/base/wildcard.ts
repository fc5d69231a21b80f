/** Matches strings against simple wildcard patterns, such as the CORS origin `https://*.example.org`. */

/** Whether `text` matches `pattern`. The pattern may contain one `*`, which matches any string. */
export function matchesWildcard(pattern: string, text: string): boolean {
  const [start = "", end] = pattern.split("*");
  if (end === undefined) return text === pattern;
  return text.length >= start.length + end.length && text.startsWith(start) && text.endsWith(end);
}
