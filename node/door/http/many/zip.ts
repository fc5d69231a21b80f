/**
 * A zip archive as a stream, with files as they are (PKWARE's APPNOTE 6.3):
 *
 *   header, name, bytes, [their checksum]   …   a list of all with their places   end of the list
 *
 * The checksum of a large file is known only after its bytes. A program that reads a stream, such as Java's
 * ZipInputStream, can find the end of such an entry only if it is deflated. So these are written as deflate's uncompressed
 * blocks (RFC 1951 §3.2.4), which cost 5 bytes for each 64 KiB and no processor time.
 *
 * Sizes and places from 4 GiB on, and more than 65,534 files, need the fields of zip64.
 */
import { crc32 } from "node:zlib";
import { isFolder } from "../../../../client/tar/format.ts";
import { invariant } from "../../../base/invariant.ts";
import type { ArchivedFacts, ArchiveWriter } from "./archive-writer.ts";
import { zipName } from "./entry-names.ts";

const fieldEnd = 0xffffffff;
const countEnd = 0xffff;
const nameIsUtf8 = 0x0800;
const checksumFollows = 0x0008;
/** Of the format, by which zip64 came. */
const version = 45;
const unix = 3;
const regularFile = 0o100000;
const directory = 0o040000;
const dosDirectory = 0x10;
const methods = { stored: 0, deflated: 8 } as const;
const maxBlockBytes = 0xffff;
const blockHeaderBytes = 5;

interface Begun {
  readonly facts: ArchivedFacts;
  readonly start: number;
  readonly name: Buffer;
  readonly flags: number;
  readonly method: number;
  /** The size in the archive. */
  readonly packedBytes: number;
}

export class ZipWriter implements ArchiveWriter {
  /** What the list at the end has of each file: some hundred bytes. */
  readonly #list: Buffer[] = [];
  #at = 0;
  #file: Begun | undefined;
  #crc = 0;
  #passedBytes = 0;

  begin(facts: ArchivedFacts, whole?: Uint8Array): Buffer {
    const { sizeBytes, modifiedMs } = facts;
    const name = Buffer.from(zipName(facts.name));
    const isStreamed = whole === undefined;
    const flags = isStreamed ? nameIsUtf8 | checksumFollows : nameIsUtf8;
    const method = isStreamed ? methods.deflated : methods.stored;
    const packedBytes = sizeBytes + (isStreamed ? blockHeaderBytes * Math.ceil(sizeBytes / maxBlockBytes) : 0);
    this.#file = { facts, start: this.#at, name, flags, method, packedBytes };
    this.#crc = 0;
    this.#passedBytes = 0;
    const isLong = packedBytes >= fieldEnd;
    // Where this field is there, the sizes that follow the bytes have eight bytes each.
    const extra = Buffer.concat([timeField(modifiedMs), ...(isLong ? [longField(0, 0)] : [])]);
    const head = Buffer.alloc(30);
    head.writeUInt32LE(0x04034b50, 0);
    head.writeUInt16LE(version, 4);
    head.writeUInt16LE(flags, 6);
    head.writeUInt16LE(method, 8);
    head.writeUInt32LE(dosTime(modifiedMs), 10);
    if (whole !== undefined) {
      head.writeUInt32LE(crc32(whole), 14);
      head.writeUInt32LE(sizeBytes, 18);
      head.writeUInt32LE(sizeBytes, 22);
    } else if (isLong) head.fill(0xff, 18, 26);
    head.writeUInt16LE(name.length, 26);
    head.writeUInt16LE(extra.length, 28);
    return this.#counted(Buffer.concat([head, name, extra]));
  }

  pass(bytes: Uint8Array): readonly Uint8Array[] {
    invariant(this.#file !== undefined, () => "bytes of a file that was not begun");
    this.#crc = crc32(bytes, this.#crc);
    const { method, facts } = this.#file;
    const pieces = method === methods.stored ? [bytes] : [...inBlocks(bytes, this.#passedBytes, facts.sizeBytes)];
    this.#passedBytes += bytes.length;
    for (const { length } of pieces) this.#at += length;
    return pieces;
  }

  end(): Buffer {
    invariant(this.#file !== undefined, () => "the end of a file that was not begun");
    const { sizeBytes } = this.#file.facts;
    const { packedBytes } = this.#file;
    this.#list.push(this.#entryOf(this.#file));
    if ((this.#file.flags & checksumFollows) === 0) return Buffer.alloc(0);
    const isLong = packedBytes >= fieldEnd;
    const behind = Buffer.alloc(isLong ? 24 : 16);
    behind.writeUInt32LE(0x08074b50, 0);
    behind.writeUInt32LE(this.#crc, 4);
    if (isLong) {
      behind.writeBigUInt64LE(BigInt(packedBytes), 8);
      behind.writeBigUInt64LE(BigInt(sizeBytes), 16);
    } else {
      behind.writeUInt32LE(packedBytes, 8);
      behind.writeUInt32LE(sizeBytes, 12);
    }
    return this.#counted(behind);
  }

  *finish(): Generator<Buffer> {
    const start = this.#at;
    for (const entry of this.#list) yield this.#counted(entry);
    const [count, sizeBytes] = [this.#list.length, this.#at - start];
    const end = Buffer.alloc(22);
    if (count >= countEnd || start >= fieldEnd || sizeBytes >= fieldEnd) {
      const long = Buffer.alloc(76);
      long.writeUInt32LE(0x06064b50, 0);
      long.writeBigUInt64LE(44n, 4);
      long.writeUInt16LE(version, 12);
      long.writeUInt16LE(version, 14);
      for (const [at, value] of [count, count, sizeBytes, start].entries())
        long.writeBigUInt64LE(BigInt(value), 24 + 8 * at);
      long.writeUInt32LE(0x07064b50, 56);
      long.writeBigUInt64LE(BigInt(this.#at), 64);
      long.writeUInt32LE(1, 72);
      yield long;
    }
    end.writeUInt32LE(0x06054b50, 0);
    end.writeUInt16LE(Math.min(count, countEnd), 8);
    end.writeUInt16LE(Math.min(count, countEnd), 10);
    end.writeUInt32LE(Math.min(sizeBytes, fieldEnd), 12);
    end.writeUInt32LE(Math.min(start, fieldEnd), 16);
    yield end;
  }

  #entryOf({ facts, start, name, flags, method, packedBytes }: Begun): Buffer {
    const { sizeBytes, modifiedMs, mode } = facts;
    const isLong = packedBytes >= fieldEnd || start >= fieldEnd;
    const extra = Buffer.concat([timeField(modifiedMs), ...(isLong ? [longField(sizeBytes, packedBytes, start)] : [])]);
    const entry = Buffer.alloc(46);
    entry.writeUInt32LE(0x02014b50, 0);
    entry.writeUInt16LE((unix << 8) | version, 4);
    entry.writeUInt16LE(version, 6);
    entry.writeUInt16LE(flags, 8);
    entry.writeUInt16LE(method, 10);
    entry.writeUInt32LE(dosTime(modifiedMs), 12);
    entry.writeUInt32LE(this.#crc, 16);
    entry.writeUInt32LE(isLong ? fieldEnd : packedBytes, 20);
    entry.writeUInt32LE(isLong ? fieldEnd : sizeBytes, 24);
    entry.writeUInt16LE(name.length, 28);
    entry.writeUInt16LE(extra.length, 30);
    entry.writeUInt16LE(isFolder(facts) ? dosDirectory : 0, 38);
    entry.writeUInt16LE((isFolder(facts) ? directory : regularFile) | mode, 40);
    entry.writeUInt32LE(isLong ? fieldEnd : start, 42);
    return Buffer.concat([entry, name, extra]);
  }

  #counted(bytes: Buffer): Buffer {
    this.#at += bytes.length;
    return bytes;
  }
}

/** The bytes from `start` on of a file of `sizeBytes`, with a block header before each multiple of `maxBlockBytes`. */
function* inBlocks(bytes: Uint8Array, start: number, sizeBytes: number): Generator<Uint8Array> {
  for (let at = 0; at < bytes.length; ) {
    const inBlock = (start + at) % maxBlockBytes;
    if (inBlock === 0) yield blockHeader(sizeBytes - start - at);
    const piece = bytes.subarray(at, at + maxBlockBytes - inBlock);
    at += piece.length;
    yield piece;
  }
}

function blockHeader(leftBytes: number): Buffer {
  const length = Math.min(leftBytes, maxBlockBytes);
  const header = Buffer.alloc(blockHeaderBytes);
  header.writeUInt8(length === leftBytes ? 1 : 0, 0); // whether it is the last block
  header.writeUInt16LE(length, 1);
  header.writeUInt16LE(length ^ 0xffff, 3);
  return header;
}

/** The sizes and the place that do not fit into their own fields. */
function longField(...values: readonly number[]): Buffer {
  const field = Buffer.alloc(4 + 8 * values.length);
  field.writeUInt16LE(0x0001, 0);
  field.writeUInt16LE(8 * values.length, 2);
  for (const [at, value] of values.entries()) field.writeBigUInt64LE(BigInt(value), 4 + 8 * at);
  return field;
}

/** Seconds since 1970, as Info-ZIP has them: the time of DOS has no zone. */
function timeField(modifiedMs: number): Buffer {
  const field = Buffer.alloc(9);
  field.writeUInt16LE(0x5455, 0);
  field.writeUInt16LE(5, 2);
  field.writeUInt8(1, 4);
  field.writeInt32LE(Math.max(-(2 ** 31), Math.min(2 ** 31 - 1, Math.floor(modifiedMs / 1000))), 5);
  return field;
}

/** In UTC, from 1980 to 2107. */
function dosTime(modifiedMs: number): number {
  const time = new Date(Math.max(Date.UTC(1980), Math.min(Date.UTC(2107, 11, 31), modifiedMs)));
  const date = ((time.getUTCFullYear() - 1980) << 9) | ((time.getUTCMonth() + 1) << 5) | time.getUTCDate();
  const clock = (time.getUTCHours() << 11) | (time.getUTCMinutes() << 5) | (time.getUTCSeconds() >> 1);
  return ((date << 16) | clock) >>> 0;
}
