// Parses segments independently of the blob store, so that tests can check the store. Damaged blobs are listed too.
// node/storage/blobs/segments/segment-format.ts and format.ts document the layout.

import { basename } from "node:path";
import { crc32 } from "node:zlib";
import { headerBytes, isIntact } from "./encoded-replica.ts";

const firstRecordAt = 1024;
const alignment = 32;
/** The offsets of the salt in a segment's two headers. */
const saltsAt = [24, 512 + 24];
const zeroPage = Buffer.alloc(4096);

interface BlobRecord {
  readonly type: "blob";
  readonly blobId: string;
  readonly offsetBytes: number;
  readonly lengthBytes: number;
}

/** A record in a segment. Only earlier releases wrote removal records. */
type SegmentRecord = BlobRecord | { readonly type: "removals"; readonly blobIds: readonly string[] };

/** Every record of a segment, in order. Skips records that are damaged beyond recognition. */
function recordsIn(segment: Buffer): readonly SegmentRecord[] {
  const records: SegmentRecord[] = [];
  for (let at = firstRecordAt; at + alignment <= segment.length;) {
    if (segment.subarray(at, at + zeroPage.length).equals(zeroPage)) {
      at += zeroPage.length;
      continue;
    }
    const record = recordAt(segment, at);
    if (record !== undefined) records.push(record);
    at += Math.ceil((record === undefined ? alignment : knownLengthOf(segment, at, record)) / alignment) * alignment;
  }
  return records;
}

/** The last record of a blob in a segment. */
export function lastRecordOf(segment: Buffer, blobId: string): BlobRecord | undefined {
  if (!segment.includes(bytesOfId(blobId))) return undefined;
  return recordsIn(segment).findLast((record) => record.type === "blob" && record.blobId === blobId) as
    | BlobRecord
    | undefined;
}

/** A removed blob: its records up to and including this position are void. */
export interface RemovedBlob {
  readonly blobId: string;
  readonly segment: number;
  readonly offsetBytes: number;
}

/** The removal in a row of the segment index; undefined for any other row. */
export function removedIn(key: Uint8Array, value: Uint8Array | undefined): RemovedBlob | undefined {
  if (key.length !== 17 || value?.length !== 20) return undefined;
  const numbers = Buffer.from(value);
  return {
    blobId: idAt(Buffer.from(key), 1),
    segment: Number(numbers.readBigUInt64BE(0)),
    offsetBytes: Number(numbers.readBigUInt64BE(8)),
  };
}

/** Whether the removal covers this record of the blob. */
export function isRemoved(
  { path, offsetBytes }: Pick<SmallBlobOnDisk, "path" | "offsetBytes">,
  removed: RemovedBlob | undefined,
): boolean {
  if (removed === undefined) return false;
  const segment = Number(basename(path));
  return segment === removed.segment ? offsetBytes <= removed.offsetBytes : segment < removed.segment;
}

/** A blob's key in the segment index. */
export function indexKeyOf(blobId: string): Buffer {
  return Buffer.concat([Buffer.from("b"), bytesOfId(blobId)]);
}

/** Whether a segment holds an intact copy of the blob. */
export function holdsIntact(segment: Buffer, blobId: string): boolean {
  if (!segment.includes(bytesOfId(blobId))) return false;
  return recordsIn(segment).some((record) => {
    if (record.type !== "blob" || record.blobId !== blobId) return false;
    return isIntact(segment.subarray(record.offsetBytes, record.offsetBytes + record.lengthBytes));
  });
}

/** The location of a blob in a node's segments. */
export interface SmallBlobOnDisk {
  readonly path: string;
  readonly offsetBytes: number;
  /** Includes the header, the content and the checksum table. */
  readonly lengthBytes: number;
}

/**
 * The blobs in the segments by id, including those that the index marks as removed. `segments` must be sorted by name.
 */
export function blobsIn(
  segments: Iterable<{ readonly path: string; readonly bytes: Buffer }>,
): ReadonlyMap<string, SmallBlobOnDisk> {
  const blobs = new Map<string, SmallBlobOnDisk>();
  for (const { path, bytes } of segments)
    for (const record of recordsIn(bytes)) {
      if (record.type === "removals") for (const blobId of record.blobIds) blobs.delete(blobId);
      else blobs.set(record.blobId, { path, offsetBytes: record.offsetBytes, lengthBytes: record.lengthBytes });
    }
  return blobs;
}

function recordAt(segment: Buffer, at: number): SegmentRecord | undefined {
  const magic = segment.toString("latin1", at, at + 8);
  if (magic === "removals" && isWrittenAt(segment, at, 16)) {
    const count = segment.readUInt32BE(at + 8);
    const blobIds = Array.from({ length: count }, (_, each) => idAt(segment, at + 32 + 16 * each));
    return { type: "removals", blobIds };
  }
  if (magic !== "deposito" || at + headerBytes > segment.length || !isWrittenAt(segment, at, 84)) return undefined;
  const sizeBytes = Number(segment.readBigUInt64BE(at + 64));
  const lengthBytes = headerBytes + sizeBytes + 4 * Math.ceil(sizeBytes / 65_536);
  if (at + lengthBytes > segment.length) return undefined;
  return { type: "blob", blobId: idAt(segment, at + 16), offsetBytes: at, lengthBytes };
}

/** Whether the record was really written at this offset. A client's file may contain bytes that look like a record. */
function isWrittenAt(segment: Buffer, at: number, locationOffset: number): boolean {
  const salt = segment.subarray(at + locationOffset, at + locationOffset + 8);
  const isSalt = [...saltsAt, ...saltAtEnd(segment)].some((saltAt) =>
    segment.subarray(saltAt, saltAt + 8).equals(salt),
  );
  return isSalt && Number(segment.readBigUInt64BE(at + locationOffset + 8)) === at;
}

/** The footer of a sealed segment has another copy of the salt. */
function saltAtEnd(segment: Buffer): readonly number[] {
  const trailerAt = segment.length - 32;
  if (segment.toString("latin1", trailerAt, trailerAt + 8) !== "contents") return [];
  return [Number(segment.readBigUInt64BE(trailerAt + 8)) + 16];
}

/** The length that is safe to skip: a damaged header may claim any size, and must not hide the records after it. */
function knownLengthOf(segment: Buffer, at: number, record: SegmentRecord): number {
  if (record.type === "removals") return 32 + 16 * record.blobIds.length + 4;
  const isHeaderIntact = segment.readUInt32BE(at + 124) === crc32(segment.subarray(at, at + 124));
  return isHeaderIntact ? record.lengthBytes : alignment;
}

function bytesOfId(blobId: string): Buffer {
  return Buffer.from(blobId.replaceAll("-", ""), "hex");
}

function idAt(bytes: Buffer, at: number): string {
  return bytes.toString("hex", at, at + 16).replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}
