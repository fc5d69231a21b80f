/** Parses the durations in command-line options, such as `--expires 12h`. */

import { InvalidArgumentError } from "commander";

const secondsPerUnit = { s: 1, m: 60, h: 3600, d: 86_400 };

/** Returns a parser that converts `30m`, `12h` or `7d` to seconds, up to `maxDays`. */
export function durationParser(maxDays: number): (text: string) => number {
  return (text) => {
    const [, count, unit] = /^(\d{1,6})([smhd])$/.exec(text) ?? [];
    const seconds = Number(count) * secondsPerUnit[unit as keyof typeof secondsPerUnit];
    if (seconds >= 1 && seconds <= maxDays * secondsPerUnit.d) return seconds;
    const [, months] = /^(\d{1,4})M$/.exec(text) ?? [];
    if (months !== undefined)
      throw new InvalidArgumentError(
        `M can mean minutes or months. Write ${months}m or ${30 * Number(months)}d; the maximum is ${maxDays}d.`,
      );
    throw new InvalidArgumentError(`Write it as 30m, 12h or 7d; the maximum is ${maxDays}d.`);
  };
}
