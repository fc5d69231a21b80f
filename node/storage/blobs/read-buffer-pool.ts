/**
 * A pool of reusable buffers for reading large blobs. Allocating a buffer for each chunk would make V8 assume memory
 * pressure and run a full garbage collection for every 64 MiB read.
 */

import { FairSharePool } from "../../base/flow/fair-share-pool.ts";
import { blockBytes } from "./blob-format.ts";

export const blocksPerChunk = 16;
/** All readers share one account in the memory pool. A reader that gets no memory continues with a smaller buffer. */
const owner = "readers";
const chunkBytes = blocksPerChunk * blockBytes;
const readerBytes = 2 * chunkBytes;
/** Beyond this many readers, the others keep the disk busy. Fewer and larger reads then gain more than prefetching. */
const maxPrefetching = 2;
/** The number of idle buffers that are kept for good. Any others are reused only until V8 collects them. */
const maxKept = 4;

export class ReadBufferPool {
  readonly #kept: ArrayBufferLike[] = [];
  readonly #spare: WeakRef<ArrayBufferLike>[] = [];
  readonly #memory: FairSharePool;
  #readers = 0;

  /** `memory` limits the large buffers, because thousands of slow clients may each hold theirs for a long time. */
  constructor(memory = new FairSharePool(Number.POSITIVE_INFINITY)) {
    this.#memory = memory;
  }

  /**
   * Returns uninitialized buffers for one reader: two of one chunk each to use alternately, one of two chunks if there
   * are many readers, or one of a single block if memory is short.
   */
  acquire(): readonly Buffer[] {
    if (!this.#memory.tryAcquire(owner, readerBytes)) return [Buffer.allocUnsafeSlow(blockBytes)];
    let memory = this.#kept.pop();
    while (memory === undefined && this.#spare.length > 0) memory = this.#spare.pop()?.deref();
    const whole = memory === undefined ? Buffer.allocUnsafeSlow(readerBytes) : Buffer.from(memory);
    this.#readers += 1;
    return this.#readers > maxPrefetching ? [whole] : [whole.subarray(0, chunkBytes), whole.subarray(chunkBytes)];
  }

  /** Takes back the buffers from `acquire`. `areReusable` means that nothing refers to their bytes any more. */
  release([first]: readonly Buffer[], areReusable: boolean): void {
    if (first === undefined || first.length === blockBytes) return;
    this.#memory.release(owner, readerBytes);
    this.#readers -= 1;
    if (!areReusable) return;
    if (this.#kept.length < maxKept) this.#kept.push(first.buffer);
    else this.#spare.push(new WeakRef(first.buffer));
  }
}
