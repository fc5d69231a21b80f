import { fields, isFolder, type TarHeader } from "./format.ts";

const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const lenient = new TextDecoder("utf-8", { ignoreBOM: true });

/** A text as far as it can be shown. */
export interface TarText {
  readonly text: string;
  readonly isUtf8: boolean;
}

/** By the type of the entry. */
const otherKinds: Readonly<Record<string, string>> = {
  "1": "a hard link",
  "2": "a symbolic link",
  "3": "a device",
  "4": "a device",
  "5": "a folder",
  "6": "a named pipe",
  D: "a folder",
  M: "a part of a file",
  S: "a sparse file",
  V: "the name of the archive",
};

/** What an entry is that has not all bytes of a file; undefined for one that has. */
export function kindOf(type: string, header: Pick<TarHeader, "name" | "sizeBytes">): string | undefined {
  const isFile = "07\0".includes(type);
  if (isFile && isFolder(header)) return "a folder"; // as the oldest programs write it
  return isFile ? undefined : (otherKinds[type] ?? `an entry of the type ${JSON.stringify(type)}`);
}

/** The name in the header itself. */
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

/** What is before the first NUL. */
export function untilNul(bytes: Uint8Array): Uint8Array {
  const end = bytes.indexOf(0);
  return end === -1 ? bytes : bytes.subarray(0, end);
}

/** Octal digits, or for what is larger a number in binary behind a first bit. */
export function readNumber(block: Uint8Array, [offset, length]: readonly [number, number]): number {
  const first = block[offset] ?? 0;
  if (first < 0x80) return readOctal(block, offset, offset + length);
  let value = first === 0xff ? -1 : first & 0x7f;
  for (let index = offset + 1; index < offset + length; index++) value = value * 256 + (block[index] ?? 0);
  return value;
}

/** Digits between spaces, up to what is none. */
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
