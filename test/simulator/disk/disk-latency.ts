/** The latency model of the simulated disk. */

import type { Random } from "../../../node/base/clock.ts";

export type DiskOperation = "read" | "write" | "names" | "sync" | "table";

/** The latency range of each operation, in virtual milliseconds. */
export type DiskLatency = Readonly<Record<DiskOperation, readonly [number, number]>>;

/** A busy SSD. */
export const defaultLatency: DiskLatency = {
  read: [0.05, 0.4],
  write: [0.02, 0.2],
  names: [0.02, 0.2],
  sync: [0.3, 3],
  table: [5, 50], // flushing a write-ahead log file of a LevelDB to a table
};

/** Draws a latency from the range. One draw in a hundred adds ten times the maximum. */
export function drawLatency([from, to]: readonly [number, number], random: Random): number {
  const typical = from + random() * (to - from);
  return random() < 0.01 ? typical + 10 * to : typical;
}
