/**
 * Writes the headers of tar entries in the pax format. The library uses it for batch uploads, and nodes for archive
 * downloads.
 */

import { sha256Of } from "../base/sha256.ts";
import { recordsSha256Keyword, sha256Keyword } from "./digests.ts";
import { blockBytes, fields, isFolder, paddingOf, type TarHeader } from "./format.ts";

const encoder = new TextEncoder();
/** The largest value that fits in the eleven octal digits of a header field. */
const maxOctal = 8 ** 11 - 1;
const digestRecordBytes = recordText(recordsSha256Keyword, "0".repeat(64)).length;

/** The end-of-archive marker. */
export const tarEnd = new Uint8Array(2 * blockBytes);

/** Returns the header blocks that precede a file's content. The caller appends the content and `paddingOf` zeros. */
export function tarHead(header: TarHeader): Uint8Array<ArrayBuffer> {
  const head = new TarHead(header);
  const bytes = new Uint8Array(head.sizeBytes);
  head.writeTo(bytes, 0);
  return bytes;
}

/**
 * Like `tarHead`, but writes into an existing buffer. For an archive in memory, allocating a buffer for each header
 * would cost more than writing the header.
 */
export class TarHead {
  readonly sizeBytes: number;
  readonly #header: TarHeader;
  readonly #type: "0" | "5";
  /** The pax records. */
  readonly #text: string;
  readonly #textBytes: number;
  /**
   * The size of the record that holds the digest of the other records. 0 unless the records include the file's digest.
   */
  readonly #digestBytes: number;

  constructor(header: TarHeader) {
    const { name, sizeBytes, modifiedMs } = header;
    const records = new Map(header.records);
    const isPlain = name.length <= fields.name[1] && /^[ -~]*$/.test(name);
    if (!isPlain) records.set("path", name);
    if (sizeBytes > maxOctal) records.set("size", String(sizeBytes));
    // The header field holds only whole seconds since 1970.
    const seconds = Math.floor(modifiedMs / 1000);
    if (modifiedMs % 1000 !== 0 || seconds < 0 || seconds > maxOctal) records.set("mtime", secondsText(modifiedMs));
    this.#header = isPlain ? header : { ...header, name: plainName(name) };
    this.#type = isFolder(header) ? "5" : "0";
    let text = "";
    for (const [keyword, value] of records) text += recordText(keyword, value);
    this.#text = text;
    this.#textBytes = utf8Bytes(text);
    this.#digestBytes = records.has(sha256Keyword) ? digestRecordBytes : 0;
    const paxBytes = this.#digestBytes + this.#textBytes;
    this.sizeBytes = paxBytes === 0 ? blockBytes : blockBytes + paxBytes + paddingOf(paxBytes) + blockBytes;
  }

  /** `archive` must be zero-filled from `start` on. */
  writeTo(archive: Uint8Array, start: number): void {
    const header = this.#header;
    writeBlock(archive, start + this.sizeBytes - blockBytes, header, this.#type);
    if (this.#textBytes === 0) return;
    const { mode, modifiedMs, records } = header;
    const sizeBytes = this.#digestBytes + this.#textBytes;
    writeBlock(archive, start, { name: "PaxHeader", sizeBytes, modifiedMs, mode, records }, "x");
    const textAt = start + blockBytes + this.#digestBytes;
    const text = archive.subarray(textAt, textAt + this.#textBytes);
    encoder.encodeInto(this.#text, text);
    if (this.#digestBytes === 0) return;
    encoder.encodeInto(recordText(recordsSha256Keyword, sha256Of(text)), archive.subarray(start + blockBytes, textAt));
  }
}

/**
 * Returns a short ASCII name for programs that do not support pax headers. A shortened name must not start with `/` or
 * `../`.
 */
function plainName(name: string): string {
  return name
    .replaceAll(/[^ -~]/g, "_")
    .slice(-fields.name[1])
    .replace(/^\.{0,2}\//, "_");
}

function secondsText(ms: number): string {
  const rest = String(Math.abs(ms) % 1000).padStart(3, "0");
  return `${ms < 0 ? "-" : ""}${Math.trunc(Math.abs(ms) / 1000)}.${rest}`;
}

function utf8Bytes(text: string): number {
  return /^[\n -~]*$/.test(text) ? text.length : encoder.encode(text).length;
}

/** Formats a pax record. Its length prefix includes the digits of the length itself. */
function recordText(keyword: string, value: string): string {
  const rest = ` ${keyword}=${value}\n`;
  const restBytes = utf8Bytes(rest);
  let length = restBytes;
  while (length !== restBytes + String(length).length) length = restBytes + String(length).length;
  return `${length}${rest}`;
}

/** Writes a header block at `start`. The block must be zero-filled. */
function writeBlock(archive: Uint8Array, start: number, header: TarHeader, type: "0" | "5" | "x"): void {
  const { name, mode, sizeBytes, modifiedMs } = header;
  const seconds = Math.min(maxOctal, Math.max(0, Math.floor(modifiedMs / 1000)));
  const sum =
    0x20 * fields.checksum[1] +
    writeText(archive, start + fields.name[0], name) +
    writeOctal(archive, start, fields.mode, mode) +
    writeOctal(archive, start, fields.owner, 0) +
    writeOctal(archive, start, fields.group, 0) +
    writeOctal(archive, start, fields.size, sizeBytes > maxOctal ? 0 : sizeBytes) +
    writeOctal(archive, start, fields.modified, seconds) +
    writeText(archive, start + fields.type, type) +
    writeText(archive, start + fields.magic[0], "ustar\x0000");
  writeText(archive, start + fields.checksum[0], `${sum.toString(8).padStart(6, "0")}\0 `);
}

/** Writes ASCII text and returns the sum of its bytes, for the checksum. */
function writeText(archive: Uint8Array, offset: number, text: string): number {
  let sum = 0;
  for (let index = 0; index < text.length; index++) sum += archive[offset + index] = text.charCodeAt(index);
  return sum;
}

/** Fills all but the last byte of a field with octal digits, and returns the sum of those bytes. */
function writeOctal(archive: Uint8Array, start: number, field: readonly [number, number], value: number): number {
  const first = start + field[0];
  let sum = 0;
  let remaining = value;
  for (let index = first + field[1] - 2; index >= first; index--) {
    sum += archive[index] = 0x30 + (remaining % 8);
    remaining = Math.floor(remaining / 8);
  }
  return sum;
}
