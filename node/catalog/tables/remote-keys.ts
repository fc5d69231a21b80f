/** Builds and parses the keys and key ranges of the tables about remotes (`key-space.ts`). */

import type { BlobId } from "../../base/ids.ts";
import { isUuidV4, uuidSizeBytes, uuidText, writeUuid } from "../codec/uuid-bytes.ts";
import type { ObjectId, RemoteId, RemoteLocation, RemoteTask } from "../model/remote-types.ts";
import { asBuffer, damagedKey, type KeyRange, prefixRange, table } from "./key-space.ts";
import { keyAfter } from "./keys.ts";

/** The size of a remote's id and of an offset. */
const numberBytes = 6;
const afterRemoteId = 1 + numberBytes;
const taskStates: readonly RemoteTask["state"][] = ["missing", "leaving"];

export const remotesKey: Uint8Array = Buffer.of(table.remotes);
export const remoteScanKey: Uint8Array = Buffer.of(table.remoteScan);

export function isRemotesKey(key: Uint8Array): boolean {
  return key[0] === table.remotes;
}

export function remoteTotalsKey(remoteId: RemoteId): Uint8Array {
  return remoteKey(table.remoteTotals, remoteId, 0);
}

export function backupContentsKey(remoteId: RemoteId): Uint8Array {
  return remoteKey(table.backupContents, remoteId, 0);
}

export function remoteTaskKey({ remoteId, state, blobId }: Omit<RemoteTask, "sizeBytes">): Buffer {
  const key = remoteKey(table.remoteTask, remoteId, 1 + uuidSizeBytes);
  key[afterRemoteId] = taskStates.indexOf(state);
  writeUuid(key, afterRemoteId + 1, blobId);
  return key;
}

export function objectKey(remoteId: RemoteId, objectId: ObjectId): Buffer {
  const key = remoteKey(table.remoteObject, remoteId, uuidSizeBytes);
  writeUuid(key, afterRemoteId, objectId);
  return key;
}

export function entryKey(remoteId: RemoteId, { objectId, offset }: RemoteLocation): Buffer {
  const key = remoteKey(table.objectEntry, remoteId, uuidSizeBytes + numberBytes);
  writeUuid(key, afterRemoteId, objectId);
  key.writeUIntBE(offset, afterRemoteId + uuidSizeBytes, numberBytes);
  return key;
}

/** The remote's tasks of one kind, by blob id. */
export function remoteTaskRange(remoteId: RemoteId, state: RemoteTask["state"], after?: BlobId): KeyRange {
  const prefix = remoteKey(table.remoteTask, remoteId, 1).fill(taskStates.indexOf(state), afterRemoteId);
  return rangeAfter(prefix, after && remoteTaskKey({ remoteId, state, blobId: after }));
}

/** The remote's objects, by id. */
export function objectRange(remoteId: RemoteId, after?: ObjectId): KeyRange {
  return rangeAfter(remoteKey(table.remoteObject, remoteId, 0), after && objectKey(remoteId, after));
}

/** The object's live entries, by offset. */
export function entryRange(remoteId: RemoteId, objectId: ObjectId, afterOffset?: number): KeyRange {
  const key = entryKey(remoteId, { objectId, offset: afterOffset ?? 0 });
  return rangeAfter(key.subarray(0, -numberBytes), afterOffset === undefined ? undefined : key);
}

/** @throws {DepositoError} `catalog-damaged` */
export function parseRemoteTaskKey(key: Uint8Array): Omit<RemoteTask, "sizeBytes"> {
  const bytes = asBuffer(key);
  const state = taskStates[bytes[afterRemoteId] ?? taskStates.length];
  if (state === undefined) throw damagedKey(bytes);
  const blobId = uuidAt(bytes, table.remoteTask, afterRemoteId + 1, 0) as BlobId;
  return { remoteId: remoteIdIn(bytes), state, blobId };
}

/** @throws {DepositoError} `catalog-damaged` */
export function parseObjectKey(key: Uint8Array): { readonly remoteId: RemoteId; readonly objectId: ObjectId } {
  const bytes = asBuffer(key);
  const objectId = uuidAt(bytes, table.remoteObject, afterRemoteId, 0) as ObjectId;
  return { remoteId: remoteIdIn(bytes), objectId };
}

/** @throws {DepositoError} `catalog-damaged` */
export function parseEntryKey(key: Uint8Array): RemoteLocation {
  const bytes = asBuffer(key);
  const objectId = uuidAt(bytes, table.objectEntry, afterRemoteId, numberBytes) as ObjectId;
  return { objectId, offset: bytes.readUIntBE(afterRemoteId + uuidSizeBytes, numberBytes) };
}

function remoteKey(tableByte: number, remoteId: RemoteId, restBytes: number): Buffer {
  const key = Buffer.allocUnsafe(afterRemoteId + restBytes);
  key[0] = tableByte;
  key.writeUIntBE(remoteId, 1, numberBytes);
  return key;
}

function remoteIdIn(key: Buffer): RemoteId {
  return key.readUIntBE(1, numberBytes) as RemoteId;
}

function uuidAt(key: Buffer, tableByte: number, offset: number, restBytes: number): string {
  if (key[0] !== tableByte || key.length !== offset + uuidSizeBytes + restBytes || !isUuidV4(key, offset))
    throw damagedKey(key);
  return uuidText(key, offset);
}

function rangeAfter(prefix: Buffer, after: Uint8Array | undefined): KeyRange {
  const range = prefixRange(prefix);
  return after === undefined ? range : { ...range, from: keyAfter(after) };
}
