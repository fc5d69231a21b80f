/** Checks the invariants of a catalog by recomputing them from its rows. */

import assert from "node:assert/strict";
import type { BlobId, ClientId } from "../../../node/base/ids.ts";
import { isRecentCommand } from "../../../node/catalog/apply/apply.ts";
import { uuidText } from "../../../node/catalog/codec/uuid-bytes.ts";
import { readBacklog } from "../../../node/catalog/events/backlog.ts";
import { outboxEntryOf } from "../../../node/catalog/events/outbox.ts";
import { readWebhooks } from "../../../node/catalog/events/webhooks.ts";
import { bucketOf, decodeFolder, type Folder } from "../../../node/catalog/folders/folder.ts";
import { readPrefixes } from "../../../node/catalog/folders/read-folders.ts";
import { noncurrentName, originalName, type PublicName } from "../../../node/catalog/model/names.ts";
import { sizeOf } from "../../../node/catalog/model/seal.ts";
import type {
  BlobInfo,
  ClientRecord,
  FileRecord,
  Holder,
  NodeTotals,
  Replica,
} from "../../../node/catalog/model/types.ts";
import { placementMembers } from "../../../node/catalog/placement/members.ts";
import { hasRemoteReplica, nodeReplicaCount } from "../../../node/catalog/placement/remote-replica.ts";
import { DigestAccumulator, digestHex } from "../../../node/catalog/tables/digest.ts";
import { outboxRange } from "../../../node/catalog/tables/event-keys.ts";
import {
  allFilesRange,
  blobRange,
  clientRange,
  folderRange,
  parseFileKey,
  recentCommandsRange,
  textAfterClient,
} from "../../../node/catalog/tables/keys.ts";
import { readPublications, readPublicName } from "../../../node/catalog/tables/publications.ts";
import {
  blobOfRow,
  clientOfRow,
  fileOfRow,
  readMembers,
  readVersionByBlob,
  taskOfRow,
} from "../../../node/catalog/tables/read-rows.ts";
import { decodeNullVersionRow } from "../../../node/catalog/tables/row-codec.ts";
import { addFileTotals, addNodeTotals, noFileTotals, noTotals, totalsOf } from "../../../node/catalog/tables/totals.ts";
import { expiryRangeAfter, parseExpiryKey } from "../../../node/catalog/tables/version-keys.ts";
import {
  eventOfRow,
  type HistoryEvent,
  isS3Version,
  readMarkerPositions,
} from "../../../node/catalog/versions/history-entries.ts";
import { ownImportedId, readImported } from "../../../node/catalog/versions/imported-entries.ts";
import { isMigrated } from "../../../node/catalog/versions/legacy-versions.ts";
import { checkAccessIndex } from "./access-invariants.ts";
import { bucketTotalsRange, checkBucketTotals } from "./bucket-invariants.ts";
import type { TestCatalog } from "./fixture.ts";
import { checkFolderEntries, folderRowsRange } from "./folder-invariants.ts";
import { checkRemotes } from "./remote-invariants.ts";

/** `isUnsettled` allows surplus holders: a node is available again, but its files have not been reassigned yet. */
export function checkCatalog(catalog: TestCatalog, isUnsettled = false): void {
  checkDigest(catalog);
  const files = allFiles(catalog);
  checkCounters(catalog, files);
  checkBucketTotals(catalog, files, catalog.range(bucketTotalsRange));
  checkFolderEntries(catalog, files, catalog.range(folderRowsRange));
  checkHolders(catalog, files, isUnsettled);
  checkExpiryRows(catalog, files);
  checkNoncurrentNulls(catalog, files);
  checkMarkers(catalog, files);
  checkImportedIds(catalog, files);
  checkSuccessors(catalog, files);
  checkFolders(catalog);
  checkPublications(catalog);
  checkRemotes(
    catalog,
    files,
    allClients(catalog).flatMap(({ clientId }) => foldersOf(catalog, clientId)),
  );
  checkRecentCommands(catalog);
  checkBacklogs(catalog);
  checkAccessIndex(catalog);
}

function checkBacklogs(catalog: TestCatalog): void {
  for (const { id } of readWebhooks(catalog)) {
    const entries = catalog.range(outboxRange(id)).map(outboxEntryOf);
    const { count, lastSequence } = readBacklog(catalog, id);
    assert.equal(count, entries.length, "a backlog counts its webhook's events");
    assert.ok(entries.every(({ sequence }) => sequence <= lastSequence));
  }
}

/** All files, including hidden ones. */
export function allFiles(catalog: TestCatalog): readonly FileRecord[] {
  return catalog.range(allFilesRange(undefined)).map(fileOfRow);
}

/** The present replicas from the blob rows, and the missing replicas and pending deletions from the task rows. */
export function allReplicas(catalog: TestCatalog): readonly Replica[] {
  const blobs = catalog.range(blobRange(undefined)).map(blobOfRow);
  const present = blobs.flatMap(({ blob, clientId, name, present: nodes }) =>
    nodes.map((node) => ({ node, blob, clientId, name, state: "present" as const })),
  );
  return [...present, ...catalog.range({ from: Buffer.of(0x40), before: Buffer.of(0x41) }).map(taskOfRow)];
}

function allClients(catalog: TestCatalog): readonly ClientRecord[] {
  return catalog.range(clientRange(undefined)).map(clientOfRow);
}

function checkDigest(catalog: TestCatalog): void {
  const digest = new DigestAccumulator();
  const uncounted = [...catalog.rows.values()].filter(({ key, value }) => !digest.add(key, value));
  assert.equal(uncounted.length, 1, "only the meta row is left out");
  assert.equal(digestHex(digest.value), digestHex(catalog.meta.digest));
}

function checkCounters(catalog: TestCatalog, files: readonly FileRecord[]): void {
  let totals = noFileTotals;
  for (const file of files) totals = addFileTotals(totals, totalsOf(file), 1);
  let perNode = noTotals.nodes;
  for (const row of allReplicas(catalog)) perNode = addNodeTotals(perNode, new Map([[row.node, nodeTotalsOf(row)]]));
  const {
    nodes,
    capped = [],
    noncurrent: noncurrentTotals = { files: 0, bytes: 0 },
    ...fileTotals
  } = catalog.meta.totals;
  const ended = files.filter((file) => file.ended !== undefined);
  assert.deepEqual(noncurrentTotals, { files: ended.length, bytes: sum(ended.map(sizeOf)) });
  assert.deepEqual(fileTotals, totals);
  const marked = files.filter(({ cappedFrom }) => cappedFrom !== undefined);
  assert.ok(marked.every(({ cappedFrom = 0, replicas, hasDefaultCount }) => hasDefaultCount && cappedFrom > replicas));
  assert.deepEqual(
    capped.flatMap((count, replicas) => Array.from({ length: count }, () => replicas)),
    marked.map((file) => file.replicas - Number(hasRemoteReplica(file))).toSorted((one, other) => one - other),
  );
  assert.deepEqual(nodes, perNode, "the rows of each node are counted");
  for (const client of allClients(catalog)) {
    const isOwn = ({ clientId }: FileRecord) => clientId === client.clientId;
    const current = files.filter((file) => isOwn(file) && file.ended === undefined);
    const noncurrent = files.filter((file) => isOwn(file) && file.ended !== undefined);
    const noncurrentBytes = sum(noncurrent.map(sizeOf));
    assert.deepEqual(client.noncurrent ?? { files: 0, bytes: 0 }, { files: noncurrent.length, bytes: noncurrentBytes });
    const listed = noncurrent.filter((file) => isS3Version(file) && isMigrated(file));
    assert.equal(client.versionBytes ?? 0, sum(listed.map(sizeOf)));
    assert.equal(client.files, current.length);
    assert.equal(client.bytes, sum(current.map(sizeOf)));
    assert.equal(client.replicaBytes, sum(current.map((file) => sizeOf(file) * file.replicas)));
  }
}

/**
 * The expiry index lists exactly the noncurrent versions and history events. Only noncurrent versions have an original
 * name.
 */
function checkExpiryRows(catalog: TestCatalog, files: readonly FileRecord[]): void {
  const found = catalog.range(expiryRangeAfter(undefined)).map(({ key }) => parseExpiryKey(key));
  const noncurrent = files.flatMap(({ clientId, blob, ended }) =>
    ended === undefined ? [] : { clientId, endedAt: ended.at, blobId: blob.blobId },
  );
  const text = (rows: typeof found) => rows.map((each) => JSON.stringify(each)).toSorted();
  const events = allEvents(catalog).map(({ clientId, at, id }) => ({ clientId, endedAt: at + 1, blobId: id }));
  assert.deepEqual(text(found), text([...noncurrent, ...events]));
  for (const { name, ended } of files) assert.equal(originalName(name) !== undefined, ended !== undefined, name);
}

/** The null-version index lists exactly the noncurrent null versions, so a name has at most one. */
function checkNoncurrentNulls(catalog: TestCatalog, files: readonly FileRecord[]): void {
  const rows = catalog.range({ from: Buffer.of(0x32), before: Buffer.of(0x33) });
  const found = rows.map(({ key, value }) => {
    const { clientId, name } = parseFileKey(Buffer.concat([Buffer.of(0x30), key.subarray(1)]));
    return `${clientId} ${noncurrentName(name, decodeNullVersionRow(value))}`;
  });
  const noncurrent = files.filter(({ ended, s3Version }) => ended !== undefined && s3Version === "null");
  assert.deepEqual(found.toSorted(), noncurrent.map(({ clientId, name }) => `${clientId} ${name}`).toSorted());
}

export function allEvents(catalog: TestCatalog): readonly HistoryEvent[] {
  return catalog.range({ from: Buffer.of(0x36), before: Buffer.of(0x37) }).map(eventOfRow);
}

/** The marker index points at existing delete markers, and a name has at most one `null` entry. */
function checkMarkers(catalog: TestCatalog, files: readonly FileRecord[]): void {
  const markers = allEvents(catalog).filter((event) => event.type === "marker" && isS3Version(event));
  const byName = Map.groupBy(markers, ({ clientId, name }) => `${clientId} ${name}`);
  const rows = catalog.range({ from: Buffer.of(0x33), before: Buffer.of(0x34) });
  for (const { key } of rows) {
    const { clientId, name } = parseFileKey(Buffer.concat([Buffer.of(0x30), key.subarray(1)]));
    const { latest } = readMarkerPositions(catalog, clientId, name);
    const positions = byName.get(`${clientId} ${name}`)?.map(({ position }) => position) ?? [];
    assert.ok(positions.length > 0 && (latest === undefined || positions.includes(latest)), `the markers of ${name}`);
  }
  for (const { clientId, name, position } of markers.filter(({ s3Version }) => s3Version === "null")) {
    assert.equal(readMarkerPositions(catalog, clientId, name).null, position);
    const isNull = (file: FileRecord) => file.s3Version === "null" && originalName(file.name) === name;
    assert.ok(!files.some((file) => file.clientId === clientId && isNull(file)), `${name} has two null entries`);
  }
}

/** The index of imported ids leads to exactly the entries that have one. */
function checkImportedIds(catalog: TestCatalog, files: readonly FileRecord[]): void {
  const entries = [...files, ...allEvents(catalog)].filter((entry) => ownImportedId(entry) !== undefined);
  assert.equal(catalog.range({ from: Buffer.of(0x35), before: Buffer.of(0x36) }).length, entries.length);
  for (const entry of entries) {
    const found = readImported(
      catalog,
      entry.clientId,
      originalName(entry.name) ?? entry.name,
      entry.importedId as BlobId,
    );
    assert.deepEqual(found?.type === "version" ? found.record : found, entry);
  }
}

/** A plain blob's id leads to a version exactly while that has the blob which replaced it. */
function checkSuccessors(catalog: TestCatalog, files: readonly FileRecord[]): void {
  const encrypted = files.filter(({ blob }) => blob.plainId !== undefined);
  assert.equal(catalog.range({ from: Buffer.of(0x45), before: Buffer.of(0x46) }).length, encrypted.length);
  for (const file of encrypted) assert.deepEqual(readVersionByBlob(catalog, file.blob.plainId as BlobId), file);
}

function foldersOf(catalog: TestCatalog, clientId: ClientId): readonly Folder[] {
  return catalog.range(folderRange(clientId)).map(({ key, value }) => decodeFolder(textAfterClient(key), value));
}

/** Each folder is in its bucket's index and in its client's folder count. */
function checkFolders(catalog: TestCatalog): void {
  let buckets = 0;
  for (const { clientId, folders } of allClients(catalog)) {
    const prefixes = foldersOf(catalog, clientId).map(({ prefix }) => prefix);
    assert.equal(folders?.count ?? 0, prefixes.length);
    for (const [bucket, bucketPrefixes] of Map.groupBy(prefixes, bucketOf)) {
      assert.deepEqual(readPrefixes(catalog, clientId, bucket), bucketPrefixes);
      buckets += 1;
    }
  }
  assert.equal(catalog.range({ from: Buffer.of(0x2e), before: Buffer.of(0x2f) }).length, buckets);
}

/** Public folders and public names correspond one to one. */
function checkPublications(catalog: TestCatalog): void {
  const owners = allClients(catalog).flatMap(({ clientId }) =>
    [
      ...readPublications(catalog, clientId),
      ...foldersOf(catalog, clientId).flatMap(({ publication }) => publication ?? []),
    ].map(({ name }) => `${name} ${clientId}`),
  );
  const names = catalog.range({ from: Buffer.of(0x2c), before: Buffer.of(0x2d) });
  const named = names
    .map(({ key }) => Buffer.from(key).toString("latin1", 1) as PublicName)
    .map((name) => `${name} ${readPublicName(catalog, name)?.clientId}`);
  assert.deepEqual(named, owners.toSorted());
}

function checkHolders(catalog: TestCatalog, files: readonly FileRecord[], isUnsettled: boolean): void {
  const expected = files.flatMap(({ blob, clientId, name, holders }) =>
    holders.map((holder) => ({ node: holder.node, blob: infoOf(blob), clientId, name, ...stateOf(holder) })),
  );
  const blobs = catalog.range(blobRange(undefined)).map(blobOfRow);
  assert.deepEqual(
    blobs.map(({ blob }) => blob),
    files.map(({ blob }) => infoOf(blob)).toSorted((one, other) => (one.blobId < other.blobId ? -1 : 1)),
    "blob rows and files correspond one to one",
  );
  const alive = allReplicas(catalog).filter(({ state }) => state !== "pendingDeletion");
  assert.deepEqual(
    alive.toSorted(byRow),
    expected.toSorted(byRow),
    "holders and rows that are not pending deletion correspond one to one",
  );
  const members = readMembers(catalog);
  const placement = placementMembers(members).map(({ id }) => id);
  const isCounted = (holder: Holder) =>
    placement.includes(holder.node) && !(holder.state === "present" && holder.yielding);
  for (const file of files)
    assert.ok(
      isUnsettled || file.holders.filter(isCounted).length <= nodeReplicaCount(file),
      "more holders than wanted",
    );
  for (const { node } of [...alive, ...allReplicas(catalog)])
    assert.ok(
      members.some(({ id }) => id === node),
      `${node} has a row but is not a member`,
    );
}

function infoOf({ blobId, sizeBytes, sha256 }: BlobInfo): BlobInfo {
  return { blobId, sizeBytes, sha256 };
}

function stateOf(holder: Holder) {
  return holder.state === "present"
    ? ({ state: "present" } as const)
    : ({ state: "missing", lane: holder.lane } as const);
}

/** Every command in the rows is found by its id. */
function checkRecentCommands(catalog: TestCatalog): void {
  for (const { key, value } of catalog.range(recentCommandsRange)) {
    const row = Buffer.from(value);
    for (let at = 0; at < row.length; at += key[0] === 0x50 ? 22 : 23) {
      const id = uuidText(row, at + 6);
      assert.ok(isRecentCommand(catalog, id as never), id);
    }
  }
}

function byRow(a: Replica, b: Replica): number {
  const [keyA, keyB] = [`${a.node} ${a.blob.blobId}`, `${b.node} ${b.blob.blobId}`];
  return keyA < keyB ? -1 : keyA > keyB ? 1 : 0;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}

/** What one replica adds to the totals of its node. */
function nodeTotalsOf({ state, blob }: Replica): NodeTotals {
  return {
    present: state === "present" ? 1 : 0,
    missing: state === "missing" ? 1 : 0,
    pendingDeletion: state === "pendingDeletion" ? 1 : 0,
    bytes: state === "present" ? blob.sizeBytes : 0,
    missingBytes: state === "missing" ? blob.sizeBytes : 0,
  };
}
