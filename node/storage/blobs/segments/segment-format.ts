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
 * Many small blobs in one file. Numbers are big-endian; every record begins at a multiple of 32 bytes.
 *
 *   0       512      1024
 *   ├ header ┼ header ┼ record ┼ record ┼ … ┼ zeros, written ahead ┼ contents, once it is sealed (`segment-footer.ts`) ┤
 *
 *   header, twice, and what of its salt the records have again in the contents, so that no one sector is what all of them hang on:
 *            0  magic "depo-seg"               16  number of the segment, u64
 *            8  format version, u32            24  salt, 16 random bytes
 *           12  zeros                          40  CRC-32 of the 40 bytes before, u32
 *
 *   record: a whole file of `blob-format.ts`, whose spot is this segment's salt and its own offset
 *
 * Earlier releases noted among them which blobs were removed. That is passed over; the index says it (`segment-index.ts`):
 *
 *            0  magic "removals"               16  spot, 16 bytes       32 + 16 × count  CRC-32 of all before, u32
 *            8  count, u32                     32  ids, 16 bytes each
 *
 * The salt is not known outside, so the bytes of a depositor, though they are those of a record, never stand where that
 * record was written to; and what a disk wrote to the wrong place is none either.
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
/** So many ids at most are in one record of removals. */
const maxRemovals = 4096;

/** What a record that takes `bytes` takes with what it is filled up with. */
export function aligned(bytes: number): number {
  return Math.ceil(bytes / alignment) * alignment;
}

/** What the record of a blob of `sizeBytes` takes in a segment. */
export function blobRecordBytes(sizeBytes: number): number {
  return aligned(fileBytes(sizeBytes));
}

/** What a segment begins with: all up to its first record. `salt` has 16 bytes. */
export function encodeSegmentHeader(number: number, salt: Uint8Array): Buffer {
  invariant(salt.length === saltBytes, () => `a salt of ${salt.length} bytes`);
  const header = Buffer.alloc(firstRecordAt);
  magic.copy(header, 0);
  header.writeUInt32BE(formatVersion, 8);
  writeUInt64(header, number, 16);
  header.set(salt, 24);
  header.writeUInt32BE(crc32(header.subarray(0, 40)), 40);
  header.copy(header, secondHeaderAt, 0, segmentHeaderBytes);
  return header;
}

/** The number and the salt that the beginning of a segment tells; undefined when both headers are damaged. */
export function decodeSegmentHeader(head: Buffer): { readonly number: number; readonly salt: Uint8Array } | undefined {
  for (const at of [0, secondHeaderAt]) {
    const header = head.subarray(at, at + segmentHeaderBytes);
    if (header.length < segmentHeaderBytes || header.readUInt32BE(40) !== crc32(header.subarray(0, 40))) continue;
    const matches = magic.equals(header.subarray(0, 8)) && header.readUInt32BE(8) === formatVersion;
    if (matches) return { number: readUInt64(header, 16), salt: Buffer.from(header.subarray(24, 24 + saltBytes)) };
  }
  return undefined;
}

/** What stands at `offset` of a segment with this salt. */
export function recordLocation(salt: Uint8Array, offset: number): RecordLocation {
  return { salt: salt.subarray(0, 8), offset };
}

/** What stands somewhere in a segment. */
export type FoundRecord =
  | { readonly type: "blob"; readonly header: BlobHeader; readonly lengthBytes: number; readonly isIntact: boolean }
  | { readonly type: "removals"; readonly lengthBytes: number }
  /** Its end is not in the bytes that were given. */
  | { readonly type: "cut-off"; readonly lengthBytes: number };

/** The record that begins with `bytes`, which stand at `location`; undefined: none, or none that can be read any more. */
export function findRecord(bytes: Buffer, location: RecordLocation): FoundRecord | undefined {
  const header = findHeader(bytes, location);
  if (header !== undefined) {
    const lengthBytes = blobRecordBytes(header.blob.sizeBytes);
    if (bytes.length < lengthBytes) return { type: "cut-off", lengthBytes };
    return { type: "blob", header, lengthBytes, isIntact: isIntact(bytes, header) };
  }
  return findRemovals(bytes, location);
}

/** Fewer bytes than these cannot tell whether a record begins with them. */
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

/** Bytes of a segment; the salt is undefined when the segment's header is damaged. */
export interface SegmentBytes {
  readonly bytes: Buffer;
  readonly salt: Uint8Array | undefined;
  /** Whether there are zeros in the place of what the disk did not show. */
  readonly hasGaps?: boolean;
}
