import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { logIndex } from "../../../node/base/ids.ts";
import type { ObjectId } from "../../../node/catalog/model/remote-types.ts";
import { encodeRemotes } from "../../../node/catalog/remotes/write-remotes.ts";
import { isRemotesKey } from "../../../node/catalog/tables/remote-keys.ts";
import { MemoryRemote } from "../../remote/support/memory-remote.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";
import { emptying, offsite, partBytes, startWithRemote } from "./support/remote-cluster.ts";

test("Collection: the objects of deleted files go once no backup can refer to them", async (t) => {
  const far = await startWithRemote(t);
  await far.put("far/small", 100);
  await far.put("far/large", 2 * partBytes);
  await far.untilUploaded();
  const note = { type: "note-backup", remoteId: far.id } as const;
  await far.replication.propose({ ...note, begin: { id: "old", at: 0 } });
  await far.remove("far/small");
  await far.remove("far/large");
  await far.replication.propose({ ...note, begin: { id: "new", at: 0 } });
  await far.pass(20_000);
  assert.equal(far.dataKeys().length, 2);
  await far.replication.propose({ ...note, expire: ["old"] });
  await far.cluster.until(() => far.totals().objects === 0, "the objects are forgotten");
  assert.deepEqual(far.dataKeys(), []);
});

test("Collection: scheduled backups rotate in an idle cluster until a dead object can go", async (t) => {
  const far = await startWithRemote(t);
  await far.put("far/file", 100);
  await far.untilUploaded();
  await far.service.remotes.set("offsite", { settings: { backupEveryMs: 5000, keepBackups: 2 } });
  await far.cluster.until(() => far.record()?.backups[0]?.sizeBytes !== undefined, "a backup is made");
  const first = far.record()?.backups[0]?.id;
  await far.remove("far/file");
  await far.cluster.until(() => far.dataKeys().length === 0, "the object is deleted");
  assert.equal(far.store.objects.has(`backups/${first}`), false);
});

test("Collection: the next leader finishes a deletion that was interrupted", async (t) => {
  const far = await startWithRemote(t);
  await far.put("far/file", 100);
  await far.untilUploaded();
  far.store.beforeCall = ({ method, key }) => {
    if (method !== "delete" || !key.startsWith("data/")) return;
    far.store.beforeCall = undefined;
    far.lead(1);
  };
  await far.remove("far/file");
  await far.cluster.until(() => far.totals().objects === 0, "the object is forgotten");
  assert.deepEqual([far.dataKeys(), far.count("delete")], [[], 2]);
});

test("Collection: an unfinished object stays while a backup newer than the catalog may list it", async (t) => {
  const far = await startWithRemote(t);
  const { catalog } = far.replication;
  const objectId = randomUUID() as ObjectId;
  const get = catalog.get.bind(catalog);
  const backups = [{ id: "newer", index: logIndex(0), at: 20, sizeBytes: 1 }];
  const restored = encodeRemotes([{ ...(far.record() ?? assert.fail()), backups }]);
  const lookup = t.mock.method(catalog, "get", (key: Uint8Array) => (isRemotesKey(key) ? restored : get(key)));
  await far.replication.propose({ type: "begin-object", remoteId: far.id, objectId, keyNumber: 1, at: 10 });
  await far.pass(10_000);
  assert.equal(far.totals().objects, 1);
  lookup.mock.restore();
  await far.cluster.until(() => far.totals().objects === 0, "the object is given up");
});

test("Collection: nothing is written or deleted on a remote that another cluster owns, even by a drain", async (t) => {
  const far = await startWithRemote(t);
  await far.put("far/file", 100);
  await far.untilUploaded();
  const theirs = new MemoryRemote();
  const other = await InProcessCluster.start({ nodes: 1, remoteStore: () => theirs }, t);
  await other.node(0).service.remotes.add(offsite);
  far.store.objects.set("owner", theirs.objects.get("owner") ?? assert.fail());
  const before = new Map(far.store.objects);
  far.store.calls.length = 0;
  await far.remove("far/file");
  await far.cluster.until(() => far.store.calls.length >= 3, "the owner is checked again");
  await far.put("far/next", 100);
  await far.pass(10_000);
  await far.remove("far/next");
  await far.service.remotes.remove("offsite", emptying);
  await far.cluster.until(() => far.record() === undefined, "the remote is forgotten");
  assert.deepEqual(far.store.objects, before);
  await far.assertReadable();
});

test("Repack: the survivors of mostly dead packs move into one, under the newest key", async (t) => {
  const far = await startWithRemote(t);
  for (const pack of ["a", "b"]) {
    for (const number of [0, 1, 2]) await far.put(`far/${pack}${number}`, 1000);
    await far.untilUploaded();
  }
  await far.cluster.setReplicas("far/a0", 1);
  await far.cluster.untilReplicated("far/a0", 0);
  await far.service.remotes.set("offsite", { rotateKey: true });
  far.lead(undefined);
  for (const name of ["a1", "a2", "b1", "b2"]) await far.remove(`far/${name}`);
  far.lead(1);
  await far.cluster.until(() => far.totals().objects === 1, "the sparse packs are gone");
  assert.deepEqual([far.totals().objectBytes, far.dataKeys().length], [2 * 1016, 1]);
  await far.assertOnRemote();
  await far.assertReadable();
});

test("Repack: a survivor that is damaged is uploaded again from a node", async (t) => {
  const far = await startWithRemote(t);
  for (const number of [0, 1, 2]) await far.put(`far/${number}`, 1000);
  await far.untilUploaded();
  for (const key of far.dataKeys()) far.store.objects.get(key)?.fill(0);
  for (const number of [1, 2]) await far.remove(`far/${number}`);
  await far.cluster.until(() => far.totals().objectBytes === 1016, "the sparse pack is gone");
  await far.assertOnRemote();
});
