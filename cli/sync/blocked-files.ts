/**
 * Finds the downloads that `deposito sync` must postpone until it has deleted local files, because a file occupies the
 * path of a needed folder or the reverse.
 */

import type { SyncPair } from "./list-files.ts";

/**
 * Returns the `incoming` files whose paths conflict with a file in `removed`. A file that also conflicts with one in
 * `wanted` is not returned, because no removal can unblock it.
 */
export function blockedUntilRemoval(
  incoming: readonly SyncPair[],
  removed: readonly SyncPair[],
  wanted: readonly SyncPair[],
): ReadonlySet<SyncPair> {
  const [isBlocked, isImpossible] = [conflictsWith(removed), conflictsWith(wanted)];
  return new Set(incoming.filter((pair) => isBlocked(pair) && !isImpossible(pair)));
}

/**
 * Returns a predicate: whether a file's path is a folder of one of `others`, or one of its folders is a file in
 * `others`.
 */
function conflictsWith(others: readonly SyncPair[]): (pair: SyncPair) => boolean {
  const files = new Set(others.map(({ relativePath }) => relativePath));
  const folders = new Set(others.flatMap(({ relativePath }) => parentFolders(relativePath)));
  return ({ relativePath }) =>
    folders.has(relativePath) || parentFolders(relativePath).some((folder) => files.has(folder));
}

function parentFolders(relativePath: string): readonly string[] {
  const parts = relativePath.split("/").slice(0, -1);
  return parts.map((_, index) => parts.slice(0, index + 1).join("/"));
}
