import type { FairSharePool } from "../../base/flow/fair-share-pool.ts";

/** What is written to a file at a time. */
export const writeBufferBytes = 256 * 1024;
/** So many wait to be used again. */
const maxFree = 16;
/** All writers together. */
const owner = "writers";

/**
 * What all writers of a store together keep in memory, so that more goes to the disk at a time. Clients that stop in the middle leave it there
 * for long, and there may be thousands of them: once they have their share, each chunk goes to the disk at once.
 */
export class WriteBufferPool {
  readonly #memory: FairSharePool;
  /** Buffers that go from writer to writer: new ones for all that passes would be left over until the engine looks for them. */
  readonly #free: Buffer[] = [];

  constructor(memory: FairSharePool) {
    this.#memory = memory;
  }

  get isFull(): boolean {
    return !this.#memory.canAcquire(owner, writeBufferBytes);
  }

  /** Counts more bytes, or with a negative number fewer. */
  add(bytes: number): void {
    this.#memory.charge(owner, bytes);
  }

  /** A buffer for a writer; undefined: all that may be are in use. */
  acquire(): Buffer | undefined {
    if (!this.#memory.tryAcquire(owner, writeBufferBytes)) return undefined;
    return this.#free.pop() ?? Buffer.allocUnsafeSlow(writeBufferBytes);
  }

  /** Takes back what `acquire` gave. */
  release(buffer: Buffer): void {
    this.add(-writeBufferBytes);
    if (this.#free.length < maxFree) this.#free.push(buffer);
  }
}
