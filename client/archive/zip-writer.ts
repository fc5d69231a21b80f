/**
 * Writes a zip archive as a stream, without compression (PKWARE's APPNOTE 6.3), for nodes and the console:
 *
 *   header, name, bytes, [checksum]   …   central directory with all offsets   end of central directory
 *
 * The checksum of a large file is known only after its bytes. A streaming reader, such as Java's ZipInputStream, can
 * find the end of such an entry only if it is deflated. So large files are written as uncompressed deflate blocks (RFC
 * 1951 §3.2.4), which cost 5 bytes per 64 KiB and no CPU time.
 *
 * Sizes and offsets of 4 GiB or more, and more than 65,534 files, need the zip64 fields.
 */

import { isFolder } from "../tar/format.ts";
import { crc32 } from "./crc32.ts";
import type { ArchiveEntry } from "./entry.ts";
import { ZipNames } from "./zip-names.ts";

const maxUint32 = 0xffffffff;
const maxUint16 = 0xffff;
const nameIsUtf8 = 0x0800;
const checksumFollows = 0x0008;
/** Format version 4.5, which introduced zip64. */
const version = 45;
const unix = 3;
const regularFile = 0o100000;
const directory = 0o040000;
const dosDirectory = 0x10;
const methods = { stored: 0, deflated: 8 } as const;
const maxBlockBytes = 0xffff;
const blockHeaderBytes = 5;
const encoder = new TextEncoder();

interface OpenEntry {
  readonly info: ArchiveEntry;
  readonly start: number;
  readonly name: Uint8Array;
  readonly flags: number;
  readonly method: number;
  readonly dosTime: number;
  /** The size in the archive. */
  readonly compressedBytes: number;
}

/** Produces the framing around the files' bytes. The archive is whatever the methods return, in order. */
export class ZipWriter {
  readonly #timeZone: "local" | "utc";
  readonly #names = new ZipNames();
  /** One record per file, of a few hundred bytes each. */
  readonly #centralDirectory: Uint8Array[] = [];
  #offset = 0;
  #file: OpenEntry | undefined;
  #crc = 0;
  #entryBytes = 0;

  /**
   * `timeZone` is the zone in which the files' times are written. A zip's main time field has no zone, and programs
   * show it unconverted. So use `local` if this code runs on the machine that will open the archive.
   */
  constructor(timeZone: "local" | "utc") {
    this.#timeZone = timeZone;
  }

  /**
   * Returns the entry's header. `content` is the whole file, if it is already in memory. For an empty file, `content`
   * must be given.
   */
  startEntry(info: ArchiveEntry, content?: Uint8Array): Uint8Array {
    const { sizeBytes, modifiedMs } = info;
    const name = encoder.encode(this.#names.take(info.name));
    const isStreamed = content === undefined;
    const flags = isStreamed ? nameIsUtf8 | checksumFollows : nameIsUtf8;
    const method = isStreamed ? methods.deflated : methods.stored;
    const compressedBytes = sizeBytes + (isStreamed ? blockHeaderBytes * Math.ceil(sizeBytes / maxBlockBytes) : 0);
    const behindUtcMs = this.#timeZone === "local" ? 60_000 * new Date(modifiedMs).getTimezoneOffset() : 0;
    const dosTime = dosTimeOf(modifiedMs - behindUtcMs);
    this.#file = { info, start: this.#offset, name, flags, method, dosTime, compressedBytes };
    this.#crc = 0;
    this.#entryBytes = 0;
    const isZip64 = compressedBytes >= maxUint32;
    // If the zip64 field is present, the sizes in the data descriptor have eight bytes each.
    const extra = pack(timeField(modifiedMs), ...(isZip64 ? [zip64Field(0, 0)] : []));
    const statedBytes = isZip64 ? maxUint32 : (content?.length ?? 0);
    return this.#advance(
      pack(
        [4, 0x04034b50],
        [2, version, flags, method],
        [4, dosTime, isStreamed ? 0 : crc32(content), statedBytes, statedBytes],
        [2, name.length, extra.length],
        name,
        extra,
      ),
    );
  }

  /** Returns the bytes for the next chunk of the file. */
  encodeChunk(bytes: Uint8Array): readonly Uint8Array[] {
    const { method, info } = this.#openEntry();
    this.#crc = crc32(bytes, this.#crc);
    const pieces = method === methods.stored ? [bytes] : [...toDeflateBlocks(bytes, this.#entryBytes, info.sizeBytes)];
    this.#entryBytes += bytes.length;
    for (const { length } of pieces) this.#offset += length;
    return pieces;
  }

  /** Returns the entry's trailer. */
  endEntry(): Uint8Array {
    const file = this.#openEntry();
    const { info, flags, compressedBytes } = file;
    this.#centralDirectory.push(this.#directoryRecordOf(file));
    if ((flags & checksumFollows) === 0) return pack();
    const width = compressedBytes >= maxUint32 ? 8 : 4;
    return this.#advance(pack([4, 0x08074b50, this.#crc], [width, compressedBytes, info.sizeBytes]));
  }

  /** Yields the archive's trailer. */
  *finish(): Generator<Uint8Array> {
    const start = this.#offset;
    for (const entry of this.#centralDirectory) yield this.#advance(entry);
    const [count, sizeBytes] = [this.#centralDirectory.length, this.#offset - start];
    if (count >= maxUint16 || start >= maxUint32 || sizeBytes >= maxUint32) {
      yield pack([4, 0x06064b50], [8, 44], [2, version, version], [4, 0, 0], [8, count, count, sizeBytes, start]);
      yield pack([4, 0x07064b50, 0], [8, this.#offset], [4, 1]);
    }
    const statedCount = Math.min(count, maxUint16);
    yield pack(
      [4, 0x06054b50],
      [2, 0, 0, statedCount, statedCount],
      [4, Math.min(sizeBytes, maxUint32), Math.min(start, maxUint32)],
      [2, 0],
    );
  }

  #directoryRecordOf({ info, start, name, flags, method, dosTime, compressedBytes }: OpenEntry): Uint8Array {
    const { sizeBytes, modifiedMs, mode } = info;
    const isZip64 = compressedBytes >= maxUint32 || start >= maxUint32;
    const stated = (value: number) => (isZip64 ? maxUint32 : value);
    const extra = pack(timeField(modifiedMs), ...(isZip64 ? [zip64Field(sizeBytes, compressedBytes, start)] : []));
    return pack(
      [4, 0x02014b50],
      [2, (unix << 8) | version, version, flags, method],
      [4, dosTime, this.#crc, stated(compressedBytes), stated(sizeBytes)],
      [2, name.length, extra.length, 0, 0, 0], // no comment, the first disk, not text
      isFolder(info) ? [2, dosDirectory, directory | mode] : [2, 0, regularFile | mode],
      [4, stated(start)],
      name,
      extra,
    );
  }

  #openEntry(): OpenEntry {
    if (this.#file === undefined) throw new Error("startEntry must be called first");
    return this.#file;
  }

  #advance(bytes: Uint8Array): Uint8Array {
    this.#offset += bytes.length;
    return bytes;
  }
}

/** Little-endian integers of one width. */
type Integers = readonly [widthBytes: 1 | 2 | 4 | 8, ...values: number[]];

function pack(...parts: readonly (Integers | Uint8Array)[]): Uint8Array {
  const sizeOf = (part: Integers | Uint8Array) =>
    part instanceof Uint8Array ? part.length : part[0] * (part.length - 1);
  const bytes = new Uint8Array(parts.reduce((sum, part) => sum + sizeOf(part), 0));
  let offset = 0;
  for (const part of parts) {
    if (part instanceof Uint8Array) {
      bytes.set(part, offset);
      offset += part.length;
      continue;
    }
    const [widthBytes, ...values] = part;
    for (let value of values)
      for (let at = 0; at < widthBytes; at++, value = Math.floor(value / 256)) bytes[offset++] = value & 0xff;
  }
  return bytes;
}

/**
 * Frames a chunk that starts at offset `start` of a file, inserting a block header at each multiple of `maxBlockBytes`.
 */
function* toDeflateBlocks(bytes: Uint8Array, start: number, sizeBytes: number): Generator<Uint8Array> {
  for (let offset = 0; offset < bytes.length;) {
    const inBlock = (start + offset) % maxBlockBytes;
    if (inBlock === 0) yield blockHeader(sizeBytes - start - offset);
    const piece = bytes.subarray(offset, offset + maxBlockBytes - inBlock);
    offset += piece.length;
    yield piece;
  }
}

function blockHeader(remainingBytes: number): Uint8Array {
  const length = Math.min(remainingBytes, maxBlockBytes);
  const isLast = length === remainingBytes;
  return pack([1, isLast ? 1 : 0], [2, length, length ^ 0xffff]);
}

/** The zip64 extra field, for sizes and offsets that do not fit into 32 bits. */
function zip64Field(...values: readonly number[]): Uint8Array {
  return pack([2, 0x0001, 8 * values.length], [8, ...values]);
}

/** Info-ZIP's extra field with the Unix time in seconds, for the programs that prefer it to the DOS time. */
function timeField(modifiedMs: number): Uint8Array {
  const seconds = Math.max(-(2 ** 31), Math.min(2 ** 31 - 1, Math.floor(modifiedMs / 1000)));
  return pack([2, 0x5455, 5], [1, 1], [4, seconds]);
}

/** Encodes what a clock in UTC shows at `timeMs`, clamped to the years 1980 to 2107. */
function dosTimeOf(timeMs: number): number {
  const time = new Date(Math.max(Date.UTC(1980), Math.min(Date.UTC(2107, 11, 31), timeMs)));
  const date = ((time.getUTCFullYear() - 1980) << 9) | ((time.getUTCMonth() + 1) << 5) | time.getUTCDate();
  const clock = (time.getUTCHours() << 11) | (time.getUTCMinutes() << 5) | (time.getUTCSeconds() >> 1);
  return ((date << 16) | clock) >>> 0;
}
