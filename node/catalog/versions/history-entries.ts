/**
 * Defines and encodes the entries of a name's version history: versions, delete markers and moves, in log order. An
 * entry's position is the index of the log entry that created it.
 *
 *   30 clientId name                                the current version
 *   30 clientId U+0001 former/ name NUL position    a noncurrent version: a hidden file, repaired and counted as usual
 *   36 clientId name NUL position kind              a delete marker, or the trace of a version that was moved
 *   32 clientId name                                which noncurrent version is S3's `null` version
 *   33 clientId name                                which delete marker is the newest, and which one is `null`
 *   34 clientId time id                             the expiry index: all noncurrent entries, by age
 *   35 clientId id name                             which entry has this imported S3 version id
 *
 * Entries are added only at the newest end, and never change their position, id or time.
 */
import { hash } from "node:crypto";
import { type BlobId, type ClientId, type Version, version } from "../../base/ids.ts";
import {
  choiceOf,
  decodeFields,
  encodeFields,
  fieldsOf,
  flagOf,
  idOf,
  integerOf,
  optionalOf,
} from "../codec/fields.ts";
import { choice, type Field, integer, type Layout, optional, rowOf, verbatim } from "../codec/layouts.ts";
import { type Definitions, fieldsWithExtrasOf, OptionalFields } from "../codec/optional-fields.ts";
import { uuidFrom, uuidToBytes } from "../codec/uuid-bytes.ts";
import { authorField } from "../model/author.ts";
import { featureLevels } from "../model/level.ts";
import type { FileName } from "../model/names.ts";
import type { Author, CatalogView, DeleteMarker, EventBase, FileRecord, HistoryPlace, WallMs } from "../model/types.ts";
import type { Row } from "../tables/read-rows.ts";
import { fileNameOf, historyPlaceField, importedIdField } from "../tables/row-codec.ts";
import type { FileRules } from "../tables/rules.ts";
import { eventKey, markersKey, parseEventKey } from "../tables/version-keys.ts";

/**
 * In key order: at the same position, a marker is the newest entry. The array index is also the type's number in
 * commands.
 */
export const entryTypes = ["marker", "moved", "version"] as const;

/** Identifies an entry within one name's history. */
export interface EntryRef {
  readonly type: (typeof entryTypes)[number];
  readonly position: Version;
}

/** The trace of a moved version, which had this name from `since` to `at` and became the entry `to`. */
export interface MoveEvent extends EventBase {
  readonly type: "moved";
  readonly since: WallMs;
  readonly to: HistoryPlace;
  /** The version's `FileRecord.movedFrom` while it had this name. */
  readonly movedFrom?: HistoryPlace | undefined;
  /** The version's `FileRecord.author` while it had this name. */
  readonly author?: Author | undefined;
}

/** An entry without bytes. */
export type HistoryEvent = DeleteMarker | MoveEvent;
export type HistoryEntry =
  | HistoryEvent
  | { readonly type: "version"; readonly name: FileName; readonly position: Version; readonly record: FileRecord };

/** The kinds of entry that S3 knows. */
export type S3Entry = Exclude<HistoryEntry, MoveEvent>;

/** The positions of two S3 delete markers of a name. They are stored because `decide` cannot scan for them. */
export interface MarkerPositions {
  /** The last marker that was the name's latest entry. A version may have been added since. */
  readonly latest: Version | undefined;
  /** The marker whose S3 version id is `null`. */
  readonly null: Version | undefined;
}

const position: Field<Version> = verbatim((value) => version(integerOf(value)));
const name = verbatim(fileNameOf);
const common = {
  id: { write: uuidToBytes, read: idOf<BlobId> },
  at: integer,
  namedAt: optional(integer),
  s3Version: optional(choice(["own", "null", "displaced"] as const)),
};
type Stored<Event> = Omit<Event, "type" | "clientId" | "name" | "position">;
type MarkerExtras = Pick<DeleteMarker, "importedId" | "by" | "isMove">;
type MoveExtras = Pick<MoveEvent, "movedFrom" | "by" | "author">;
const markerRow = rowWithExtrasOf<Omit<Stored<DeleteMarker>, keyof MarkerExtras>, MarkerExtras>(
  { ...common, movedTo: optional(name) },
  {
    importedId: { number: 1, level: featureLevels.imports, ...importedIdField },
    by: { number: 2, ...authorField },
    isMove: { number: 3, level: featureLevels.copiedMoves, ...verbatim(flagOf) },
  },
);
const movedRow = rowWithExtrasOf<Omit<Stored<MoveEvent>, keyof MoveExtras | "importedId">, MoveExtras>(
  { ...common, since: integer, to: historyPlaceField },
  {
    movedFrom: { number: 1, level: featureLevels.moveOrigins, ...historyPlaceField },
    by: { number: 2, ...authorField },
    author: { number: 3, ...authorField },
  },
);
export const entryRefField = rowOf<EntryRef>({ type: choice(entryTypes), position });

function rowWithExtrasOf<Columns extends object, Extras extends object>(
  columns: Layout<Columns>,
  definitions: Definitions<Extras>,
): Field<Columns & Extras> {
  const [row, extras, { length }] = [rowOf(columns), new OptionalFields(definitions), Object.keys(columns)];
  return {
    write: (event) => extras.appendTo(row.write(event) as unknown[], event),
    read(value) {
      const fields = fieldsWithExtrasOf(value, length);
      return extras.readTrailing(fields[length], row.read(fields.slice(0, length)));
    },
  };
}

export function encodeEvent(event: HistoryEvent): Uint8Array {
  return encodeFields((event.type === "marker" ? markerRow.write(event) : movedRow.write(event)) as unknown[]);
}

/** Decodes a row of `eventRange`. @throws {DepositoError} `catalog-damaged`, like every read below. */
export function eventOfRow({ key, value }: Row): HistoryEvent {
  const { kind, ...where } = parseEventKey(key);
  return decodeFields(value, "catalog-damaged", "a version history entry", (fields) =>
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

/**
 * Encodes an event's value in the expiry index. A version's value there is empty, because its blob row has its name.
 */
export function encodeEventExpiry({ name, type, position }: HistoryEvent): Uint8Array {
  return encodeFields([name, entryTypes.indexOf(type), position]);
}

/** The event that a row of the expiry index refers to; undefined if the row refers to a version. */
export function eventRefOfExpiryRow({ value }: Row): (EntryRef & { readonly name: FileName }) | undefined {
  return decodeFields(value, "catalog-damaged", "a row of the expiry index", (fields) => {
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

/** Derives an event's id deterministically, so that every node computes the same id. */
export function newEventId(clientId: ClientId, name: FileName, { type, position }: EntryRef): BlobId {
  return uuidFrom(hash("sha256", `${clientId} ${type} ${position} ${name}`, "buffer")) as BlobId;
}

/**
 * Whether S3 lists this noncurrent version or marker. All other entries form the undo history, which only the HTTP API
 * shows.
 */
export function isS3Version({ s3Version }: Pick<FileRecord, "s3Version">): boolean {
  return s3Version === "own" || s3Version === "null";
}

/** The period of an entry that becomes noncurrent now; 0 keeps it only if it is locked. For older ones see `expiry.ts`. */
export function historyPeriodMs(rules: FileRules, entry: Pick<FileRecord, "s3Version">): number {
  return (isS3Version(entry) ? rules.s3VersionsMs : undefined) ?? rules.trashMs ?? 0;
}

/** Since when a file had existed under the version's name without a known interruption. */
export function namedAtOf({ namedAt, createdAt }: Pick<FileRecord, "namedAt" | "createdAt">): WallMs {
  return namedAt ?? createdAt;
}
