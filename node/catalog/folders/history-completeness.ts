/** How far back the history of a name is complete. A rule that keeps it longer does not bring back what had expired. */
import type { WallMs } from "../model/types.ts";
import type { Folder } from "./folder.ts";

const retentionMsOf = (folder: Folder | undefined): number | undefined => folder?.rules?.keepFormerMs;

/** The innermost folder over a name that says how long its history is kept. */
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

/** What ended before this time may have left no trace under the name. */
export function historyCompleteSince(folders: Iterable<Folder>, name: string, nowMs: WallMs): WallMs {
  const innermost = retentionFolderOf(folders, name);
  return Math.max(nowMs - (retentionMsOf(innermost) ?? 0), innermost?.historySince ?? 0);
}

/** The rows to write for a change of rules at `at`. `before`: all folders over the changed ones, and these themselves. */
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
  // A folder whose rule is removed may have no row left, so the folder that takes over records the gap.
  for (const { prefix } of retentionChanged.filter((row) => retentionMsOf(row) === undefined)) {
    const successor = retentionFolderOf(after.values(), prefix);
    const since = historyCompleteSince(before, prefix, at);
    if (successor !== undefined && since > historyCompleteSince([successor], prefix, at))
      setHistorySince(successor, since);
  }
  return [...written.values()];
}
