/**
 * Reads single entries of a name's version history, and follows a version across moves. The reads throw
 * `catalog-damaged` if a row does not decode.
 */
import type { ClientId, Version } from "../../base/ids.ts";
import { type FileName, noncurrentName, originalName } from "../model/names.ts";
import { originOf } from "../model/record-updates.ts";
import type { CatalogView, FileRecord, HistoryPlace, WallMs } from "../model/types.ts";
import { readFile, readNoncurrentNull } from "../tables/read-rows.ts";
import { type EntryRef, type HistoryEntry, readEvent, readMarkerPositions, type S3Entry } from "./history-entries.ts";

export function entryOf(record: FileRecord): Extract<HistoryEntry, { type: "version" }> {
  return {
    type: "version",
    name: originalName(record.name) ?? record.name,
    position: originOf(record).version,
    record,
  };
}

/** Reads the version at `position`, whether it is current or noncurrent. */
export function readVersionAt(
  view: CatalogView,
  clientId: ClientId,
  name: FileName,
  position: Version,
): FileRecord | undefined {
  const current = readFile(view, clientId, name);
  if (current !== undefined && originOf(current).version === position) return current;
  return readFile(view, clientId, noncurrentName(name, position));
}

export function readEntry(
  view: CatalogView,
  clientId: ClientId,
  name: FileName,
  ref: EntryRef,
): HistoryEntry | undefined {
  if (ref.type !== "version") return readEvent(view, clientId, name, ref);
  const record = readVersionAt(view, clientId, name, ref.position);
  return record && entryOf(record);
}

/** Reads the version or delete marker whose S3 version id is `null`. */
export function readNullEntry(view: CatalogView, clientId: ClientId, name: FileName): S3Entry | undefined {
  const current = readFile(view, clientId, name);
  const record =
    current !== undefined && current.s3Version !== "own" ? current : readNoncurrentNull(view, clientId, name);
  if (record !== undefined) return entryOf(record);
  const position = readMarkerPositions(view, clientId, name).null;
  const marker = position === undefined ? undefined : readEvent(view, clientId, name, { type: "marker", position });
  return marker?.type === "marker" ? marker : undefined;
}

/** The maximum number of moves and reverts through which a version is followed. */
export const maxMoves = 1000;

/**
 * Finds the version that a name had at a position, following it to its present name. Returns undefined if the version
 * is gone, or if it passed through a name that `mayFollow` rejects.
 */
export function followMoves(
  view: CatalogView,
  clientId: ClientId,
  from: HistoryPlace,
  mayFollow: (name: FileName) => boolean,
): FileRecord | undefined {
  let location: typeof from | undefined = from;
  for (let moves = 0; location !== undefined && moves <= maxMoves && mayFollow(location.name); moves++) {
    const { name, position }: typeof from = location;
    const record = readVersionAt(view, clientId, name, position);
    if (record !== undefined) return record;
    const event = readEvent(view, clientId, name, { type: "moved", position });
    location = event?.type === "moved" ? event.to : undefined;
  }
  return undefined;
}

/** The name from which a version was moved after `at`, if that name's history no longer shows the move. */
export function forgottenOrigin(view: CatalogView, file: FileRecord, at: WallMs): FileName | undefined {
  let from = file.createdAt <= at && originOf(file).at > at ? file.movedFrom : undefined;
  for (let moves = 0; from !== undefined && moves <= maxMoves; moves++) {
    const { name, position }: HistoryPlace = from;
    if (readVersionAt(view, file.clientId, name, position) !== undefined) return undefined;
    const event = readEvent(view, file.clientId, name, { type: "moved", position });
    if (event?.type !== "moved") return name;
    from = event.since > at ? event.movedFrom : undefined;
  }
  return undefined;
}
