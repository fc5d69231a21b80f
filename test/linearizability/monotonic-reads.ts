/** Checks that reads of a file never go back to an older version. */

/** One read of a file's version, which grows with every change. All times come from the same clock. */
export interface VersionRead {
  readonly process: string;
  readonly name: string;
  readonly calledAt: number;
  readonly returnedAt: number;
  readonly version: number;
}

/**
 * Describes the first stale read, or returns undefined if there is none. A read that starts after any client has seen a
 * version must return that version or a later one. This catches more than checking the bytes does: changing the replica
 * count and changing it back leaves the same bytes with a new version.
 */
export function findStaleRead(reads: readonly VersionRead[]): string | undefined {
  for (const readsOfName of Map.groupBy(reads, ({ name }) => name).values()) {
    const byReturn = readsOfName.toSorted((one, other) => one.returnedAt - other.returnedAt);
    let newest: VersionRead | undefined;
    let returned = 0;
    for (const read of readsOfName.toSorted((one, other) => one.calledAt - other.calledAt)) {
      for (let next = byReturn[returned]; next !== undefined; next = byReturn[++returned]) {
        if (next.returnedAt >= read.calledAt) break;
        if (newest === undefined || next.version > newest.version) newest = next;
      }
      if (newest !== undefined && read.version < newest.version) return describeStaleRead(read, newest);
    }
  }
  return undefined;
}

function describeStaleRead(stale: VersionRead, newest: VersionRead): string {
  return (
    `${stale.name}: ${newest.process} had read version ${newest.version} by ${newest.returnedAt.toFixed(1)}, and ` +
    `${stale.process}, which started at ${stale.calledAt.toFixed(1)}, read version ${stale.version}`
  );
}
