/**
 * Tracks the size of each Raft log entry in memory, so that the log store knows its total size after truncating either
 * end, without reading the disk.
 */

import { invariant } from "../../base/invariant.ts";
import type { LogSize } from "../types.ts";

export class EntrySizes {
  #sizes: number[] = [];
  #sizeBytes = 0;

  get total(): LogSize {
    return { entries: this.#sizes.length, sizeBytes: this.#sizeBytes };
  }

  /** How many of the last entries it takes to reach `sizeBytes`; all if the log is smaller. */
  countOfLast(sizeBytes: number): number {
    if (sizeBytes > this.#sizeBytes) return this.#sizes.length;
    let count = 0;
    for (let sum = 0; sum < sizeBytes; count += 1) sum += this.#sizes[this.#sizes.length - 1 - count] as number;
    return count;
  }

  push(sizeBytes: number): void {
    this.#sizes.push(sizeBytes);
    this.#sizeBytes += sizeBytes;
  }

  dropFirst(count: number): void {
    this.#drop(0, count);
  }

  /** Drops all but the first `count`. */
  keepFirst(count: number): void {
    this.#drop(count, this.#sizes.length - count);
  }

  #drop(from: number, count: number): void {
    invariant(
      count >= 0 && from + count <= this.#sizes.length,
      () => `cannot drop ${count} entries at offset ${from} from a log of ${this.#sizes.length}`,
    );
    for (const sizeBytes of this.#sizes.splice(from, count)) this.#sizeBytes -= sizeBytes;
  }
}
