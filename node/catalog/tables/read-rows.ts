/**
 * Typed reads of the catalog's clients, files, blobs, tasks and members. A point read returns undefined if the row does
 * not exist. Every function throws `catalog-damaged` if a row does not decode.
 */

import { DepositoError } from "../../base/errors.ts";
import type { BlobId, ClientId, NodeId } from "../../base/ids.ts";
import { DecodeCache } from "../codec/decode-cache.ts";
import { firstLevel, requireKnownLevel } from "../model/level.ts";
import { type FileName, noncurrentName } from "../model/names.ts";
import type {
  BlobRow,
  CatalogView,
  ClientRecord,
  ClusterState,
  FileRecord,
  LastReport,
  MemberRecord,
  Replica,
  TaskRow,
} from "../model/types.ts";
import {
  blobKey,
  clientKey,
  clientTombstoneKey,
  fileKey,
  lastReportKey,
  levelKey,
  membersKey,
  parseBlobKey,
  parseClientKey,
  parseFileKey,
  parseTaskKey,
  successorKey,
  taskKey,
} from "./keys.ts";
import { decodeMembers } from "./member-codec.ts";
import {
  decodeBlob,
  decodeClient,
  decodeFile,
  decodeLastReport,
  decodeLevel,
  decodeNullVersionRow,
  decodeSuccessor,
  decodeTask,
  isPresentOn,
} from "./row-codec.ts";
import { nullVersionKey } from "./version-keys.ts";

/** A row as returned by a range scan. */
export interface Row {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

const clients = new DecodeCache<ClientRecord>();
const files = new DecodeCache<FileRecord>();
const memberLists = new DecodeCache<readonly MemberRecord[]>();
const levels = new DecodeCache<{ readonly level: number }>();

export function readClient(view: CatalogView, clientId: ClientId): ClientRecord | undefined {
  const value = view.get(clientKey(clientId));
  return value === undefined ? undefined : clients.getOrDecode(value, () => decodeClient(clientId, value));
}

/**
 * Whether the id belongs to a client, or belonged to a removed client or key. Reusing such an id would make old secrets
 * and links valid again.
 */
export function isClientIdTaken(view: CatalogView, id: ClientId): boolean {
  return readClient(view, id) !== undefined || view.get(clientTombstoneKey(id)) !== undefined;
}

export function readFile(view: CatalogView, clientId: ClientId, name: FileName): FileRecord | undefined {
  const value = view.get(fileKey(clientId, name));
  return value === undefined ? undefined : files.getOrDecode(value, () => decodeFile(clientId, name, value));
}

/** Reads the noncurrent version whose S3 version id is `null`. A name has at most one. */
export function readNoncurrentNull(view: CatalogView, clientId: ClientId, name: FileName): FileRecord | undefined {
  const value = view.get(nullVersionKey(clientId, name));
  return value === undefined ? undefined : readFile(view, clientId, noncurrentName(name, decodeNullVersionRow(value)));
}

/** Reads a blob's row, which exists only while the blob belongs to a file. */
export function readBlob(view: CatalogView, blobId: BlobId): BlobRow | undefined {
  const value = view.get(blobKey(blobId));
  return value === undefined ? undefined : decodeBlob(blobId, value);
}

export function readTask(view: CatalogView, node: NodeId, blobId: BlobId): TaskRow | undefined {
  const value = view.get(taskKey(node, blobId));
  return value === undefined ? undefined : decodeTask(node, blobId, value);
}

/** Reads the file that a blob belongs to. */
export function readFileByBlob(view: CatalogView, blobId: BlobId): FileRecord | undefined {
  const row = readBlob(view, blobId);
  return row && readFile(view, row.clientId, row.name);
}

/** Like `readFileByBlob`, but also finds a version that had this blob until it was encrypted. */
export function readVersionByBlob(view: CatalogView, blobId: BlobId): FileRecord | undefined {
  const file = readFileByBlob(view, blobId);
  const successor = file === undefined ? view.get(successorKey(blobId)) : undefined;
  return successor === undefined ? file : readFileByBlob(view, decodeSuccessor(successor));
}

/** Reads the replica of a blob on `node`, whether it is present or has a task. */
export function readReplica(view: CatalogView, node: NodeId, blobId: BlobId): Replica | undefined {
  const row = readBlob(view, blobId);
  if (row?.present.includes(node) !== true) return readTask(view, node, blobId);
  const { blob, clientId, name } = row;
  return { node, blob, clientId, name, state: "present" };
}

export function readLastReport(view: CatalogView, node: NodeId): LastReport | undefined {
  const value = view.get(lastReportKey(node));
  return value === undefined ? undefined : decodeLastReport(node, value);
}

/** Reads all members, sorted by id. Every founded catalog has at least one. */
export function readMembers(view: CatalogView): readonly MemberRecord[] {
  const value = view.get(membersKey);
  if (value === undefined) throw new DepositoError("catalog-damaged", "the catalog has no members");
  return memberLists.getOrDecode(value, decodeMembers);
}

export function readMember(view: CatalogView, id: NodeId): MemberRecord | undefined {
  return readMembers(view).find((member) => member.id === id);
}

/** Reads the cluster's level. @throws {DepositoError} `data-directory-foreign` if this build does not support it. */
export function readLevel(view: CatalogView): number {
  const value = view.get(levelKey);
  return value === undefined ? firstLevel : levels.getOrDecode(value, decodeKnownLevel).level;
}

function decodeKnownLevel(value: Uint8Array): { readonly level: number } {
  return { level: requireKnownLevel(decodeLevel(value)) };
}

export function readCluster(view: CatalogView): ClusterState {
  return { members: readMembers(view), level: readLevel(view) };
}

/** Decodes a row of `clientRange`. @throws {DepositoError} `catalog-damaged` */
export function clientOfRow({ key, value }: Row): ClientRecord {
  return decodeClient(parseClientKey(key), value);
}

/** Decodes a row of `fileRange`. @throws {DepositoError} `catalog-damaged` */
export function fileOfRow({ key, value }: Row): FileRecord {
  const { clientId, name } = parseFileKey(key);
  return decodeFile(clientId, name, value);
}

/** Decodes a row of `blobRange`. @throws {DepositoError} `catalog-damaged` */
export function blobOfRow({ key, value }: Row): BlobRow {
  return decodeBlob(parseBlobKey(key), value);
}

/** Returns the blob id of a row of `blobRange`, if `node` has a replica. @throws {DepositoError} `catalog-damaged` */
export function heldBlobOfRow({ key, value }: Row, node: NodeId): BlobId | undefined {
  return isPresentOn(value, node) ? parseBlobKey(key) : undefined;
}

/** Decodes a row of `taskRange`. @throws {DepositoError} `catalog-damaged` */
export function taskOfRow({ key, value }: Row): TaskRow {
  const { node, blobId } = parseTaskKey(key);
  return decodeTask(node, blobId, value);
}
