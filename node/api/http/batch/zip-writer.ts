/**
 * Writes a zip archive as a stream, without compression (PKWARE's APPNOTE 6.3), for archive downloads:
 *
 *   header, name, bytes, [checksum]   …   central directory with all offsets   end of central directory
 *
 * The checksum of a large file is known only after its bytes. A streaming reader, such as Java's ZipInputStream, can
 * find the end of such an entry only if it is deflated. So large files are written as uncompressed deflate blocks (RFC
 * 1951 §3.2.4), which cost 5 bytes per 64 KiB and no CPU time.
 *
 * Sizes and offsets of 4 GiB or more, and more than 65,534 files, need the zip64 fields.
 */
import { crc32 } from "node:zlib";
import { isFolder } from "../../../../client/tar/format.ts";
import { invariant } from "../../../base/invariant.ts";
import type { ArchiveEntryInfo, ArchiveWriter } from "./archive-writer.ts";
import { zipName } from "./entry-names.ts";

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

interface OpenEntry {
  readonly info: ArchiveEntryInfo;
  readonly start: number;
  readonly name: Buffer;
  readonly flags: number;
  readonly method: number;
  /** The size in the archive. */
  readonly compressedBytes: number;
}

export class ZipWriter implements ArchiveWriter {
  /** One record per file, of a few hundred bytes each. */
  readonly #centralDirectory: Buffer[] = [];
  #offset = 0;
  #file: OpenEntry | undefined;
  #crc = 0;
  #entryBytes = 0;

  startEntry(info: ArchiveEntryInfo, content?: Uint8Array): Buffer {
    const { sizeBytes, modifiedMs } = info;
    const name = Buffer.from(zipName(info.name));
    const isStreamed = content === undefined;
    const flags = isStreamed ? nameIsUtf8 | checksumFollows : nameIsUtf8;
    const method = isStreamed ? methods.deflated : methods.stored;
    const compressedBytes = sizeBytes + (isStreamed ? blockHeaderBytes * Math.ceil(sizeBytes / maxBlockBytes) : 0);
    this.#file = { info, start: this.#offset, name, flags, method, compressedBytes };
    this.#crc = 0;
    this.#entryBytes = 0;
    const isZip64 = compressedBytes >= maxUint32;
    // If the zip64 field is present, the sizes in the data descriptor have eight bytes each.
    const extra = Buffer.concat([timeField(modifiedMs), ...(isZip64 ? [zip64Field(0, 0)] : [])]);
    const head = Buffer.alloc(30);
    head.writeUInt32LE(0x04034b50, 0);
    head.writeUInt16LE(version, 4);
    head.writeUInt16LE(flags, 6);
    head.writeUInt16LE(method, 8);
    head.writeUInt32LE(dosTime(modifiedMs), 10);
    if (content !== undefined) {
      head.writeUInt32LE(crc32(content), 14);
      head.writeUInt32LE(sizeBytes, 18);
      head.writeUInt32LE(sizeBytes, 22);
    } else if (isZip64) head.fill(0xff, 18, 26);
    head.writeUInt16LE(name.length, 26);
    head.writeUInt16LE(extra.length, 28);
    return this.#advance(Buffer.concat([head, name, extra]));
  }

  encodeChunk(bytes: Uint8Array): readonly Uint8Array[] {
    invariant(this.#file !== undefined, () => "encodeChunk was called before startEntry");
    this.#crc = crc32(bytes, this.#crc);
    const { method, info } = this.#file;
    const pieces = method === methods.stored ? [bytes] : [...toDeflateBlocks(bytes, this.#entryBytes, info.sizeBytes)];
    this.#entryBytes += bytes.length;
    for (const { length } of pieces) this.#offset += length;
    return pieces;
  }

  endEntry(): Buffer {
    invariant(this.#file !== undefined, () => "endEntry was called before startEntry");
    const { sizeBytes } = this.#file.info;
    const { compressedBytes } = this.#file;
    this.#centralDirectory.push(this.#directoryRecordOf(this.#file));
    if ((this.#file.flags & checksumFollows) === 0) return Buffer.alloc(0);
    const isZip64 = compressedBytes >= maxUint32;
    const descriptor = Buffer.alloc(isZip64 ? 24 : 16);
    descriptor.writeUInt32LE(0x08074b50, 0);
    descriptor.writeUInt32LE(this.#crc, 4);
    if (isZip64) {
      descriptor.writeBigUInt64LE(BigInt(compressedBytes), 8);
      descriptor.writeBigUInt64LE(BigInt(sizeBytes), 16);
    } else {
      descriptor.writeUInt32LE(compressedBytes, 8);
      descriptor.writeUInt32LE(sizeBytes, 12);
    }
    return this.#advance(descriptor);
  }

  *finish(): Generator<Buffer> {
    const start = this.#offset;
    for (const entry of this.#centralDirectory) yield this.#advance(entry);
    const [count, sizeBytes] = [this.#centralDirectory.length, this.#offset - start];
    const end = Buffer.alloc(22);
    if (count >= maxUint16 || start >= maxUint32 || sizeBytes >= maxUint32) {
      const zip64End = Buffer.alloc(76);
      zip64End.writeUInt32LE(0x06064b50, 0);
      zip64End.writeBigUInt64LE(44n, 4);
      zip64End.writeUInt16LE(version, 12);
      zip64End.writeUInt16LE(version, 14);
      for (const [index, value] of [count, count, sizeBytes, start].entries())
        zip64End.writeBigUInt64LE(BigInt(value), 24 + 8 * index);
      zip64End.writeUInt32LE(0x07064b50, 56);
      zip64End.writeBigUInt64LE(BigInt(this.#offset), 64);
      zip64End.writeUInt32LE(1, 72);
      yield zip64End;
    }
    end.writeUInt32LE(0x06054b50, 0);
    end.writeUInt16LE(Math.min(count, maxUint16), 8);
    end.writeUInt16LE(Math.min(count, maxUint16), 10);
    end.writeUInt32LE(Math.min(sizeBytes, maxUint32), 12);
    end.writeUInt32LE(Math.min(start, maxUint32), 16);
    yield end;
  }

  #directoryRecordOf({ info, start, name, flags, method, compressedBytes }: OpenEntry): Buffer {
    const { sizeBytes, modifiedMs, mode } = info;
    const isZip64 = compressedBytes >= maxUint32 || start >= maxUint32;
    const extra = Buffer.concat([
      timeField(modifiedMs),
      ...(isZip64 ? [zip64Field(sizeBytes, compressedBytes, start)] : []),
    ]);
    const entry = Buffer.alloc(46);
    entry.writeUInt32LE(0x02014b50, 0);
    entry.writeUInt16LE((unix << 8) | version, 4);
    entry.writeUInt16LE(version, 6);
    entry.writeUInt16LE(flags, 8);
    entry.writeUInt16LE(method, 10);
    entry.writeUInt32LE(dosTime(modifiedMs), 12);
    entry.writeUInt32LE(this.#crc, 16);
    entry.writeUInt32LE(isZip64 ? maxUint32 : compressedBytes, 20);
    entry.writeUInt32LE(isZip64 ? maxUint32 : sizeBytes, 24);
    entry.writeUInt16LE(name.length, 28);
    entry.writeUInt16LE(extra.length, 30);
    entry.writeUInt16LE(isFolder(info) ? dosDirectory : 0, 38);
    entry.writeUInt16LE((isFolder(info) ? directory : regularFile) | mode, 40);
    entry.writeUInt32LE(isZip64 ? maxUint32 : start, 42);
    return Buffer.concat([entry, name, extra]);
  }

  #advance(bytes: Buffer): Buffer {
    this.#offset += bytes.length;
    return bytes;
  }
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

function blockHeader(remainingBytes: number): Buffer {
  const length = Math.min(remainingBytes, maxBlockBytes);
  const header = Buffer.alloc(blockHeaderBytes);
  header.writeUInt8(length === remainingBytes ? 1 : 0, 0); // whether it is the last block
  header.writeUInt16LE(length, 1);
  header.writeUInt16LE(length ^ 0xffff, 3);
  return header;
}

/** The zip64 extra field, for sizes and offsets that do not fit into 32 bits. */
function zip64Field(...values: readonly number[]): Buffer {
  const field = Buffer.alloc(4 + 8 * values.length);
  field.writeUInt16LE(0x0001, 0);
  field.writeUInt16LE(8 * values.length, 2);
  for (const [index, value] of values.entries()) field.writeBigUInt64LE(BigInt(value), 4 + 8 * index);
  return field;
}

/** Info-ZIP's extra field with the Unix time in seconds. It is needed because a DOS time has no time zone. */
function timeField(modifiedMs: number): Buffer {
  const field = Buffer.alloc(9);
  field.writeUInt16LE(0x5455, 0);
  field.writeUInt16LE(5, 2);
  field.writeUInt8(1, 4);
  field.writeInt32LE(Math.max(-(2 ** 31), Math.min(2 ** 31 - 1, Math.floor(modifiedMs / 1000))), 5);
  return field;
}

/** Encodes a DOS time in UTC, clamped to the years 1980 to 2107. */
function dosTime(modifiedMs: number): number {
  const time = new Date(Math.max(Date.UTC(1980), Math.min(Date.UTC(2107, 11, 31), modifiedMs)));
  const date = ((time.getUTCFullYear() - 1980) << 9) | ((time.getUTCMonth() + 1) << 5) | time.getUTCDate();
  const clock = (time.getUTCHours() << 11) | (time.getUTCMinutes() << 5) | (time.getUTCSeconds() >> 1);
  return ((date << 16) | clock) >>> 0;
}
