/**
 * A Bloom filter of blob ids, which lets the segment index answer most lookups of absent blobs without reading LevelDB.
 */

import { idBytes } from "../blob-format.ts";

const log2Bits = 23;

/**
 * Takes 1 MiB. Ids are random, so their own bytes serve as hash values. With a million ids, one lookup in forty is a
 * false positive.
 */
export class IdBloomFilter {
  readonly #bits = new Uint32Array(2 ** (log2Bits - 5));
  /** Whether every existing id has been added. Until then, `mayContain` always returns true. */
  isComplete = false;

  /** `bytes` must end with the id. */
  add(bytes: Uint8Array): void {
    for (const bit of bitsOf(bytes)) this.#bits[bit >>> 5] = (this.#bits[bit >>> 5] ?? 0) | (1 << (bit & 31));
  }

  mayContain(bytes: Uint8Array): boolean {
    return !this.isComplete || bitsOf(bytes).every((bit) => ((this.#bits[bit >>> 5] ?? 0) & (1 << (bit & 31))) !== 0);
  }
}

/** Returns the three bit positions for an id, taken from bytes that do not hold the UUID version. */
function bitsOf(bytes: Uint8Array): readonly number[] {
  const id = bytes.length - idBytes;
  return [bitAt(bytes, id), bitAt(bytes, id + 9), bitAt(bytes, id + 12)];
}

function bitAt(bytes: Uint8Array, at: number): number {
  return (((bytes[at] ?? 0) << 16) | ((bytes[at + 1] ?? 0) << 8) | (bytes[at + 2] ?? 0)) >>> (24 - log2Bits);
}
