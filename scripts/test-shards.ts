/** The option `--shard I/N`, which divides one run of tests among several machines. */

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

/** Deals the items out in turn, because neighbours tend to cost about the same. */
export function itemsOfShard<Item>(items: readonly Item[], { number, count }: Shard): readonly Item[] {
  return items.filter((_item, index) => index % count === number - 1);
}
