/**
 * Serializes large JSON and XML listings straight into a byte buffer. Building them as strings would take three passes
 * over half a megabyte: to join the pieces, to measure them and to encode them.
 */

import type { ByteSlice } from "../catalog/codec/row-cursor.ts";

const digits = Buffer.from("0123456789abcdef", "latin1");
const codeOf = (character: string): number => character.charCodeAt(0);
const [zero, colon, point, zulu] = [codeOf("0"), codeOf(":"), codeOf("."), codeOf("Z")];
const gmt = Buffer.from(" GMT");
const dayMs = 86_400_000;

/** How a format escapes strings. */
export interface Escaping {
  /** Indexed by UTF-8 byte value: 1 if a string with that byte must go through `escape`. */
  readonly mustEscape: Uint8Array;
  readonly escape: (text: string) => string;
}

/** `plain` matches the Latin-1 characters of all bytes that need no escaping. */
export function createEscaping(plain: RegExp, escape: (text: string) => string): Escaping {
  const mustEscape = Uint8Array.from({ length: 256 }, (_, byte) => (plain.test(String.fromCharCode(byte)) ? 0 : 1));
  return { mustEscape, escape };
}

/** A growing buffer with append methods for each kind of value. */
export class DocumentWriter {
  readonly #escaping: Escaping;
  #bytes: Buffer;
  #end = 0;
  /** Caches the last formatted date, because adjacent files often share a day. */
  #day = { number: Number.NaN, text: Buffer.alloc(0) };
  #httpDay = this.#day;

  constructor(capacityBytes: number, escaping: Escaping) {
    this.#escaping = escaping;
    this.#bytes = Buffer.allocUnsafeSlow(capacityBytes);
  }

  get written(): Buffer {
    return this.#bytes.subarray(0, this.#end);
  }

  /** Appends bytes that are already serialized. */
  raw(bytes: Uint8Array): void {
    const { length } = bytes;
    this.#ensureCapacity(length);
    const target = this.#bytes;
    const end = this.#end;
    // For short inputs, a loop is faster than calling `set`.
    if (length > 24) target.set(bytes, end);
    else for (let index = 0; index < length; index += 1) target[end + index] = bytes[index] as number;
    this.#end = end + length;
  }

  /** Writes a non-negative integer. */
  integer(value: number): void {
    let length = 1;
    for (let power = 10; power <= value; power *= 10) length += 1;
    this.#ensureCapacity(length);
    this.#digits(value, length);
  }

  /** Writes bytes as hexadecimal digits. */
  hex({ bytes, from, to }: ByteSlice): void {
    this.#ensureCapacity(2 * (to - from));
    const target = this.#bytes;
    let end = this.#end;
    for (let index = from; index < to; index += 1) {
      const byte = bytes[index] as number;
      target[end++] = digits[byte >> 4] as number;
      target[end++] = digits[byte & 15] as number;
    }
    this.#end = end;
  }

  /** Writes a string, given as UTF-8 bytes, and escapes it if necessary. */
  text({ bytes, from, to }: ByteSlice, { mustEscape, escape }: Escaping = this.#escaping): void {
    this.#ensureCapacity(to - from);
    const target = this.#bytes;
    let end = this.#end;
    for (let index = from; index < to; index += 1) {
      const byte = bytes[index] as number;
      if (mustEscape[byte] === 1) return this.raw(Buffer.from(escape(bytes.toString("utf8", from, to))));
      target[end++] = byte;
    }
    this.#end = end;
  }

  /** Writes a Unix time in milliseconds, in the same format as `isoTime`. */
  time(wallMs: number): void {
    const day = Math.floor(wallMs / dayMs);
    if (day !== this.#day.number)
      this.#day = { number: day, text: Buffer.from(new Date(day * dayMs).toISOString().slice(0, -13), "latin1") };
    this.raw(this.#day.text);
    const ms = (wallMs - day * dayMs) | 0;
    this.#ensureCapacity(13);
    this.#timeOfDay(ms);
    this.#bytes[this.#end++] = point;
    this.#digits(ms % 1000, 3);
    this.#bytes[this.#end++] = zulu;
  }

  /** Like `time`, in the format of HTTP: `Sun, 06 Nov 1994 08:49:37 GMT`. */
  httpDate(wallMs: number): void {
    const day = Math.floor(wallMs / dayMs);
    if (day !== this.#httpDay.number)
      this.#httpDay = { number: day, text: Buffer.from(new Date(day * dayMs).toUTCString().slice(0, -12), "latin1") };
    this.raw(this.#httpDay.text);
    this.#ensureCapacity(8);
    this.#timeOfDay(wallMs - day * dayMs);
    this.raw(gmt);
  }

  #timeOfDay(ms: number): void {
    const second = (ms / 1000) | 0;
    const minute = (second / 60) | 0;
    this.#digits((minute / 60) | 0, 2);
    this.#bytes[this.#end++] = colon;
    this.#digits(minute % 60, 2);
    this.#bytes[this.#end++] = colon;
    this.#digits(second % 60, 2);
  }

  #digits(value: number, length: number): void {
    const target = this.#bytes;
    const from = this.#end;
    let rest = value;
    for (let index = from + length - 1; index >= from; index -= 1) {
      const next = Math.floor(rest / 10);
      target[index] = zero + (rest - 10 * next);
      rest = next;
    }
    this.#end = from + length;
  }

  #ensureCapacity(count: number): void {
    const needed = this.#end + count;
    if (needed <= this.#bytes.length) return;
    const larger = Buffer.allocUnsafeSlow(2 * needed);
    larger.set(this.written);
    this.#bytes = larger;
  }
}
