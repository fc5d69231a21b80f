/** Reads values from the output of `/metrics`. */

/** The value of one series. `line` is the metric's name, with its labels if it has any. */
export function metricValue(text: string, line: string): number | undefined {
  const found = text.split("\n").find((each) => each.startsWith(`${line} `));
  return found === undefined ? undefined : Number(found.slice(line.length + 1));
}
