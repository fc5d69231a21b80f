/**
 * Crash recovery for the segment store. At startup it replays the segments written since the index's last checkpoint,
 * adds their records to the index, and seals any segment that was left open.
 */

import type { BlobId } from "../../../base/ids.ts";
import type { Logger } from "../../../base/telemetry/logger.ts";
import { isUnreadable, type SegmentFiles } from "./segment-files.ts";
import { isSealed, SegmentFooter, scanSegment } from "./segment-footer.ts";
import { entryOrDamaged, isBefore, type SegmentIndex, type SegmentRow } from "./segment-index.ts";
import type { SegmentEvent } from "./segment-replay.ts";

/** Segment numbers to skip after an index rebuild: more than a node writes before an operator notices missing files. */
const segmentNumberGap = 10_000;

export interface RecoveryOptions {
  readonly files: SegmentFiles;
  readonly index: SegmentIndex;
  /** All segments before this one are fully indexed. */
  readonly checkpoint: number;
  readonly logger: Logger;
}

/**
 * Indexes the segments from the checkpoint on, in write order, and syncs the index. Recovery is idempotent, so it may
 * be interrupted at any point. Returns the number of the next segment.
 */
export async function recoverSegments({ files, index, checkpoint, logger }: RecoveryOptions): Promise<number> {
  const numbers = files.numbers.filter((number) => number >= checkpoint);
  for (const number of numbers) {
    const first = await replay(files, index, number);
    // Read a segment that appears damaged a second time, because no later start will replay it.
    const { isRead, skipped, error } = first.isRead && first.skipped > 0 ? await replay(files, index, number) : first;
    // A segment with unreadable parts is left unchanged and marked for a later retry.
    await (isRead ? index.unread.delete(number) : index.unread.add(number));
    if (!isRead || skipped > 0)
      logger.warn(
        { segment: number, isRead, skipped, err: error },
        "part of a segment is unreadable, damaged or incompletely written",
      );
  }
  // The newest segments may be temporarily missing. A rebuilt index does not know their numbers, which must not be
  // reused.
  const skipped = checkpoint === 0 && !files.mayBeUnmounted ? segmentNumberGap : 0;
  const next = Math.max(checkpoint, numbers.at(-1) ?? 0) + skipped + 1;
  // If no segment was found, the folder may be unmounted. Keep the checkpoint, since the last segment may not be fully
  // indexed.
  if (numbers.length > 0 || checkpoint === 0) await index.checkpoint(next);
  return next;
}

interface ReplayResult {
  readonly isRead: boolean;
  readonly skipped: number;
  readonly error?: unknown;
}

async function replay(files: SegmentFiles, index: SegmentIndex, number: number): Promise<ReplayResult> {
  let skipped = 0;
  let isRead = true;
  const read = async (offset: number, length: number) => {
    const part = await files.readSkippingBadPages(number, offset, length);
    if (part?.hasGaps === true) isRead = false;
    return part;
  };
  try {
    // A crashed process may have left data unsynced, and this process will rely on it.
    await files.sync(number);
    const footer = new SegmentFooter();
    for await (const events of scanSegment(files, number, read)) {
      skipped += events.filter(({ type }) => type === "skipped").length;
      footer.addEvents(events);
      index.put(changesOf(events, index));
      await index.flush();
    }
    // Do not seal a segment with skipped records: they may be readable next time, and the footer would omit them.
    if (isRead && skipped === 0 && !(await isSealed(files, number, read))) await files.seal(number, footer);
    return { isRead, skipped };
  } catch (error) {
    if (!isUnreadable(error)) throw error;
    return { isRead: false, skipped, error };
  }
}

/** Returns the rows to index. Skips records that a tombstone covers, because only the index knows about removals. */
function changesOf(events: readonly SegmentEvent[], index: SegmentIndex): ReadonlyMap<BlobId, SegmentRow> {
  const changes = new Map<BlobId, SegmentRow>();
  for (const event of events) {
    if (event.type === "skipped") continue;
    const { row } = event;
    const { blobId } = row.blob;
    const last = entryOrDamaged(index, blobId);
    const isRemoved = last !== undefined && last !== "damaged" && last.blob === undefined && !isBefore(last, row);
    if (!isRemoved) changes.set(blobId, row);
  }
  return changes;
}
