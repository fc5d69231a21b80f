/**
 * A cursor over the msgpack bytes of a catalog row. It reads or skips one value at a time, so hot paths such as file
 * listings need not decode the whole row.
 */

/** A byte range within a buffer. */
export interface ByteSlice {
  readonly bytes: Buffer;
  readonly from: number;
  readonly to: number;
}

/** Reads the values that `encodeFields` wrote, in order. @throws on any other encoding */
export class RowCursor {
  readonly #bytes: Buffer;
  #offset: number;

  constructor(bytes: Buffer, offset = 0) {
    this.#bytes = bytes;
    this.#offset = offset;
  }

  get offset(): number {
    return this.#offset;
  }

  seek(offset: number): void {
    this.#offset = offset;
  }

  /** Reads the header of a list and returns the list's length. */
  listLength(): number {
    const tag = this.#next();
    if (tag >> 4 === 0x9) return tag & 0xf;
    return tag === 0xdc ? this.#number(2) : failUnexpected();
  }

  integer(): number {
    const tag = this.#next();
    if (tag < 0x80) return tag;
    if (tag >= 0xcc && tag <= 0xce) return this.#number(1 << (tag - 0xcc));
    return tag === 0xcb ? this.#bytes.readDoubleBE(this.skip(8)) : failUnexpected();
  }

  text(): string {
    const { bytes, from, to } = this.rawText();
    return bytes.toString("utf8", from, to);
  }

  /** Reads a string as its UTF-8 bytes, without decoding them. */
  rawText(): ByteSlice {
    const from = this.skip(this.#textLength(this.#next()));
    return { bytes: this.#bytes, from, to: this.#offset };
  }

  /** Skips a binary value, which must have exactly `length` bytes, and returns the offset of those bytes. */
  bytes(length: number): number {
    return this.#next() === 0xc4 && this.#next() === length ? this.skip(length) : failUnexpected();
  }

  /** Reads any value that `encodeFields` writes. A binary value is returned as a view into the buffer. */
  any(): unknown {
    const tag = this.#bytes[this.#offset] ?? failUnexpected();
    if (isList(tag)) {
      const list: unknown[] = [];
      for (let remaining = this.listLength(); remaining > 0; remaining -= 1) list.push(this.any());
      return list;
    }
    if (isText(tag)) return this.text();
    if (tag < 0x80 || (tag >= 0xcb && tag <= 0xce)) return this.integer();
    this.#offset += 1;
    if (tag === 0xc0) return null;
    if (isBoolean(tag)) return tag === 0xc3;
    if (tag === 0xc4 || tag === 0xc5) {
      const from = this.skip(this.#number(tag - 0xc3));
      return this.#bytes.subarray(from, this.#offset);
    }
    if (tag >= 0xe0) return tag - 0x100;
    if (tag < 0xd0 || tag > 0xd2) return failUnexpected();
    const sizeBytes = 1 << (tag - 0xd0);
    return this.#bytes.readIntBE(this.skip(sizeBytes), sizeBytes);
  }

  /** Skips the value that `any` would read. */
  skipValue(): void {
    const tag = this.#bytes[this.#offset] ?? failUnexpected();
    if (isList(tag)) for (let remaining = this.listLength(); remaining > 0; remaining -= 1) this.skipValue();
    else if (tag < 0x80 || isBoolean(tag)) this.#offset += 1;
    else if (tag === 0xcb) this.skip(9);
    else if (isText(tag)) this.skip(this.#textLength(this.#next()));
    else this.any();
  }

  /** Skips `length` bytes and returns their offset. */
  skip(length: number): number {
    const from = this.#offset;
    this.#offset += length;
    return this.#offset <= this.#bytes.length ? from : failUnexpected();
  }

  #textLength(tag: number): number {
    if (tag >> 5 === 0x5) return tag & 0x1f;
    return isText(tag) ? this.#number(tag - 0xd8) : failUnexpected();
  }

  #next(): number {
    return this.#bytes[this.#offset++] ?? failUnexpected();
  }

  #number(sizeBytes: number): number {
    let value = 0;
    for (let remaining = sizeBytes; remaining > 0; remaining -= 1) value = value * 256 + this.#next();
    return value;
  }
}

/** Whether this msgpack tag encodes a boolean. */
export const isBoolean = (tag: number | undefined): boolean => tag === 0xc2 || tag === 0xc3;
const isList = (tag: number): boolean => tag >> 4 === 0x9 || tag === 0xdc;
const isText = (tag: number): boolean => tag >> 5 === 0x5 || tag === 0xd9 || tag === 0xda;

function failUnexpected(): never {
  throw new Error("a row has an unexpected encoding");
}
