import type { BlobId } from "../../../base/ids.ts";
import type { Logger } from "../../../base/telemetry/logger.ts";
import { isUnreadable, type SegmentFiles } from "./segment-files.ts";
import { isSealed, SegmentFooter, scanSegment } from "./segment-footer.ts";
import { entryOrDamaged, isBefore, type SegmentIndex, type SegmentRow } from "./segment-index.ts";
import type { SegmentEvent } from "./segment-replay.ts";

/** More segments than are written before somebody misses a folder. */
const segmentNumberGap = 10_000;

export interface RecoveryOptions {
  readonly files: SegmentFiles;
  readonly index: SegmentIndex;
  /** Everything before this segment is in the index. */
  readonly checkpoint: number;
  readonly logger: Logger;
}

/**
 * Puts into the index what it does not have for certain, in the order in which it was written, and makes it durable there.
 * Doing it again changes nothing, so it may be interrupted at any point. The number of the next segment.
 */
export async function recoverSegments({ files, index, checkpoint, logger }: RecoveryOptions): Promise<number> {
  const numbers = files.numbers.filter((number) => number >= checkpoint);
  for (const number of numbers) {
    const first = await replay(files, index, number);
    // What looks damaged is read again, since no later start looks at this segment.
    const { isRead, skipped, error } = first.isRead && first.skipped > 0 ? await replay(files, index, number) : first;
    // What the disk does not show now is looked for again later, and the segment stays as it is.
    await (isRead ? index.unread.delete(number) : index.unread.add(number));
    if (!isRead || skipped > 0)
      logger.warn(
        { segment: number, isRead, skipped, err: error },
        "a part of a segment cannot be read, or was not written to its end",
      );
  }
  // The last ones may have been taken away for a while: none may get their numbers, which an index made anew does not know.
  const skipped = checkpoint === 0 && !files.mayBeUnmounted ? segmentNumberGap : 0;
  const next = Math.max(checkpoint, numbers.at(-1) ?? 0) + skipped + 1;
  // Where none is there, their folder may be away: of the last one the index may still lack something.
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
    // What a killed process wrote and did not sync is seen, and built upon, from now on.
    await files.sync(number);
    const footer = new SegmentFooter();
    for await (const events of scanSegment(files, number, read)) {
      skipped += events.filter(({ type }) => type === "skipped").length;
      footer.addEvents(events);
      index.put(changesOf(events, index));
      await index.flush();
    }
    // What looks damaged may be read the next time.
    if (isRead && skipped === 0 && !(await isSealed(files, number, read))) await files.seal(number, footer);
    return { isRead, skipped };
  } catch (error) {
    if (!isUnreadable(error)) throw error;
    return { isRead: false, skipped, error };
  }
}

/** What was removed stays so: the index alone says it. */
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
