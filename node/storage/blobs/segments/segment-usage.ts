/**
 * Keeps an in-memory count of the live blobs and bytes in each segment. The compactor uses it to find sparse segments,
 * and the blob store to report its usage.
 */

import type { Counts } from "../../saved-counts.ts";
import { blobRecordBytes } from "./segment-format.ts";
import type { SegmentRow } from "./segment-index.ts";

type SavedUsage = NonNullable<Counts["segments"]>["live"];

/** Totals are zero until all rows that the index had at opening have been counted. */
export class SegmentUsage {
  #isCounted = false;
  /** By segment number: the live blobs, their payload bytes, and the space that their records take. */
  readonly #live = new Map<number, { count: number; bytes: number; recordBytes: number }>();

  /** Records that a blob was added (no `from`), moved, or removed (no `to`). */
  recordMove(from: SegmentRow | undefined, to: SegmentRow | undefined): void {
    if (from !== undefined) this.#add(from, -1);
    if (to !== undefined) this.#add(to, 1);
  }

  /** Takes over the counts of an earlier run, instead of a `recordMove` for each row. */
  restore(saved: SavedUsage): void {
    for (const { segment, ...live } of saved) this.#live.set(segment, live);
  }

  /** Undefined while the count is incomplete, or if it has missed a row. */
  get saved(): SavedUsage | undefined {
    const all = [...this.#live].map(([segment, live]) => ({ segment, ...live }));
    const isSound = all.every(({ count, bytes }) => count >= 0 && bytes >= 0);
    return this.#isCounted && isSound ? all.filter(({ count }) => count > 0) : undefined;
  }

  /** Called once every existing row has been passed to `recordMove`. */
  markCounted(): void {
    this.#isCounted = true;
  }

  get isCounted(): boolean {
    return this.#isCounted;
  }

  /** The segments that hold live blobs. */
  get segments(): readonly number[] {
    return [...this.#live].filter(([, { count }]) => count > 0).map(([segment]) => segment);
  }

  /** The number and size of the live records in one segment. */
  liveIn(segment: number): { readonly count: number; readonly recordBytes: number } {
    return this.#live.get(segment) ?? { count: 0, recordBytes: 0 };
  }

  /** Resets the count of a segment that is known to have no live records. */
  forget(segment: number): void {
    this.#live.delete(segment);
  }

  /**
   * Returns the number of blobs and their payload bytes. Removing a blob that the count missed can make a sum negative,
   * which peers would reject, so sums are clamped at zero.
   */
  total(): { readonly files: number; readonly bytes: number } {
    const total = { files: 0, bytes: 0 };
    for (const { count, bytes } of this.#isCounted ? this.#live.values() : []) {
      total.files += Math.max(0, count);
      total.bytes += Math.max(0, bytes);
    }
    return total;
  }

  #add({ segment, blob }: SegmentRow, count: 1 | -1): void {
    let live = this.#live.get(segment);
    if (live === undefined) this.#live.set(segment, (live = { count: 0, bytes: 0, recordBytes: 0 }));
    live.count += count;
    live.bytes += count * blob.sizeBytes;
    live.recordBytes += count * blobRecordBytes(blob.sizeBytes);
  }
}
