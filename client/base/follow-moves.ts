/**
 * Decides which entries make up a file's history. The command and the console show these entries, and a purge deletes
 * their versions.
 *
 * A file takes its history along when it is moved. So the history includes what the file left under its earlier names,
 * and omits what another file left under the present name. Version numbers are cluster-wide, so the merge takes the
 * highest number next, and reads each name's history only once and only as far as needed.
 *
 * A move takes along only what the file wrote since it got the name: back to a deletion, or to its own arrival by a move.
 * Older entries stay with the name. `list-versions.ts` finds the trash by the same boundary.
 *
 *   report:   moved to tmp,  version 3  |  deleted,  version 1
 *             the history of tmp        |  the history of report
 */

/** The fields of `FileVersion` and `HistoryEvent` that matter here. */
interface Entry {
  readonly name: string;
  readonly version: number;
  /** Absent for a version. */
  readonly type?: "deleted" | "moved" | undefined;
  /** Null for a current version. */
  readonly ended?: string | null | undefined;
  readonly to?: string | undefined;
  readonly isMove?: boolean | undefined;
  readonly movedFrom?: { readonly name: string; readonly version: number } | undefined;
  /**
   * Set instead of `movedFrom` if the file came by a move, but its earlier name must not be read, as when the key may
   * not list that name.
   */
  readonly isMovedIn?: boolean | undefined;
}

interface History<E> {
  readonly name: string;
  readonly entries: AsyncIterator<E, void>;
  next?: E | undefined;
  /**
   * The versions at which the file left this name. Yielding an entry that was moved from version 5 of `a` adds 5 to the
   * origins of `a`. The 5 is removed when the history of `a` has been read back to that version.
   */
  origins: number[];
  /** Whether the entries being read belong to the file. */
  isFollowed: boolean;
  /** Whether the last entry read was the delete marker that the move of an S3 version leaves. */
  isBelowMove?: boolean;
}

/**
 * Yields the entries of `name`, and those of its earlier names from before each move, newest first. It omits the
 * entries that other files took along when they were moved away. The moves of other files away from `name` are yielded
 * too: they hold no bytes, and show where those files went.
 */
export async function* followMoves<E extends Entry>(
  name: string,
  entriesOf: (name: string) => AsyncIterator<E, void>,
): AsyncGenerator<E> {
  const own: History<E> = { name, entries: entriesOf(name), origins: [], isFollowed: true };
  const histories = new Map([[name, own]]);
  const open = new Set([own]);
  for (;;) {
    const history = await newestOf(open);
    const entry = history?.next;
    if (history === undefined || entry === undefined) return;
    history.next = undefined;
    // An earlier name has a current version at or below an origin: somebody undeleted through S3 what the move left
    // there. That version is now a separate file and keeps the history below it, so drop those origins.
    if (history !== own && entry.ended === null)
      history.origins = history.origins.filter((version) => version < entry.version);
    if (!belongs(history, entry, history === own)) {
      if (history === own && isMoveAway(entry)) yield entry;
      if (history !== own && history.origins.length === 0) open.delete(history);
      continue;
    }
    yield entry;
    const { movedFrom } = entry;
    if (movedFrom === undefined) continue;
    const earlier = histories.get(movedFrom.name) ?? {
      name: movedFrom.name,
      entries: entriesOf(movedFrom.name),
      origins: [],
      isFollowed: false,
    };
    earlier.origins.push(movedFrom.version);
    histories.set(earlier.name, earlier);
    open.add(earlier);
  }
}

/**
 * Yields the entries that a purge deletes: those of `followMoves`, without the moves to other names. Those moves must
 * stay, because they separate the histories of the files that have had the same name.
 */
export async function* ownEntries<E extends Entry>(
  name: string,
  entriesOf: (name: string) => AsyncIterator<E, void>,
): AsyncGenerator<E> {
  for await (const entry of followMoves(name, entriesOf)) if (!isMoveAway(entry)) yield entry;
}

/** Returns the history whose next entry is the newest. Removes the histories that have no more entries from `open`. */
async function newestOf<E extends Entry>(open: Set<History<E>>): Promise<History<E> | undefined> {
  let newest: History<E> | undefined;
  for (const history of open) {
    history.next ??= (await history.entries.next()).value ?? undefined;
    if (history.next === undefined) open.delete(history);
    else if (newest?.next === undefined || history.next.version > newest.next.version) newest = history;
  }
  return newest;
}

/** Advances a name's history to `entry`, and returns whether that entry belongs to the file. */
function belongs(history: History<Entry>, entry: Entry, isPresentName: boolean): boolean {
  const isOrigin = history.origins.includes(entry.version);
  // Start following at an origin, or at the first entry below it, because the origin may have expired or been deleted.
  if (history.origins.some((version) => version >= entry.version)) history.isFollowed = true;
  history.origins = history.origins.filter((version) => version < entry.version);
  // A move event has the number of the version that moved. If that number is an origin, our file moved. Otherwise
  // another file did, and the entries below the event are that file's.
  if (isMoveAway(entry) && !isOrigin) history.isFollowed = false;
  // A deletion ends the file's history under an earlier name, but not under the present one. The deletion's marker may
  // be gone, so a version that ended as "deleted" counts too. The exception is the S3 version right below a move's
  // marker: it also ends as "deleted", but it was moved.
  else if (!isOrigin && (entry.type === "deleted" || (entry.ended === "deleted" && history.isBelowMove !== true)))
    history.isFollowed = isPresentName;
  const { isFollowed } = history;
  if (entry.movedFrom !== undefined || entry.isMovedIn === true) history.isFollowed = isPresentName;
  history.isBelowMove = entry.isMove === true;
  return isFollowed;
}

/**
 * Whether the entry records a move to another name. A revert also leaves a move event, but with the same name as its
 * destination.
 */
function isMoveAway({ type, name, to, isMove }: Entry): boolean {
  return type === "moved" ? to !== name : isMove === true;
}
