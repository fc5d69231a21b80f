/**
 * A fast encoder for the subset of msgpack that catalog rows and commands use: always the shortest form, with 64-bit
 * floats for numbers beyond 32 bits. The output is part of the catalog's digest, so it must never change. msgpackr
 * produces the same bytes, but needs a Buffer for each id and digest, and allocating those takes longer than encoding
 * the rest of a row.
 */
import { Packr } from "msgpackr";
import { hexSizeBytes, writeHex } from "./uuid-bytes.ts";

/** Raw bytes given as lower-case hexadecimal digits, with or without the hyphens of a UUID. */
export class HexBytes {
  declare readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

const packr = new Packr({ useRecords: false, encodeUndefinedAsNil: true });

/** Encoded values are slices of slabs of this size, like Buffers from Node's pool. */
const slabBytes = 8192;
/** The longest header of a value: a tag byte and a 64-bit float. */
const maxHeaderBytes = 9;
/** For longer strings the native encoder is faster than a loop. */
const maxCopiedLength = 64;

export class FieldWriter {
  #slab: Buffer = Buffer.allocUnsafeSlow(slabBytes);
  #start = 0;
  #offset = 0;

  /** Encodes a value, with undefined as nil. Later calls never overwrite the returned bytes. */
  encode(value: unknown): Uint8Array {
    this.#start = this.#offset;
    this.#write(value);
    const bytes = this.#slab.subarray(this.#start, this.#offset);
    // Small values must not keep a large slab alive.
    if (this.#slab.length > slabBytes) this.#switchSlab(Buffer.allocUnsafeSlow(slabBytes), 0);
    return bytes;
  }

  #write(value: unknown): void {
    this.#reserve(maxHeaderBytes);
    if (typeof value === "number") this.#number(value);
    else if (typeof value === "string") this.#text(value);
    else if (typeof value === "boolean") this.#slab[this.#offset++] = value ? 0xc3 : 0xc2;
    else if (value === undefined || value === null) this.#slab[this.#offset++] = 0xc0;
    else if (Array.isArray(value)) this.#list(value);
    else if (value instanceof HexBytes) {
      const at = this.#raw(hexSizeBytes(value.text));
      writeHex(this.#slab, at, value.text);
    } else if (value instanceof Uint8Array) {
      const at = this.#raw(value.length);
      this.#slab.set(value, at);
    } else this.#writeEncoded(packr.pack(value));
  }

  /**
   * Appends a value that msgpackr encoded. No layout allows such a value, so its command is refused when it is decoded
   * for validation.
   */
  #writeEncoded(encoded: Buffer): void {
    this.#reserve(encoded.length);
    this.#offset += encoded.copy(this.#slab, this.#offset);
  }

  #list(list: readonly unknown[]): void {
    const { length } = list;
    if (length < 16) this.#slab[this.#offset++] = 0x90 | length;
    else if (length < 0x1_0000) this.#header(0xdc, length, 2);
    else this.#header(0xdd, length, 4);
    for (let at = 0; at < length; at++) this.#write(list[at]);
  }

  #number(value: number): void {
    if (value >>> 0 === value) {
      if (value < 0x80) this.#slab[this.#offset++] = value;
      else this.#sized(0xcc, value);
    } else if (value >> 0 !== value) {
      this.#slab[this.#offset] = 0xcb;
      this.#offset = this.#slab.writeDoubleBE(value, this.#offset + 1);
    } else if (value >= -0x20) this.#slab[this.#offset++] = value;
    else if (value >= -0x80) this.#header(0xd0, value, 1);
    else if (value >= -0x8000) this.#header(0xd1, value, 2);
    else this.#header(0xd2, value, 4);
  }

  #text(text: string): void {
    if (text.length <= maxCopiedLength && this.#ascii(text)) return;
    const sizeBytes = Buffer.byteLength(text);
    this.#textHeader(sizeBytes);
    this.#offset += this.#slab.write(text, this.#offset, sizeBytes);
  }

  /** Writes an ASCII string. For any other string it writes nothing and returns false. */
  #ascii(text: string): boolean {
    const { length } = text;
    const before = this.#offset - this.#start;
    this.#textHeader(length);
    const slab = this.#slab;
    const from = this.#offset;
    let bits = 0;
    for (let at = 0; at < length; at++) {
      const code = text.charCodeAt(at);
      bits |= code;
      slab[from + at] = code;
    }
    this.#offset = bits < 0x80 ? from + length : this.#start + before;
    return bits < 0x80;
  }

  #textHeader(sizeBytes: number): void {
    this.#reserve(maxHeaderBytes + sizeBytes);
    if (sizeBytes < 32) this.#slab[this.#offset++] = 0xa0 | sizeBytes;
    else this.#sized(0xd9, sizeBytes);
  }

  /**
   * Writes the header for raw bytes, reserves space for them, and returns the offset at which the caller must write
   * them.
   */
  #raw(sizeBytes: number): number {
    this.#reserve(maxHeaderBytes + sizeBytes);
    this.#sized(0xc4, sizeBytes);
    this.#offset += sizeBytes;
    return this.#offset - sizeBytes;
  }

  /**
   * Writes `value` in one, two or four bytes. `tag` is the msgpack tag for one byte; the next two tags are for two and
   * four.
   */
  #sized(tag: number, value: number): void {
    if (value < 0x100) this.#header(tag, value, 1);
    else if (value < 0x1_0000) this.#header(tag + 1, value, 2);
    else this.#header(tag + 2, value, 4);
  }

  #header(tag: number, value: number, sizeBytes: number): void {
    const slab = this.#slab;
    let at = this.#offset;
    slab[at++] = tag;
    for (let shift = 8 * (sizeBytes - 1); shift >= 0; shift -= 8) slab[at++] = value >> shift;
    this.#offset = at;
  }

  #reserve(sizeBytes: number): void {
    if (this.#offset + sizeBytes <= this.#slab.length) return;
    const neededBytes = this.#offset - this.#start + sizeBytes;
    const slab = Buffer.allocUnsafeSlow(Math.max(slabBytes, 2 * neededBytes));
    this.#switchSlab(slab, this.#slab.copy(slab, 0, this.#start, this.#offset));
  }

  #switchSlab(slab: Buffer, at: number): void {
    this.#slab = slab;
    this.#start = 0;
    this.#offset = at;
  }
}
