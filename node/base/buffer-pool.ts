/**
 * The one pool of buffers for file contents. Receiving, hashing, writing, reading and sending all take their buffers
 * here, because the system zeroes each page of a new one, and V8 collects all garbage for every 64 MiB of them.
 *
 *   idle ──takeBuffer──► one owner ──recycle──► detached ──► idle, or freed if the pool is full
 *                            └──a socket or a disk may still use it──► left to the garbage collector
 *
 * Taking never waits or fails: an empty pool allocates. The memory budgets limit what requests hold (`BufferAccount`).
 */

import { asLong, FairSharePool, type Share } from "./flow/fair-share-pool.ts";
import { invariant } from "./invariant.ts";
import { memoryBudgets } from "./memory-budgets.ts";

/** Smaller buffers are not worth the overhead. */
export const minPooledBytes = 16 * 1024;
/** The size of the chunks in which a large body travels, if there is memory for them. */
export const largeChunkBytes = 1024 * 1024;
const maxPooledBytes = 2 * largeChunkBytes;
/** A buffer is this much larger than a power of two, so that a blob of such a size fits with its header and CRCs. */
const spareBytes = 1024;
/** A write that bypasses the page cache needs an address, a length and a file offset that are multiples of this. */
export const pageBytes = 4096;

/** The idle buffers of one size. The one that was used last is taken first, because the processor may still cache it. */
interface Shelf {
  readonly sizeBytes: number;
  /** Whether the buffers start at a page boundary. Their spare bytes are then a whole page. */
  readonly isAligned: boolean;
  readonly idle: ArrayBuffer[];
}

const shelves: Shelf[] = [];
for (const isAligned of [false, true])
  for (let sizeBytes = minPooledBytes; sizeBytes <= maxPooledBytes; sizeBytes *= 2)
    shelves.push({ sizeBytes, isAligned, idle: [] });

function shelfFor(sizeBytes: number, isAligned = false): Shelf | undefined {
  if (sizeBytes < minPooledBytes) return undefined;
  return shelves.find((shelf) => shelf.isAligned === isAligned && sizeBytes <= capacityOf(shelf));
}

function capacityOf({ sizeBytes, isAligned }: Shelf): number {
  return sizeBytes + (isAligned ? pageBytes : spareBytes);
}

function bytesOn({ sizeBytes, idle }: Shelf): number {
  return sizeBytes * idle.length;
}

export function idleBytes(): number {
  return shelves.reduce((sum, shelf) => sum + bytesOn(shelf), 0);
}

/** Returns the start of a buffer that nothing else uses. It holds old bytes: pass on only the part that was filled. */
export function takeBuffer(sizeBytes: number): Buffer<ArrayBuffer> {
  const shelf = shelfFor(sizeBytes);
  if (shelf === undefined) return Buffer.allocUnsafeSlow(sizeBytes);
  return Buffer.from(shelf.idle.pop() ?? Buffer.allocUnsafeSlow(capacityOf(shelf)).buffer, 0, sizeBytes);
}

/**
 * Like `takeBuffer`, but the buffer starts at a page boundary, and is returned whole. It is resizable only because V8
 * aligns such buffers to pages.
 */
function takeAligned(sizeBytes: number): Buffer<ArrayBuffer> {
  const shelf = shelfFor(sizeBytes, true);
  invariant(shelf !== undefined, () => `the pool has no aligned buffer of ${sizeBytes} bytes`);
  const maxByteLength = capacityOf(shelf);
  return Buffer.from(shelf.idle.pop() ?? new ArrayBuffer(maxByteLength, { maxByteLength }), 0, maxByteLength);
}

/**
 * Reuses or frees a buffer. It is detached, so a stale view finds it empty instead of filled with another request's
 * bytes. That does not stop the system: no read or write of a socket or a disk may still be using the buffer.
 */
export function recycle(buffer: ArrayBuffer): void {
  const shelf = shelfFor(buffer.byteLength, buffer.resizable);
  if (shelf === undefined || capacityOf(shelf) !== buffer.byteLength) return free(buffer);
  // An aligned buffer is detached by `structuredClone`, because its `transfer` method would copy the bytes.
  shelf.idle.push(shelf.isAligned ? structuredClone(buffer, { transfer: [buffer] }) : buffer.transfer());
  while (idleBytes() > memoryBudgets().idleBufferBytes) {
    const fullest = shelves.reduce((one, other) => (bytesOn(other) > bytesOn(one) ? other : one));
    free(fullest.idle.shift());
  }
}

export function freeIdleBuffers(): void {
  for (const { idle } of shelves) for (const buffer of idle.splice(0)) free(buffer);
}

function free(buffer: ArrayBuffer | undefined): void {
  buffer?.transferToFixedLength(0);
}

/** A buffer of the pool, until one call of `end`. */
export interface Loan {
  readonly bytes: Buffer;
  /** `isUnused` means that no socket or disk can still be using the bytes. Only then are they recycled. */
  end(isUnused: boolean): void;
}

/** Lends a buffer outside the budgets, for the little that every request may hold. */
export function borrow(sizeBytes: number): Loan {
  return loanOf(takeBuffer(sizeBytes));
}

function loanOf(bytes: Buffer<ArrayBuffer>, onEnd?: () => void): Loan {
  return {
    bytes,
    end(isUnused) {
      onEnd?.();
      if (isUnused) recycle(bytes.buffer);
    },
  };
}

/**
 * Lends buffers within one share of a memory budget, because thousands of slow clients may each hold theirs for a long
 * time. Nobody waits for a loan: whoever gets none continues with less memory.
 */
export class BufferAccount {
  readonly #owner: Share;
  readonly #memory: FairSharePool;
  #lentBytes = 0;

  constructor(owner: "readers" | "writers", memory = new FairSharePool(Number.POSITIVE_INFINITY)) {
    this.#owner = asLong(owner);
    this.#memory = memory;
  }

  get lentBytes(): number {
    return this.#lentBytes;
  }

  canLend(sizeBytes: number): boolean {
    return this.#memory.canAcquire(this.#owner, costOf(sizeBytes));
  }

  /** Returns undefined if the share is used up. */
  tryLend(sizeBytes: number): Loan | undefined {
    return this.canLend(sizeBytes) ? this.lend(sizeBytes) : undefined;
  }

  /**
   * Like `tryLend`, but the bytes start at a page boundary. Their length is `sizeBytes` rounded up to a power of two,
   * plus one page.
   */
  tryLendAligned(sizeBytes: number): Loan | undefined {
    return this.canLend(sizeBytes) ? this.#lend(takeAligned(sizeBytes), costOf(sizeBytes)) : undefined;
  }

  /** Lends even beyond the share. */
  lend(sizeBytes: number): Loan {
    return this.#lend(takeBuffer(sizeBytes), costOf(sizeBytes));
  }

  #lend(bytes: Buffer<ArrayBuffer>, costBytes: number): Loan {
    this.#charge(costBytes);
    return loanOf(bytes, () => this.#charge(-costBytes));
  }

  #charge(bytes: number): void {
    this.#lentBytes += bytes;
    this.#memory.charge(this.#owner, bytes);
  }
}

function costOf(sizeBytes: number): number {
  return shelfFor(sizeBytes)?.sizeBytes ?? sizeBytes;
}
