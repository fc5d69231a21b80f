/** Matches local files with remote files by relative path, for `deposito sync`. */

/** The local and the remote file with one relative path. Either may be missing. */
export interface Pair<Local, Remote> {
  readonly relativePath: string;
  readonly local: Local | undefined;
  readonly remote: Remote | undefined;
}

interface HasRelativePath {
  /** The path relative to the folder, with `/` as separator. */
  readonly relativePath: string;
}

/**
 * Pairs files with equal paths first. The remaining files are paired if their paths differ only in Unicode
 * normalization, such as `é` from macOS and from Linux.
 */
export function pairFiles<Local extends HasRelativePath, Remote extends HasRelativePath>(
  locals: readonly Local[],
  remotes: readonly Remote[],
): readonly Pair<Local, Remote>[] {
  const unmatchedRemotes = new Map(remotes.map((remote) => [remote.relativePath, remote]));
  const pairs: Pair<Local, Remote>[] = [];
  const unmatchedLocals: Local[] = [];
  for (const local of locals) {
    const remote = unmatchedRemotes.get(local.relativePath);
    if (remote === undefined) unmatchedLocals.push(local);
    else {
      unmatchedRemotes.delete(local.relativePath);
      pairs.push({ relativePath: local.relativePath, local, remote });
    }
  }
  const byNormalizedPath = new Map(
    Array.from(unmatchedRemotes.keys(), (relativePath) => [relativePath.normalize("NFC"), relativePath]),
  );
  for (const local of unmatchedLocals) {
    const equivalent = byNormalizedPath.get(local.relativePath.normalize("NFC")) ?? "";
    const remote = unmatchedRemotes.get(equivalent);
    unmatchedRemotes.delete(equivalent);
    pairs.push({ relativePath: local.relativePath, local, remote });
  }
  for (const remote of unmatchedRemotes.values())
    pairs.push({ relativePath: remote.relativePath, local: undefined, remote });
  return pairs;
}
