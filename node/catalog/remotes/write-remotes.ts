/**
 * Writes the rows about remotes, and keeps the derived ones consistent with the file records:
 *
 *   a missing or leaving replica has a task
 *   a replica with a location has an entry, and counts towards its object's live blobs and bytes
 *   a remote's totals are the sums over its replicas, objects and rules
 */

import type { LogIndex } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { encodeFields } from "../codec/fields.ts";
import { hasFeature } from "../model/level.ts";
import type {
  ObjectEntry,
  RemoteId,
  RemoteLocation,
  RemoteObject,
  RemoteRecord,
  RemoteReplica,
  RemoteTotals,
} from "../model/remote-types.ts";
import type { CatalogView, FileRecord, Mutable } from "../model/types.ts";
import { countPresent } from "../placement/holders.ts";
import type { Overlay } from "../tables/overlay.ts";
import { readLevel } from "../tables/read-rows.ts";
import {
  backupContentsKey,
  entryKey,
  objectKey,
  remoteScanKey,
  remotesKey,
  remoteTaskKey,
  remoteTotalsKey,
} from "../tables/remote-keys.ts";
import type { Rules } from "../tables/rules.ts";
import { readObject, readObjectEntry, readRemotes, readRemoteTotals, readWaitingSince } from "./read-remotes.ts";
import { entryRow, objectRow, remotesRow, totalsRow } from "./remote-codec.ts";

/** The value of the row `remotesKey`. */
export function encodeRemotes(remotes: readonly RemoteRecord[]): Uint8Array {
  return encodeFields([remotesRow.write(remotes)]);
}

/** Adds, replaces or (with undefined) removes the remote with this id. */
export function putRemote(draft: Overlay, id: RemoteId, remote: RemoteRecord | undefined): void {
  const others = readRemotes(draft).filter((other) => other.id !== id);
  const remotes = remote === undefined ? others : [...others, remote].sort((one, other) => one.id - other.id);
  draft.write(remotesKey, remotes.length === 0 ? undefined : encodeRemotes(remotes));
  if (remote === undefined) for (const key of [remoteTotalsKey(id), backupContentsKey(id)]) draft.write(key, undefined);
}

/** Records that files may be at odds with their rules since `index`, or (with undefined) that none is. */
export function putRemoteScanDue(draft: Overlay, index: LogIndex | undefined): void {
  draft.write(remoteScanKey, index === undefined ? undefined : encodeFields([index]));
}

/** Accounts for a change of one folder's own rule. */
export function changeRemoteRule(
  draft: Overlay,
  index: LogIndex,
  before: Rules["remote"],
  after: Rules["remote"],
): void {
  const remotes = before === after ? [] : readRemotes(draft);
  if (remotes.length === 0) return;
  for (const { id } of remotes) {
    if (id === before) addToTotals(draft, id, { rules: 1 }, -1);
    if (id === after) addToTotals(draft, id, { rules: 1 }, 1);
  }
  putRemoteScanDue(draft, index);
}

/** Replaces the object `before` with `after`; undefined means no row. */
export function changeObject(draft: Overlay, before: RemoteObject | undefined, after: RemoteObject | undefined): void {
  const object = after ?? before;
  if (object === undefined) return;
  const { remoteId, objectId } = object;
  draft.write(objectKey(remoteId, objectId), after && encodeFields([objectRow.write(after)]));
  if (after !== undefined) addToTotals(draft, remoteId, objectTotalsOf(after), 1);
  if (before !== undefined) addToTotals(draft, remoteId, objectTotalsOf(before), -1);
}

/** Adds the entry for a location that a file is about to get. The caller counts it in the object's row. */
export function putObjectEntry(draft: Overlay, { remoteId, objectId }: RemoteObject, entry: ObjectEntry): void {
  draft.write(entryKey(remoteId, { objectId, offset: entry.offset }), encodeFields([entryRow.write(entry)]));
}

/** The part of `Draft.changeFile` that concerns remotes. */
export function changeRemoteReplica(
  draft: Overlay,
  index: LogIndex,
  before: FileRecord | undefined,
  after: FileRecord | undefined,
): void {
  const location = before?.remote?.location;
  if (before?.remote !== undefined && location !== undefined) {
    const isKept = after?.remote?.location?.objectId === location.objectId;
    invariant(!isKept || after.blob.blobId === before.blob.blobId, () => "a new blob has the location of the old one");
    if (!isKept) removeEntry(draft, index, before.remote.id, location);
  }
  const since = waitingSinceAfter(draft, index, before, after);
  countReplica(draft, before, -1);
  countReplica(draft, after, 1, since);
}

function waitingSinceAfter(
  view: CatalogView,
  index: LogIndex,
  before: FileRecord | undefined,
  after: FileRecord | undefined,
): LogIndex | undefined {
  if (after?.remote?.state !== "missing" || !hasFeature(readLevel(view), "recoveryPoints")) return undefined;
  return (before?.blob.blobId === after.blob.blobId ? readWaitingSince(view, before) : undefined) ?? index;
}

function countReplica(draft: Overlay, file: FileRecord | undefined, sign: 1 | -1, since?: LogIndex): void {
  if (file?.remote === undefined) return;
  const { id: remoteId, state } = file.remote;
  const { blobId, sizeBytes } = file.blob;
  const task = since === undefined ? [sizeBytes] : [sizeBytes, since];
  if (state !== "present")
    draft.write(remoteTaskKey({ remoteId, state, blobId }), sign === 1 ? encodeFields(task) : undefined);
  addToTotals(draft, remoteId, remoteTotalsOf(file), sign);
}

function removeEntry(draft: Overlay, index: LogIndex, remoteId: RemoteId, location: RemoteLocation): void {
  const entry = readObjectEntry(draft, remoteId, location);
  const object = readObject(draft, remoteId, location.objectId);
  invariant(
    entry !== undefined && object !== undefined,
    () => `the object ${location.objectId} has no entry at ${location.offset}`,
  );
  draft.write(entryKey(remoteId, location), undefined);
  const liveBlobs = object.liveBlobs - 1;
  const liveBytes = object.liveBytes - entry.sealedBytes;
  changeObject(draft, object, { ...object, liveBlobs, liveBytes, deadAtIndex: liveBlobs === 0 ? index : undefined });
}

/** Computed property names would be shorter, but every deposit comes through here. */
const totalsByState: Record<RemoteReplica["state"], (bytes: number) => Partial<RemoteTotals>> = {
  present: (presentBytes) => ({ presentFiles: 1, presentBytes }),
  missing: (missingBytes) => ({ missingFiles: 1, missingBytes }),
  leaving: (leavingBytes) => ({ leavingFiles: 1, leavingBytes }),
};

/** One file's contribution to the totals of its remote. */
function remoteTotalsOf({ remote, holders, blob: { sizeBytes } }: FileRecord): Partial<RemoteTotals> {
  if (remote === undefined) return {};
  return {
    ...totalsByState[remote.state](sizeBytes),
    ...(remote.state !== "present" && remote.damaged === true && { damagedFiles: 1, damagedBytes: sizeBytes }),
    ...(remote.location !== undefined && countPresent(holders) === 0 && { onlyFiles: 1, onlyBytes: sizeBytes }),
  };
}

function objectTotalsOf({ sizeBytes, liveBytes }: RemoteObject): Partial<RemoteTotals> {
  return { objects: 1, objectBytes: sizeBytes, deadBytes: sizeBytes - liveBytes };
}

function addToTotals(draft: Overlay, id: RemoteId, change: Partial<RemoteTotals>, sign: 1 | -1): void {
  const totals: Mutable<RemoteTotals> = { ...readRemoteTotals(draft, id) };
  for (const [name, value] of Object.entries(change)) totals[name as keyof RemoteTotals] += sign * value;
  const isEmpty = Object.values(totals).every((value) => value === 0);
  draft.write(remoteTotalsKey(id), isEmpty ? undefined : encodeFields([totalsRow.write(totals)]));
}
