/** Expands MinIO's notation for a series of directories, such as `/data{1...4}` or `/mnt/disk{01...12}/data`. */

import { DepositoError } from "../../base/errors.ts";

/** Each directory costs a process. */
export const maxDirectories = 64;

/** Also matches two dots, the shell's notation, which reaches us when no shell runs the command. */
const range = /\{([^{}]*?)(\.{2,})([^{}]*)\}/;

/**
 * Returns the directories that the arguments name, in order.
 * @throws {DepositoError} `config-invalid`
 */
export function expandDirectories(patterns: readonly string[]): readonly string[] {
  const directories: string[] = [];
  const expand = (text: string, pattern: string): void => {
    const match = range.exec(text);
    if (match === null) {
      if (directories.push(text) > maxDirectories) throw tooMany();
      return;
    }
    const [whole, first = "", dots, last = ""] = match;
    const values = dots === "..." ? seriesOf(first, last) : undefined;
    if (values === undefined)
      throw new DepositoError(
        "config-invalid",
        `${whole} in ${pattern} is not a range: write two ascending numbers with three dots, as in /data{1...4}`,
      );
    for (const value of values)
      expand(text.slice(0, match.index) + value + text.slice(match.index + whole.length), pattern);
  };
  for (const pattern of patterns) expand(pattern, pattern);
  return directories;
}

/** As in MinIO, bounds with letters are hexadecimal, and a leading zero pads every value to the width of the last. */
function seriesOf(first: string, last: string): readonly string[] | undefined {
  const bounds = [first, last];
  if (!bounds.every((bound) => /^[0-9a-f]{1,9}$/.test(bound))) return undefined;
  const radix = bounds.every((bound) => /^\d+$/.test(bound)) ? 10 : 16;
  const from = Number.parseInt(first, radix);
  const length = Number.parseInt(last, radix) - from + 1;
  if (length < 1) return undefined;
  if (length > maxDirectories) throw tooMany();
  const width = bounds.some((bound) => /^0./.test(bound)) ? last.length : 0;
  return Array.from({ length }, (_, index) => (from + index).toString(radix).padStart(width, "0"));
}

function tooMany(): DepositoError {
  return new DepositoError("config-invalid", `a server takes at most ${maxDirectories} directories, one for each disk`);
}
