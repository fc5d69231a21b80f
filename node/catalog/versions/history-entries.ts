/**
 * The history of a name: what it has held, in the order of the log. An entry's position is the index that brought it.
 *
 *   30 clientId name                                the current version
 *   30 clientId U+0001 former/ name NUL position    a noncurrent version: a hidden file, repaired and counted like any other
 *   36 clientId name NUL position kind              a delete marker, or a version that has moved away
 *   32 clientId name                                which noncurrent version S3 calls `null`
 *   33 clientId name                                which delete marker is the newest, and which one is `null`
 *   34 clientId time id                             all but the current version by age, for their expiry
 *
 * Entries are added at the newest end only, and never change their position, id or time.
 */
import { hash } from "node:crypto";
import { type BlobId, type ClientId, type Version, version } from "../../base/ids.ts";
import { choiceOf, decodeFields, encodeFields, fieldsOf, idOf, integerOf, optionalOf } from "../codec/fields.ts";
import { choice, type Field, integer, optional, rowOf, verbatim } from "../codec/layouts.ts";
import { uuidFrom, uuidToBytes } from "../codec/uuid-bytes.ts";
import type { FileName } from "../model/names.ts";
import type { CatalogView, DeleteMarker, EventBase, FileRecord, WallMs } from "../model/types.ts";
import type { Row } from "../tables/read-rows.ts";
import { fileNameOf } from "../tables/row-codec.ts";
import type { FileRules } from "../tables/rules.ts";
import { eventKey, markersKey, parseEventKey } from "../tables/version-keys.ts";

/** In the order of their keys: at one position a marker is the newest. The place here is also the number in commands. */
export const entryTypes = ["marker", "moved", "version"] as const;

/** Names an entry among those of a name. */
export interface EntryRef {
  readonly type: (typeof entryTypes)[number];
  readonly position: Version;
}

/** Stands in the place of a version that the name held from `since` to `at`, and that is the entry `to` now. */
export interface MoveEvent extends EventBase {
  readonly type: "moved";
  readonly since: WallMs;
  readonly to: { readonly name: FileName; readonly position: Version };
}

/** An entry without bytes. */
export type HistoryEvent = DeleteMarker | MoveEvent;
export type HistoryEntry =
  | HistoryEvent
  | { readonly type: "version"; readonly name: FileName; readonly position: Version; readonly record: FileRecord };

/** The positions of two delete markers of S3, which `decide` could not search for. */
export interface MarkerPositions {
  /** The last one that was the latest entry; a version may have followed. */
  readonly latest: Version | undefined;
  readonly null: Version | undefined;
}

const position: Field<Version> = verbatim((value) => version(integerOf(value)));
const name = verbatim(fileNameOf);
const common = {
  id: { write: uuidToBytes, read: idOf<BlobId> },
  at: integer,
  namedAt: optional(integer),
  s3Version: optional(choice(["own", "null", "over"] as const)),
};
type Stored<Event> = Omit<Event, "type" | "clientId" | "name" | "position">;
const markerRow = rowOf<Stored<DeleteMarker>>({ ...common, movedTo: optional(name) });
const movedRow = rowOf<Stored<MoveEvent>>({
  ...common,
  since: integer,
  to: rowOf<MoveEvent["to"]>({ name, position }),
});
export const entryRefField = rowOf<EntryRef>({ type: choice(entryTypes), position });

export function encodeEvent(event: HistoryEvent): Uint8Array {
  return encodeFields((event.type === "marker" ? markerRow.write(event) : movedRow.write(event)) as unknown[]);
}

/** A row of `eventRange`. Like each read below, @throws {DepositoError} `catalog-damaged` */
export function eventOfRow({ key, value }: Row): HistoryEvent {
  const { kind, ...where } = parseEventKey(key);
  return decodeFields(value, "catalog-damaged", "an entry of a history", (fields) =>
    kind === entryTypes.indexOf("marker")
      ? { type: "marker", ...where, ...markerRow.read(fields) }
      : { type: "moved", ...where, ...movedRow.read(fields) },
  );
}

export function keyOfEvent(clientId: ClientId, name: FileName, { type, position }: EntryRef): Uint8Array {
  return eventKey(clientId, name, position, entryTypes.indexOf(type));
}

export function readEvent(
  view: CatalogView,
  clientId: ClientId,
  name: FileName,
  ref: EntryRef,
): HistoryEvent | undefined {
  const key = keyOfEvent(clientId, name, ref);
  const value = view.get(key);
  return value === undefined ? undefined : eventOfRow({ key, value });
}

/** The value of an event's row in the table by age. That of a version is empty, since its blob's row names it. */
export function encodeEventExpiry({ name, type, position }: HistoryEvent): Uint8Array {
  return encodeFields([name, entryTypes.indexOf(type), position]);
}

/** The event that a row of the table by age stands for; undefined if it stands for a version. */
export function eventRefOfExpiryRow({ value }: Row): (EntryRef & { readonly name: FileName }) | undefined {
  return decodeFields(value, "catalog-damaged", "an ending", (fields) => {
    if (fields.length === 0) return undefined;
    const [text, type, at] = fieldsOf(fields, 3);
    return { name: fileNameOf(text), type: choiceOf(type, entryTypes), position: position.read(at) };
  });
}

export function readMarkerPositions(view: CatalogView, clientId: ClientId, name: FileName): MarkerPositions {
  const value = view.get(markersKey(clientId, name));
  if (value === undefined) return { latest: undefined, null: undefined };
  return decodeFields(value, "catalog-damaged", "the delete markers of a name", (fields) => {
    const [latest, nullPosition] = fieldsOf(fields, 2).map((field) => optionalOf(field, position.read));
    return { latest, null: nullPosition };
  });
}

/** The same on every node. */
export function newEventId(clientId: ClientId, name: FileName, { type, position }: EntryRef): BlobId {
  return uuidFrom(hash("sha256", `${clientId} ${type} ${position} ${name}`, "buffer")) as BlobId;
}

/** Whether S3 lists a noncurrent version or a marker. All others are the undo history, which only the HTTP API shows. */
export function isS3Version({ s3Version }: Pick<FileRecord, "s3Version">): boolean {
  return s3Version === "own" || s3Version === "null";
}

/** For how many milliseconds a noncurrent entry is kept; 0: not at all, unless it is locked. */
export function historyRetentionMs(rules: FileRules, entry: Pick<FileRecord, "s3Version">): number {
  return (isS3Version(entry) ? rules.keepFormerMs : rules.keepUndoMs) ?? 0;
}

/** Since when the name of a version had had a file without a known break. */
export function namedAtOf({ namedAt, createdAt }: Pick<FileRecord, "namedAt" | "createdAt">): WallMs {
  return namedAt ?? createdAt;
}
