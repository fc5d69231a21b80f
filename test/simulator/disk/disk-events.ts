/** What a simulated disk did to its user, and the states that it came to. */
export const diskEvents = [
  "power-cut",
  "kill",
  "page-lost", // a page fell back to what was synced
  "write-torn", // a part of the last write
  "name-lost", // a name fell back to what was synced
  "batch-lost", // a batch of a LevelDB
  "batch-hole", // with a later one still there
  "level-cut",
  "level-half-removed",
  "level-damaged", // found on opening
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

/** How often each event came. */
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
