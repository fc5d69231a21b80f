import {
  type FoundRecord,
  findRecord,
  firstRecordAt,
  minRecordPrefixBytes,
  recordLocation,
  type SegmentBytes,
} from "./segment-format.ts";
import type { SegmentRow } from "./segment-index.ts";

/** Bytes of one segment, from an offset on. */
export type ReadSegment = (offset: number, length: number) => Promise<SegmentBytes | undefined>;

/** What a segment tells, in the order in which it was written. */
export type SegmentEvent =
  | { readonly type: "stored"; readonly row: SegmentRow }
  /** A record that was not written to the end, or is damaged. */
  | { readonly type: "skipped"; readonly offset: number };

/** Between two windows others have their turn: in this one there are some two hundred records at most. */
const windowBytes = 32 << 10;
const zeroPage = Buffer.alloc(4096);
const step = 32;

/**
 * Reads a segment from its first record to its end, a window at a time. What cannot be read is skipped by looking for the
 * next record at every place where one may begin: a flip in one header must not hide the records behind it.
 *
 * Ends at once where the segment's own header is damaged, or the segment is gone.
 */
export async function* replaySegment(
  number: number,
  read: ReadSegment,
): AsyncGenerator<readonly SegmentEvent[], void, void> {
  let needed = windowBytes;
  let isSkipping = false;
  for (let at = firstRecordAt; ; ) {
    const window = await read(at, needed);
    if (window === undefined || window.bytes.length === 0) return;
    const { bytes, salt } = window;
    if (salt === undefined) return yield [{ type: "skipped", offset: at }];
    const isLast = bytes.length < needed;
    const events: SegmentEvent[] = [];
    needed = windowBytes;
    let from = 0;
    while (from < bytes.length) {
      if (!isLast && bytes.length - from < minRecordPrefixBytes) break;
      const zeros = zerosAt(bytes, from);
      if (zeros > 0) {
        from += zeros;
        isSkipping = false;
        continue;
      }
      const found = findRecord(bytes.subarray(from), recordLocation(salt, at + from));
      if (found?.type === "cut-off" && !isLast) {
        needed = Math.max(windowBytes, found.lengthBytes);
        break;
      }
      const lengthBytes = acceptRecord(found, number, at + from, events);
      if (lengthBytes === undefined && !isSkipping) events.push({ type: "skipped", offset: at + from });
      isSkipping = lengthBytes === undefined;
      from += lengthBytes ?? step;
    }
    yield events;
    if (isLast) return;
    at += from;
  }
}

/** How long the record is; undefined when it is none that can be relied on. */
function acceptRecord(found: FoundRecord | undefined, segment: number, offset: number, events: SegmentEvent[]) {
  if (found === undefined || found.type === "cut-off") return undefined;
  if (found.type === "removals") return found.lengthBytes;
  if (!found.isIntact) return undefined;
  events.push({ type: "stored", row: { blob: found.header.blob, segment, offset } });
  return found.lengthBytes;
}

/** How many zeros, in whole steps, are there; few or many. */
function zerosAt(bytes: Buffer, from: number): number {
  for (const length of [zeroPage.length, step]) {
    const slice = bytes.subarray(from, from + length);
    if (slice.equals(zeroPage.subarray(0, slice.length))) return slice.length;
  }
  return 0;
}
