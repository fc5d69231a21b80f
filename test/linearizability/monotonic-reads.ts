/** What one client was shown of one file: its version, which grows with every change. Times are of one clock. */
export interface VersionRead {
  readonly process: string;
  readonly name: string;
  readonly calledAt: number;
  readonly returnedAt: number;
  readonly version: number;
}

/**
 * What went back in time, in words: a client that asks after one was shown a version, itself or another, is shown that one or
 * a later one. Undefined: nothing did. It sees more than the linearizability of bytes does: a count that changes and comes
 * back leaves the same bytes under another version.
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
    `${stale.name}: ${newest.process} was shown version ${newest.version} by ${newest.returnedAt.toFixed(1)}, and ` +
    `${stale.process}, who asked at ${stale.calledAt.toFixed(1)}, version ${stale.version}`
  );
}
