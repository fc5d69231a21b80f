import { FairSharePool } from "../../base/flow/fair-share-pool.ts";
import { blockBytes } from "./blob-format.ts";

export const blocksPerChunk = 16;
/** All readers together: who finds nothing free reads on with less. */
const owner = "readers";
/** So many wait to be used again; more than that are read into at once by few nodes, and seldom. */
const maxFree = 8;
const chunkBytes = blocksPerChunk * blockBytes;

/**
 * Buffers that the chunks of large blobs are read into. With a new buffer for each chunk the engine takes the process for one that runs out
 * of memory, and looks through its whole heap for every 64 MiB that pass.
 */
export class ReadBufferPool {
  readonly #free: Buffer[] = [];
  readonly #memory: FairSharePool;

  /** Clients that read slowly keep theirs for long, and there may be thousands of them: `memory` is for whole chunks. */
  constructor(memory = new FairSharePool(Number.POSITIVE_INFINITY)) {
    this.#memory = memory;
  }

  /** For one reader, whatever is in them: two of a chunk each, to be used in turn, or one of a block where many readers have some. */
  acquire(): readonly Buffer[] {
    if (!this.#memory.tryAcquire(owner, 2 * chunkBytes)) return [Buffer.allocUnsafeSlow(blockBytes)];
    const nextBuffer = () => this.#free.pop() ?? Buffer.allocUnsafeSlow(chunkBytes);
    return [nextBuffer(), nextBuffer()];
  }

  /** Takes back what `take` gave. `areReusable`: their bytes are not looked at any more. */
  release(buffers: readonly Buffer[], areReusable: boolean): void {
    if (buffers.length === 1) return;
    this.#memory.release(owner, 2 * chunkBytes);
    if (areReusable && this.#free.length < maxFree) this.#free.push(...buffers);
  }
}
