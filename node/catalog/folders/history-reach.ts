/** How far back the history of a name is complete. A rule that keeps it longer does not bring back what had expired. */
import type { WallMs } from "../types.ts";
import type { Folder } from "./folder.ts";

const keptMs = (folder: Folder | undefined): number | undefined => folder?.rules?.keepFormerMs;

/** The innermost folder over a name that says how long its history is kept. */
function keeperOf(folders: Iterable<Folder>, name: string): Folder | undefined {
  let keeper: Folder | undefined;
  for (const each of folders)
    if (
      keptMs(each) !== undefined &&
      name.startsWith(each.prefix) &&
      each.prefix.length >= (keeper?.prefix.length ?? 0)
    )
      keeper = each;
  return keeper;
}

/** What ended before this time may have left no trace under the name. */
export function completeSince(folders: Iterable<Folder>, name: string, nowMs: WallMs): WallMs {
  const keeper = keeperOf(folders, name);
  return Math.max(nowMs - (keptMs(keeper) ?? 0), keeper?.historySince ?? 0);
}

/** The rows to write for a change of rules at `at`. `before`: all folders over the changed ones, and these themselves. */
export function withHistorySince(before: readonly Folder[], changed: readonly Folder[], at: WallMs): readonly Folder[] {
  const byPrefix = (folders: readonly Folder[]) => new Map(folders.map((each) => [each.prefix, each]));
  const [old, written, after] = [byPrefix(before), byPrefix(changed), byPrefix([...before, ...changed])];
  const note = (folder: Folder, historySince: WallMs | undefined) => {
    for (const rows of [written, after]) rows.set(folder.prefix, { ...folder, historySince });
  };
  const ruled = changed.filter((each) => keptMs(each) !== keptMs(old.get(each.prefix)));
  for (const folder of ruled)
    note(folder, keptMs(folder) === undefined ? undefined : completeSince(before, folder.prefix, at));
  // A folder whose rule is removed may have no row left, so the folder that takes over records the gap.
  for (const { prefix } of ruled.filter((each) => keptMs(each) === undefined)) {
    const heir = keeperOf(after.values(), prefix);
    const since = completeSince(before, prefix, at);
    if (heir !== undefined && since > completeSince([heir], prefix, at)) note(heir, since);
  }
  return [...written.values()];
}
