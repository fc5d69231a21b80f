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

/** A record of a blob, and what the index said of that when it was asked. */
interface UnindexedRecord {
  readonly row: SegmentRow;
  readonly previous: IndexEntry | "damaged" | undefined;
}

/** What became of one look at a segment. */
export interface ReconcileResult {
  /** How many blobs count again. */
  readonly reindexed: number;
  /** Those whose last record is in the segment, needed or removed. */
  readonly blobIds: readonly BlobId[];
  /** Whether the index has any of its records as needed. */
  readonly hasLiveRecords: boolean;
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
    // It would be taken for one that says nothing, and might be back when it is removed for that.
    if (part === undefined) throw new DepositoError("storage-unreadable", `segment ${segment} is not there now`);
    return part;
  };
  const unindexed = new Map<BlobId, UnindexedRecord>();
  const reindex = async () => {
    if (unindexed.size === 0) return;
    const records = [...unindexed.values()];
    unindexed.clear();
    // A killed process may have written them and not synced; what counts is told to the group as durable.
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
        // Of a blob that has another record here, that one is known first.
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
 * Where the later record of a blob is damaged, an earlier one that is whole is laid behind it. Did it only count again where it lies, the
 * later one would take its place back as soon as that one's segment is looked at.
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

/** A record with all its bytes as they were written; undefined where they are damaged, or not there now. */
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
