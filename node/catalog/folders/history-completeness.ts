/**
 * Tracks how far back a name's version history is complete. The retention rule alone cannot tell, because extending it
 * does not bring back versions that have already expired.
 */
import type { WallMs } from "../model/types.ts";
import type { Folder } from "./folder.ts";

const retentionMsOf = (folder: Folder | undefined): number | undefined => folder?.rules?.keepFormerMs;

/** The innermost folder that contains the name and sets a history retention. */
function retentionFolderOf(folders: Iterable<Folder>, name: string): Folder | undefined {
  let innermost: Folder | undefined;
  for (const row of folders)
    if (
      retentionMsOf(row) !== undefined &&
      name.startsWith(row.prefix) &&
      row.prefix.length >= (innermost?.prefix.length ?? 0)
    )
      innermost = row;
  return innermost;
}

/** The time from which the name's history is complete. Versions that ended earlier may have left no trace. */
export function historyCompleteSince(folders: Iterable<Folder>, name: string, nowMs: WallMs): WallMs {
  const innermost = retentionFolderOf(folders, name);
  return Math.max(nowMs - (retentionMsOf(innermost) ?? 0), innermost?.historySince ?? 0);
}

/**
 * Returns the folder rows to write for a rule change at time `at`, with `historySince` updated. `before` holds the old
 * state of the changed folders and of all folders that contain them.
 */
export function withHistorySince(before: readonly Folder[], changed: readonly Folder[], at: WallMs): readonly Folder[] {
  const byPrefix = (folders: readonly Folder[]) => new Map(folders.map((row) => [row.prefix, row]));
  const [old, written, after] = [byPrefix(before), byPrefix(changed), byPrefix([...before, ...changed])];
  const setHistorySince = (folder: Folder, historySince: WallMs | undefined) => {
    for (const rows of [written, after]) rows.set(folder.prefix, { ...folder, historySince });
  };
  const retentionChanged = changed.filter((row) => retentionMsOf(row) !== retentionMsOf(old.get(row.prefix)));
  for (const folder of retentionChanged)
    setHistorySince(
      folder,
      retentionMsOf(folder) === undefined ? undefined : historyCompleteSince(before, folder.prefix, at),
    );
  // A folder whose rule is removed may have no row left, so the enclosing folder whose rule applies next records the
  // gap.
  for (const { prefix } of retentionChanged.filter((row) => retentionMsOf(row) === undefined)) {
    const successor = retentionFolderOf(after.values(), prefix);
    const since = historyCompleteSince(before, prefix, at);
    if (successor !== undefined && since > historyCompleteSince([successor], prefix, at))
      setHistorySince(successor, since);
  }
  return [...written.values()];
}
