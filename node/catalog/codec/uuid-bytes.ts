/**
 * Fast conversions between the text form of UUIDs and hexadecimal digests and the raw bytes that catalog keys and
 * values store.
 */

import { InvariantError } from "../../base/invariant.ts";

/** The size of a UUID in keys and values. */
export const uuidSizeBytes = 16;
const uuidLength = 36;

/** The offset of each byte's two hexadecimal digits in a UUID's text. */
const digitOffsets = [0, 2, 4, 6, 9, 11, 14, 16, 19, 21, 24, 26, 28, 30, 32, 34] as const;

/** Writes the 16 bytes of `uuid` into `target` at `offset`. A parser in `base/ids.ts` must have validated `uuid`. */
export function writeUuid(target: Buffer, offset: number, uuid: string): void {
  if (uuid.length !== uuidLength) throw new InvariantError(`not a UUID: ${uuid}`);
  for (let index = 0; index < uuidSizeBytes; index += 1) {
    const at = digitOffsets[index] ?? 0;
    target[offset + index] = (hexDigitValue(uuid.charCodeAt(at)) << 4) | hexDigitValue(uuid.charCodeAt(at + 1));
  }
}

/** The number of bytes that a UUID or a hexadecimal digest represents. */
export function hexSizeBytes(text: string): number {
  return text.length === uuidLength ? uuidSizeBytes : text.length >> 1;
}

/** Writes the bytes of a UUID or a digest. A parser in `base/ids.ts` must have validated `text`. */
export function writeHex(target: Buffer, offset: number, text: string): void {
  if (text.length === uuidLength) return writeUuid(target, offset, text);
  const sizeBytes = text.length >> 1;
  for (let index = 0; index < sizeBytes; index += 1)
    target[offset + index] =
      (hexDigitValue(text.charCodeAt(2 * index)) << 4) | hexDigitValue(text.charCodeAt(2 * index + 1));
}

export function uuidToBytes(uuid: string): Buffer {
  const bytes = Buffer.allocUnsafe(uuidSizeBytes);
  writeUuid(bytes, 0, uuid);
  return bytes;
}

const text = Buffer.alloc(uuidLength, "-");
const digits = Buffer.from("0123456789abcdef", "latin1");

/** Formats the 16 bytes at `offset` as a lower-case UUID. */
export function uuidText(bytes: Uint8Array, offset = 0): string {
  for (let index = 0; index < uuidSizeBytes; index += 1) {
    const byte = bytes[offset + index] ?? 0;
    const at = digitOffsets[index] ?? 0;
    text[at] = digits[byte >> 4] ?? 0;
    text[at + 1] = digits[byte & 15] ?? 0;
  }
  return text.toString("latin1");
}

/** Derives a UUID v4 deterministically from the first 16 bytes of `digest`. */
export function uuidFrom(digest: Uint8Array): string {
  const bytes = Buffer.from(digest.subarray(0, uuidSizeBytes));
  bytes[6] = ((bytes[6] ?? 0) & 0x0f) | 0x40;
  bytes[8] = ((bytes[8] ?? 0) & 0x3f) | 0x80;
  return uuidText(bytes);
}

/** Whether the 16 bytes at `offset` are a UUID v4. Only the version and variant bits are fixed. */
export function isUuidV4(bytes: Uint8Array, offset = 0): boolean {
  return (bytes[offset + 6] ?? 0) >> 4 === 4 && (bytes[offset + 8] ?? 0) >> 6 === 2;
}

/**
 * The value of a hexadecimal digit: `0` to `9` are 0x30 to 0x39, `a` to `f` are 0x61 to 0x66. It is branchless, because
 * the CPU cannot predict a branch on random digits.
 */
function hexDigitValue(code: number): number {
  return (code & 15) + 9 * (code >> 6);
}
