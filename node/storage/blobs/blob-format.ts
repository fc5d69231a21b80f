import { DepositoError } from "../../base/errors.ts";
import { crc32 } from "../../base/hash/crc32.ts";
import { type BlobId, type Sha256, type Staged, staged } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { uuidSizeBytes, uuidText, writeUuid } from "../../catalog/codec/uuid-bytes.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";

/**
 * One blob, in a file of its own or as one record of a segment (`segment-format.ts`). Numbers are big-endian.
 *
 *   0        128                         128 + size            128 + size + 4 × blocks
 *   ├ header ─┼ the plain bytes, contiguous ─┼ CRC-32 per block ─┤
 *
 *   header:  0  magic "deposito"           32  sha256 of the plain bytes, 32 bytes
 *            8  format version, u32        64  size of the plain bytes, u64
 *           12  block size (65,536), u32   72  staged, u64
 *           16  blob id, 16 bytes          80  CRC-32 of the CRC table, u32
 *                                          84  spot: zeros in a file of its own; in a segment its
 *                                              salt, 8 bytes, and where the record begins, u64
 *                                         100  zeros
 *                                         124  CRC-32 of the 124 bytes before, u32
 *
 * The CRC of block i starts from the CRC of (blob id, i): right bytes in the wrong place, of this blob or another, do not
 * match. The header stands first so that a small blob is one read, and is written last, when size and digest are known. The
 * spot does for whole records what the CRCs do for blocks: one that lies elsewhere than it was written to is none.
 *
 * The format version is 1. A file of version 2 has no plain bytes, and says where they lie instead (`linked-format.ts`).
 */
export const headerBytes = 128;
/** What one CRC covers; the last block of a blob may be shorter. */
export const blockBytes = 65_536;

const magic = Buffer.from("deposito", "latin1");
const magicStart = magic.readUInt32BE();
const formatVersion = 1;
const linkedVersion = 2;
/** What one extent takes in the file of a linked blob. */
export const extentBytes = 12;
/** What one entry of the CRC table takes. */
export const crcBytes = 4;

/** How many CRCs a blob of `sizeBytes` has. */
export function blockCount(sizeBytes: number): number {
  return Math.ceil(sizeBytes / blockBytes);
}

/** Where the CRC of `block` stands in the file of a blob of `sizeBytes`. */
export function crcOffset(sizeBytes: number, block: number): number {
  return headerBytes + sizeBytes + crcBytes * block;
}

/** How long the file of a blob of `sizeBytes` is. */
export function fileBytes(sizeBytes: number): number {
  return crcOffset(sizeBytes, blockCount(sizeBytes));
}

/** The inverse of `fileBytes`; 0 for a length no blob has. */
export function payloadBytes(fileLength: number): number {
  const afterHeader = fileLength - headerBytes;
  return Math.max(0, afterHeader - crcBytes * Math.ceil(afterHeader / (blockBytes + crcBytes)));
}

/** Where a header stands: the first bytes of its segment's salt, and its offset there. */
export interface RecordLocation {
  /** 8 bytes. */
  readonly salt: Uint8Array;
  readonly offset: number;
}

/** The spot of a blob in a file of its own. */
export const standaloneLocation: RecordLocation = { salt: Buffer.alloc(8), offset: 0 };

/** What a header says. */
export interface BlobHeader {
  readonly blob: StoredBlob;
  readonly tableCrc: number;
}

export function encodeHeader(header: BlobHeader): Buffer {
  const into = Buffer.alloc(headerBytes);
  writeHeader(into, header, standaloneLocation);
  return into;
}

export function encodeLinkedHeader(header: BlobHeader): Buffer {
  const into = encodeHeader(header);
  into.writeUInt32BE(linkedVersion, 8);
  into.writeUInt32BE(crc32(into.subarray(0, 124)), 124);
  return into;
}

/** Whether a file that begins so claims to be that of a linked blob. */
export function isLinked(head: Buffer): boolean {
  return head.length >= headerBytes && head.readUInt32BE(8) === linkedVersion;
}

/** Where the extents begin in the file of a linked blob of `sizeBytes`. */
export function extentsOffset(sizeBytes: number): number {
  return fileBytes(sizeBytes) - sizeBytes;
}

/** Writes a header over the first bytes of `into`. */
export function writeHeader(into: Buffer, { blob, tableCrc }: BlobHeader, { salt, offset }: RecordLocation): void {
  invariant(Number.isSafeInteger(blob.sizeBytes) && blob.sizeBytes >= 0, () => `blob size ${blob.sizeBytes}`);
  magic.copy(into, 0);
  into.writeUInt32BE(formatVersion, 8);
  into.writeUInt32BE(blockBytes, 12);
  writeId(into, blob.blobId, 16);
  into.write(blob.sha256, 32, "hex");
  writeUInt64(into, blob.sizeBytes, 64);
  writeUInt64(into, blob.staged, 72);
  into.writeUInt32BE(tableCrc, 80);
  into.set(salt, 84);
  writeUInt64(into, offset, 92);
  into.fill(0, 100, 124);
  into.writeUInt32BE(crc32(into.subarray(0, 124)), 124);
}

/**
 * Reads the header of `blobId` out of a file, or record, of `length` bytes.
 * @throws {DepositoError} `blob-damaged`
 */
export function decodeHeader(
  header: Buffer,
  blobId: BlobId,
  length: number,
  location = standaloneLocation,
): BlobHeader {
  const damaged = (reason: string) => new DepositoError("blob-damaged", `blob ${blobId}: ${reason}`);
  if (header.length < headerBytes) throw damaged(`its file has only ${length} bytes`);
  if (header.readUInt32BE(124) !== crc32(header.subarray(0, 124))) throw damaged("the header's checksum is wrong");
  if (!header.subarray(0, 8).equals(magic)) throw damaged("its file is not a blob");
  if ((header.readUInt32BE(8) !== formatVersion && !isLinked(header)) || header.readUInt32BE(12) !== blockBytes)
    throw damaged(`unknown format version ${header.readUInt32BE(8)}, blocks of ${header.readUInt32BE(12)}`);
  if (!matchesLocation(header, location)) throw damaged("it was written for another place");
  const found = parseHeader(header);
  if (found.blob.blobId !== blobId) throw damaged("its file holds another blob");
  const { sizeBytes } = found.blob;
  if (isLinked(header)) {
    const listBytes = length - extentsOffset(sizeBytes);
    if (listBytes <= 0 || listBytes % extentBytes !== 0) throw damaged("its list of extents is cut off");
  } else if (length !== fileBytes(sizeBytes)) {
    throw damaged(`its file has ${length} bytes instead of ${fileBytes(sizeBytes)}`);
  }
  return found;
}

/** The header that stands at `location` over the first bytes of `bytes`; undefined when none does. */
export function findHeader(bytes: Buffer, location: RecordLocation): BlobHeader | undefined {
  if (bytes.length < headerBytes || bytes.readUInt32BE(0) !== magicStart || !magic.equals(bytes.subarray(0, 8))) return;
  if (bytes.readUInt32BE(124) !== crc32(bytes.subarray(0, 124)) || !matchesLocation(bytes, location)) return;
  if (bytes.readUInt32BE(8) !== formatVersion || bytes.readUInt32BE(12) !== blockBytes) return;
  return parseHeader(bytes);
}

function matchesLocation(header: Buffer, { salt, offset }: RecordLocation): boolean {
  return header.subarray(84, 92).equals(salt) && readUInt64(header, 92) === offset;
}

function parseHeader(header: Buffer): BlobHeader {
  const sha256 = header.toString("hex", 32, 64) as Sha256; // 32 bytes are always 64 hexadecimal digits
  const numbers = { sizeBytes: readUInt64(header, 64), staged: staged(readUInt64(header, 72)) };
  return { blob: { blobId: readId(header, 16), sha256, ...numbers }, tableCrc: header.readUInt32BE(80) };
}

/** Computes what each block's CRC must be. */
export class BlockChecksums {
  readonly #idCrc: number;

  constructor(blobId: BlobId) {
    writeId(scratchId, blobId, 0);
    this.#idCrc = crc32(scratchId);
  }

  /** The CRC that `block` starts from. */
  seed(block: number): number {
    scratchNumber.writeUInt32BE(block);
    return crc32(scratchNumber, this.#idCrc);
  }

  /** The CRC of a whole table. */
  table(table: Uint8Array): number {
    return crc32(table, this.#idCrc);
  }
}

/** The CRC table of a blob, and its own CRC. */
export interface Checksums {
  readonly table: Buffer;
  readonly tableCrc: number;
}

/** Those of a blob that is in memory; `BlockTable` makes the same of one that passes. */
export function checksumsOf(blobId: BlobId, bytes: Uint8Array): Checksums {
  const checksums = new BlockChecksums(blobId);
  const table = Buffer.allocUnsafe(crcBytes * blockCount(bytes.length));
  for (let at = 0, block = 0; at < table.length; at += crcBytes, block += 1) {
    const from = block * blockBytes;
    const part = bytes.length <= blockBytes ? bytes : bytes.subarray(from, from + blockBytes);
    table.writeUInt32BE(crc32(part, checksums.seed(block)), at);
  }
  return { table, tableCrc: checksums.table(table) };
}

/**
 * Writes the whole record of a blob over the first bytes of `into`: header, bytes, table. `fileBytes` says how many they are.
 */
export function writeRecord(
  into: Buffer,
  blob: StoredBlob,
  bytes: Uint8Array,
  location: RecordLocation,
  { table, tableCrc } = checksumsOf(blob.blobId, bytes),
): void {
  into.set(bytes, headerBytes);
  into.set(table, crcOffset(blob.sizeBytes, 0));
  writeHeader(into, { blob, tableCrc }, location);
}

/** Whether table and blocks of a whole record match its header. */
export function isIntact(record: Buffer, { blob, tableCrc }: BlobHeader): boolean {
  const checksums = new BlockChecksums(blob.blobId);
  const { sizeBytes } = blob;
  const tableStart = crcOffset(sizeBytes, 0);
  if (checksums.table(record.subarray(tableStart, fileBytes(sizeBytes))) !== tableCrc) return false;
  for (let block = 0; block < blockCount(sizeBytes); block += 1) {
    const from = headerBytes + block * blockBytes;
    const bytes = record.subarray(from, Math.min(from + blockBytes, tableStart));
    if (crc32(bytes, checksums.seed(block)) !== record.readUInt32BE(tableStart + block * crcBytes)) return false;
  }
  return true;
}

/** The CRC table of a blob that is being written: 4 bytes for each 64 KiB, so 640 KiB for a blob of 10 GiB. */
export class BlockTable {
  readonly #checksums: BlockChecksums;
  readonly #pages: Buffer[] = [];
  /** CRCs that fill no page yet. */
  #crcs: number[] = [];
  #block = 0;
  #crc: number;
  /** Bytes of the block being filled. */
  #filled = 0;

  constructor(blobId: BlobId) {
    this.#checksums = new BlockChecksums(blobId);
    this.#crc = this.#checksums.seed(0);
  }

  /** Takes the next plain bytes. */
  add(bytes: Uint8Array): void {
    for (let from = 0; from < bytes.length; ) {
      const part = bytes.subarray(from, from + blockBytes - this.#filled);
      this.#crc = crc32(part, this.#crc);
      this.#filled += part.length;
      from += part.length;
      if (this.#filled === blockBytes) this.#endBlock();
    }
  }

  /** Like `add`, for a block of another blob. Where it is a whole block here too, its CRC is derived without reading it. */
  addBlock({ bytes, seed, crc }: VerifiedBlock): void {
    if (this.#filled > 0 || bytes.length !== blockBytes) return this.add(bytes);
    this.#crc = (crc ^ effectOfSeed(seed ^ this.#crc)) >>> 0;
    this.#endBlock();
  }

  /** The table and its CRC; nothing may be added afterwards. */
  finish(): Checksums {
    if (this.#filled > 0) this.#endBlock();
    this.#endPage();
    const table = Buffer.concat(this.#pages);
    return { table, tableCrc: this.#checksums.table(table) };
  }

  #endBlock(): void {
    this.#crcs.push(this.#crc);
    if (this.#crcs.length === crcsPerPage) this.#endPage();
    this.#block += 1;
    this.#filled = 0;
    this.#crc = this.#checksums.seed(this.#block);
  }

  #endPage(): void {
    const page = Buffer.allocUnsafe(this.#crcs.length * crcBytes);
    for (const [at, crc] of this.#crcs.entries()) page.writeUInt32BE(crc, at * crcBytes);
    this.#pages.push(page);
    this.#crcs = [];
  }
}

const crcsPerPage = 4096;

/** Bytes whose CRC, started from `seed`, was found to be `crc`. */
export interface VerifiedBlock {
  readonly bytes: Uint8Array;
  readonly seed: number;
  readonly crc: number;
}

let effectsOfSeedBits: readonly number[] | undefined;

/** A CRC is linear: flipping these bits of the seed flips the same bits in the CRC of a whole block, whatever its bytes are. */
function effectOfSeed(flipped: number): number {
  if (effectsOfSeedBits === undefined) {
    const zeros = Buffer.alloc(blockBytes);
    effectsOfSeedBits = Array.from({ length: 32 }, (_, bit) => crc32(zeros, 2 ** bit) ^ crc32(zeros, 0));
  }
  return effectsOfSeedBits.reduce((sum, effect, bit) => ((flipped >>> bit) & 1 ? sum ^ effect : sum), 0);
}

/** What an id takes as bytes. */
export const idBytes = uuidSizeBytes;

/** For what is gone when the call that wrote it ends. */
const scratchId = Buffer.alloc(idBytes);
const scratchNumber = Buffer.alloc(4);

/** Writes an id over 16 bytes. */
export function writeId(into: Buffer, blobId: BlobId, at: number): void {
  writeUuid(into, at, blobId);
}

/** The inverse of `writeId`. */
export function readId(from: Buffer, at: number): BlobId {
  return uuidText(from, at) as BlobId;
}

/** Numbers up to 2^53; `BigInt` costs ten times as much. */
export function writeUInt64(into: Buffer, value: number, at: number): void {
  into.writeUInt32BE(Math.floor(value / 2 ** 32), at);
  into.writeUInt32BE(value % 2 ** 32, at + 4);
}

/** The inverse of `writeUInt64`. */
export function readUInt64(from: Buffer, at: number): number {
  return from.readUInt32BE(at) * 2 ** 32 + from.readUInt32BE(at + 4);
}

/** A blob on this node's disk. */
export interface StoredBlob extends BlobInfo {
  readonly staged: Staged;
}

/** What a reader reads: a file, or a record of a segment that is in memory. */
export interface BlobContent {
  readonly header: BlobHeader;
  /** Bytes of the file or record, all of them or `blob-damaged`; read `into` that buffer, if they are not in memory. */
  readonly bytes: (position: number, length: number, into?: Buffer) => Promise<Buffer> | Buffer;
  /** Called once; no bytes are asked for afterwards. */
  readonly close: () => void;
  /** Told once of a read that failed. */
  readonly onFailure: (error: DepositoError) => void;
}
