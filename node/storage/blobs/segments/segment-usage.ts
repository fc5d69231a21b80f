import { blobRecordBytes } from "./segment-format.ts";
import type { SegmentRow } from "./segment-index.ts";

/** What lies in the segments and is still needed; nothing is told until all rows of an opened index were counted. */
export class SegmentUsage {
  #isCounted = false;
  /** Blobs that are needed, their plain bytes, and what their records take, by segment. */
  readonly #live = new Map<number, { count: number; bytes: number; recordBytes: number }>();

  /** A blob got a place, another one, or none any more. */
  recordMove(from: SegmentRow | undefined, to: SegmentRow | undefined): void {
    if (from !== undefined) this.#add(from, -1);
    if (to !== undefined) this.#add(to, 1);
  }

  /** Every row has been reported as moved to where it is. */
  markCounted(): void {
    this.#isCounted = true;
  }

  get isCounted(): boolean {
    return this.#isCounted;
  }

  /** Those that hold something that is needed. */
  get segments(): readonly number[] {
    return [...this.#live].filter(([, { count }]) => count > 0).map(([segment]) => segment);
  }

  /** What one segment holds that is needed. */
  liveIn(segment: number): { readonly count: number; readonly recordBytes: number } {
    return this.#live.get(segment) ?? { count: 0, recordBytes: 0 };
  }

  /** A segment of which nothing is needed, whatever its sum says. */
  forget(segment: number): void {
    this.#live.delete(segment);
  }

  /** Blobs and their plain bytes. One that the count has missed may be removed: peers would refuse a sum below nothing. */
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
