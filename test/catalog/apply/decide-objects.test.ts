import assert from "node:assert/strict";
import { test } from "node:test";
import type { BlobId } from "../../../node/base/ids.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import type { ObjectId, RemoteId } from "../../../node/catalog/model/remote-types.ts";
import { readObject, readRemoteTotals } from "../../../node/catalog/remotes/read-remotes.ts";
import {
  deposit,
  founderEpoch,
  holdersText,
  id,
  lanesText,
  n1,
  n2,
  refusal,
  remove,
  reportMade,
  TestCatalog,
} from "../support/fixture.ts";
import { put, setRules } from "../support/history-fixture.ts";
import { checkCatalog } from "../support/invariant-checker.ts";
import {
  applyAll,
  assignAll,
  beginObject,
  finishObject,
  placeOf,
  refill,
  release,
  reportRemote,
  sealedBytes,
  upload,
  versionOf,
  withRemote,
} from "../support/remote-fixture.ts";

const [first, second] = [id<ObjectId>(1), id<ObjectId>(2)];
const [a, b] = [id<BlobId>(1), id<BlobId>(2)];

/** A catalog whose files all go to a remote: `a` (blob 1) with two replicas, and `b` (blob 2) with one. */
function start() {
  const catalog = new TestCatalog();
  const remoteId = withRemote(catalog);
  setRules(catalog, "", { remote: remoteId });
  applyAll(catalog, deposit("x", 1, [n1, n2]), deposit("yy", 2, [n1], { name: "b" }));
  return { catalog, remoteId, places: () => [placeOf(catalog, 1), placeOf(catalog, 2)] };
}

function retire(remoteId: RemoteId, ...objectIds: readonly ObjectId[]): Command {
  return { type: "retire-objects", remoteId, objectIds };
}

test("Objects: nodes keep all replicas until the object was read back, and the files keep their versions", () => {
  const { catalog, remoteId, places } = start();
  const before = versionOf(catalog, 1);
  applyAll(catalog, beginObject(remoteId, first));
  assert.deepEqual(places(), ["2: 2 far?", "1: 1 far?"]);
  applyAll(catalog, finishObject(remoteId, first, [a, b]));
  assert.deepEqual(places(), ["2: 1 far", "1: 0 far"]);
  const { version, updatedAt } = versionOf(catalog, 1);
  assert.deepEqual([version, updatedAt], [before.version, before.updatedAt]);
  assert.equal(catalog.holder(n1, 2), "pendingDeletion");
  const { present, wanted, short, none, surplus } = catalog.meta.totals;
  assert.deepEqual({ present, wanted, short, none, surplus }, { present: 3, wanted: 3, short: 0, none: 0, surplus: 0 });
  checkCatalog(catalog);
});

test("Objects: beginning again notes the multipart upload, but never reopens an object or changes its key", () => {
  const { catalog, remoteId } = start();
  const begin = beginObject(remoteId, first);
  applyAll(catalog, { ...begin, blobId: a }, { ...begin, uploadId: "upload", at: 150 });
  const { blobId, uploadId, createdAt } = readObject(catalog, remoteId, first) ?? {};
  assert.deepEqual([blobId, uploadId, createdAt], [a, "upload", begin.at]);
  assert.equal(refusal(catalog.apply({ ...begin, keyNumber: 2 })), "precondition-failed");
  applyAll(catalog, finishObject(remoteId, first, [a]));
  assert.equal(readObject(catalog, remoteId, first)?.uploadId, undefined);
  assert.equal(refusal(catalog.apply(begin)), "precondition-failed");
});

test("Objects: one that was not begun, was given up or has impossible entries cannot be finished", () => {
  const { catalog, remoteId, places } = start();
  const finish = finishObject(remoteId, first, [a, b]);
  assert.equal(refusal(catalog.apply(finish)), "precondition-failed");
  applyAll(catalog, beginObject(remoteId, first));
  for (const wrong of [
    { ...finish, entries: finish.entries.toReversed() },
    { ...finish, sizeBytes: sealedBytes },
    finishObject(remoteId, first, [a, a]),
  ])
    assert.equal(refusal(catalog.apply(wrong)), "precondition-failed");
  applyAll(catalog, retire(remoteId, first));
  assert.equal(refusal(catalog.apply(finish)), "precondition-failed");
  assert.deepEqual(places(), ["2: 2 far?", "1: 1 far?"]);
});

test("Objects: a blob that was replaced or uploaded by another leader meanwhile is dead at once", () => {
  const { catalog, remoteId } = start();
  applyAll(catalog, beginObject(remoteId, second));
  put(catalog, "b", "other", 3);
  upload(catalog, remoteId, 1, 1, 2);
  applyAll(catalog, finishObject(remoteId, second, [a, b]));
  assert.equal(versionOf(catalog, 1).remote?.location?.objectId, first);
  assert.equal(readObject(catalog, remoteId, second)?.deadAtIndex, catalog.meta.applied.index);
  assert.equal(readRemoteTotals(catalog, remoteId).deadBytes, 3 * sealedBytes);
  checkCatalog(catalog);
});

test("Objects: an upload that ends after its rule was removed takes no replica from the nodes", () => {
  const { catalog, remoteId, places } = start();
  setRules(catalog, "", { remote: null });
  upload(catalog, remoteId, 1, 1, 2);
  assert.deepEqual(places(), ["2: 2 far-", "1: 1 far-"]);
  checkCatalog(catalog);
});

test("Objects: a repack moves only the blobs that are still in the old object, and reports about that one are stale", () => {
  const { catalog, remoteId, places } = start();
  upload(catalog, remoteId, 1, 1);
  upload(catalog, remoteId, 3, 2);
  applyAll(catalog, beginObject(remoteId, second), finishObject(remoteId, second, [b, a], first));
  assert.deepEqual(versionOf(catalog, 1).remote?.location, { objectId: second, offset: sealedBytes });
  assert.equal(versionOf(catalog, 2).remote?.location?.objectId, id(3));
  applyAll(catalog, reportRemote(remoteId, "lost", 1, 1), retire(remoteId, first));
  assert.deepEqual(places(), ["2: 1 far", "1: 0 far"]);
  checkCatalog(catalog);
});

test("Objects: a lost replica is repaired on a node, and keeps its object alive until it is uploaded again", () => {
  const { catalog, remoteId } = start();
  upload(catalog, remoteId, 1, 1);
  applyAll(catalog, reportRemote(remoteId, "lost", 1, 1));
  assert.equal(placeOf(catalog, 1), "2: 1+1? far?!");
  assert.match(lanesText(catalog.file()), /^n\d repair$/);
  assert.equal(refusal(catalog.apply(retire(remoteId, first))), "precondition-failed");
  checkCatalog(catalog);
  upload(catalog, remoteId, 2, 1);
  assert.equal(placeOf(catalog, 1), "2: 1 far");
  applyAll(catalog, retire(remoteId, first));
  checkCatalog(catalog);
});

test("Objects: a cold file that was reported lost counts as lost, until it is found again", () => {
  const { catalog, remoteId } = start();
  upload(catalog, remoteId, 1, 2);
  applyAll(catalog, reportRemote(remoteId, "lost", 1, 2));
  assert.deepEqual([placeOf(catalog, 2), catalog.meta.totals.none], ["1: 0+1? far?!", 1]);
  applyAll(catalog, { type: "report-remote", remoteId, lost: [], verified: [first], at: 400 });
  assert.deepEqual([catalog.meta.totals.none, readObject(catalog, remoteId, first)?.verifiedAt], [1, 400]);
  applyAll(catalog, reportRemote(remoteId, "found", 1, 2));
  assert.deepEqual([placeOf(catalog, 2), catalog.meta.totals.none], ["1: 0 far", 0]);
  checkCatalog(catalog);
});

test("Objects: a node's copy that awaits deletion counts again if the remote has lost the only replica", () => {
  const { catalog, remoteId } = start();
  upload(catalog, remoteId, 1, 2);
  applyAll(catalog, reportMade(n1, 2, 50));
  assert.equal(catalog.holder(n1, 2), "pendingDeletion");
  applyAll(catalog, reportRemote(remoteId, "lost", 1, 2), reportMade(n1, 2, 51));
  assert.equal(holdersText(catalog.file("b")), "n1");
  checkCatalog(catalog);
});

test("Objects: a leaving replica is released only when nodes that stay have the file's replicas", () => {
  const { catalog, remoteId, places } = start();
  upload(catalog, remoteId, 1, 1, 2);
  applyAll(catalog, release(remoteId, 1));
  setRules(catalog, "", { remote: null });
  assignAll(catalog);
  applyAll(catalog, release(remoteId, 1), release(remoteId, 2));
  assert.deepEqual(places(), ["2: 1+1? far-", "1: 0+1? far-"]);
  assert.equal(catalog.meta.totals.none, 0);
  refill(catalog, 2);
  const drain = { type: "drain-member", node: holdersText(catalog.file("b")), membershipEpoch: founderEpoch };
  applyAll(catalog, { ...drain, cancel: false } as Command, release(remoteId, 2));
  assert.equal(placeOf(catalog, 2), "1: 1 far-");
  applyAll(catalog, { ...drain, cancel: true } as Command, release(remoteId, 2));
  refill(catalog, 1);
  applyAll(catalog, release(remoteId, 1));
  assert.deepEqual(places(), ["2: 2", "1: 1"]);
  checkCatalog(catalog);
});

test("Objects: a leaving replica that was reported lost does not count again when the rule returns", () => {
  const { catalog, remoteId } = start();
  upload(catalog, remoteId, 1, 1);
  assignAll(setRules(catalog, "", { remote: null }));
  applyAll(catalog, reportRemote(remoteId, "lost", 1, 1));
  assert.equal(placeOf(catalog, 1), "2: 1+1? far-!");
  checkCatalog(catalog);
  assignAll(setRules(catalog, "", { remote: remoteId }));
  assert.equal(placeOf(catalog, 1), "2: 1+1? far?!");
});

test("Objects: a dead object waits for the older backups of all remotes, including one that is being written", () => {
  const { catalog, remoteId } = start();
  const other = withRemote(catalog, "other");
  upload(catalog, remoteId, 1, 1);
  applyAll(catalog, { type: "note-backup", remoteId: other, begin: { id: "before", at: 1 } }, remove());
  applyAll(catalog, { type: "note-backup", remoteId, begin: { id: "after", at: 2 } }, beginObject(remoteId, second));
  assert.equal(refusal(catalog.apply(retire(remoteId, second, first))), "precondition-failed");
  const forget: Command = { type: "forget-objects", remoteId, objectIds: [first, second] };
  applyAll(catalog, forget);
  assert.equal(readRemoteTotals(catalog, remoteId).objects, 2);
  applyAll(catalog, { type: "note-backup", remoteId: other, expire: ["before"] }, retire(remoteId, second, first));
  applyAll(catalog, forget);
  assert.equal(readRemoteTotals(catalog, remoteId).objects, 0);
  checkCatalog(catalog);
});

test("Objects: a backup holds the objects stored before it was finished, and no later one", () => {
  const { catalog, remoteId } = start();
  const other = withRemote(catalog, "other");
  applyAll(catalog, { type: "note-backup", remoteId: other, begin: { id: "old", at: 1 } });
  upload(catalog, remoteId, 1, 1);
  applyAll(catalog, { type: "note-backup", remoteId: other, finish: { id: "old", sizeBytes: 1 } });
  upload(catalog, remoteId, 2, 2);
  applyAll(catalog, remove(), remove({ name: "b" }), retire(remoteId, second));
  assert.equal(refusal(catalog.apply(retire(remoteId, first))), "precondition-failed");
  checkCatalog(catalog);
});

test("Objects: a draining remote waits only for its own backups", () => {
  const { catalog, remoteId } = start();
  upload(catalog, remoteId, 1, 1);
  for (const each of [remoteId, withRemote(catalog, "other")])
    applyAll(catalog, { type: "note-backup", remoteId: each, begin: { id: "before", at: 1 } });
  applyAll(catalog, remove(), { type: "set-remote", remoteId, state: "draining" });
  assert.equal(refusal(catalog.apply(retire(remoteId, first))), "precondition-failed");
  applyAll(catalog, { type: "note-backup", remoteId, expire: ["before"] }, retire(remoteId, first));
});
