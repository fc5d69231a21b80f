/**
 * Limits the memory that all blob writers together use to combine small chunks into larger disk writes, and recycles
 * their buffers.
 */

import type { FairSharePool } from "../../base/flow/fair-share-pool.ts";

/** The size of one buffer, and so of one buffered write. */
export const writeBufferBytes = 256 * 1024;
/** The number of idle buffers kept for reuse. */
const maxFree = 16;
/** All writers share one account in the memory pool. */
const owner = "writers";

/**
 * The limit matters because thousands of stalled clients may each hold a buffer for a long time. Once the writers have
 * used up their share of memory, they write each chunk directly to disk.
 */
export class WriteBufferPool {
  readonly #memory: FairSharePool;
  /** Idle buffers. Without reuse, discarded buffers would pile up until the next V8 garbage collection. */
  readonly #free: Buffer[] = [];

  constructor(memory: FairSharePool) {
    this.#memory = memory;
  }

  get isFull(): boolean {
    return !this.#memory.canAcquire(owner, writeBufferBytes);
  }

  /** Charges `bytes` to the writers' account. A negative number releases memory. */
  add(bytes: number): void {
    this.#memory.charge(owner, bytes);
  }

  /** Returns a buffer, or undefined if the writers' share of memory is used up. */
  acquire(): Buffer | undefined {
    if (!this.#memory.tryAcquire(owner, writeBufferBytes)) return undefined;
    return this.#free.pop() ?? Buffer.allocUnsafeSlow(writeBufferBytes);
  }

  /** Takes back a buffer from `acquire`. */
  release(buffer: Buffer): void {
    this.add(-writeBufferBytes);
    if (this.#free.length < maxFree) this.#free.push(buffer);
  }
}
