/**
 * A pool of reusable buffers for reading large blobs. Allocating a buffer for each chunk would make V8 assume memory
 * pressure and run a full garbage collection for every 64 MiB read.
 */

import { FairSharePool } from "../../base/flow/fair-share-pool.ts";
import { blockBytes } from "./blob-format.ts";

export const blocksPerChunk = 16;
/** All readers share one account in the memory pool. A reader that gets no memory continues with a smaller buffer. */
const owner = "readers";
/** The number of idle buffers kept for reuse. Nodes rarely need more at once. */
const maxFree = 8;
const chunkBytes = blocksPerChunk * blockBytes;

export class ReadBufferPool {
  readonly #free: Buffer[] = [];
  readonly #memory: FairSharePool;

  /**
   * `memory` limits the chunk-sized buffers, because thousands of slow clients may each hold theirs for a long time.
   */
  constructor(memory = new FairSharePool(Number.POSITIVE_INFINITY)) {
    this.#memory = memory;
  }

  /**
   * Returns uninitialized buffers for one reader: two chunk-sized buffers to use alternately, or a single block-sized
   * buffer if memory is short.
   */
  acquire(): readonly Buffer[] {
    if (!this.#memory.tryAcquire(owner, 2 * chunkBytes)) return [Buffer.allocUnsafeSlow(blockBytes)];
    const nextBuffer = () => this.#free.pop() ?? Buffer.allocUnsafeSlow(chunkBytes);
    return [nextBuffer(), nextBuffer()];
  }

  /** Takes back the buffers from `acquire`. `areReusable` means that nothing refers to their bytes any more. */
  release(buffers: readonly Buffer[], areReusable: boolean): void {
    if (buffers.length === 1) return;
    this.#memory.release(owner, 2 * chunkBytes);
    if (areReusable && this.#free.length < maxFree) this.#free.push(...buffers);
  }
}
