/** What a name held at a time, by the entries of its history. */
import { originOf } from "../model/record-updates.ts";
import type { DeleteMarker, WallMs } from "../model/types.ts";
import { type HistoryEntry, namedAtOf } from "./history-entries.ts";

/** `lost`: it had a file, of which no entry is left. `none`: no entry that is left tells of a file. */
export type PointInTimeEntry = Exclude<HistoryEntry, DeleteMarker> | "lost" | "none";

/** Takes the entries of one name in their order: the current version, then the newest first. */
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

  /** False: older entries do not matter. */
  visit(entry: HistoryEntry): boolean {
    const at = this.#at;
    const end = entry.type === "version" ? (entry.record.ended?.at ?? Number.POSITIVE_INFINITY) : entry.at;
    if (end <= at) return false;
    const namedAt = entry.type === "version" ? namedAtOf(entry.record) : entry.namedAt;
    this.#hadFile ||= namedAt !== undefined && namedAt <= at;
    if (entry.type === "marker") return true;
    const start = entry.type === "version" ? originOf(entry.record).at : entry.since;
    const earlier = entry.type === "version" ? entry.record.earlier : undefined;
    const since = start <= at ? start : earlier?.find(({ from, to }) => from <= at && at < to)?.from;
    // A version that S3 has made current again spans the entries that came between, so the latest beginning wins.
    if (since !== undefined && since > (this.#found?.since ?? -1)) this.#found = { entry, since };
    return true;
  }
}
