import { idBytes } from "../blob-format.ts";

const log2Bits = 23;

/**
 * Tells of most ids at once that they were never noted: a Bloom filter of 1 MiB. Ids are random, so pieces of them say which bits
 * are theirs. With a million of them one of forty unknown ids has to be looked for all the same.
 */
export class IdBloomFilter {
  readonly #bits = new Uint32Array(2 ** (log2Bits - 5));
  /** Every id there is was noted; before, nothing can be told. */
  isComplete = false;

  /** `bytes` end with the id. */
  add(bytes: Uint8Array): void {
    for (const bit of bitsOf(bytes)) this.#bits[bit >>> 5] = (this.#bits[bit >>> 5] ?? 0) | (1 << (bit & 31));
  }

  mayContain(bytes: Uint8Array): boolean {
    return !this.isComplete || bitsOf(bytes).every((bit) => ((this.#bits[bit >>> 5] ?? 0) & (1 << (bit & 31))) !== 0);
  }
}

/** From bytes that say nothing of the id's version. */
function bitsOf(bytes: Uint8Array): readonly number[] {
  const id = bytes.length - idBytes;
  return [bitAt(bytes, id), bitAt(bytes, id + 9), bitAt(bytes, id + 12)];
}

function bitAt(bytes: Uint8Array, at: number): number {
  return (((bytes[at] ?? 0) << 16) | ((bytes[at + 1] ?? 0) << 8) | (bytes[at + 2] ?? 0)) >>> (24 - log2Bits);
}
