import type { SyncPair } from "./list-files.ts";

/**
 * Of the files that are to come here, those that can only once others are removed: these lie where a folder is needed, or in a folder
 * where a file is. One that is in the way of another wanted file can never come.
 */
export function blockedUntilRemoval(
  incoming: readonly SyncPair[],
  removed: readonly SyncPair[],
  wanted: readonly SyncPair[],
): ReadonlySet<SyncPair> {
  const [isBlocked, isImpossible] = [conflictsWith(removed), conflictsWith(wanted)];
  return new Set(incoming.filter((pair) => isBlocked(pair) && !isImpossible(pair)));
}

/** Whether a file cannot lie beside all of these. */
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
