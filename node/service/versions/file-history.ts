/**
 * Finds the entries that a purge deletes from the histories of files. It follows moves with the same function that
 * shows a history to the user (`ownEntries`), so that both agree.
 */

import type { FileName } from "../../catalog/model/names.ts";
import type { HistoryEntry } from "../../catalog/versions/history-entries.ts";
import type { Grant } from "../request/grant.ts";
import { HistoryReader, type HistoryScope, type HistorySource } from "./history-reader.ts";
import type { MoveChains } from "./move-chains.ts";

/** An entry as the HTTP API shows it. */
interface Entry {
  readonly name: string;
  readonly version: number;
  readonly type?: "deleted" | "moved";
  readonly ended?: string | null;
  readonly to?: string;
  readonly isMove?: true | undefined;
  readonly movedFrom?: { readonly name: string; readonly version: number } | undefined;
  readonly isMovedIn?: boolean;
}

/** The type of the client library's `ownEntries`. It is passed in, because this layer may not import the library. */
export type OwnEntries = (
  name: string,
  entriesOf: (name: string) => AsyncIterator<Entry, void>,
) => AsyncIterable<Entry>;

/** The positions of a file's entries under each of its names. The present name comes first. */
export type FileHistory = ReadonlyMap<FileName, ReadonlySet<number>>;

/**
 * Reads the history of the file `name`, also under its earlier names. Follows only the moves up to the position `upTo`,
 * because a file that was moved to the name later is not the one that the caller has seen.
 */
export async function readFileHistory(
  source: HistorySource,
  grant: Grant,
  {
    name,
    ownEntries,
    chains,
  }: { readonly name: FileName; readonly ownEntries: OwnEntries; readonly chains: MoveChains },
  upTo: number,
): Promise<FileHistory> {
  async function* entriesOf(each: string): AsyncGenerator<Entry, void> {
    const reader = new HistoryReader(source, {
      clientId: grant.clientId,
      of: { name: each as FileName },
      sizeHint: 64,
    });
    for (let entry = await reader.next(); entry !== undefined; entry = await reader.next()) {
      // Skip the marker that a move leaves, as the HTTP API does. The move event stands for it.
      if (entry.type === "marker" && entry.movedTo !== undefined) continue;
      // A move counts as a deletion if the file was later deleted without a trash, because no entry then leads back
      // here.
      const { movedFrom, ...fields }: Entry =
        chains.endOf(entry) === "nothing"
          ? { name: entry.name, version: entry.position, type: "deleted" }
          : toEntry(entry);
      const follows =
        movedFrom !== undefined &&
        entry.position <= upTo &&
        grant.may("list", movedFrom.name, { action: "s3:ListBucketVersions" });
      yield follows ? { ...fields, movedFrom } : { ...fields, isMovedIn: movedFrom !== undefined };
    }
  }
  const history = new Map([[name, new Set<number>()]]);
  for await (const entry of ownEntries(name, entriesOf)) {
    const positions = history.get(entry.name as FileName) ?? new Set();
    history.set(entry.name as FileName, positions.add(entry.version));
  }
  return history;
}

/** One page of a folder's names. */
export interface FolderHistories {
  /** The positions of all entries under each name. */
  readonly positions: ReadonlyMap<FileName, ReadonlySet<number>>;
  /** The names that a file was moved to or from. The entries of any other name are exactly the history of its file. */
  readonly moved: ReadonlySet<FileName>;
  /** The page's last name, if more remain. */
  readonly next: FileName | undefined;
}

/** Reads one page of about `scope.sizeHint` entries. A page never ends between two entries of one name. */
export async function readFolderHistories(source: HistorySource, scope: HistoryScope): Promise<FolderHistories> {
  const reader = new HistoryReader(source, scope);
  const positions = new Map<FileName, Set<number>>();
  const moved = new Set<FileName>();
  let last: FileName | undefined;
  for (let read = 0; ; read++) {
    const entry = await reader.next();
    if (entry === undefined) return { positions, moved, next: undefined };
    if (read >= scope.sizeHint && entry.name !== last) return { positions, moved, next: last };
    last = entry.name;
    positions.set(last, (positions.get(last) ?? new Set<number>()).add(entry.position));
    const { type, isMove, movedFrom } = toEntry(entry);
    if (type === "moved" || isMove || movedFrom) moved.add(last);
  }
}

function toEntry(entry: HistoryEntry): Entry {
  const place = { name: entry.name, version: entry.position };
  if (entry.type === "marker") return { ...place, type: "deleted", isMove: entry.isMove };
  const from = entry.type === "moved" ? entry.movedFrom : entry.record.movedFrom;
  const movedFrom = from && { name: from.name, version: from.position };
  if (entry.type === "moved") return { ...place, type: "moved", to: entry.to.name, movedFrom };
  const how = entry.record.ended?.how ?? null;
  return { ...place, ended: how === "removed" ? "deleted" : how, movedFrom };
}
