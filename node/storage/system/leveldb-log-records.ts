/**
 * Parses LevelDB's log file format (its `doc/log_format.md`), which both write-ahead logs and manifests use. The parser
 * lets deposito detect damage that LevelDB itself would skip.
 *
 *   block of 32 KiB:  fragment* · up to 6 bytes of padding, too short for a fragment header
 *   fragment:         crc32c 4 · length 2 · kind 1 (full, first, middle, last) · payload
 *   record:           one full fragment, or a first one, middle ones and a last one
 */

import { maskedCrc32c } from "../../base/hash/crc32c.ts";

/** One complete record: a batch in a write-ahead log, or an edit in a manifest. */
export interface LevelDbRecord {
  readonly payload: Buffer;
  /** The file offset just past the record. */
  readonly end: number;
}

/**
 * What follows the last complete record: nothing (`whole`), a record truncated by the end of the file (`cut off`), only
 * zeros because the file grew but its pages were not written (`zeros`), or anything else (`damaged`).
 */
export type LevelDbLogEnd = "whole" | "cut off" | "zeros" | "damaged";

const blockBytes = 32_768;
const headerBytes = 7;
const kinds = ["full", "first", "middle", "last"] as const;

interface Fragment {
  readonly kind: (typeof kinds)[number];
  readonly payload: Buffer;
  readonly end: number;
}

/**
 * Returns the records up to the first invalid one. LevelDB itself would continue past that record: it skips zeros
 * silently, and skips records with wrong checksums with only a line in its own log.
 */
export function readLevelDbLog(
  file: Buffer,
  start = 0,
): {
  readonly records: readonly LevelDbRecord[];
  readonly end: LevelDbLogEnd;
} {
  const records: LevelDbRecord[] = [];
  let parts: Buffer[] = [];
  for (let at = start; ;) {
    const left = blockBytes - (at % blockBytes);
    if (left < headerBytes) {
      at += left;
      continue;
    }
    const fragment = fragmentAt(file, at, left);
    if (fragment === "whole" && parts.length > 0) return { records, end: "cut off" };
    if (typeof fragment === "string") return { records, end: fragment };
    const { kind, payload } = fragment;
    if ((kind === "full" || kind === "first") !== (parts.length === 0)) return { records, end: "damaged" };
    at = fragment.end;
    parts.push(payload);
    if (kind === "full" || kind === "last") {
      records.push({ payload: parts.length === 1 ? payload : Buffer.concat(parts), end: at });
      parts = [];
    }
  }
}

// The checks run in the same order as in LevelDB's reader, so that both agree on where the log ends.
function fragmentAt(file: Buffer, at: number, leftInBlock: number): Fragment | LevelDbLogEnd {
  if (at >= file.byteLength) return "whole";
  if (at + headerBytes > file.byteLength) return "cut off";
  const end = at + headerBytes + file.readUInt16LE(at + 4);
  if (end > file.byteLength || end - at > leftInBlock) {
    return at + leftInBlock > file.byteLength ? "cut off" : "damaged";
  }
  const kind = kinds[file.readUInt8(at + 6) - 1];
  if (kind === undefined) return file.subarray(at).every((byte) => byte === 0) ? "zeros" : "damaged";
  if (file.readUInt32LE(at) !== maskedCrc32c(file.subarray(at + 6, end))) return "damaged";
  return { kind, payload: file.subarray(at + headerBytes, end), end };
}
