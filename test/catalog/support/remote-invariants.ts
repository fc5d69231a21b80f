/** Checks the rows about remotes by recomputing them from the files' records and the folders' rules. */
import assert from "node:assert/strict";
import type { Folder } from "../../../node/catalog/folders/folder.ts";
import type { RemoteId, RemoteObject, RemoteTotals } from "../../../node/catalog/model/remote-types.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { replicaByRule, rulesOfVersion } from "../../../node/catalog/remotes/follow-rule.ts";
import {
  entryOfRow,
  objectOfRow,
  readRemote,
  readRemoteScanDue,
  readRemotes,
  readRemoteTotals,
  remoteTaskOfRow,
} from "../../../node/catalog/remotes/read-remotes.ts";
import { prefixRange, table } from "../../../node/catalog/tables/key-space.ts";
import { textAfterClient } from "../../../node/catalog/tables/keys.ts";
import { entryRange, remoteTotalsKey } from "../../../node/catalog/tables/remote-keys.ts";
import type { TestCatalog } from "./fixture.ts";

export function checkRemotes(catalog: TestCatalog, files: readonly FileRecord[], folders: readonly Folder[]): void {
  const ids = readRemotes(catalog).map(({ id }) => id);
  const objects = allObjects(catalog);
  for (const id of [...files.flatMap(({ remote }) => remote?.id ?? []), ...objects.map(({ remoteId }) => remoteId)])
    assert.ok(ids.includes(id), `a row refers to the removed remote ${id}`);
  for (const { name, remote } of files)
    assert.equal(remote?.isBackup, remote && readRemote(catalog, remote.id)?.isBackup, `${name} mistakes its remote`);
  checkOptOuts(catalog, folders);
  checkTasks(catalog, files);
  checkEntries(catalog, files, objects);
  for (const id of ids) assert.deepEqual(readRemoteTotals(catalog, id), totalsOf(id, files, objects, folders));
  const counted = ids.filter((id) => catalog.get(remoteTotalsKey(id)) !== undefined);
  assert.equal(rowsOf(catalog, table.remoteTotals).length, counted.length, "a removed remote has no totals");
  if (ids.length === 0 || readRemoteScanDue(catalog) !== undefined) return;
  for (const file of files)
    assert.deepEqual(
      replicaByRule(catalog, file.remote, rulesOfVersion(catalog, file)),
      file.remote,
      `${file.name} is at odds with its rules, but no scan is due`,
    );
}

export function allObjects(catalog: TestCatalog): readonly RemoteObject[] {
  return rowsOf(catalog, table.remoteObject).map(objectOfRow);
}

function rowsOf(catalog: TestCatalog, tableByte: number) {
  return catalog.range(prefixRange(Buffer.of(tableByte)));
}

function checkOptOuts(catalog: TestCatalog, folders: readonly Folder[]): void {
  for (const { prefix, optOut, rules } of folders)
    assert.ok(optOut === undefined || rules?.remote !== undefined, `the opt-out of ${prefix} has outlived its rule`);
  const listed = rowsOf(catalog, table.unconfirmedOptOut).map(({ key }) => textAfterClient(key));
  const unconfirmed = folders.flatMap(({ prefix, optOut }) => (optOut?.isConfirmed === false ? prefix : []));
  assert.deepEqual(listed.toSorted(), unconfirmed.toSorted());
}

function checkTasks(catalog: TestCatalog, files: readonly FileRecord[]): void {
  const tasks = rowsOf(catalog, table.remoteTask).map(remoteTaskOfRow);
  const expected = files.flatMap(({ remote, blob }) =>
    remote === undefined || remote.state === "present"
      ? []
      : `${remote.id} ${remote.state} ${blob.blobId} ${blob.sizeBytes}`,
  );
  assert.deepEqual(
    tasks.map(({ remoteId, state, blobId, sizeBytes }) => `${remoteId} ${state} ${blobId} ${sizeBytes}`).toSorted(),
    expected.toSorted(),
  );
}

function checkEntries(catalog: TestCatalog, files: readonly FileRecord[], objects: readonly RemoteObject[]): void {
  const found = objects.flatMap(({ remoteId, objectId, state, liveBlobs, liveBytes, deadAtIndex, isRevived }) => {
    const entries = catalog.range(entryRange(remoteId, objectId)).map(entryOfRow);
    assert.deepEqual([liveBlobs, liveBytes], [entries.length, sum(entries.map(({ sealedBytes }) => sealedBytes))]);
    if (state === "stored") assert.equal(deadAtIndex !== undefined, liveBlobs === 0);
    else assert.equal(liveBlobs, 0, `a file refers to an object that is ${state}`);
    assert.ok(isRevived || entries.every(({ sealedId }) => sealedId === undefined), "a regained entry is flagged");
    return entries.map(({ offset, blobId, sealedId }) => `${remoteId} ${objectId} ${offset} ${blobId} ${sealedId}`);
  });
  const expected = files.flatMap(({ remote, blob }) =>
    remote?.location === undefined
      ? []
      : `${remote.id} ${remote.location.objectId} ${remote.location.offset} ${blob.blobId} ${remote.location.sealedId}`,
  );
  assert.deepEqual(found.toSorted(), expected.toSorted(), "entries and locations correspond one to one");
  assert.equal(rowsOf(catalog, table.objectEntry).length, found.length, "every entry has an object");
}

function totalsOf(
  id: RemoteId,
  all: readonly FileRecord[],
  allObjects: readonly RemoteObject[],
  folders: readonly Folder[],
): RemoteTotals {
  const files = all.filter(({ remote }) => remote?.id === id);
  const objects = allObjects.filter(({ remoteId }) => remoteId === id);
  const inState = (state: string) => files.filter(({ remote }) => remote?.state === state);
  const [present, missing, leaving] = [inState("present"), inState("missing"), inState("leaving")];
  const damaged = files.filter(({ remote }) => remote?.state !== "present" && remote?.damaged === true);
  const only = files.filter(
    ({ remote, holders }) => remote?.location !== undefined && holders.every(({ state }) => state === "missing"),
  );
  const bytesOf = (list: readonly FileRecord[]) => sum(list.map(({ blob }) => blob.sizeBytes));
  return {
    presentFiles: present.length,
    presentBytes: bytesOf(present),
    missingFiles: missing.length,
    missingBytes: bytesOf(missing),
    damagedFiles: damaged.length,
    damagedBytes: bytesOf(damaged),
    leavingFiles: leaving.length,
    leavingBytes: bytesOf(leaving),
    onlyFiles: only.length,
    onlyBytes: bytesOf(only),
    objects: objects.length,
    objectBytes: sum(objects.map(({ sizeBytes }) => sizeBytes)),
    deadBytes: sum(objects.map(({ sizeBytes, liveBytes }) => sizeBytes - liveBytes)),
    rules: folders.filter(({ rules }) => rules?.remote === id).length,
  };
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
