/**
 * Validates file names, and builds the hidden names under which the catalog stores internal files such as noncurrent
 * versions and multipart uploads.
 */

import { DepositoError } from "../../base/errors.ts";
import type { Brand, Version } from "../../base/ids.ts";
import type { ByteSlice } from "../codec/row-cursor.ts";
import { featureLevels, firstLevel } from "./level.ts";

/** A file's name: 1 to 1088 bytes of UTF-8, `/` allowed inside and at its end; see `parseFileName`. */
export type FileName = Brand<string, "FileName">;

/** The maximum size of a name in UTF-8: enough for an S3 bucket name plus the longest S3 key. */
export const maxNameBytes = 1088;
/** The limit at level 1; longer names need a higher level. */
const maxPlainNameBytes = 1024;
/** Matches C0, DEL and C1 control characters. Names that contain them need level 3. */
const controlCharacter = /[\u0000-\u001f\u007f-\u009f]/;

/**
 * The first character of hidden names, under which nodes store internal files for a client. Clients cannot use such
 * names.
 */
export const hiddenPrefix = "\u0001";
/** Whether a name, or a prefix of names, is hidden. */
export function isHidden(name: string): boolean {
  return name.startsWith(hiddenPrefix);
}

/**
 * Validates a name from a client, after percent-decoding. Refuses a leading `/`, a `.` or `..` segment, a leading
 * `hiddenPrefix`, NUL and unpaired surrogates. Allows empty segments, a trailing `/` and other control characters,
 * because S3 has such keys (a Mac's `Icon\r`); programs that turn names into paths or lines must handle them.
 * @throws {DepositoError} `invalid-name`; the message says what is wrong and what to do.
 */
export function parseFileName(text: string): FileName {
  const problem = problemOf(text);
  if (problem !== undefined) throw new DepositoError("invalid-name", problem);
  return text as FileName;
}

/**
 * The prefix for a folder that a request gives a rule or a right. No name begins with `/`, so that stands for all files.
 * The prefix of a listing, a revert or a purge is literal: programs send `/` there, and rely on it matching nothing.
 */
export function prefixOfFolder(folder: string): string {
  return folder === "/" ? "" : folder;
}

/**
 * Builds a hidden name, which clients can neither use nor list.
 * @throws {DepositoError} `invalid-name`, like `parseFileName`.
 */
export function hiddenName(text: string): FileName {
  return `${hiddenPrefix}${parseFileName(text)}` as FileName;
}

/**
 * The prefix of the hidden names of noncurrent versions; see `noncurrentName`.
 *
 *   U+0001 "former/" name NUL version     the version is inverted and written in hexadecimal
 *
 * Names never contain NUL, so the versions of one name sort together, newest first, and a folder's versions sort by
 * name.
 */
const noncurrentPrefix = `${hiddenPrefix}former/`;
const versionDigits = 14;
const noncurrentSuffix = new RegExp(`\\0[0-9a-f]{${versionDigits}}$`);
/** The name of a sorted upload's file or part; see `multipart-names.ts`. */
const sortedUploadName = /^.s3\/(?:uploads|parts)-of\/([^\0]+)\0[\w-]{33}(?:\/\d{5})?$/;
/** The maximum length of a stored name, including hidden ones, in characters. A part of an upload has the longest. */
export const maxStoredNameLength = maxNameBytes + 64;

/** The target that the name of a sorted upload's file or part contains; undefined for any other name. */
export function sortedTargetIn(name: string): string | undefined {
  return isHidden(name) ? sortedUploadName.exec(name)?.[1] : undefined;
}

/** The hidden name under which a replaced or deleted version is stored. */
export function noncurrentName(name: FileName, version: Version): FileName {
  const inverted = (Number.MAX_SAFE_INTEGER - version).toString(16).padStart(versionDigits, "0");
  return `${noncurrentPrefixOf(name)}\0${inverted}` as FileName;
}

/** The stored prefix of the noncurrent versions of all names that start with `prefix`. */
export function noncurrentPrefixOf(prefix: string): string {
  return noncurrentPrefix + prefix;
}

/** The name that a noncurrent version had while it was current; undefined for any other file. */
export function originalName(name: FileName): FileName | undefined {
  return name.startsWith(noncurrentPrefix)
    ? (name.slice(noncurrentPrefix.length, -1 - versionDigits) as FileName)
    : undefined;
}

/** Extracts the version from a name built by `noncurrentName`. */
export function versionInName(storedName: FileName): Version {
  return (Number.MAX_SAFE_INTEGER - Number.parseInt(storedName.slice(-versionDigits), 16)) as Version;
}

/** Like `originalName`, but on UTF-8 bytes. The name of a current file is returned unchanged. */
export function originalNameBytes({ bytes, from, to }: ByteSlice): ByteSlice {
  const isNoncurrent = bytes[from] === hiddenPrefix.charCodeAt(0);
  return isNoncurrent
    ? { bytes, from: from + noncurrentPrefix.length, to: to - 1 - versionDigits }
    : { bytes, from, to };
}

/** Validates a name read from the catalog, which may be hidden. @throws {DepositoError} `invalid-name` */
export function parseStoredName(text: string): FileName {
  if (!isHidden(text)) return parseFileName(text);
  const isNoncurrent = text.startsWith(noncurrentPrefix) && noncurrentSuffix.test(text);
  const inner = isNoncurrent ? text.slice(noncurrentPrefix.length, -1 - versionDigits) : sortedTargetIn(text);
  if (inner === undefined) return hiddenName(text.slice(hiddenPrefix.length));
  parseFileName(inner);
  return text as FileName;
}

/** The lowest cluster level that allows this name. */
export function levelOfName(name: FileName): number {
  if (sortedTargetIn(name) !== undefined) return featureLevels.uploadsByBucket;
  if (controlCharacter.test(isHidden(name) ? name.slice(hiddenPrefix.length) : name))
    return featureLevels.controlCharacters;
  const isPlain = !isHidden(name) && !name.endsWith("/") && !name.includes("//");
  return isPlain && (name.length <= maxPlainNameBytes / 3 || Buffer.byteLength(name, "utf8") <= maxPlainNameBytes)
    ? firstLevel
    : featureLevels.s3Names;
}

/** The fast path for most names: printable ASCII with no segment that starts with a dot needs only a length check. */
const plainName = /^(?![/.])[\u0020-\u007e]+$/;

function problemOf(text: string): string | undefined {
  if (text.length <= maxNameBytes && plainName.test(text) && !text.includes("/.")) return undefined;
  if (text === "") return `the name is empty: give one of 1 to ${maxNameBytes} bytes of UTF-8`;
  if (!text.isWellFormed()) return "the name has an unpaired surrogate: send it as valid UTF-8";
  const sizeBytes = Buffer.byteLength(text, "utf8");
  if (sizeBytes > maxNameBytes)
    return `the name has ${sizeBytes} bytes of UTF-8: shorten it to at most ${maxNameBytes}`;
  if (text.includes("\0")) return "the name has the control character U+0000: remove it";
  if (isHidden(text)) return "the name begins with the control character U+0001, which is reserved: remove it";
  if (text.startsWith("/")) return 'the name begins with "/": remove it';
  const relative = text.split("/").find((segment) => segment === "." || segment === "..");
  return relative && `the name has the segment "${relative}": remove or rename it`;
}

/**
 * The name under which anyone can read a published folder: 3 to 63 characters, like a bucket name, so that it can be
 * part of a host name.
 */
export type PublicName = Brand<string, "PublicName">;

/** Orders names by their UTF-8 bytes, as the catalog and S3 do. */
export function compareNames(one: string, other: string): number {
  const length = Math.min(one.length, other.length);
  for (let at = 0; at < length; at++) {
    const difference = one.charCodeAt(at) - other.charCodeAt(at);
    if (difference === 0) continue;
    // UTF-16 and UTF-8 differ in their order only from the surrogates on.
    if (Math.max(one.charCodeAt(at), other.charCodeAt(at)) < 0xd800) return Math.sign(difference);
    return Buffer.compare(Buffer.from(one), Buffer.from(other));
  }
  return Math.sign(one.length - other.length);
}

/** Whether a current file only keeps its folder in existence. */
export function isFolderMarker(name: string, sizeBytes: number): boolean {
  return sizeBytes === 0 && name.endsWith("/");
}

export function isFileName(text: string): text is FileName {
  return problemOf(text) === undefined;
}
