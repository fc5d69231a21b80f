/**
 * Writes the part of msgpack that rows and commands use, in its shortest form and with 64-bit floats for numbers beyond 32 bits.
 * These bytes enter the digest, so they never change. msgpackr writes the same, but needs a Buffer for each id and digest, and
 * making those takes longer than the rest of a row.
 */
import { Packr } from "msgpackr";
import { hexSizeBytes, writeHex } from "./uuid-bytes.ts";

/** Raw bytes that are given as hexadecimal digits in lower case, with the hyphens of a UUID or without. */
export class HexBytes {
  declare readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

const packr = new Packr({ useRecords: false, encodeUndefinedAsNil: true });

/** Values are cut from slabs of this size, as Buffers are from their pool. */
const slabBytes = 8192;
/** The longest head of a value: a mark and a float. */
const maxHeadBytes = 9;
/** For longer texts the native encoder is faster than a loop. */
const maxCopiedLength = 64;

export class FieldWriter {
  #slab: Buffer = Buffer.allocUnsafeSlow(slabBytes);
  #start = 0;
  #at = 0;

  /** Undefined is written as nil. The result is never overwritten. */
  encode(value: unknown): Uint8Array {
    this.#start = this.#at;
    this.#write(value);
    const bytes = this.#slab.subarray(this.#start, this.#at);
    // Small values must not keep a large slab alive.
    if (this.#slab.length > slabBytes) this.#use(Buffer.allocUnsafeSlow(slabBytes), 0);
    return bytes;
  }

  #write(value: unknown): void {
    this.#reserve(maxHeadBytes);
    if (typeof value === "number") this.#number(value);
    else if (typeof value === "string") this.#text(value);
    else if (typeof value === "boolean") this.#slab[this.#at++] = value ? 0xc3 : 0xc2;
    else if (value === undefined || value === null) this.#slab[this.#at++] = 0xc0;
    else if (Array.isArray(value)) this.#list(value);
    else if (value instanceof HexBytes) {
      const at = this.#raw(hexSizeBytes(value.text));
      writeHex(this.#slab, at, value.text);
    } else if (value instanceof Uint8Array) {
      const at = this.#raw(value.length);
      this.#slab.set(value, at);
    } else this.#other(packr.pack(value));
  }

  /** No layout has such a value, so the command that brought it is refused when it is read back. */
  #other(encoded: Buffer): void {
    this.#reserve(encoded.length);
    this.#at += encoded.copy(this.#slab, this.#at);
  }

  #list(list: readonly unknown[]): void {
    const { length } = list;
    if (length < 16) this.#slab[this.#at++] = 0x90 | length;
    else if (length < 0x1_0000) this.#head(0xdc, length, 2);
    else this.#head(0xdd, length, 4);
    for (let at = 0; at < length; at++) this.#write(list[at]);
  }

  #number(value: number): void {
    if (value >>> 0 === value) {
      if (value < 0x80) this.#slab[this.#at++] = value;
      else this.#sized(0xcc, value);
    } else if (value >> 0 !== value) {
      this.#slab[this.#at] = 0xcb;
      this.#at = this.#slab.writeDoubleBE(value, this.#at + 1);
    } else if (value >= -0x20) this.#slab[this.#at++] = value;
    else if (value >= -0x80) this.#head(0xd0, value, 1);
    else if (value >= -0x8000) this.#head(0xd1, value, 2);
    else this.#head(0xd2, value, 4);
  }

  #text(text: string): void {
    if (text.length <= maxCopiedLength && this.#ascii(text)) return;
    const sizeBytes = Buffer.byteLength(text);
    this.#textHead(sizeBytes);
    this.#at += this.#slab.write(text, this.#at, sizeBytes);
  }

  /** Writes nothing, and returns false, if the text is not ASCII. */
  #ascii(text: string): boolean {
    const { length } = text;
    const before = this.#at - this.#start;
    this.#textHead(length);
    const slab = this.#slab;
    const from = this.#at;
    let bits = 0;
    for (let at = 0; at < length; at++) {
      const code = text.charCodeAt(at);
      bits |= code;
      slab[from + at] = code;
    }
    this.#at = bits < 0x80 ? from + length : this.#start + before;
    return bits < 0x80;
  }

  #textHead(sizeBytes: number): void {
    this.#reserve(maxHeadBytes + sizeBytes);
    if (sizeBytes < 32) this.#slab[this.#at++] = 0xa0 | sizeBytes;
    else this.#sized(0xd9, sizeBytes);
  }

  /** Returns where the caller puts the bytes. */
  #raw(sizeBytes: number): number {
    this.#reserve(maxHeadBytes + sizeBytes);
    this.#sized(0xc4, sizeBytes);
    this.#at += sizeBytes;
    return this.#at - sizeBytes;
  }

  /** `mark` is that for one byte; those for two and four follow it. */
  #sized(mark: number, value: number): void {
    if (value < 0x100) this.#head(mark, value, 1);
    else if (value < 0x1_0000) this.#head(mark + 1, value, 2);
    else this.#head(mark + 2, value, 4);
  }

  #head(mark: number, value: number, sizeBytes: number): void {
    const slab = this.#slab;
    let at = this.#at;
    slab[at++] = mark;
    for (let shift = 8 * (sizeBytes - 1); shift >= 0; shift -= 8) slab[at++] = value >> shift;
    this.#at = at;
  }

  #reserve(sizeBytes: number): void {
    if (this.#at + sizeBytes <= this.#slab.length) return;
    const neededBytes = this.#at - this.#start + sizeBytes;
    const slab = Buffer.allocUnsafeSlow(Math.max(slabBytes, 2 * neededBytes));
    this.#use(slab, this.#slab.copy(slab, 0, this.#start, this.#at));
  }

  #use(slab: Buffer, at: number): void {
    this.#slab = slab;
    this.#start = 0;
    this.#at = at;
  }
}
