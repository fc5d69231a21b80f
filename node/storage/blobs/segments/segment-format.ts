/**
 * The on-disk format of a segment, an append-only file that holds many small blobs. Encodes and decodes the segment
 * header, and recognizes the records that follow it.
 */

import { crc32 } from "node:zlib";
import { invariant } from "../../../base/invariant.ts";
import {
  type BlobHeader,
  fileBytes,
  findHeader,
  headerBytes,
  idBytes,
  isIntact,
  type RecordLocation,
  readUInt64,
  writeUInt64,
} from "../blob-format.ts";

/**
 * Numbers are big-endian. Every record starts at a multiple of 32 bytes.
 *
 *   0       512      1024
 *   ├ header ┼ header ┼ record ┼ record ┼ … ┼ preallocated zeros ┼ footer, once sealed (`segment-footer.ts`) ┤
 *
 *   header: stored twice, and the footer repeats the salt bytes that records use, so one bad sector cannot lose all records
 *            0  magic "depo-seg"               16  number of the segment, u64
 *            8  format version, u32            24  salt, 16 random bytes
 *           12  zeros                          40  CRC-32 of the preceding 40 bytes, u32
 *
 *   record: a complete blob as in `blob-format.ts`, whose location field is this segment's salt and the record's offset
 *
 * Earlier releases also wrote removal records. Readers skip them, because the index tracks removals
 * (`segment-index.ts`):
 *
 *            0  magic "removals"               16  location, 16 bytes   32 + 16 × count  CRC-32 of all preceding bytes, u32
 *            8  count, u32                     32  ids, 16 bytes each
 *
 * Clients do not know the salt, so a payload that imitates or contains a record never has a valid location field. A
 * record that the disk wrote to the wrong position is rejected for the same reason.
 */
export const firstRecordAt = 1024;
const secondHeaderAt = 512;

const magic = Buffer.from("depo-seg", "latin1");
const formatVersion = 1;
const saltBytes = 16;
const segmentHeaderBytes = 44;
const alignment = 32;

const removalMagic = Buffer.from("removals", "latin1");
const removalMagicStart = removalMagic.readUInt32BE();
const idsAt = 32;
/** The maximum number of ids in one removal record. */
const maxRemovals = 4096;

/** Rounds `bytes` up to the record alignment. */
export function aligned(bytes: number): number {
  return Math.ceil(bytes / alignment) * alignment;
}

/** The space that a blob of `sizeBytes` takes in a segment, including padding. */
export function blobRecordBytes(sizeBytes: number): number {
  return aligned(fileBytes(sizeBytes));
}

/** Encodes everything before the first record of a segment. `salt` must have 16 bytes. */
export function encodeSegmentHeader(number: number, salt: Uint8Array): Buffer {
  invariant(salt.length === saltBytes, () => `expected a salt of ${saltBytes} bytes, found ${salt.length}`);
  const header = Buffer.alloc(firstRecordAt);
  magic.copy(header, 0);
  header.writeUInt32BE(formatVersion, 8);
  writeUInt64(header, number, 16);
  header.set(salt, 24);
  header.writeUInt32BE(crc32(header.subarray(0, 40)), 40);
  header.copy(header, secondHeaderAt, 0, segmentHeaderBytes);
  return header;
}

/** Returns the segment's number and salt, or undefined if both copies of the header are damaged. */
export function decodeSegmentHeader(head: Buffer): { readonly number: number; readonly salt: Uint8Array } | undefined {
  for (const at of [0, secondHeaderAt]) {
    const header = head.subarray(at, at + segmentHeaderBytes);
    if (header.length < segmentHeaderBytes || header.readUInt32BE(40) !== crc32(header.subarray(0, 40))) continue;
    const matches = magic.equals(header.subarray(0, 8)) && header.readUInt32BE(8) === formatVersion;
    if (matches) return { number: readUInt64(header, 16), salt: Buffer.from(header.subarray(24, 24 + saltBytes)) };
  }
  return undefined;
}

/** The location field of a record at `offset` in the segment with this salt. */
export function recordLocation(salt: Uint8Array, offset: number): RecordLocation {
  return { salt: salt.subarray(0, 8), offset };
}

/** A record that `findRecord` recognized. */
export type FoundRecord =
  | { readonly type: "blob"; readonly header: BlobHeader; readonly lengthBytes: number; readonly isIntact: boolean }
  | { readonly type: "removals"; readonly lengthBytes: number }
  /** The record extends beyond the given bytes. */
  | { readonly type: "cut-off"; readonly lengthBytes: number };

/**
 * Parses the record at the start of `bytes`, which were read at `location`. Returns undefined if no recognizable record
 * starts there.
 */
export function findRecord(bytes: Buffer, location: RecordLocation): FoundRecord | undefined {
  const header = findHeader(bytes, location);
  if (header !== undefined) {
    const lengthBytes = blobRecordBytes(header.blob.sizeBytes);
    if (bytes.length < lengthBytes) return { type: "cut-off", lengthBytes };
    return { type: "blob", header, lengthBytes, isIntact: isIntact(bytes, header) };
  }
  return findRemovals(bytes, location);
}

/** The number of bytes that `findRecord` needs to recognize the start of a record. */
export const minRecordPrefixBytes = headerBytes;

function findRemovals(bytes: Buffer, { salt, offset }: RecordLocation): FoundRecord | undefined {
  if (bytes.length < idsAt || bytes.readUInt32BE(0) !== removalMagicStart) return undefined;
  if (!removalMagic.equals(bytes.subarray(0, 8)) || readUInt64(bytes, 24) !== offset) return undefined;
  const count = bytes.readUInt32BE(8);
  if (count > maxRemovals || !bytes.subarray(16, 24).equals(salt)) return undefined;
  const end = idsAt + idBytes * count;
  const lengthBytes = aligned(end + 4);
  if (bytes.length < lengthBytes) return { type: "cut-off", lengthBytes };
  return bytes.readUInt32BE(end) === crc32(bytes.subarray(0, end)) ? { type: "removals", lengthBytes } : undefined;
}

/** Bytes read from a segment. The salt is undefined if the segment's header is damaged. */
export interface SegmentBytes {
  readonly bytes: Buffer;
  readonly salt: Uint8Array | undefined;
  /** Whether unreadable pages were replaced with zeros. */
  readonly hasGaps?: boolean;
}
