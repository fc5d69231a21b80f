/**
 * Typed reads of remotes, their objects, tasks and totals. The ranges are in `tables/remote-keys.ts`. Every function
 * throws `catalog-damaged` if a row does not decode.
 */

import type { LogIndex } from "../../base/ids.ts";
import { DecodeCache } from "../codec/decode-cache.ts";
import { decodeFields } from "../codec/fields.ts";
import { type Field, integer, logIndex } from "../codec/layouts.ts";
import type {
  ObjectEntry,
  ObjectId,
  RemoteBackup,
  RemoteId,
  RemoteLocation,
  RemoteObject,
  RemoteRecord,
  RemoteTarget,
  RemoteTask,
  RemoteTotals,
} from "../model/remote-types.ts";
import type { CatalogView } from "../model/types.ts";
import type { Row } from "../tables/read-rows.ts";
import {
  entryKey,
  objectKey,
  parseEntryKey,
  parseObjectKey,
  parseRemoteTaskKey,
  remoteScanKey,
  remotesKey,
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

/** The unfinished backups after which two others were begun. They cannot finish, so their objects may be deleted. */
export function overtakenBackups(backups: RemoteRecord["backups"]): RemoteRecord["backups"] {
  return backups.slice(0, -2).filter(({ sizeBytes }) => sizeBytes === undefined);
}

/**
 * Whether a dead object, to which no file refers any more, must stay for a backup that is retained or being written.
 * False for a live object, which the caller must keep for its files.
 *
 * Files referred to the object from `storedAtIndex` until `deadAtIndex`. A backup shows the catalog at some point from
 * its `index` until its `finishedAtIndex`. The backup may refer to the object if the two ranges overlap.
 */
export function isNeededByBackup(view: CatalogView, object: RemoteObject): boolean {
  const { remoteId, storedAtIndex = 0, deadAtIndex } = object;
  if (deadAtIndex === undefined) return false;
  // The object was dead on arrival, for example because its files were deleted during the upload.
  if (deadAtIndex === storedAtIndex) return false;
  const mayRefer = ({ index, finishedAtIndex }: RemoteBackup) =>
    index < deadAtIndex && (finishedAtIndex === undefined || storedAtIndex < finishedAtIndex);
  const remotes = readRemotes(view).filter(({ state }) => state !== "lost");
  // A remote that is being removed waits for its own backups only: those on other remotes could delay it for weeks.
  const isRemoved = readRemote(view, remoteId)?.state !== "active";
  return remotes.some(({ id, backups }) => (id === remoteId || !isRemoved) && backups.some(mayRefer));
}

function decode<T>(field: Field<T>, value: Uint8Array, subject: string): T {
  return decodeFields(value, "catalog-damaged", `a row about remotes (${subject})`, ([fields]) => field.read(fields));
}
