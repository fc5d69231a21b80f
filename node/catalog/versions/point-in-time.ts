/** Finds the version that was current under a name at a given time, by walking the name's version history. */
import { originOf } from "../model/record-updates.ts";
import type { DeleteMarker, WallMs } from "../model/types.ts";
import { type HistoryEntry, namedAtOf } from "./history-entries.ts";

/** `lost`: a file existed at that time, but its entry is gone. `none`: no remaining entry shows that a file existed. */
export type PointInTimeEntry = Exclude<HistoryEntry, DeleteMarker> | "lost" | "none";

/** Pass the entries of one name to `visit`: the current version first, then the others from newest to oldest. */
export class PointInTimeFinder {
  readonly #at: WallMs;
  #found: { readonly entry: Exclude<HistoryEntry, DeleteMarker>; readonly since: WallMs } | undefined;
  #hadFile = false;

  constructor(at: WallMs) {
    this.#at = at;
  }

  get result(): PointInTimeEntry {
    return this.#found?.entry ?? (this.#hadFile ? "lost" : "none");
  }

  /** Returns false once older entries cannot change the result. */
  visit(entry: HistoryEntry): boolean {
    const at = this.#at;
    const end = entry.type === "version" ? (entry.record.ended?.at ?? Number.POSITIVE_INFINITY) : entry.at;
    if (end <= at) return mayHideUndeleted(entry);
    const namedAt = entry.type === "version" ? namedAtOf(entry.record) : entry.namedAt;
    this.#hadFile ||= namedAt !== undefined && namedAt <= at;
    if (entry.type === "marker") return true;
    const start = entry.type === "version" ? originOf(entry.record).at : entry.since;
    const earlier = entry.type === "version" ? entry.record.earlier : undefined;
    const since = start <= at ? start : earlier?.find(({ from, to }) => from <= at && at < to)?.from;
    // A version that S3 made current again overlaps the entries in between, so the latest start time wins.
    if (since !== undefined && since > (this.#found?.since ?? -1)) this.#found = { entry, since };
    return true;
  }
}

/**
 * Whether an older version may have become current again after this entry ended. S3 undeletes a version once it lists
 * nothing newer, and it lists neither moves nor replaced `null` entries.
 */
function mayHideUndeleted(entry: HistoryEntry): boolean {
  return entry.type === "moved" || (entry.type === "version" ? entry.record : entry).s3Version === "displaced";
}
