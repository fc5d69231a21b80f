/**
 * Compares the records of a sealed segment with the segment index, and re-indexes those that the index has lost. The
 * compactor does this before it deletes a segment, and to repair a damaged or incomplete index.
 */

import { DepositoError } from "../../../base/errors.ts";
import type { Throttle } from "../../../base/flow/background-throttle.ts";
import type { BlobId } from "../../../base/ids.ts";
import { type BlobHeader, fileBytes, findHeader, isIntact } from "../blob-format.ts";
import type { SegmentAppender } from "./segment-appender.ts";
import type { SegmentFiles } from "./segment-files.ts";
import { scanSegment } from "./segment-footer.ts";
import { blobRecordBytes, recordLocation } from "./segment-format.ts";
import { type IndexEntry, isBefore, type SegmentIndex, type SegmentRow } from "./segment-index.ts";

export interface ReconcileOptions {
  readonly files: SegmentFiles;
  readonly index: SegmentIndex;
  readonly appender: Pick<SegmentAppender, "submit">;
  readonly throttle: Throttle;
}

/** A record to re-index, with the index entry that its blob had when it was checked. */
interface UnindexedRecord {
  readonly row: SegmentRow;
  readonly previous: IndexEntry | "damaged" | undefined;
}

export interface ReconcileResult {
  /** The number of blobs that were re-indexed. */
  readonly reindexed: number;
  /** The blobs, live or removed, whose latest record is in this segment. */
  readonly blobIds: readonly BlobId[];
  /** Whether the index points to any record in this segment. */
  readonly hasLiveRecords: boolean;
}

/**
 * Checks each record of a sealed segment against the index, which is only a cache of blob positions:
 *
 *   the index has                               action
 *   this record, or a tombstone that covers it  none
 *   a later record of the same blob             if that record is damaged and this one is intact, append a copy of this one
 *   an earlier record of the same blob          re-index this record if it is intact
 *   no row, or a damaged row                    re-index this record
 *
 * A re-indexed blob is listed like any other, so garbage collection removes it if the catalog does not refer to it.
 * @throws the system error if a read fails; {DepositoError} `storage-unreadable` if the segment is missing or the index
 * cannot be read; the signal's reason
 */
export async function reconcileSegment(
  options: ReconcileOptions,
  segment: number,
  signal: AbortSignal,
): Promise<ReconcileResult> {
  const { files, appender, throttle } = options;
  let reindexed = 0;
  const blobIds: BlobId[] = [];
  let hasLiveRecords = false;
  const read = async (offset: number, length: number) => {
    const part = await files.read(segment, offset, length);
    // A missing segment must not pass for an empty one: it could reappear just before compaction deletes it.
    if (part === undefined) throw new DepositoError("storage-unreadable", `segment ${segment} is missing`);
    return part;
  };
  const unindexed = new Map<BlobId, UnindexedRecord>();
  const reindex = async () => {
    if (unindexed.size === 0) return;
    const records = [...unindexed.values()];
    unindexed.clear();
    // A crashed process may have left these records unsynced, and indexed blobs are reported to the cluster as durable.
    if (reindexed === 0) await files.sync(segment);
    const apply = (batch: Parameters<Parameters<typeof appender.submit>[0]["apply"]>[0]) => {
      for (const { row, previous } of records) batch.reindex(row, previous);
    };
    await appender.submit({ blobs: 0, bytes: 0, apply });
    reindexed += records.length;
  };
  for await (const events of scanSegment(files, segment, read)) {
    await throttle.run(signal, async () => {
      for (const event of events) {
        if (event.type === "skipped") continue;
        const { row } = event;
        const { blobId } = row.blob;
        // If the blob has an earlier record in this segment, index that record first.
        if (unindexed.has(blobId)) await reindex();
        await repairFromEarlierRecord(options, row);
        const previous = options.index.last(blobId);
        if (await shouldReindex(files, row, previous)) unindexed.set(blobId, { row, previous });
        if (!isSuperseded(previous, row)) blobIds.push(blobId);
        hasLiveRecords ||= isLiveAt(previous, row);
      }
    });
    await reindex();
  }
  return { reindexed, blobIds, hasLiveRecords };
}

/** Whether the blob has a later record, and was not removed. */
function isSuperseded(last: IndexEntry | "damaged" | undefined, record: SegmentRow): last is SegmentRow {
  return last !== undefined && last !== "damaged" && last.blob !== undefined && isBefore(record, last);
}

function isLiveAt(last: IndexEntry | "damaged" | undefined, { segment, offset }: SegmentRow): boolean {
  return last !== "damaged" && last?.blob !== undefined && last.segment === segment && last.offset === offset;
}

async function shouldReindex(
  files: SegmentFiles,
  row: SegmentRow,
  previous: UnindexedRecord["previous"],
): Promise<boolean> {
  if (previous === "damaged" || previous === undefined) return true;
  return isBefore(previous, row) && (previous.blob === undefined || (await readIntactRecord(files, row)) !== undefined);
}

/**
 * If a blob's latest record is damaged and the earlier record `row` is intact, appends a copy of the earlier record.
 * Merely re-indexing it would not last: reconciling the later record's segment would point the index back at the later
 * record.
 */
async function repairFromEarlierRecord({ files, index, appender }: ReconcileOptions, row: SegmentRow): Promise<void> {
  const later = index.last(row.blob.blobId);
  if (!isSuperseded(later, row) || (await readIntactRecord(files, later)) !== undefined) return;
  const found = await readIntactRecord(files, row);
  if (found === undefined || found.header.blob.sha256 !== later.blob.sha256) return;
  const { tableCrc } = found.header;
  await appender.submit({
    blobs: 1,
    bytes: blobRecordBytes(later.blob.sizeBytes),
    apply: (batch) => batch.copyRecord(later, found.record, { blob: later.blob, tableCrc }),
  });
}

/** Reads and verifies a record. Returns undefined if it is damaged or its segment is missing. */
async function readIntactRecord(
  files: SegmentFiles,
  { blob, segment, offset }: SegmentRow,
): Promise<{ readonly record: Buffer; readonly header: BlobHeader } | undefined> {
  const lengthBytes = fileBytes(blob.sizeBytes);
  const read = await files.read(segment, offset, lengthBytes);
  const header = read?.salt && findHeader(read.bytes, recordLocation(read.salt, offset));
  if (read === undefined || header === undefined || read.bytes.length < lengthBytes) return undefined;
  const matches = header.blob.blobId === blob.blobId && header.blob.sizeBytes === blob.sizeBytes;
  return matches && isIntact(read.bytes, header) ? { record: read.bytes, header } : undefined;
}
