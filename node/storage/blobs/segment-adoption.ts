import { DepositoError } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import type { Pace } from "../../base/spare-time.ts";
import { fileBytes, findHeader, type Header, isIntact } from "./format.ts";
import type { SegmentAppender } from "./segment-appender.ts";
import { eventsIn } from "./segment-contents.ts";
import type { SegmentFiles } from "./segment-files.ts";
import { blobRecordBytes, spotOf } from "./segment-format.ts";
import { isBefore, type LastRecord, type SegmentIndex, type SegmentRow } from "./segment-index.ts";

export interface AdoptionOptions {
  readonly files: SegmentFiles;
  readonly index: SegmentIndex;
  readonly appender: Pick<SegmentAppender, "take">;
  readonly pace: Pace;
}

/** A record of a blob, and what the index said of that when it was asked. */
interface Unknown {
  readonly row: SegmentRow;
  readonly was: LastRecord | "damaged" | undefined;
}

/** What became of one look at a segment. */
export interface Adoption {
  /** How many blobs count again. */
  readonly adopted: number;
  /** Those whose last record is in the segment, needed or removed. */
  readonly here: readonly BlobId[];
  /** Whether the index has any of its records as needed. */
  readonly isNeeded: boolean;
}

/**
 * Holds what is in a sealed segment against the index, which is only a cache of where blobs are:
 *
 *   the index has this record, or says that it was removed    they agree
 *   it has a later record of the same blob                    that must be whole, or this one, if it is, is laid behind it
 *   it has an earlier record of the same blob                 this one counts if it is whole
 *   it has nothing, or a damaged row                          the record counts again
 *
 * What counts again is listed like every blob, so garbage collection holds it against the catalog, and removes it if no row names it.
 * @throws what the disk says of what it does not show now; {DepositoError} `storage-unreadable` when the segment is not there, or the index
 *   cannot be read; the signal's reason
 */
export async function adoptSegment(options: AdoptionOptions, segment: number, signal: AbortSignal): Promise<Adoption> {
  const { files, appender, pace } = options;
  let adopted = 0;
  const here: BlobId[] = [];
  let isNeeded = false;
  const read = async (offset: number, length: number) => {
    const part = await files.read(segment, offset, length);
    // It would be taken for one that says nothing, and might be back when it is removed for that.
    if (part === undefined) throw new DepositoError("storage-unreadable", `segment ${segment} is not there now`);
    return part;
  };
  const unknown = new Map<BlobId, Unknown>();
  const adopt = async () => {
    if (unknown.size === 0) return;
    const records = [...unknown.values()];
    unknown.clear();
    // A killed process may have written them and not synced; what counts is told to the group as durable.
    if (adopted === 0) await files.sync(segment);
    const lay = (round: Parameters<Parameters<typeof appender.take>[0]["lay"]>[0]) => {
      for (const { row, was } of records) round.adopt(row, was);
    };
    await appender.take({ blobs: 0, bytes: 0, lay });
    adopted += records.length;
  };
  for await (const events of eventsIn(files, segment, read)) {
    await pace.piece(signal, async () => {
      for (const event of events) {
        if (event.type === "skipped") continue;
        const { row } = event;
        const { blobId } = row.blob;
        // Of a blob that has another record here, that one is known first.
        if (unknown.has(blobId)) await adopt();
        await renewFrom(options, row);
        const was = options.index.last(blobId);
        if (await countsAgain(files, row, was)) unknown.set(blobId, { row, was });
        if (!isLater(was, row)) here.push(blobId);
        isNeeded ||= isNeededThere(was, row);
      }
    });
    await adopt();
  }
  return { adopted, here, isNeeded };
}

/** Whether the blob has a later record, and was not removed. */
function isLater(last: LastRecord | "damaged" | undefined, record: SegmentRow): last is SegmentRow {
  return last !== undefined && last !== "damaged" && last.blob !== undefined && isBefore(record, last);
}

function isNeededThere(last: LastRecord | "damaged" | undefined, { segment, offset }: SegmentRow): boolean {
  return last !== "damaged" && last?.blob !== undefined && last.segment === segment && last.offset === offset;
}

async function countsAgain(files: SegmentFiles, row: SegmentRow, was: Unknown["was"]): Promise<boolean> {
  if (was === "damaged" || was === undefined) return true;
  return isBefore(was, row) && (was.blob === undefined || (await wholeAt(files, row)) !== undefined);
}

/**
 * Where the later record of a blob is damaged, an earlier one that is whole is laid behind it. Did it only count again where it lies, the
 * later one would take its place back as soon as that one's segment is looked at.
 */
async function renewFrom({ files, index, appender }: AdoptionOptions, row: SegmentRow): Promise<void> {
  const later = index.last(row.blob.blobId);
  if (!isLater(later, row) || (await wholeAt(files, later)) !== undefined) return;
  const found = await wholeAt(files, row);
  if (found === undefined || found.header.blob.sha256 !== later.blob.sha256) return;
  const { tableCrc } = found.header;
  await appender.take({
    blobs: 1,
    bytes: blobRecordBytes(later.blob.sizeBytes),
    lay: (round) => round.carry(later, found.record, { blob: later.blob, tableCrc }),
  });
}

/** A record with all its bytes as they were written; undefined where they are damaged, or not there now. */
async function wholeAt(
  files: SegmentFiles,
  { blob, segment, offset }: SegmentRow,
): Promise<{ readonly record: Buffer; readonly header: Header } | undefined> {
  const lengthBytes = fileBytes(blob.sizeBytes);
  const read = await files.read(segment, offset, lengthBytes);
  const header = read?.salt && findHeader(read.bytes, spotOf(read.salt, offset));
  if (read === undefined || header === undefined || read.bytes.length < lengthBytes) return undefined;
  const isIt = header.blob.blobId === blob.blobId && header.blob.sizeBytes === blob.sizeBytes;
  return isIt && isIntact(read.bytes, header) ? { record: read.bytes, header } : undefined;
}
