/**
 * Updates a name's version history when a file is replaced, deleted or moved. It decides whether the old version is
 * kept, adds delete markers and move events, and keeps their index rows consistent.
 */

import { type ClientId, type LogIndex, version } from "../../base/ids.ts";
import { encodeFields } from "../codec/fields.ts";
import type { Change } from "../events/file-events.ts";
import { timeAfter } from "../model/change-times.ts";
import { hasFeature } from "../model/level.ts";
import { type CommandTime, expiryTime, isLocked } from "../model/locks.ts";
import { type FileName, noncurrentName, originalName } from "../model/names.ts";
import { keptAge, originOf } from "../model/record-updates.ts";
import type { Author, CatalogView, DeleteMarker, FileRecord, ImportedId, VersionEnd, WallMs } from "../model/types.ts";
import { mayHaveBytes } from "../placement/remote-replica.ts";
import type { Draft } from "../tables/draft.ts";
import { readNoncurrentNull } from "../tables/read-rows.ts";
import type { FileRules } from "../tables/rules.ts";
import { expiryKey, markersKey } from "../tables/version-keys.ts";
import { isCompanion, skipsTrash } from "../webdav/scratch-files.ts";
import { periodOf } from "./expiry.ts";
import {
  encodeEvent,
  encodeEventExpiry,
  type HistoryEvent,
  historyPeriodMs,
  isS3Version,
  keyOfEvent,
  type MarkerPositions,
  namedAtOf,
  newEventId,
  readEvent,
  readMarkerPositions,
} from "./history-entries.ts";
import { indexImportedId } from "./imported-entries.ts";

/** The context of a change to one name. */
export interface NameChange {
  readonly index: LogIndex;
  readonly clientId: ClientId;
  readonly name: FileName;
  readonly rules: FileRules;
  readonly time: CommandTime;
  /** The change must not destroy any version, because it is a revert or uses an add-only key. */
  readonly mustKeep: boolean;
  /** Set if the change adds an entry from another store. */
  readonly importedId?: ImportedId | undefined;
  readonly author?: Author | undefined;
}

/** Whether the version or delete marker that the change adds has an id of its own in S3, and not `null`. */
export function addsOwnId({ rules, importedId }: NameChange): boolean {
  return rules.s3Versions === "enabled" && importedId !== "null";
}

/** Replaces the event `before` with `after` at the same position; undefined means no event. */
export function changeEvent(draft: Draft, before: HistoryEvent | undefined, after: HistoryEvent | undefined): void {
  const event = after ?? before;
  if (event === undefined) return;
  const { clientId, name, position } = event;
  draft.write(keyOfEvent(clientId, name, event), after && encodeEvent(after), before === undefined);
  // Indexed one millisecond after the version that the event ended, so that the version expires first.
  draft.write(expiryKey(clientId, event.at + 1, event.id), after && encodeEventExpiry(after), before === undefined);
  if (before?.importedId !== after?.importedId) indexImportedId(draft, before, after);
  if (event.type !== "marker" || (before?.s3Version ?? after?.s3Version) === undefined) return;
  draft.change?.markers.push({ before, after } as Change<DeleteMarker>);
  const { latest, null: nullPosition } = readMarkerPositions(draft, clientId, name);
  const unlessThis = (other: typeof latest) => (other === position ? undefined : other);
  const isListed = after?.s3Version === "own" || after?.s3Version === "null";
  putMarkerPositions(draft, event, {
    latest: isListed ? latest : unlessThis(latest),
    null: after?.s3Version === "null" ? position : unlessThis(nullPosition),
  });
}

/** Makes the marker the latest entry that S3 finds under its name. */
export function makeLatest(draft: Draft, marker: DeleteMarker): void {
  const positions = readMarkerPositions(draft, marker.clientId, marker.name);
  putMarkerPositions(draft, marker, { ...positions, latest: marker.position });
}

function putMarkerPositions(draft: Draft, { clientId, name }: HistoryEvent, positions: MarkerPositions): void {
  const isEmpty = positions.latest === undefined && positions.null === undefined;
  draft.write(markersKey(clientId, name), isEmpty ? undefined : encodeFields([positions.latest, positions.null]));
}

/**
 * The noncurrent record that the current version becomes when it is replaced or deleted; undefined if it is destroyed.
 */
export function asNoncurrent(
  change: Omit<NameChange, "index">,
  current: FileRecord,
  how: VersionEnd["how"],
): FileRecord | undefined {
  const { rules, time } = change;
  const s3Version = s3VersionOnceNoncurrent(change, current);
  const isWanted = change.mustKeep || s3Version !== undefined || !skipsTrash(current, how);
  const isKept = isWanted && historyPeriodMs(rules, { s3Version }) > 0 && mayHaveBytes(current);
  // A locked version is kept even without replicas, because a disk that has its bytes may still come back.
  if (!isKept && !isLocked(current, expiryTime(time))) return undefined;
  return {
    ...current,
    name: noncurrentName(current.name, originOf(current).version),
    ended: { how, at: endTimeOf(current, time) },
    namedAt: namedAtOf(current),
    s3Version,
    ...(how === "removed" && change.author && { deletedBy: change.author }),
  };
}

/**
 * Whether a version must stay in its name's history, because S3 would still list it after the name is deleted. Such a
 * version can be copied to another name, but not moved.
 */
export function staysInHistory(source: FileRecord, rules: FileRules, time: CommandTime): boolean {
  if (source.ended !== undefined) return isS3Version(source);
  if (rules.s3Versions === undefined) return false;
  const change = { clientId: source.clientId, name: source.name, rules, time, mustKeep: false };
  const deleted = asNoncurrent(change, source, "removed");
  return deleted !== undefined && isS3Version(deleted);
}

/**
 * The `s3Version` that the current version gets when it becomes noncurrent. While versioning is suspended, the next
 * entry replaces the `null` version.
 */
export function s3VersionOnceNoncurrent(
  change: Omit<NameChange, "index">,
  current: FileRecord,
): FileRecord["s3Version"] {
  const { s3Versions } = change.rules;
  if (current.s3Version === "own") return "own";
  return s3Versions && (s3Versions === "enabled" ? "null" : s3VersionOfReplacedNull(change, current));
}

/**
 * A replaced `null` version joins the undo history. If it must outlive that history, it stays an S3 version, with its
 * blob id as the version id.
 */
function s3VersionOfReplacedNull(
  { rules, time, mustKeep }: Omit<NameChange, "index">,
  file: FileRecord,
): "own" | "displaced" {
  return (mustKeep && historyPeriodMs(rules, {}) === 0) || isLocked(file, expiryTime(time)) ? "own" : "displaced";
}

/** Replaces the current version with `noncurrent`, the result of `asNoncurrent`. */
export function retireVersion(
  draft: Draft,
  change: NameChange,
  current: FileRecord,
  noncurrent: FileRecord | undefined,
): void {
  // Before level 4, an add-only key could leave a name with two `null` versions.
  const second = noncurrent?.s3Version === "null" ? readNoncurrentNull(draft, change.clientId, change.name) : undefined;
  if (second !== undefined) draft.changeFile(second, { ...second, s3Version: "own" });
  const isDated = noncurrent !== undefined && hasFeature(draft.cluster.level, "guardedPeriods");
  draft.changeFile(
    current,
    isDated ? { ...withKeptAge(noncurrent, draft.cluster.level), endedBy: change.index } : noncurrent,
  );
}

/** A period does not begin before the version's age does, which outlasts a clock that is behind. */
function withKeptAge(file: FileRecord, level: number): FileRecord {
  if (file.ended === undefined) return file;
  const { renewedAt } = keptAge(file, file.ended.at, level);
  return renewedAt === undefined ? file : { ...file, ended: { ...file.ended, at: renewedAt } };
}

/**
 * Displaces the name's `null` entry, because S3 allows only one. Call this before adding a version or a marker without
 * its own id.
 */
export function displaceNullVersion(draft: Draft, change: NameChange): void {
  const { clientId, name, rules } = change;
  if (rules.s3Versions === undefined) return;
  const file = readNoncurrentNull(draft, clientId, name);
  if (file !== undefined) draft.changeFile(file, asDisplaced(draft, change, file));
  const marker = readNullMarker(draft, change);
  if (marker !== undefined) changeEvent(draft, marker, asUndoEntry(draft, marker));
}

/** What the noncurrent `null` version becomes when it is displaced; undefined if it is destroyed. */
export function asDisplaced(view: CatalogView, change: NameChange, file: FileRecord): FileRecord | undefined {
  const s3Version = change.mustKeep ? "own" : s3VersionOfReplacedNull(change, file);
  return s3Version === "own" ? { ...file, s3Version } : asUndoEntry(view, file);
}

/** The displaced entry as a part of the undo history; undefined if no period keeps it there. */
function asUndoEntry<Entry extends FileRecord | HistoryEvent>(view: CatalogView, entry: Entry): Entry | undefined {
  const displaced: Entry = { ...entry, s3Version: "displaced" };
  return periodOf(view, displaced) > 0 ? displaced : undefined;
}

function readNullMarker(view: CatalogView, { clientId, name }: NameChange): HistoryEvent | undefined {
  const position = readMarkerPositions(view, clientId, name).null;
  return position === undefined ? undefined : readEvent(view, clientId, name, { type: "marker", position });
}

/**
 * The `namedAt` of the delete marker that `displaceNullVersion` is about to destroy. The marker may be the last trace
 * of a file, so the entry that replaces it inherits this time, and a revert can report that file as lost. Keeping such
 * markers instead would let a history grow without limit.
 */
export function inheritedNamedAt(view: CatalogView, change: NameChange): WallMs | undefined {
  const marker = change.rules.s3Versions === "suspended" ? readNullMarker(view, change) : undefined;
  return marker !== undefined && asUndoEntry(view, marker) === undefined ? marker.namedAt : undefined;
}

/**
 * Adds a delete marker and returns it, or returns undefined if the folder keeps no history. `ended` is the file that
 * was deleted or moved.
 */
export function addDeleteMarker(
  draft: Draft,
  change: NameChange,
  ended: FileRecord | undefined,
  { movedTo, isMove }: Partial<Pick<DeleteMarker, "movedTo" | "isMove">> = {},
): DeleteMarker | undefined {
  const { clientId, name, rules, time, importedId } = change;
  const s3Version = rules.s3Versions && (addsOwnId(change) ? "own" : "null");
  // Without S3 versioning, a move needs no marker: its move event is enough.
  if (s3Version === undefined && (movedTo !== undefined || historyPeriodMs(rules, {}) === 0)) return undefined;
  // A revert would report the companion as lost.
  if (s3Version === undefined && !change.mustKeep && isCompanion(ended)) return undefined;
  const namedAt = inheritedNamedAt(draft, change) ?? (ended && namedAtOf(ended));
  if (s3Version === "null") displaceNullVersion(draft, change);
  const ref = { type: "marker", position: version(change.index) } as const;
  const at = timeAfter(ended, time.at, draft.cluster.level);
  const marker: DeleteMarker = {
    ...ref,
    clientId,
    name,
    id: newEventId(clientId, name, ref),
    at,
    namedAt,
    s3Version,
    movedTo,
    ...(isMove && hasFeature(draft.cluster.level, "copiedMoves") && { isMove }),
    ...(importedId && { importedId }),
    ...(change.author && { by: change.author }),
  };
  changeEvent(draft, undefined, marker);
  if (s3Version !== undefined) makeLatest(draft, marker);
  return marker;
}

/** Records that `source` moved to `to`, if the source's folder keeps a history. `change` describes the source name. */
export function addMoveEvent(draft: Draft, change: NameChange, source: FileRecord, to: FileRecord): void {
  const { clientId, rules, time } = change;
  const name = originalName(source.name) ?? source.name;
  // Without an undo history, the trace takes the period of the S3 delete marker that the move leaves.
  const isBehindMarker =
    rules.s3Versions === "suspended" &&
    historyPeriodMs(rules, {}) === 0 &&
    hasFeature(draft.cluster.level, "suspendedMoveTraces");
  const s3Version = rules.s3Versions === "enabled" || isBehindMarker ? "own" : undefined;
  if (historyPeriodMs(rules, { s3Version }) === 0) return;
  const { version: position, at: since } = originOf(source);
  const ref = { type: "moved", position } as const;
  changeEvent(draft, undefined, {
    ...ref,
    clientId,
    name,
    id: newEventId(clientId, name, ref),
    since,
    at: source.ended?.at ?? timeAfter(source, time.at, draft.cluster.level),
    namedAt: namedAtOf(source),
    s3Version,
    to: { name: to.name, position: originOf(to).version },
    ...(source.movedFrom && { movedFrom: source.movedFrom }),
    ...(change.author && { by: change.author }),
    ...(source.author && { author: source.author }),
  });
}

/** A version's period counts from its end. Either time may be the wrong one, and the later one deletes nothing early. */
function endTimeOf(file: FileRecord, { at }: CommandTime): WallMs {
  return Math.max(at, file.updatedAt, originOf(file).at);
}
