/**
 * Typed reads of remotes, their objects, tasks and totals. The ranges are in `tables/remote-keys.ts`. Every function
 * throws `catalog-damaged` if a row does not decode.
 */

import type { LogIndex } from "../../base/ids.ts";
import { DecodeCache } from "../codec/decode-cache.ts";
import { decodeFields } from "../codec/fields.ts";
import { type Field, integer, logIndex } from "../codec/layouts.ts";
import { hasFeature } from "../model/level.ts";
import type {
  ObjectEntry,
  ObjectId,
  RemoteId,
  RemoteLocation,
  RemoteObject,
  RemoteRecord,
  RemoteTarget,
  RemoteTask,
  RemoteTotals,
} from "../model/remote-types.ts";
import type { CatalogView, FileRecord } from "../model/types.ts";
import { type Row, readLevel } from "../tables/read-rows.ts";
import {
  entryKey,
  objectKey,
  parseEntryKey,
  parseObjectKey,
  parseRemoteTaskKey,
  remoteScanKey,
  remotesKey,
  remoteTaskKey,
  remoteTotalsKey,
} from "../tables/remote-keys.ts";
import type { Rules } from "../tables/rules.ts";
import { entryRow, objectRow, remotesRow, totalsRow } from "./remote-codec.ts";

const noRemotes: readonly RemoteRecord[] = [];
const remoteLists = new DecodeCache<readonly RemoteRecord[]>();

export const noRemoteTotals: RemoteTotals = {
  presentFiles: 0,
  presentBytes: 0,
  missingFiles: 0,
  missingBytes: 0,
  damagedFiles: 0,
  damagedBytes: 0,
  leavingFiles: 0,
  leavingBytes: 0,
  onlyFiles: 0,
  onlyBytes: 0,
  objects: 0,
  objectBytes: 0,
  deadBytes: 0,
  rules: 0,
};

/** All remotes, sorted by id. */
export function readRemotes(view: CatalogView): readonly RemoteRecord[] {
  const value = view.get(remotesKey);
  return value === undefined ? noRemotes : remoteLists.getOrDecode(value, () => decode(remotesRow, value, "remotes"));
}

export function readRemote(view: CatalogView, id: RemoteId): RemoteRecord | undefined {
  return readRemotes(view).find((remote) => remote.id === id);
}

/** Ignores case, because S3 tools write a storage class in capitals. */
export function readRemoteByName(view: CatalogView, name: string): RemoteRecord | undefined {
  return readRemotes(view).find((remote) => remote.name.toLowerCase() === name.toLowerCase());
}

/** The remote that should hold a replica of the files under these rules. One that is being removed takes none. */
export function remoteByRule(view: CatalogView, { remote }: Pick<Rules, "remote">): RemoteId | undefined {
  if (remote === undefined || remote === "none") return undefined;
  return readRemote(view, remote)?.state === "active" ? remote : undefined;
}

/** The cluster's backup, unless it is being removed. There is at most one. */
export function readBackupRemote(view: CatalogView): RemoteRecord | undefined {
  return readRemotes(view).find(({ isBackup, state }) => isBackup && state === "active");
}

/** Where the files under these rules are uploaded to: their rule's remote or, without such a rule, the backup. */
export function uploadTarget(view: CatalogView, rules: Pick<Rules, "remote">): RemoteTarget | undefined {
  const isBackup = rules.remote === undefined;
  const id = isBackup ? readBackupRemote(view)?.id : remoteByRule(view, rules);
  return id === undefined ? undefined : { id, ...(isBackup && { isBackup }) };
}

export function readRemoteTotals(view: CatalogView, id: RemoteId): RemoteTotals {
  const value = view.get(remoteTotalsKey(id));
  return value === undefined ? noRemoteTotals : decode(totalsRow, value, "totals");
}

/** How many files refer to the remote, in any state. */
export function countRemoteFiles({ presentFiles, missingFiles, leavingFiles }: RemoteTotals): number {
  return presentFiles + missingFiles + leavingFiles;
}

/** Whether the remote is being removed, and no file refers to it any more. */
export function isDrained(view: CatalogView, { id, state }: RemoteRecord): boolean {
  return state === "draining" && countRemoteFiles(readRemoteTotals(view, id)) === 0;
}

/** The last log entry that may have left files at odds with their rules; undefined once a scan has caught up with it. */
export function readRemoteScanDue(view: CatalogView): LogIndex | undefined {
  const value = view.get(remoteScanKey);
  return value && decode(logIndex, value, "the due scan");
}

export function readObject(view: CatalogView, remoteId: RemoteId, objectId: ObjectId): RemoteObject | undefined {
  const value = view.get(objectKey(remoteId, objectId));
  return value && { remoteId, objectId, ...decode(objectRow, value, "an object") };
}

export function readObjectEntry(
  view: CatalogView,
  remoteId: RemoteId,
  location: RemoteLocation,
): ObjectEntry | undefined {
  const value = view.get(entryKey(remoteId, location));
  return value && { offset: location.offset, ...decode(entryRow, value, "an entry") };
}

/** Decodes a row of `objectRange`. */
export function objectOfRow({ key, value }: Row): RemoteObject {
  return { ...parseObjectKey(key), ...decode(objectRow, value, "an object") };
}

/** Decodes a row of `entryRange`. */
export function entryOfRow({ key, value }: Row): ObjectEntry {
  return { offset: parseEntryKey(key).offset, ...decode(entryRow, value, "an entry") };
}

/** Decodes a row of `remoteTaskRange`. */
export function remoteTaskOfRow({ key, value }: Row): RemoteTask {
  return { ...parseRemoteTaskKey(key), sizeBytes: decode(integer, value, "a task") };
}

/** The log entry since which the file has waited for its upload. Undefined if it does not wait, and below level 9. */
export function readWaitingSince(view: CatalogView, { remote, blob }: FileRecord): LogIndex | undefined {
  if (remote?.state !== "missing" || !hasFeature(readLevel(view), "recoveryPoints")) return undefined;
  const value = view.get(remoteTaskKey({ remoteId: remote.id, state: remote.state, blobId: blob.blobId }));
  // A task from before level 9 has waited since before every recovery point.
  return value && decodeFields(value, "catalog-damaged", "an upload's task", ([, since = 0]) => logIndex.read(since));
}

function decode<T>(field: Field<T>, value: Uint8Array, subject: string): T {
  return decodeFields(value, "catalog-damaged", `a row about remotes (${subject})`, ([fields]) => field.read(fields));
}
