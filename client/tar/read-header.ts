/** Decodes the fields of a 512-byte tar header (name, numbers, entry type) for `TarReader`. */

import { fields, isFolder, type TarHeader } from "./format.ts";

const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const lenient = new TextDecoder("utf-8", { ignoreBOM: true });

/** Decoded text. If the bytes were not valid UTF-8, `text` contains replacement characters. */
export interface TarText {
  readonly text: string;
  readonly isUtf8: boolean;
}

/** Descriptions of the entries that are not regular files, by type flag. */
const otherKinds: Readonly<Record<string, string>> = {
  "1": "a hard link",
  "2": "a symbolic link",
  "3": "a device",
  "4": "a device",
  "5": "a folder",
  "6": "a named pipe",
  D: "a folder",
  M: "part of a multi-volume file",
  S: "a sparse file",
  V: "a volume label",
};

/** Describes an entry that is not a complete regular file. Returns undefined for a regular file. */
export function kindOf(type: string, header: Pick<TarHeader, "name" | "sizeBytes">): string | undefined {
  const isFile = "07\0".includes(type);
  if (isFile && isFolder(header)) return "a folder"; // the oldest tar programs write folders this way
  return isFile ? undefined : (otherKinds[type] ?? `an entry of type ${JSON.stringify(type)}`);
}

/** Returns the name stored in the header block, ignoring pax records. */
export function nameIn(block: Uint8Array): TarText {
  const isPosix = lenient.decode(block.subarray(fields.magic[0], fields.magic[0] + 6)) === "ustar\0";
  const name = textOf(fieldIn(block, fields.name));
  const prefix = isPosix ? textOf(fieldIn(block, fields.prefix)) : undefined;
  if (prefix === undefined || prefix.text === "") return name;
  return { text: `${prefix.text}/${name.text}`, isUtf8: name.isUtf8 && prefix.isUtf8 };
}

export function textOf(bytes: Uint8Array): TarText {
  try {
    return { text: strict.decode(bytes), isUtf8: true };
  } catch {
    return { text: lenient.decode(bytes), isUtf8: false };
  }
}

/** Returns the bytes before the first NUL. */
export function untilNul(bytes: Uint8Array): Uint8Array {
  const end = bytes.indexOf(0);
  return end === -1 ? bytes : bytes.subarray(0, end);
}

/** Reads a numeric field: octal digits, or base-256 if the first bit is set (used for large values). */
export function readNumber(block: Uint8Array, [offset, length]: readonly [number, number]): number {
  const first = block[offset] ?? 0;
  if (first < 0x80) return readOctal(block, offset, offset + length);
  let value = first === 0xff ? -1 : first & 0x7f;
  for (let index = offset + 1; index < offset + length; index++) value = value * 256 + (block[index] ?? 0);
  return value;
}

/** Skips leading spaces and reads up to the first byte that is not an octal digit. */
function readOctal(block: Uint8Array, from: number, end: number): number {
  let offset = from;
  while (offset < end && block[offset] === 0x20) offset += 1;
  let value = 0;
  for (; offset < end; offset++) {
    const digit = (block[offset] ?? 0) - 0x30;
    if (digit < 0 || digit > 7) break;
    value = value * 8 + digit;
  }
  return value;
}

export function numberOf(text: string | undefined): number | undefined {
  return text === undefined || !/^-?\d+(\.\d+)?$/.test(text) ? undefined : Number(text);
}

function fieldIn(block: Uint8Array, [offset, length]: readonly [number, number]): Uint8Array {
  return untilNul(block.subarray(offset, offset + length));
}
