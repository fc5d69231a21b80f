/** Whether a text is what a pattern with at most one `*` stands for, which is any text: `https://*.example.org`. */
export function matchesWildcard(pattern: string, text: string): boolean {
  const [start = "", end] = pattern.split("*");
  if (end === undefined) return text === pattern;
  return text.length >= start.length + end.length && text.startsWith(start) && text.endsWith(end);
}
