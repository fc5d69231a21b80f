import { DepositoError } from "../../base/errors.ts";
import type { Brand, Version } from "../../base/ids.ts";
import type { ByteSlice } from "../codec/row-cursor.ts";

/** A file's name: 1 to 1088 bytes of UTF-8, `/` allowed inside and at its end; see `parseFileName`. */
export type FileName = Brand<string, "FileName">;

/** The longest name, in bytes of UTF-8: a bucket of S3 with the longest key that it can have. */
export const maxNameBytes = 1088;
/** The limit at level 1; longer names need a higher level. */
const maxPlainNameBytes = 1024;
/** C0, DEL and C1: such names need level 3. */
const controlCharacter = /[\u0000-\u001f\u007f-\u009f]/;

/**
 * The first character of hidden names, under which a door keeps its own files for a client. Clients cannot use such
 * names.
 */
export const hiddenPrefix = "\u0001";
/** Also for the beginning of a name. */
export function isHidden(name: string): boolean {
  return name.startsWith(hiddenPrefix);
}

/**
 * The name as a client gave it, after percent-decoding. A leading `/`, a `.` or `..` segment, the mark of hidden names,
 * NUL and unpaired surrogates are refused. Empty segments, a `/` at the end and other control characters are allowed, because S3
 * has such keys (a Mac's `Icon\r`): programs that make paths or lines of names must take care of them.
 * @throws {DepositoError} `invalid-name`; the message says what is wrong and what to do.
 */
export function parseFileName(text: string): FileName {
  const problem = problemOf(text);
  if (problem !== undefined) throw new DepositoError("invalid-name", problem);
  return text as FileName;
}

/** A name that no client can give, and that no list shows. @throws {DepositoError} `invalid-name`, as `parseFileName` */
export function hiddenName(text: string): FileName {
  return `${hiddenPrefix}${parseFileName(text)}` as FileName;
}

/**
 * What the hidden names of former versions begin with; see `formerName`.
 *
 *   U+0001 "former/" name NUL version     the version counted down, in hexadecimal
 *
 * No name has a NUL, so those of one name stand together, the newest first, and those of a folder in the order of its names.
 */
const noncurrentPrefix = `${hiddenPrefix}former/`;
const versionDigits = 14;
const noncurrentSuffix = new RegExp(`\\0[0-9a-f]{${versionDigits}}$`);
/** The longest name that a row can have, in characters. */
export const maxStoredNameLength = noncurrentPrefix.length + maxNameBytes + 1 + versionDigits;

/** The name under which a file stays that was replaced or removed. */
export function noncurrentName(name: FileName, version: Version): FileName {
  const inverted = (Number.MAX_SAFE_INTEGER - version).toString(16).padStart(versionDigits, "0");
  return `${noncurrentPrefixOf(name)}\0${inverted}` as FileName;
}

/** What the former versions of all names begin with that begin with `prefix`. */
export function noncurrentPrefixOf(prefix: string): string {
  return noncurrentPrefix + prefix;
}

/** The same of one name alone. */
export function noncurrentPrefixOfName(name: FileName): string {
  return `${noncurrentPrefixOf(name)}\0`;
}

/** The name that a former version had; undefined for any other file. */
export function originalName(name: FileName): FileName | undefined {
  return name.startsWith(noncurrentPrefix)
    ? (name.slice(noncurrentPrefix.length, -1 - versionDigits) as FileName)
    : undefined;
}

/** The version that `formerName` was given. */
export function versionInName(storedName: FileName): Version {
  return (Number.MAX_SAFE_INTEGER - Number.parseInt(storedName.slice(-versionDigits), 16)) as Version;
}

/** The same as `originalName` in UTF-8: where the name stands that a file has, or had before it became a former version. */
export function originalNameBytes({ bytes, from, to }: ByteSlice): ByteSlice {
  const isNoncurrent = bytes[from] === hiddenPrefix.charCodeAt(0);
  return isNoncurrent
    ? { bytes, from: from + noncurrentPrefix.length, to: to - 1 - versionDigits }
    : { bytes, from, to };
}

/** A name as the catalog has it, hidden ones too. @throws {DepositoError} `invalid-name` */
export function parseStoredName(text: string): FileName {
  if (!isHidden(text)) return parseFileName(text);
  if (!text.startsWith(noncurrentPrefix) || !noncurrentSuffix.test(text))
    return hiddenName(text.slice(hiddenPrefix.length));
  parseFileName(text.slice(noncurrentPrefix.length, -1 - versionDigits));
  return text as FileName;
}

/** The lowest level of a group in which there may be such a name. */
export function levelOfName(name: FileName): number {
  if (controlCharacter.test(isHidden(name) ? name.slice(hiddenPrefix.length) : name)) return 3;
  const isPlain = !isHidden(name) && !name.endsWith("/") && !name.includes("//");
  return isPlain && (name.length <= maxPlainNameBytes / 3 || Buffer.byteLength(name, "utf8") <= maxPlainNameBytes)
    ? 1
    : 2;
}

/** Most names: printable ASCII without a segment that begins with a dot, of which only the length must be checked. */
const plainName = /^(?![/.])[\u0020-\u007e]+$/;

function problemOf(text: string): string | undefined {
  if (text.length <= maxNameBytes && plainName.test(text) && !text.includes("/.")) return undefined;
  if (text === "") return `the name is empty: give one of 1 to ${maxNameBytes} bytes of UTF-8`;
  if (!text.isWellFormed()) return "the name has an unpaired surrogate: send it as valid UTF-8";
  const sizeBytes = Buffer.byteLength(text, "utf8");
  if (sizeBytes > maxNameBytes)
    return `the name has ${sizeBytes} bytes of UTF-8: shorten it to at most ${maxNameBytes}`;
  if (text.includes("\0")) return "the name has the control character U+0000: leave it out";
  if (isHidden(text)) return "the name begins with the control character U+0001, which is for nodes: leave it out";
  if (text.startsWith("/")) return 'the name begins with "/": leave it out';
  const relative = text.split("/").find((segment) => segment === "." || segment === "..");
  return relative && `the name has the segment "${relative}": leave it out or rename it`;
}

/** What everyone asks for: 3 to 63 characters, as in a bucket's name, which can be part of a host's. */
export type PublicName = Brand<string, "PublicName">;
