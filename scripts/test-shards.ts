/** The option `--shard I/N`, which divides one run of tests among several machines. */

import { expectedSeconds } from "../test/tiers.ts";
import { exitWithUsage } from "./options.ts";

export interface Shard {
  /** From 1 to `count`. */
  readonly number: number;
  readonly count: number;
}

/** Parses the option. Without it, there is one shard. Exits with the usage if the value is invalid. */
export function shardOption(usage: string, text = "1/1"): Shard {
  const [number = 0, count = 0] = /^\d+\/\d+$/.test(text) ? text.split("/").map(Number) : [];
  if (number >= 1 && number <= count) return { number, count };
  return exitWithUsage(usage, `--shard must be I/N with I from 1 to N, such as 2/4, not ${text}.`);
}

/**
 * Returns the processes of a shard, the longest first, so that short ones fill the end of the run. Each process joins
 * the shard that has the least work so far.
 */
export function processesOfShard(
  processes: readonly (readonly string[])[],
  { number, count }: Shard,
  secondsOf: (file: string) => number = expectedSeconds,
): readonly (readonly string[])[] {
  const longestFirst = processes
    .map((files) => ({ files, seconds: files.reduce((sum, file) => sum + secondsOf(file), 0) }))
    .sort((one, other) => other.seconds - one.seconds);
  const shards = Array.from({ length: count }, () => ({ seconds: 0, processes: [] as (readonly string[])[] }));
  for (const { files, seconds } of longestFirst) {
    const shortest = shards.reduce((best, shard) => (shard.seconds < best.seconds ? shard : best));
    shortest.seconds += seconds;
    shortest.processes.push(files);
  }
  return shards[number - 1]?.processes ?? [];
}
