/** The faults and states that a simulated disk counts for the coverage report. */

export const diskEvents = [
  "power-cut",
  "kill",
  "page-lost", // a page reverted to its synced content
  "write-torn", // only part of the last write survived
  "name-lost", // a directory entry reverted to its synced state
  "batch-lost", // a LevelDB batch
  "batch-hole", // a lost batch, followed by one that survived
  "level-cut",
  "level-half-removed",
  "level-damaged", // detected when the LevelDB is opened
  "sync-failed",
  "write-failed",
  "disk-full",
  "file-flipped",
  "table-flipped",
  "log-flipped",
  "write-misdirected",
  "read-refused",
] as const;
export type DiskEvent = (typeof diskEvents)[number];

/** Counts the occurrences of each event. */
export class DiskEvents {
  readonly #counts = new Map<DiskEvent, number>();

  record(event: DiskEvent, times = 1): void {
    if (times > 0) this.#counts.set(event, this.countOf(event) + times);
  }

  countOf(event: DiskEvent): number {
    return this.#counts.get(event) ?? 0;
  }

  all(): ReadonlyMap<DiskEvent, number> {
    return this.#counts;
  }
}
