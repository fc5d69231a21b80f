/** Parses the durations in command-line options, such as `--expires 12h`. */

import { InvalidArgumentError } from "commander";

const secondsPerUnit = { s: 1, m: 60, min: 60, h: 3600, d: 86_400 };

/** Returns a parser that converts `30min`, `12h` or `7d` to seconds, up to `maxDays`. */
export function durationParser(maxDays: number): (text: string) => number {
  return (text) => {
    const [, count, unit] = /^(\d{1,6})([smhd]|min)$/.exec(text) ?? [];
    const seconds = Number(count) * secondsPerUnit[unit as keyof typeof secondsPerUnit];
    if (seconds >= 1 && seconds <= maxDays * secondsPerUnit.d) return seconds;
    throw new InvalidArgumentError(
      `Write it as ${periodAdvice(text, "30min, 12h or 7d")}; the maximum is ${maxDays}d.`,
    );
  };
}

/** What to write instead of `text`: both readings of a period such as `6m` or `6M`, or else `examples`. */
export function periodAdvice(text: string, examples: string): string {
  const [, count] = /^(\d{1,4})m$/i.exec(text) ?? [];
  return count === undefined ? examples : `${count}min (minutes) or ${30 * Number(count)}d (months)`;
}
