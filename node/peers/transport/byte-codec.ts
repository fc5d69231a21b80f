/**
 * A writer and a bounds-checked reader of big-endian integers and raw bytes, for the binary formats that nodes
 * exchange.
 */

import { invariant } from "../../base/invariant.ts";

const twoTo32 = 0x1_0000_0000;
/** The upper half of the largest safe integer. */
const maxHigh = 0x1f_ffff;

/** Writes big-endian numbers and bytes in sequence. */
export class ByteWriter {
  #bytes = Buffer.allocUnsafe(256);
  #sizeBytes = 0;

  u8(value: number): this {
    const offset = this.#reserve(1);
    this.#bytes.writeUInt8(value, offset);
    return this;
  }

  u32(value: number): this {
    const offset = this.#reserve(4);
    this.#bytes.writeUInt32BE(value, offset);
    return this;
  }

  /** Writes a non-negative integer up to 2^53 - 1 in 8 bytes. */
  u64(value: number): this {
    invariant(Number.isSafeInteger(value) && value >= 0, () => `cannot encode ${value} as an unsigned integer`);
    return this.u32(Math.floor(value / twoTo32)).u32(value % twoTo32);
  }

  raw(value: Uint8Array): this {
    const offset = this.#reserve(value.length);
    this.#bytes.set(value, offset);
    return this;
  }

  /** Returns the bytes written so far. */
  finish(): Buffer {
    return this.#bytes.subarray(0, this.#sizeBytes);
  }

  /** Reserves `sizeBytes` bytes, growing the buffer if needed, and returns their offset. */
  #reserve(sizeBytes: number): number {
    const offset = this.#sizeBytes;
    this.#sizeBytes += sizeBytes;
    if (this.#sizeBytes > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(Math.max(2 * this.#bytes.length, this.#sizeBytes));
      larger.set(this.#bytes.subarray(0, offset));
      this.#bytes = larger;
    }
    return offset;
  }
}

/**
 * Reads untrusted input. Reading past the end returns zeros and sets `failed` instead of throwing. Check `failed` at
 * the end, and in every loop whose count came from the input.
 */
export class ByteReader {
  readonly #bytes: Buffer;
  #offset = 0;
  #failed = false;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get failed(): boolean {
    return this.#failed;
  }

  get remaining(): number {
    return this.#bytes.length - this.#offset;
  }

  fail(): void {
    this.#failed = true;
  }

  u8(): number {
    return this.#has(1) ? (this.#bytes[this.#offset++] ?? 0) : 0;
  }

  u32(): number {
    if (!this.#has(4)) return 0;
    const value = this.#bytes.readUInt32BE(this.#offset);
    this.#offset += 4;
    return value;
  }

  u64(): number {
    const high = this.u32();
    const low = this.u32();
    if (high > maxHigh) this.#failed = true;
    return this.#failed ? 0 : high * twoTo32 + low;
  }

  /** A view, not a copy. */
  raw(sizeBytes: number): Buffer {
    if (!this.#has(sizeBytes)) return emptyBytes;
    const view = this.#bytes.subarray(this.#offset, this.#offset + sizeBytes);
    this.#offset += sizeBytes;
    return view;
  }

  #has(sizeBytes: number): boolean {
    if (this.#failed || this.remaining < sizeBytes) this.#failed = true;
    return !this.#failed;
  }
}

const emptyBytes = Buffer.alloc(0);
