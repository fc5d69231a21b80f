/** Which entries belong to a file in the reference model, when files have been moved and their names used again. */
import type { Name } from "./steps.ts";
import type { Entry, Store } from "./store.ts";

const isMoveAway = (entry: Entry) =>
  entry.kind === "moved" ? entry.toName !== entry.name : entry.kind === "marker" && entry.move === "copied";

/** Leaves out the traces of moves to other names, which no purge of a file takes. */
export function fileHistory(store: Store, name: Name, follows: (entry: Entry) => boolean): ReadonlySet<Entry> {
  const own = new Set<Entry>();
  const walk = (at: Name, origin = Number.POSITIVE_INFINITY): void => {
    if (at !== name && Number(store.current(at)?.serial) <= origin) return;
    for (const entry of store.history(at).filter(({ serial }) => serial <= origin)) {
      if (isMoveAway(entry) && entry.serial !== origin) return;
      if (!isMoveAway(entry) && !(entry.kind === "marker" && entry.move === "moved")) own.add(entry);
      if (entry.movedFrom !== undefined && follows(entry)) walk(entry.movedFrom.name, entry.movedFrom.serial);
    }
  };
  walk(name);
  return own;
}

/** True for a version, and for a move that leads from a version to its earlier names. */
export function isPartOfHistory(store: Store, entry: Entry): boolean {
  const endsAtVersion = (at: Entry | undefined): boolean =>
    at?.kind === "moved"
      ? endsAtVersion(store.history(at.toName).find(({ serial }) => serial === at.to))
      : at?.kind === "version";
  return entry.kind === "version" || (entry.movedFrom !== undefined && endsAtVersion(entry));
}
