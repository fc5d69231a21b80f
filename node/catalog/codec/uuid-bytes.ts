import { invariant } from "../../base/invariant.ts";

/** A UUID as it stands in keys and values: its 16 bytes. */
export const uuidSizeBytes = 16;
const uuidLength = 36;

/** Where each byte's two digits stand in the text, between the hyphens. */
const digitOffsets = [0, 2, 4, 6, 9, 11, 14, 16, 19, 21, 24, 26, 28, 30, 32, 34] as const;

/** Writes the 16 bytes of `uuid`, which a parser of `base/ids.ts` has accepted, into `target` from `offset` on. */
export function writeUuid(target: Buffer, offset: number, uuid: string): void {
  invariant(uuid.length === uuidLength, () => `not a UUID: ${uuid}`);
  for (let index = 0; index < uuidSizeBytes; index += 1) {
    const at = digitOffsets[index] ?? 0;
    target[offset + index] = (hexDigitValue(uuid.charCodeAt(at)) << 4) | hexDigitValue(uuid.charCodeAt(at + 1));
  }
}

/** Of the bytes that a UUID, or a digest in hexadecimal digits, stands for. */
export function hexSizeBytes(text: string): number {
  return text.length === uuidLength ? uuidSizeBytes : text.length >> 1;
}

/** Writes the bytes of a UUID or a digest that a parser of `base/ids.ts` has accepted. */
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

/** The text of the 16 bytes from `offset` on, in lower case. */
export function uuidText(bytes: Uint8Array, offset = 0): string {
  for (let index = 0; index < uuidSizeBytes; index += 1) {
    const byte = bytes[offset + index] ?? 0;
    const at = digitOffsets[index] ?? 0;
    text[at] = digits[byte >> 4] ?? 0;
    text[at + 1] = digits[byte & 15] ?? 0;
  }
  return text.toString("latin1");
}

/** The UUID v4 that the first bytes of `digest` make, the same each time. */
export function uuidFrom(digest: Uint8Array): string {
  const bytes = Buffer.from(digest.subarray(0, uuidSizeBytes));
  bytes[6] = ((bytes[6] ?? 0) & 0x0f) | 0x40;
  bytes[8] = ((bytes[8] ?? 0) & 0x3f) | 0x80;
  return uuidText(bytes);
}

/** Whether the 16 bytes from `offset` on are a UUID v4: nothing else of one is fixed. */
export function isUuidV4(bytes: Uint8Array, offset = 0): boolean {
  return (bytes[offset + 6] ?? 0) >> 4 === 4 && (bytes[offset + 8] ?? 0) >> 6 === 2;
}

/** Of a digit: `0` to `9` lie at 0x30 to 0x39, `a` to `f` at 0x61 to 0x66. Without a branch, since nobody can foresee it. */
function hexDigitValue(code: number): number {
  return (code & 15) + 9 * (code >> 6);
}
