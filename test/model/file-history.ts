/** Which entries belong to a file in the reference model, when files have been moved and their names used again. */
import type { Name } from "./steps.ts";
import type { Entry, Store, Version } from "./store.ts";

const isMoveAway = (entry: Entry) =>
  entry.kind === "moved" ? entry.toName !== entry.name : entry.kind === "marker" && entry.move === "copied";

/** Splits a name's entries, newest first, into those of each file that had the name. */
function filesOf(store: Store, name: Name): Entry[][] {
  const files: Entry[][] = [];
  let newer: Entry | undefined;
  for (const entry of store.history(name)) {
    if (entry.kind === "marker" && entry.move === "moved") continue;
    const isCopied = newer?.kind === "marker" && newer.move === "copied";
    const isDeleted =
      entry.kind === "marker" ||
      (entry.kind === "version" && entry.ended === "deleted" && !isCopied) ||
      store.state.deletions.some(
        (each) => each.name === name && each.serial > entry.serial && each.serial < Number(newer?.serial),
      );
    if (newer === undefined || newer.movedFrom !== undefined || isDeleted || isMoveAway(entry)) files.push([]);
    files.at(-1)?.push(entry);
    newer = entry;
  }
  return files;
}

/**
 * The entries of the files that ended under the name, with what those left under their earlier names. Leaves out the
 * files that were moved away, unless nothing is left of them under the new name.
 */
export function fileHistory(store: Store, name: Name, follows: (entry: Entry) => boolean): ReadonlySet<Entry> {
  const own = new Set<Entry>();
  const take = (entries: readonly Entry[]): void => {
    for (const entry of entries) {
      if (!isMoveAway(entry)) own.add(entry);
      if (entry.movedFrom !== undefined && follows(entry)) take(leftAt(entry.movedFrom));
    }
  };
  const leftAt = ({ name: at, serial: origin }: Pick<Entry, "name" | "serial">): readonly Entry[] => {
    if (at !== name && Number(store.current(at)?.serial) <= origin) return [];
    const file = filesOf(store, at).find((entries) => entries.some(({ serial }) => serial <= origin)) ?? [];
    const [first] = file;
    // If the origin is gone, an older file may come next.
    const isOlderFile =
      first !== undefined &&
      first.serial < origin &&
      (first.kind === "marker" ||
        isMoveAway(first) ||
        (first.kind === "version" && first.ended === "deleted") ||
        store.state.deletions.some((each) => each.name === at && each.serial > first.serial && each.serial < origin));
    return isOlderFile ? [] : file.filter(({ serial }) => serial <= origin);
  };
  const isGone = (at: Entry | undefined): boolean =>
    at === undefined ||
    (at.kind === "moved" && isMoveAway(at) && isGone(store.history(at.toName).find(({ serial }) => serial === at.to)));
  for (const file of filesOf(store, name)) {
    const move = file.find(isMoveAway);
    if (move !== undefined && !isGone(move)) continue;
    if (move !== undefined) own.add(move);
    take(file.filter((entry) => entry !== move));
  }
  return own;
}

/** The name's newest version that no file took along. `isBelowArrival` if the next file came by a move. */
export function lastVersionLeft(store: Store, name: Name): { last: Version | undefined; isBelowArrival: boolean } {
  const files = filesOf(store, name);
  const newestOf = (file: readonly Entry[] = []) => file.find(({ kind }) => kind !== "marker");
  const at = files.findIndex((file) => !file.some(isMoveAway) && newestOf(file)?.kind === "version");
  const last = newestOf(files[at]);
  return {
    last: last?.kind === "version" ? last : undefined,
    isBelowArrival: files[at - 1]?.at(-1)?.movedFrom !== undefined,
  };
}

/** True for a version, and for a move that leads from a version to its earlier names. */
export function isPartOfHistory(store: Store, entry: Entry): boolean {
  const endsAtVersion = (at: Entry | undefined): boolean =>
    at?.kind === "moved"
      ? endsAtVersion(store.history(at.toName).find(({ serial }) => serial === at.to))
      : at?.kind === "version";
  return entry.kind === "version" || (entry.movedFrom !== undefined && endsAtVersion(entry));
}
