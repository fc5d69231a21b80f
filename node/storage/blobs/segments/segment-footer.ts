/**
 * Writes and reads the footer of a sealed segment: a table of contents that lets recovery and compaction list the
 * segment's records without reading them all.
 */

import { crc32 } from "node:zlib";
import { type Sha256, writeSequence } from "../../../base/ids.ts";
import { idBytes, readId, readUInt64, writeId, writeUInt64 } from "../blob-format.ts";
import { aligned, blobRecordBytes, firstRecordAt, type SegmentBytes } from "./segment-format.ts";
import { type ReadSegment, replaySegment, type SegmentEvent } from "./segment-replay.ts";

/**
 * The footer is at the very end of the segment. Like every record, it starts at a multiple of 32 bytes.
 *
 *   0  magic "contents"     16  location, 16 bytes  32 + 72 × count  zeros, padding to a multiple of 32
 *   8  count, u32           32  entries             last 32 bytes    magic "contents", footer offset, u64, footer CRC-32, u32,
 *  12  zeros                                                         zeros, CRC-32 of the preceding 28 bytes, u32
 *
 *   entry, 72 bytes: record offset, u64 · id · sha256 · size, u64 · staged, u64; staged is 0 for a removal written by an earlier release
 *
 * A segment that a crash left unsealed gets its footer at the next start. If the footer is missing or damaged, the
 * records are replayed instead.
 */
const magic = Buffer.from("contents", "latin1");
const headBytes = 32;
const entryBytes = 72;
const trailerBytes = 32;
/** Scans yield pages of this many entries, so that other work can run in between. */
const entriesPerPage = 128;
/** The part of a blob header that is copied into a footer entry. */
const infoOffset = 16;
const infoBytes = 64;
const sizeAt = 64;

type ReadBytes = (offset: number, length: number) => Promise<Buffer | undefined>;

/** The size of a sealed segment that holds just these records. */
export function sealedBytes({ count, recordBytes }: { readonly count: number; readonly recordBytes: number }): number {
  return firstRecordAt + recordBytes + aligned(headBytes + entryBytes * count) + trailerBytes;
}

/** Accumulates the footer entries of one segment. */
export class SegmentFooter {
  #bytes = Buffer.allocUnsafe(headBytes + 64 * entryBytes);
  #count = 0;

  /** Adds entries for consecutive records that were appended at `offset`. */
  addRecords(records: Buffer, offset: number): void {
    for (let at = 0; at < records.length;) {
      this.#add(offset + at, records.subarray(at + infoOffset, at + infoOffset + infoBytes));
      at += blobRecordBytes(readUInt64(records, at + sizeAt));
    }
  }

  /** Adds entries for records that were found by a replay. */
  addEvents(events: readonly SegmentEvent[]): void {
    const info = Buffer.alloc(infoBytes);
    for (const event of events) {
      if (event.type === "skipped") continue;
      const { blobId, sha256, sizeBytes, writeSequence: number } = event.row.blob;
      writeId(info, blobId, 0);
      info.write(sha256, idBytes, "hex");
      writeUInt64(info, sizeBytes, 48);
      writeUInt64(info, number, 56);
      this.#add(event.row.offset, info);
    }
  }

  /**
   * Returns the encoded footer and the offset to write it at. `lengthBytes` is the file length, and `end` is the end of
   * the last record.
   */
  finish(salt: Uint8Array, end: number, lengthBytes: number): { readonly bytes: Buffer; readonly offset: number } {
    const usedBytes = headBytes + entryBytes * this.#count;
    const bytes = Buffer.alloc(aligned(usedBytes) + trailerBytes);
    const offset = Math.max(end, aligned(Math.max(0, lengthBytes - bytes.length)));
    this.#bytes.copy(bytes, 0, 0, usedBytes);
    bytes.fill(0, 0, headBytes);
    magic.copy(bytes, 0);
    bytes.writeUInt32BE(this.#count, 8);
    bytes.set(salt.subarray(0, 8), 16);
    writeUInt64(bytes, offset, 24);
    const trailer = bytes.subarray(bytes.length - trailerBytes);
    magic.copy(trailer, 0);
    writeUInt64(trailer, offset, 8);
    trailer.writeUInt32BE(crc32(bytes.subarray(0, bytes.length - trailerBytes)), 16);
    trailer.writeUInt32BE(crc32(trailer.subarray(0, 28)), 28);
    return { bytes, offset };
  }

  #add(offset: number, info: Buffer): void {
    const at = headBytes + entryBytes * this.#count;
    if (at + entryBytes > this.#bytes.length) {
      const previous = this.#bytes;
      this.#bytes = Buffer.allocUnsafe(2 * previous.length);
      previous.copy(this.#bytes, 0, 0, at);
    }
    writeUInt64(this.#bytes, offset, at);
    info.copy(this.#bytes, at + 8);
    this.#count += 1;
  }
}

/** Read access to segment files, by segment number. */
interface SegmentReader {
  read(segment: number, offset: number, length: number): Promise<SegmentBytes | undefined>;
  sizeOf(segment: number): Promise<number | undefined>;
}

/**
 * Lists a segment's records in write order, from its footer if that is valid, otherwise by replaying the segment.
 * @throws the system error if a read fails
 */
export async function* scanSegment(
  files: SegmentReader,
  segment: number,
  readSegment: ReadSegment = (offset, length) => files.read(segment, offset, length),
): AsyncGenerator<readonly SegmentEvent[], void, void> {
  const footer = await readVerifiedFooter((await files.sizeOf(segment)) ?? 0, readSegment);
  if (footer === undefined) return yield* replaySegment(segment, readSegment);
  const count = footer.readUInt32BE(8);
  for (let from = 0; from < count; from += entriesPerPage)
    yield Array.from(
      { length: Math.min(entriesPerPage, count - from) },
      (_, index) => headBytes + entryBytes * (from + index),
    ).flatMap((at) => eventAt(footer, at, segment) ?? []);
}

/** Whether the segment has a valid footer. @throws as `scanSegment` */
export async function isSealed(
  files: Pick<SegmentReader, "sizeOf">,
  segment: number,
  readSegment: ReadSegment,
): Promise<boolean> {
  return (await readVerifiedFooter((await files.sizeOf(segment)) ?? 0, readSegment)) !== undefined;
}

/** Returns the 8 bytes of the salt that records use, or undefined if the footer is missing or damaged. */
export async function saltFromFooter(sizeBytes: number, read: ReadBytes): Promise<Uint8Array | undefined> {
  const footer = await readFooter(sizeBytes, read);
  return footer && Buffer.from(footer.subarray(16, 24));
}

async function readVerifiedFooter(sizeBytes: number, readSegment: ReadSegment): Promise<Buffer | undefined> {
  let salt: Uint8Array | undefined;
  const footer = await readFooter(sizeBytes, async (offset, length) => {
    const part = await readSegment(offset, length);
    salt = part?.salt;
    return part?.bytes;
  });
  return salt !== undefined && footer?.subarray(16, 24).equals(salt.subarray(0, 8)) === true ? footer : undefined;
}

async function readFooter(sizeBytes: number, read: ReadBytes): Promise<Buffer | undefined> {
  if (sizeBytes < firstRecordAt + headBytes + trailerBytes) return undefined;
  const trailer = await read(sizeBytes - trailerBytes, trailerBytes);
  if (trailer?.length !== trailerBytes || !magic.equals(trailer.subarray(0, 8))) return undefined;
  const offset = readUInt64(trailer, 8);
  if (trailer.readUInt32BE(28) !== crc32(trailer.subarray(0, 28)) || offset > sizeBytes - trailerBytes)
    return undefined;
  const bytes = await read(offset, sizeBytes - trailerBytes - offset);
  return bytes !== undefined && crc32(bytes) === trailer.readUInt32BE(16) ? bytes : undefined;
}

function eventAt(footer: Buffer, at: number, segment: number): SegmentEvent | undefined {
  const offset = readUInt64(footer, at);
  const blobId = readId(footer, at + 8);
  const number = readUInt64(footer, at + 64);
  if (number === 0) return undefined;
  const sha256 = footer.toString("hex", at + 24, at + 56) as Sha256;
  const blob = { blobId, sha256, sizeBytes: readUInt64(footer, at + 56), writeSequence: writeSequence(number) };
  return { type: "stored", row: { blob, segment, offset } };
}
