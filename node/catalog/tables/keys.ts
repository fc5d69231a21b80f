/**
 * Builds and parses the keys and key ranges of the tables in `key-space.ts`; those of version histories are in
 * `version-keys.ts`. Callers must not modify a returned key, because it may be shared.
 */
import { isUtf8 } from "node:buffer";
import { type BlobId, type ClientId, type CommandId, type LogIndex, type NodeId, parseNodeId } from "../../base/ids.ts";
import { isUuidV4, uuidSizeBytes, uuidText, writeUuid } from "../codec/uuid-bytes.ts";
import type { KeyName } from "../model/key-names.ts";
import { commandWindowEntries } from "../model/limits.ts";
import { type FileName, hiddenPrefix, type PublicName, parseStoredName } from "../model/names.ts";
import type { SecretFingerprint } from "../model/secret-fingerprint.ts";
import {
  asBuffer,
  damagedKey,
  fileNameOffset,
  type KeyRange,
  prefixRange,
  table,
  textKey,
  uuidKey,
} from "./key-space.ts";

/** The number of rows that hold the recent commands up to level 3, about eight commands in each. */
export const commandRows = 8192;

export const membersKey: Uint8Array = Buffer.of(table.members);
export const accessIndexingKey: Uint8Array = Buffer.of(table.accessIndexing);
export const ancestorsKey: Uint8Array = Buffer.of(table.ancestors);
export const storeSettingsKey: Uint8Array = Buffer.of(table.storeSettings);
export const levelKey: Uint8Array = Buffer.of(table.level);
export const clusterKeysKey: Uint8Array = Buffer.of(table.clusterKeys);
export const migrationKey: Uint8Array = Buffer.of(table.migration);
export const recountKey: Uint8Array = Buffer.of(table.recount);
export const rootKeyKey: Uint8Array = Buffer.of(table.rootKey);
export const replacedRootKeysKey: Uint8Array = Buffer.of(table.replacedRootKeys);
export const encryptionRunKey: Uint8Array = Buffer.of(table.encryptionRun);
export const invitationsKey: Uint8Array = Buffer.of(table.invitations);
export const metaKey: Uint8Array = Buffer.of(table.meta);

export function lastReportKey(node: NodeId): Uint8Array {
  return Buffer.from(`${String.fromCharCode(table.lastReport)}${node}`, "latin1");
}

/** The `keyText` of the keys that `withRecentKeys` remembers. */
const recentTexts = new Map<Uint8Array, string>();

/** Makes `build` remember its last two keys, because a request reads the same rows several times. */
function withRecentKeys<Name>(
  build: (id: ClientId, name: Name) => Uint8Array,
): (id: ClientId, name: Name) => Uint8Array {
  let newer: { readonly id: ClientId; readonly name: Name; readonly key: Uint8Array } | undefined;
  let older: typeof newer;
  return (id, name) => {
    if (newer?.id === id && newer.name === name) return newer.key;
    if (older?.id === id && older.name === name) return older.key;
    if (older !== undefined) recentTexts.delete(older.key);
    older = newer;
    newer = { id, name, key: build(id, name) };
    recentTexts.set(newer.key, keyText(newer.key));
    return newer.key;
  };
}

export const clientKey = withRecentKeys<void>((clientId) => uuidKey(table.client, clientId));
export const accessKeyKey = withRecentKeys<void>((keyId) => uuidKey(table.accessKey, keyId));

export function keyByNameKey(name: KeyName): Uint8Array {
  return Buffer.from(`${String.fromCharCode(table.keyByName)}${name}`, "latin1");
}

export function keyBySecretKey(clientId: ClientId, fingerprint: SecretFingerprint): Uint8Array {
  return Buffer.concat([uuidKey(table.keyBySecret, clientId), Buffer.from(fingerprint, "hex")]);
}

export function externalKeyKey(clientId: ClientId, fingerprint: SecretFingerprint): Uint8Array {
  return Buffer.concat([uuidKey(table.externalKey, clientId), Buffer.from(fingerprint, "hex")]);
}

/** The range of the rows that hold the ids of people from a provider, and of their keys. */
export function externalKeyRange(clientId: ClientId): KeyRange {
  return prefixRange(uuidKey(table.externalKey, clientId));
}

export function policyKey(clientId: ClientId, name: string): Uint8Array {
  return textKey(table.policy, clientId, name);
}

/** Of one client, or of all. */
export function policyRange(clientId: ClientId | undefined): KeyRange {
  return prefixRange(clientId === undefined ? Buffer.of(table.policy) : uuidKey(table.policy, clientId));
}

export function groupKey(clientId: ClientId, name: string): Uint8Array {
  return textKey(table.group, clientId, name);
}

/** Of one client, or of all. */
export function groupRange(clientId: ClientId | undefined): KeyRange {
  return prefixRange(clientId === undefined ? Buffer.of(table.group) : uuidKey(table.group, clientId));
}

export function accessIndexKey(clientId: ClientId, text: string): Buffer {
  return textKey(table.accessIndex, clientId, text);
}

/** The rows whose texts begin with `prefix`, and continue with something that sorts after `after`. */
export function accessIndexRange(clientId: ClientId, prefix: string, after: string): KeyRange {
  return rangeFrom(prefixRange(accessIndexKey(clientId, prefix)), keyAfter(accessIndexKey(clientId, prefix + after)));
}

export function clientTombstoneKey(clientId: ClientId): Uint8Array {
  return uuidKey(table.clientTombstone, clientId);
}

export function rulesKey(clientId: ClientId): Uint8Array {
  return uuidKey(table.rules, clientId);
}

/** Whether the row holds folder rules, at any level. */
export function isRulesKey(key: Uint8Array): boolean {
  return key[0] === table.folder || key[0] === table.rules;
}

export function publicationsKey(clientId: ClientId): Uint8Array {
  return uuidKey(table.publications, clientId);
}

export function publicNameKey(name: PublicName): Uint8Array {
  return Buffer.from(`${String.fromCharCode(table.publicName)}${name}`, "latin1");
}

export const fileKey = withRecentKeys<FileName>(fileKeyOf);
export const folderKey = withRecentKeys<string>((clientId, prefix) => textKey(table.folder, clientId, prefix));
export const folderIndexKey = withRecentKeys<string>((clientId, bucket) =>
  textKey(table.folderIndex, clientId, bucket),
);

export function folderRange(clientId: ClientId, prefix = ""): KeyRange {
  return prefixRange(textKey(table.folder, clientId, prefix));
}

export function folderIndexRange(clientId: ClientId, prefix: string, after: string): KeyRange {
  return rangeFrom(
    prefixRange(textKey(table.folderIndex, clientId, prefix)),
    keyAfter(folderIndexKey(clientId, after)),
  );
}

export const bucketTotalsKey = withRecentKeys<string>((clientId, bucket) =>
  textKey(table.bucketTotals, clientId, bucket),
);

/** The totals of the top-level folders that have files, and the rows of configured folders: of one client, or of all. */
export function bucketRanges(clientId: ClientId | undefined): Readonly<Record<"totals" | "folders", KeyRange>> {
  const rangeOf = (tableByte: number) =>
    prefixRange(clientId === undefined ? Buffer.of(tableByte) : uuidKey(tableByte, clientId));
  return { totals: rangeOf(table.bucketTotals), folders: rangeOf(table.folder) };
}

/** Parses a key of `bucketRanges`. */
export function parseBucketKey(key: Uint8Array): { readonly clientId: ClientId; readonly bucket: string } {
  return { clientId: uuidText(key, 1) as ClientId, bucket: textAfterClient(key) };
}

export function folderEntriesKey(clientId: ClientId, folder: string): Uint8Array {
  return textKey(table.folderEntries, clientId, folder);
}

export function subfolderKey(clientId: ClientId, folder: string): Uint8Array {
  const key = Buffer.allocUnsafe(1 + fileNameOffset + Buffer.byteLength(folder, "utf8"));
  key[0] = table.subfolder;
  key[1] = depthOf(folder);
  writeUuid(key, 2, clientId);
  key.write(folder, 1 + fileNameOffset, "utf8");
  return key;
}

/** The rows of the subfolders of `folder` whose prefixes are in `files`, a range of file keys within that folder. */
export function subfolderRange(folder: string, files: KeyRange): KeyRange {
  const head = Buffer.of(table.subfolder, depthOf(folder) + 1);
  const moved = (bound: Uint8Array) => Buffer.concat([head, bound.subarray(1)]);
  return { from: moved(files.from), before: moved(files.before) };
}

/** Extracts the folder's prefix from a key in `subfolderRange`. */
export function subfolderOfKey(key: Uint8Array): string {
  return asBuffer(key).toString("utf8", 1 + fileNameOffset);
}

function depthOf(folder: string): number {
  let depth = 0;
  for (let at = folder.indexOf("/"); at !== -1; at = folder.indexOf("/", at + 1)) depth += 1;
  return depth;
}

export function bucketPoliciesKey(clientId: ClientId): Uint8Array {
  return uuidKey(table.bucketPolicies, clientId);
}

export function policySubjectKey(clientId: ClientId, subject: string): Uint8Array {
  return textKey(table.policySubject, clientId, subject);
}

export const bucketPoliciesRange: KeyRange = prefixRange(Buffer.of(table.bucketPolicies));

/** @throws {DepositoError} `catalog-damaged` */
export function parseBucketPoliciesKey(key: Uint8Array): ClientId {
  return parseUuidKey(table.bucketPolicies, key);
}

export function unconfirmedOptOutKey(clientId: ClientId, prefix: string): Uint8Array {
  return textKey(table.unconfirmedOptOut, clientId, prefix);
}

export function folderMoveKey(clientId: ClientId, from: string): Uint8Array {
  return textKey(table.folderMove, clientId, from);
}

/** The moves of one client, or of all. */
export function folderMoveRange(clientId: ClientId | undefined): KeyRange {
  return prefixRange(clientId === undefined ? Buffer.of(table.folderMove) : uuidKey(table.folderMove, clientId));
}

export function davLocksKey(clientId: ClientId, name: string): Uint8Array {
  return textKey(table.davLocks, clientId, name);
}

/** The locks of the names with a prefix, or of all clients. */
export function davLocksRange(clientId?: ClientId, prefix = ""): KeyRange {
  return prefixRange(clientId === undefined ? Buffer.of(table.davLocks) : textKey(table.davLocks, clientId, prefix));
}

export const unconfirmedOptOutRange: KeyRange = prefixRange(Buffer.of(table.unconfirmedOptOut));

export function deletedBucketKey(clientId: ClientId, bucket: string): Uint8Array {
  return textKey(table.deletedBucket, clientId, bucket);
}

export function keptPeriodsKey(clientId: ClientId): Uint8Array {
  return uuidKey(table.keptPeriods, clientId);
}

export const keptPeriodsRange: KeyRange = prefixRange(Buffer.of(table.keptPeriods));

/** Extracts the text from a key that `textKey` built: a folder's prefix, or the name of a policy or a group. */
export function textAfterClient(key: Uint8Array): string {
  return asBuffer(key).toString("utf8", fileNameOffset);
}

export function taskKey(node: NodeId, blobId: BlobId): Uint8Array {
  const blobOffset = 2 + node.length;
  const key = Buffer.allocUnsafe(blobOffset + uuidSizeBytes);
  key[0] = table.task;
  key.write(node, 1, "latin1");
  key[blobOffset - 1] = 0;
  writeUuid(key, blobOffset, blobId);
  return key;
}

export function successorKey(plainId: BlobId): Uint8Array {
  return uuidKey(table.successor, plainId);
}

export function blobKey(blobId: BlobId): Uint8Array {
  return uuidKey(table.blob, blobId);
}

/** Like `blobKey`, but copies the id's 16 bytes from `bytes` at `offset`. */
export function blobKeyFromBytes(bytes: Buffer, offset: number): Uint8Array {
  const key = Buffer.allocUnsafe(1 + uuidSizeBytes);
  key[0] = table.blob;
  bytes.copy(key, 1, offset, offset + uuidSizeBytes);
  return key;
}

export function commandKey(id: CommandId): Uint8Array {
  return commandRowKey(Number.parseInt(id.slice(0, 4), 16) % commandRows);
}

export function commandRowKey(number: number): Uint8Array {
  return ringKey(table.command, number);
}

export function ringKey(tableByte: number, slot: number): Uint8Array {
  const key = Buffer.allocUnsafe(3);
  key[0] = tableByte;
  key.writeUInt16BE(slot, 1);
  return key;
}

/** The slot of a row of `commandJournalRange`; undefined for any other key. */
export function commandSlotOf(key: Uint8Array): number | undefined {
  return key[0] === table.commandJournal && key.length === 3 ? asBuffer(key).readUInt16BE(1) : undefined;
}

/** The key of a stored response. Keys repeat after `commandWindowEntries` entries, which bounds the number of rows. */
export function responseKey(index: LogIndex): Uint8Array {
  const key = Buffer.allocUnsafe(5);
  key[0] = table.response;
  key.writeUInt32BE(index % commandWindowEntries, 1);
  return key;
}

/** The prefix of the keys of all files of a client. */
export function clientFilesKey(clientId: ClientId): Uint8Array {
  return uuidKey(table.file, clientId);
}

export function isFileKey(key: Uint8Array): boolean {
  return key[0] === table.file;
}

export function isTaskKey(key: Uint8Array): boolean {
  return key[0] === table.task;
}

export function isJournalKey(key: Uint8Array): boolean {
  return key[0] === table.commandJournal || key[0] === table.responseJournal;
}

export function isMetaKey(key: Uint8Array): boolean {
  return key[0] === table.meta;
}

export function isMembersKey(key: Uint8Array): boolean {
  return key[0] === table.members;
}

/** Parses a key of the client table. @throws {DepositoError} `catalog-damaged` */
export function parseClientKey(key: Uint8Array): ClientId {
  return parseUuidKey(table.client, key);
}

/** Parses a key of the access key table. @throws {DepositoError} `catalog-damaged` */
export function parseAccessKeyKey(key: Uint8Array): ClientId {
  return parseUuidKey(table.accessKey, key);
}

/** Parses a key of `keptPeriodsRange`. @throws {DepositoError} `catalog-damaged` */
export function parseKeptPeriodsKey(key: Uint8Array): ClientId {
  return parseUuidKey(table.keptPeriods, key);
}

function parseUuidKey(tableByte: number, key: Uint8Array): ClientId {
  const bytes = asBuffer(key);
  if (bytes[0] !== tableByte || bytes.length !== fileNameOffset || !isUuidV4(bytes, 1)) throw damagedKey(bytes);
  return uuidText(bytes, 1) as ClientId;
}

/** Parses a key of the file table. @throws {DepositoError} `catalog-damaged` */
export function parseFileKey(key: Uint8Array): { readonly clientId: ClientId; readonly name: FileName } {
  const name = parseFileKeyName(key);
  return { clientId: uuidText(key, 1) as ClientId, name };
}

/** Parses only the name in a key of the file table. @throws {DepositoError} `catalog-damaged` */
export function parseFileKeyName(key: Uint8Array): FileName {
  const bytes = asBuffer(key);
  const name = bytes.subarray(fileNameOffset);
  if (bytes[0] !== table.file || name.length === 0 || !isUuidV4(bytes, 1) || !isUtf8(name)) throw damagedKey(bytes);
  try {
    return parseStoredName(name.toString("utf8"));
  } catch (cause) {
    throw damagedKey(bytes, cause);
  }
}

/** Parses a key of the task table. @throws {DepositoError} `catalog-damaged` */
export function parseTaskKey(key: Uint8Array): { readonly node: NodeId; readonly blobId: BlobId } {
  const bytes = asBuffer(key);
  const blobOffset = bytes.length - uuidSizeBytes;
  if (bytes[0] !== table.task || blobOffset < 3 || bytes[blobOffset - 1] !== 0) throw damagedKey(bytes);
  const node = parseNodeId(bytes.toString("latin1", 1, blobOffset - 1));
  if (node === undefined || !isUuidV4(bytes, blobOffset)) throw damagedKey(bytes);
  return { node, blobId: uuidText(bytes, blobOffset) as BlobId };
}

/** Parses a key of the blob table. @throws {DepositoError} `catalog-damaged` */
export function parseBlobKey(key: Uint8Array): BlobId {
  const bytes = asBuffer(key);
  if (bytes[0] !== table.blob || bytes.length !== 1 + uuidSizeBytes || !isUuidV4(bytes, 1)) throw damagedKey(bytes);
  return uuidText(bytes, 1) as BlobId;
}

/** The range of all clients, starting after `after` if given. */
export function clientRange(after: ClientId | undefined): KeyRange {
  const fullRange = prefixRange(Buffer.of(table.client));
  return after === undefined ? fullRange : { ...fullRange, from: keyAfter(clientKey(after)) };
}

/** The range of all clients' access keys, starting after `after` if given. */
export function accessKeyRange(after: ClientId | undefined): KeyRange {
  const fullRange = prefixRange(Buffer.of(table.accessKey));
  return after === undefined ? fullRange : { ...fullRange, from: keyAfter(accessKeyKey(after)) };
}

/** The range of the rows that hold the ids of one client's access keys. */
export function keyBySecretRange(clientId: ClientId): KeyRange {
  return prefixRange(uuidKey(table.keyBySecret, clientId));
}

/**
 * The range of the client's files whose names start with `prefix` and sort after `after`, in byte order. Neither needs
 * to be a valid name: a prefix often ends with `/`. Hidden names are skipped unless the prefix itself is hidden.
 */
export function fileRange(clientId: ClientId, prefix: string, after: string | undefined): KeyRange {
  const { from: first, before } = prefixRange(fileKeyOf(clientId, prefix));
  const from = prefix === "" ? afterFilePrefix(clientId, hiddenPrefix) : first;
  const range = { from, before };
  return after === undefined ? range : rangeFrom(range, keyAfter(fileKeyOf(clientId, after)));
}

/** The range of the files in `folder` whose next byte is between `after` and `before`. Both bounds are optional. */
export function fileRangeOfInitials(
  clientId: ClientId,
  folder: string,
  after: number | undefined,
  before: number | undefined,
): KeyRange {
  const all = prefixRange(fileKeyOf(clientId, folder));
  const startOf = (initial: number) => Buffer.concat([all.from, Buffer.of(initial)]);
  return {
    from: after === undefined ? all.from : startOf(after + 1),
    before: before === undefined ? all.before : startOf(before),
  };
}

/** The part of the range at or after `next`. */
export function rangeFrom({ from, before }: KeyRange, next: Uint8Array): KeyRange {
  if (Buffer.compare(next, from) <= 0) return { from, before };
  return { from: Buffer.compare(next, before) < 0 ? next : before, before };
}

/**
 * The first key after all of the client's files whose names start with `prefix`. A list with a delimiter continues
 * there.
 */
export function afterFilePrefix(clientId: ClientId, prefix: string): Uint8Array {
  return prefixRange(fileKeyOf(clientId, prefix)).before;
}

/** The range of the node's tasks with blob ids in `(after, through]`. Both bounds are optional. */
export function taskRange(node: NodeId, after: BlobId | undefined, through?: BlobId): KeyRange {
  return rangeBetween(prefixRange(taskPrefix(node)), (blobId) => taskKey(node, blobId), after, through);
}

/** The range of the blob rows with ids in `(after, through]`. Both bounds are optional. */
export function blobRange(after: BlobId | undefined, through?: BlobId): KeyRange {
  return rangeBetween(prefixRange(Buffer.of(table.blob)), blobKey, after, through);
}

/** The range of all clients' files, starting after the key `after` if given. */
export function allFilesRange(after: Uint8Array | undefined): KeyRange {
  const fullRange = prefixRange(Buffer.of(table.file));
  return after === undefined ? fullRange : { ...fullRange, from: keyAfter(after) };
}

/** The rows of the recent commands from level 4 on. */
export const commandJournalRange: KeyRange = prefixRange(Buffer.of(table.commandJournal));

/** The rows of the recent commands at any level. */
export const recentCommandsRange: KeyRange = { from: Buffer.of(table.command), before: commandJournalRange.before };

/** Every row of the catalog, its meta row included. */
export const allRowsRange: KeyRange = { from: Buffer.of(0x00), before: Buffer.of(0xff) };

/** Sorted ranges that cover every row except the tasks of nodes that are not in `nodes`. */
export function rangesWithTasksOf(nodes: readonly NodeId[]): readonly KeyRange[] {
  const tasks = prefixRange(Buffer.of(table.task));
  return [
    { from: allRowsRange.from, before: tasks.from },
    ...nodes.map((node) => prefixRange(taskPrefix(node))).toSorted((a, b) => Buffer.compare(a.from, b.from)),
    { from: tasks.before, before: allRowsRange.before },
  ];
}

/** Converts a key to a string with one character per byte, for use in a `Map`. */
export function keyText(key: Uint8Array): string {
  if (key.length === 1) return String.fromCharCode(key[0] as number);
  return recentTexts.get(key) ?? asBuffer(key).toString("latin1");
}

function fileKeyOf(clientId: ClientId, name: string): Buffer {
  return textKey(table.file, clientId, name);
}

/** Node ids never contain the byte 00, so the rows of different nodes never interleave. */
function taskPrefix(node: NodeId): Buffer {
  return Buffer.from(`${String.fromCharCode(table.task)}${node}\0`, "latin1");
}

function rangeBetween(
  fullRange: KeyRange,
  keyOf: (blobId: BlobId) => Uint8Array,
  after: BlobId | undefined,
  through: BlobId | undefined,
): KeyRange {
  return {
    from: after === undefined ? fullRange.from : keyAfter(keyOf(after)),
    before: through === undefined ? fullRange.before : keyAfter(keyOf(through)),
  };
}

/** The first key after `key`. */
export function keyAfter(key: Uint8Array): Buffer {
  return Buffer.concat([key, Buffer.of(0)]);
}
