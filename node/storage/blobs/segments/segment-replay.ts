/**
 * Scans a segment record by record, skipping damaged parts. Recovery and compaction fall back on this when a segment
 * has no valid footer, as after a crash.
 */

import {
  type FoundRecord,
  findRecord,
  firstRecordAt,
  minRecordPrefixBytes,
  recordLocation,
  type SegmentBytes,
} from "./segment-format.ts";
import type { SegmentRow } from "./segment-index.ts";

/** Reads up to `length` bytes of one segment at `offset`. */
export type ReadSegment = (offset: number, length: number) => Promise<SegmentBytes | undefined>;

/** One finding of a scan. Events are in write order. */
export type SegmentEvent =
  | { readonly type: "stored"; readonly row: SegmentRow }
  /** A record that is incomplete or damaged. */
  | { readonly type: "skipped"; readonly offset: number };

/** Other work can run between two windows. A window holds at most about two hundred records. */
const windowBytes = 32 << 10;
const zeroPage = Buffer.alloc(4096);
const step = 32;

/**
 * Reads a segment from its first record to its end, one window at a time. After invalid bytes, it looks for the next
 * record at every aligned offset, so that a bit flip in one header does not hide the records after it.
 *
 * Stops at once if the segment's own header is damaged or the segment is missing.
 */
export async function* replaySegment(
  number: number,
  read: ReadSegment,
): AsyncGenerator<readonly SegmentEvent[], void, void> {
  let needed = windowBytes;
  let isSkipping = false;
  for (let at = firstRecordAt; ;) {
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

/** Adds an event for an intact blob record. Returns the record's length, or undefined if the record is not valid. */
function acceptRecord(found: FoundRecord | undefined, segment: number, offset: number, events: SegmentEvent[]) {
  if (found === undefined || found.type === "cut-off") return undefined;
  if (found.type === "removals") return found.lengthBytes;
  if (!found.isIntact) return undefined;
  events.push({ type: "stored", row: { blob: found.header.blob, segment, offset } });
  return found.lengthBytes;
}

/** Returns how many zero bytes to skip at `from`: a page, one alignment step, or none. */
function zerosAt(bytes: Buffer, from: number): number {
  for (const length of [zeroPage.length, step]) {
    const slice = bytes.subarray(from, from + length);
    if (slice.equals(zeroPage.subarray(0, slice.length))) return slice.length;
  }
  return 0;
}
