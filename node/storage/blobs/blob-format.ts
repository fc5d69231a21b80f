/**
 * The on-disk format of a blob: header, payload and one CRC-32 for each block. Encodes, decodes and checksums these
 * parts for all blob readers and writers.
 */

import type { Loan } from "../../base/buffer-pool.ts";
import { DepositoError } from "../../base/errors.ts";
import { type DigestScheme, sha256Scheme } from "../../base/hash/blob-digest.ts";
import { crc32 } from "../../base/hash/crc32.ts";
import { type BlobId, type Sha256, type WriteSequence, writeSequence } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { uuidSizeBytes, uuidText, writeUuid } from "../../catalog/codec/uuid-bytes.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";

/**
 * A blob has the same layout in a file of its own and as a record of a segment (`segment-format.ts`). Numbers are
 * big-endian.
 *
 *   0        128                         128 + size            128 + size + 4 × blocks
 *   ├ header ─┼ the payload, contiguous ─────┼ CRC-32 per block ─┤
 *
 *   header:  0  magic "deposito"           32  digest of the payload, 32 bytes
 *            8  format version, u32        64  size of the payload, u64
 *           12  block size (65,536), u32   72  staging sequence number, u64
 *           16  blob id, 16 bytes          80  CRC-32 of the CRC table, u32
 *                                          84  location: zeros in a file of its own; in a segment, the
 *                                              segment's salt, 8 bytes, and the record's offset, u64
 *                                         100  zeros
 *                                         124  CRC-32 of the preceding 124 bytes, u32
 *
 * The CRC of block i is seeded with the CRC of (blob id, i), so a misplaced block, of this blob or another, fails its
 * check. The location field does the same for whole records: a record is valid only at the position it was written for.
 * The header comes first so that a small blob takes one read. It is written last, when size and digest are known.
 *
 * The format version is 1. Version 2 is a linked blob, whose file has a list of extents instead of the payload
 * (`linked-format.ts`).
 */
export const headerBytes = 128;
/** The size of the block that one CRC covers. The last block of a blob may be shorter. */
export const blockBytes = 65_536;

const magic = Buffer.from("deposito", "latin1");
const magicStart = magic.readUInt32BE();
const formatVersion = 1;
const linkedVersion = 2;
/** The size of one extent entry in the file of a linked blob. */
export const extentBytes = 12;
/** The size of one entry of the CRC table. */
export const crcBytes = 4;

/** The number of blocks, and therefore of CRCs, in a blob of `sizeBytes`. */
export function blockCount(sizeBytes: number): number {
  return Math.ceil(sizeBytes / blockBytes);
}

/** The offset of the CRC of `block` in the file of a blob of `sizeBytes`. */
export function crcOffset(sizeBytes: number, block: number): number {
  return headerBytes + sizeBytes + crcBytes * block;
}

/** The file length of a blob of `sizeBytes`. */
export function fileBytes(sizeBytes: number): number {
  return crcOffset(sizeBytes, blockCount(sizeBytes));
}

/** The inverse of `fileBytes`. Returns 0 for a file that is too short to hold a payload. */
export function payloadBytes(fileLength: number): number {
  const afterHeader = fileLength - headerBytes;
  return Math.max(0, afterHeader - crcBytes * Math.ceil(afterHeader / (blockBytes + crcBytes)));
}

/**
 * The position that a record was written for: the first bytes of its segment's salt, and its offset in that segment.
 */
export interface RecordLocation {
  /** 8 bytes. */
  readonly salt: Uint8Array;
  readonly offset: number;
}

/** The location of a blob that has a file of its own. */
export const standaloneLocation: RecordLocation = { salt: Buffer.alloc(8), offset: 0 };

/** The decoded fields of a header. */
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

/** Whether the header at the start of `head` has the format version of a linked blob. Does not verify the header. */
export function isLinked(head: Buffer): boolean {
  return head.length >= headerBytes && head.readUInt32BE(8) === linkedVersion;
}

/** The offset of the extent list in the file of a linked blob of `sizeBytes`. */
export function extentsOffset(sizeBytes: number): number {
  return fileBytes(sizeBytes) - sizeBytes;
}

/** Writes a header over the first bytes of `into`. */
export function writeHeader(into: Buffer, { blob, tableCrc }: BlobHeader, { salt, offset }: RecordLocation): void {
  invariant(Number.isSafeInteger(blob.sizeBytes) && blob.sizeBytes >= 0, () => `invalid blob size ${blob.sizeBytes}`);
  magic.copy(into, 0);
  into.writeUInt32BE(formatVersion, 8);
  into.writeUInt32BE(blockBytes, 12);
  writeId(into, blob.blobId, 16);
  into.write(blob.sha256, 32, "hex");
  writeUInt64(into, blob.sizeBytes, 64);
  writeUInt64(into, blob.writeSequence, 72);
  into.writeUInt32BE(tableCrc, 80);
  into.set(salt, 84);
  writeUInt64(into, offset, 92);
  into.fill(0, 100, 124);
  into.writeUInt32BE(crc32(into.subarray(0, 124)), 124);
}

/**
 * Decodes and validates the header of `blobId`. `length` is the length of the whole file or record.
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
    throw damaged(`unknown format version ${header.readUInt32BE(8)}, block size ${header.readUInt32BE(12)}`);
  if (!matchesLocation(header, location)) throw damaged("its header was written for a different location");
  const found = parseHeader(header);
  if (found.blob.blobId !== blobId) throw damaged("its file holds another blob");
  const { sizeBytes } = found.blob;
  if (isLinked(header)) {
    const listBytes = length - extentsOffset(sizeBytes);
    if (listBytes <= 0 || listBytes % extentBytes !== 0) throw damaged("its list of extents is truncated");
  } else if (length !== fileBytes(sizeBytes)) {
    throw damaged(`its file has ${length} bytes instead of ${fileBytes(sizeBytes)}`);
  }
  return found;
}

/**
 * Decodes the header at the start of `bytes`. Returns undefined unless it is a valid version 1 header written for
 * `location`.
 */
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
  const numbers = { sizeBytes: readUInt64(header, 64), writeSequence: writeSequence(readUInt64(header, 72)) };
  return { blob: { blobId: readId(header, 16), sha256, ...numbers }, tableCrc: header.readUInt32BE(80) };
}

/** Computes the CRC seeds and the table CRC of one blob, which both depend on its id. */
export class BlockChecksums {
  readonly #idCrc: number;

  constructor(blobId: BlobId) {
    writeId(scratchId, blobId, 0);
    this.#idCrc = crc32(scratchId);
  }

  /** The initial CRC value for `block`. */
  seed(block: number): number {
    scratchNumber.writeUInt32BE(block);
    return crc32(scratchNumber, this.#idCrc);
  }

  /** The CRC of a whole table. */
  table(table: Uint8Array): number {
    return crc32(table, this.#idCrc);
  }
}

/** The CRC table of a blob, and the CRC of that table. */
export interface Checksums {
  readonly table: Buffer;
  readonly tableCrc: number;
}

/** Computes the checksums of a blob in memory. `BlockTable` computes the same checksums for a streamed blob. */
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

/** Writes a blob's whole record (header, payload, CRC table) at the start of `into`. Its length is `fileBytes`. */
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

/** Whether the CRC table of a whole record matches its header, and every block matches its CRC. */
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

/**
 * Whether the caller of a writer has hashed the bytes, and will pass their checksum to `commit`. The writer then skips
 * the digest. A caller in the same process may give its own table, to which it adds all bytes before it writes them. The
 * writer then skips the CRCs too. A caller that has not hashed them gives the digest's scheme, or false for SHA-256.
 */
export type CallerChecksum = boolean | BlockTable | DigestScheme;

/** The scheme by which a writer must hash the bytes. Undefined if its caller has hashed them. */
export function schemeToVerify(checksum: CallerChecksum): DigestScheme | undefined {
  if (checksum === true || checksum instanceof BlockTable) return undefined;
  return checksum === false ? sha256Scheme : checksum;
}

/** Builds the CRC table of a streamed blob. It takes 4 bytes per 64 KiB, so 640 KiB for a blob of 10 GiB. */
export class BlockTable {
  readonly #checksums: BlockChecksums;
  readonly #pages: Buffer[] = [];
  /** CRCs that have not been packed into a page yet. */
  #crcs: number[] = [];
  #block = 0;
  #crc: number;
  /** The number of bytes in the current block. */
  #filled = 0;

  constructor(blobId: BlobId) {
    this.#checksums = new BlockChecksums(blobId);
    this.#crc = this.#checksums.seed(0);
  }

  /** Adds the next bytes of the payload. */
  add(bytes: Uint8Array): void {
    for (let from = 0; from < bytes.length;) {
      const part = bytes.subarray(from, from + blockBytes - this.#filled);
      this.#crc = crc32(part, this.#crc);
      this.#filled += part.length;
      from += part.length;
      if (this.#filled === blockBytes) this.#endBlock();
    }
  }

  /**
   * Like `add`, for a verified block of another blob. If the block is full and aligned in this blob too, its new CRC is
   * derived from the old one without reading the bytes.
   */
  addBlock({ bytes, seed, crc }: VerifiedBlock): void {
    if (this.isAligned && bytes.length === blockBytes) this.#addCrc(seed, crc);
    else this.add(bytes);
  }

  /** Adds the first blocks of blob `from` by their stored `crcs` alone. They must be full, and this table aligned. */
  addCrcs(from: BlobId, crcs: Buffer): void {
    invariant(this.isAligned, () => `the CRCs of blob ${from} were added inside a block`);
    const source = new BlockChecksums(from);
    for (let at = 0; at < crcs.length; at += crcBytes) this.#addCrc(source.seed(at / crcBytes), crcs.readUInt32BE(at));
  }

  /** Whether the next byte starts a block. */
  get isAligned(): boolean {
    return this.#filled === 0;
  }

  /** Returns the table and its CRC. Nothing may be added afterwards. */
  finish(): Checksums {
    if (this.#filled > 0) this.#endBlock();
    this.#endPage();
    const table = Buffer.concat(this.#pages);
    return { table, tableCrc: this.#checksums.table(table) };
  }

  #addCrc(seed: number, crc: number): void {
    this.#crc = (crc ^ effectOfSeed(seed ^ this.#crc)) >>> 0;
    this.#endBlock();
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

/** A block that passed verification: its CRC, seeded with `seed`, is `crc`. */
export interface VerifiedBlock {
  readonly bytes: Uint8Array;
  readonly seed: number;
  readonly crc: number;
}

let effectsOfSeedBits: readonly number[] | undefined;

/**
 * Returns the bits that flip in the CRC of a full block when the bits `flipped` flip in its seed. A CRC is linear, so
 * the result does not depend on the block's content.
 */
function effectOfSeed(flipped: number): number {
  if (effectsOfSeedBits === undefined) {
    const zeros = Buffer.alloc(blockBytes);
    effectsOfSeedBits = Array.from({ length: 32 }, (_, bit) => crc32(zeros, 2 ** bit) ^ crc32(zeros, 0));
  }
  return effectsOfSeedBits.reduce((sum, effect, bit) => ((flipped >>> bit) & 1 ? sum ^ effect : sum), 0);
}

/**
 * Converts the CRC table of blob `from` into the checksums that the same bytes have as blob `to`. The seeds of the two
 * blobs differ by the same bits in every block, so the CRCs of all full blocks do too.
 */
export function reseed(source: Buffer, sizeBytes: number, from: BlobId, to: BlobId): Checksums {
  const checksums = new BlockChecksums(to);
  const flipped = (new BlockChecksums(from).seed(0) ^ checksums.seed(0)) >>> 0;
  const zeros = Buffer.alloc(sizeBytes % blockBytes || blockBytes);
  const [inFull, inLast] = [effectOfSeed(flipped), crc32(zeros, flipped) ^ crc32(zeros, 0)];
  const table = Buffer.allocUnsafe(source.length);
  for (let at = 0; at < table.length; at += crcBytes)
    table.writeInt32BE(source.readInt32BE(at) ^ (at + crcBytes < table.length ? inFull : inLast), at);
  return { table, tableCrc: checksums.table(table) };
}

/** The size of a blob id in binary form. */
export const idBytes = uuidSizeBytes;

/** Scratch buffers. Their content is valid only within the call that writes it. */
const scratchId = Buffer.alloc(idBytes);
const scratchNumber = Buffer.alloc(4);

/** Writes a blob id as 16 bytes. */
export function writeId(into: Buffer, blobId: BlobId, at: number): void {
  writeUuid(into, at, blobId);
}

/** The inverse of `writeId`. */
export function readId(from: Buffer, at: number): BlobId {
  return uuidText(from, at) as BlobId;
}

/** Writes a number of up to 2^53 as a u64. Avoids `BigInt`, which is ten times slower. */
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
  readonly writeSequence: WriteSequence;
}

/** The unverified source that a `VerifyingReader` reads from: an open file, or a record in memory. */
export interface BlobContent {
  readonly header: BlobHeader;
  /**
   * Returns exactly `length` bytes of the file or record, or fails with `blob-damaged`. Reads from disk use the buffer
   * `into`.
   */
  readonly bytes: (position: number, length: number, into?: Buffer) => Promise<Buffer> | Buffer;
  /** The buffer that holds the whole record, if it is from the pool. The reader ends the loan. */
  readonly loan?: Loan | undefined;
  /** Called once. `bytes` is not called afterwards. */
  readonly close: () => void;
  /** Called once when a read fails. */
  readonly onFailure: (error: DepositoError) => void;
}
