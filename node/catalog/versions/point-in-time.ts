/**
 * Finds the version that was current under a name at a given time, by walking the name's version history. Where a wrong
 * clock has left times that contradict the order of the log, the log decides.
 */
import { modifiedAtOf, originOf } from "../model/record-updates.ts";
import type { DeleteMarker, FileRecord, WallMs } from "../model/types.ts";
import { endedBy } from "./expiry.ts";
import { type HistoryEntry, namedAtOf } from "./history-entries.ts";

/** `lost`: a file existed at that time, but its entry is gone. `none`: no remaining entry shows that a file existed. */
export type PointInTimeEntry = Exclude<HistoryEntry, DeleteMarker> | "lost" | "none";

/** Pass the entries of one name to `visit`: the current version first, then the others from newest to oldest. */
export class PointInTimeFinder {
  readonly #at: WallMs;
  #found: Exclude<HistoryEntry, DeleteMarker> | undefined;
  /** The log had reached this position by the given time. */
  #reached = 0;
  #hadFile = false;

  constructor(at: WallMs) {
    this.#at = at;
  }

  get result(): PointInTimeEntry {
    return this.#found ?? (this.#hadFile ? "lost" : "none");
  }

  /** Returns false once older entries cannot change the result. */
  visit(entry: HistoryEntry): boolean {
    const at = this.#at;
    const end = entry.type === "version" ? (entry.record.ended?.at ?? Number.POSITIVE_INFINITY) : entry.at;
    const endIndex = endedBy(entry.type === "version" ? entry.record : entry);
    if (end <= at || (endIndex > 0 && endIndex <= this.#reached)) {
      this.#reached = Math.max(this.#reached, entry.position);
      return mayHideUndeleted(entry);
    }
    const namedAt = entry.type === "version" ? namedAtOf(entry.record) : entry.namedAt;
    this.#hadFile ||= namedAt !== undefined && namedAt <= at;
    if (entry.type === "marker") return true;
    const start = entry.type === "version" ? startOf(entry.record) : entry.since;
    const earlier = entry.type === "version" ? entry.record.earlier : undefined;
    const wasCurrent = start <= at || earlier?.some(({ from, to }) => from <= at && at < to) === true;
    // A version that S3 made current again overlaps the entries in between, so the newest entry wins.
    if (wasCurrent && entry.position > (this.#found?.position ?? -1)) this.#found = entry;
    return true;
  }
}

/** Identical bytes keep their origin when they are uploaded again, even an origin in the future. */
function startOf(record: FileRecord): WallMs {
  return Math.min(originOf(record).at, record.isBackdated ? record.updatedAt : modifiedAtOf(record));
}

/**
 * Whether an older version may have become current again after this entry ended. S3 undeletes a version once it lists
 * nothing newer, and it lists neither moves nor replaced `null` entries.
 */
function mayHideUndeleted(entry: HistoryEntry): boolean {
  return entry.type === "moved" || (entry.type === "version" ? entry.record : entry).s3Version === "displaced";
}
