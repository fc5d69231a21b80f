import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { type TestContext, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import type { ObjectId } from "../../../node/catalog/model/remote-types.ts";
import { encodeRemotes } from "../../../node/catalog/remotes/write-remotes.ts";
import { isRemotesKey } from "../../../node/catalog/tables/remote-keys.ts";
import { MemoryRemote, type RemoteCall } from "../../remote/support/memory-remote.ts";
import { emptying, offsite, type RemoteCluster, signal, startWithRemote } from "./support/remote-cluster.ts";

const bytes = Buffer.from("bytes");
const often = { listEveryMs: 1000, probeEveryMs: 1000 };
const prune = ({ service }: RemoteCluster, isDryRun = false, name = "offsite") =>
  service.remotes.prune(name, { isDryRun, after: undefined, signal });
const keysIn = ({ store }: RemoteCluster, prefix: string) =>
  [...store.objects.keys()].filter((key) => key.startsWith(prefix));

/** Resolves once two inventories have started after the call, so that one has ended. */
async function untilInventoried({ cluster, store }: RemoteCluster): Promise<void> {
  store.calls.length = 0;
  const listings = () => store.calls.filter(({ method, key }) => method === "listUploads" && key === "data/").length;
  await cluster.until(() => listings() >= 3, "an inventory has been taken");
}

test("Inventory: unknown objects, uploads and backups are counted, and only a prune deletes them", async (t) => {
  const far = await startWithRemote(t, { remoteTuning: often });
  await far.put("far/file", 100);
  await far.untilUploaded();
  const id = randomUUID();
  for (const key of [`data/${randomUUID()}`, `backups/${id}`, "data/notes.txt"]) far.store.objects.set(key, bytes);
  await far.store.beginUpload(`data/${randomUUID()}`, signal);
  await far.service.remotes.backUp("offsite", signal);
  await untilInventoried(far);
  assert.deepEqual(far.record()?.unknown, { objects: 2, bytes: 5, backups: 1 });

  const found = { backups: [{ id, at: undefined, sizeBytes: 5 }], objects: 2, bytes: 5, keptFor: [], next: undefined };
  assert.deepEqual([await prune(far, true), far.dataKeys().length], [found, 3]);
  assert.deepEqual([await prune(far), far.dataKeys().length, far.store.uploads.size], [found, 2, 0]);
  assert.deepEqual([far.record()?.unknown, keysIn(far, "backups/").length], [undefined, 1]);
  await far.assertOnRemote();
});

test("Inventory: an unknown backup keeps the dead objects that it may need", async (t) => {
  const far = await startWithRemote(t);
  await far.put("far/file", 100);
  await far.untilUploaded();
  far.store.objects.set(`backups/${randomUUID()}`, bytes);
  await far.remove("far/file");
  await far.pass(10_000);
  assert.equal(far.dataKeys().length, 1);
  await prune(far);
  await far.cluster.until(() => far.dataKeys().length === 0, "the object is deleted");
});

test("Inventory: an unknown backup holds older objects on every remote, but not those stored since", async (t) => {
  const far = await startWithRemote(t, { remoteTuning: often });
  await far.put("far/old", 100);
  await far.untilUploaded();
  const [old] = far.dataKeys();
  await far.service.remotes.add({ ...offsite, name: "other", bucket: "other", settings: { backupEveryMs: 0 } });
  far.cluster.remote.objects.set(`backups/${randomUUID()}`, bytes);
  far.lead(0);
  await far.pass(3000);
  await far.put("far/new", 100);
  await far.untilUploaded();
  for (const name of ["far/old", "far/new"]) await far.remove(name);
  await far.cluster.until(() => far.dataKeys().length === 1, "the new object is deleted");
  far.store.objects.set(`data/${randomUUID()}`, bytes);
  assert.deepEqual([(await prune(far)).keptFor, far.dataKeys().length, far.dataKeys()[0]], [["other"], 2, old]);
  await prune(far, false, "other");
  await prune(far);
  await far.cluster.until(() => far.dataKeys().length === 0, "the old object is deleted");
});

test("Inventory: a prune looks at the other remotes itself, and waits for one that does not answer", async (t) => {
  const far = await startWithRemote(t);
  far.lead(undefined);
  await far.service.remotes.add({ ...offsite, name: "other", bucket: "other", settings: { backupEveryMs: 0 } });
  far.store.objects.set(`data/${randomUUID()}`, bytes);
  far.cluster.remote.faults.set("down", 1);
  await assert.rejects(prune(far), /until the backups on other are listed/);
  far.cluster.remote.faults.clear();
  far.cluster.remote.objects.set(`backups/${randomUUID()}`, bytes);
  assert.deepEqual([(await prune(far)).keptFor, far.dataKeys().length], [["other"], 1]);
});

test("Marks: no file turns cold under a mark that a copy from before that decision has too", async (t) => {
  const far = await startWithRemote(t, { nodes: 1, remoteTuning: { probeEveryMs: 1e9 } });
  const names = ["far/first", "far/second"];
  for (const name of names) await far.put(name, 100);
  await far.untilUploaded();
  for (const name of names) {
    const { applied } = far.replication;
    await far.cluster.setReplicas(name, 1);
    await far.cluster.untilReplicated(name, 0);
    assert.ok(Number(far.record()?.markedAt) > applied, name);
  }
});

test("Inventory: a read-only cluster verifies and changes its key without a write", async (t) => {
  const far = await startWithRemote(t);
  far.lead(undefined);
  const { catalog } = far.replication;
  const [get, restored] = [
    catalog.get.bind(catalog),
    encodeRemotes([{ ...(far.record() ?? assert.fail()), isReadOnly: true }]),
  ];
  t.mock.method(catalog, "get", (key: Uint8Array) => (isRemotesKey(key) ? restored : get(key)));
  far.store.calls.length = 0;
  await far.service.remotes.verify("offsite", undefined, signal);
  await far.service.remotes.set("offsite", { credentials: offsite.credentials });
  await assert.rejects(prune(far, true), /--read-only/);
  assert.deepEqual(new Set(far.store.calls.map(({ method }) => method)), new Set(["list", "get"]));
});

test("Inventory: a removal leaves what is unknown, with the objects and keys that it may need", async (t) => {
  const far = await startWithRemote(t, { remoteTuning: often });
  await far.put("far/file", 100);
  await far.untilUploaded();
  far.store.objects.set(`backups/${randomUUID()}`, bytes);
  await untilInventoried(far);
  await far.remove("far/file");
  assert.equal((await far.service.remotes.remove("offsite", emptying)).leavesObjects, true);
  await far.cluster.until(() => far.record() === undefined, "the remote is forgotten");
  assert.deepEqual(
    ["backups/", "data/", "owner"].map((prefix) => keysIn(far, prefix).length),
    [1, 1, 1],
  );
});

test("Inventory: a deposed leader does not take an object whose row it has not seen for unknown", async (t) => {
  const far = await startWithRemote(t);
  const objectId = randomUUID() as ObjectId;
  far.cluster.takeDown(0);
  const begin = { type: "begin-object", remoteId: far.id, objectId, keyNumber: 1, at: 0 } as const;
  await far.cluster.node(1).replication.propose(begin);
  far.store.objects.set(`data/${objectId}`, bytes);
  await prune(far).catch((error: unknown) => assert.ok(error instanceof DepositoError));
  assert.deepEqual(far.dataKeys(), [`data/${objectId}`]);
});

test("Inventory: an emptied remote is noticed by its mark, and gets its replicas and a backup again", async (t) => {
  const far = await startWithRemote(t, { remoteTuning: { probeEveryMs: 1000 }, settings: { backupEveryMs: 1e9 } });
  for (const name of ["far/cold", "far/warm"]) await far.put(name, 100);
  await far.untilUploaded();
  await far.cluster.setReplicas("far/cold", 1);
  await far.cluster.untilReplicated("far/cold", 0);
  far.store.objects.clear();
  const isRefilled = () => far.dataKeys().length === 1 && keysIn(far, "backups/").length === 1;
  await far.cluster.until(() => isRefilled() && far.totals().presentFiles === 1, "the remote is refilled");
  assert.deepEqual([far.totals().damagedFiles, far.record()?.backups.length], [1, 1]);
});

test("Inventory: a cluster that is not the owner notices an emptied remote too", async (t) => {
  const far = await startWithRemote(t, { remoteTuning: { probeEveryMs: 1000 } });
  await far.put("far/file", 100);
  await far.untilUploaded();
  far.store.objects.set(`marks/${"9".repeat(15)}-${randomUUID()}`, bytes);
  await far.cluster.until(() => far.record()?.isForeign === true, "another owner is found");
  far.store.objects.clear();
  await far.cluster.until(() => far.totals().damagedFiles === 1, "the loss is reported");
  assert.equal(far.store.objects.size, 0);
});

test("Inventory: an object in an archive tier is uploaded again, but not one that only a listing lacks", async (t) => {
  const far = await startWithRemote(t, { remoteTuning: often });
  await far.put("far/file", 100);
  await far.untilUploaded();
  const [key] = far.dataKeys();
  const list = far.store.list.bind(far.store);
  const listing = t.mock.method(far.store, "list", async (...args: Parameters<typeof list>) => {
    const page = await list(...args);
    return { ...page, objects: page.objects.map((each) => (each.key === key ? { ...each, isArchived: true } : each)) };
  });
  await untilInventoried(far);
  assert.deepEqual([far.dataKeys(), listing.mock.callCount() > 0], [[key], true]);
  far.store.beforeCall = (call) => {
    if (call.method === "get" && call.key === key) throw new DepositoError("remote-damaged", "it is archived");
  };
  await far.cluster.until(() => far.dataKeys().some((each) => each !== key), "the file is uploaded again");
});

test("Inventory: a new address must have every object, unless the loss is accepted, and is then compared", async (t) => {
  const [store, copy] = [new MemoryRemote(), new MemoryRemote()];
  const far = await startWithRemote(t, { store, remoteStore: ({ bucket }) => (bucket === "copy" ? copy : store) });
  await far.put("far/file", 100);
  await far.untilUploaded();
  for (const [key, object] of store.objects) if (!key.startsWith("data/")) copy.objects.set(key, object);
  const address = { url: offsite.url, bucket: "copy", prefix: "" };
  await assert.rejects(far.service.remotes.set("offsite", { address }), /lacks some of the remote's objects/);
  await far.service.remotes.backUp("offsite", signal);
  await assert.rejects(far.service.remotes.set("offsite", { address }), /such as backups\//);
  await far.service.remotes.set("offsite", { address, acceptLoss: true });
  await far.cluster.until(() => copy.objects.keys().some((key) => key.startsWith("data/")), "it is uploaded again");
});

test("Verify: a backup that is gone or damaged is reported, and no longer counts as the last one", async (t) => {
  const far = await startWithRemote(t);
  far.lead(undefined);
  for (let count = 0; count < 3; count++) await far.service.remotes.backUp("offsite", signal);
  const [, gone = "", damaged = ""] = keysIn(far, "backups/");
  far.store.objects.delete(gone);
  far.store.objects.get(damaged)?.fill(0, 100, 120);
  const { backups, damagedBackups } = await far.service.remotes.verify("offsite", undefined, signal);
  assert.deepEqual([backups, damagedBackups], [3, 2]);
  assert.deepEqual(
    far.record()?.backups.map(({ sizeBytes }) => sizeBytes !== undefined),
    [true, false],
  );
  await far.service.remotes.backUp("offsite", signal);
  assert.equal(far.store.objects.has(damaged), false);
});

test("Verify: a damaged owner is written again", async (t) => {
  const far = await startWithRemote(t);
  far.lead(undefined);
  const damaged = far.store.objects.get("owner")?.fill(0, 40, 50);
  await far.service.remotes.verify("offsite", undefined, signal);
  assert.notEqual(far.store.objects.get("owner"), damaged);
});

test("Marks: they advance with the catalog, and two remotes do not keep an idle cluster busy", async (t) => {
  const far = await startWithRemote(t, { remoteTuning: often });
  await far.service.remotes.add({ ...offsite, name: "other", bucket: "other", settings: { backupEveryMs: 0 } });
  far.lead(0);
  await far.pass(10_000);
  const [{ applied }, mark] = [far.replication, far.record()?.mark];
  await far.pass(10_000);
  assert.equal(far.replication.applied, applied);
  await far.put("elsewhere", 100);
  await far.cluster.until(() => far.record()?.mark?.previous === mark?.name, "the mark advances");
});

/** A remote with a file, which is taken over while the calls that `fails` picks get no answer. */
async function takenOver(t: TestContext, fails: (call: RemoteCall) => boolean): Promise<RemoteCluster> {
  const far = await startWithRemote(t, { nodes: 1, settings: { backupEveryMs: 10_000 } });
  await far.put("far/file", 100);
  await far.untilUploaded();
  far.store.beforeCall = (call) => {
    if (fails(call)) throw new DepositoError("remote-unreachable", "the remote answered 500");
  };
  await far.cluster.advanceUntilSettled(far.service.remotes.set("offsite", { takeOver: true }));
  return far;
}

test("Inventory: backups that wait for it write nothing to the log, and send no request that hides its failure", async (t) => {
  const far = await takenOver(t, ({ method, key }) => method === "list" && key === "data/");
  await far.pass(15_000);
  const { applied } = far.replication;

  await far.pass(10_000);
  await assert.rejects(far.cluster.advanceUntilSettled(far.service.remotes.backUp("offsite", signal)), {
    code: "node-busy",
  });

  assert.equal(far.replication.applied, applied);
  assert.equal(far.store.calls.at(-1)?.key, "data/");
});

test("Inventory: backups do not wait for the listing of unfinished uploads", async (t) => {
  const far = await takenOver(t, ({ method }) => method === "listUploads");

  await far.pass(5000);

  await far.cluster.advanceUntilSettled(far.service.remotes.backUp("offsite", signal));
});

test("Inventory: one that began before a take-over is abandoned, and the next begins at once", async (t) => {
  const far = await startWithRemote(t, { nodes: 1, remoteTuning: { listEveryMs: 10_000 } });
  await far.put("far/file", 100);
  await far.untilUploaded();
  const held = Promise.withResolvers<void>();
  t.after(() => held.resolve());
  const calls: string[] = [];
  far.store.beforeCall = async ({ method, key }) => {
    if (key === "data/" && (method === "list" || calls.length > 0) && calls.push(method) === 1) await held.promise;
  };
  await far.cluster.until(() => calls.length > 0, "a listing has begun");
  await far.cluster.advanceUntilSettled(far.service.remotes.set("offsite", { takeOver: true }));

  held.resolve();
  await far.cluster.until(() => far.record()?.uncheckedSince === undefined, "an inventory has counted");

  assert.deepEqual(calls.slice(0, 2), ["list", "list"]);
});
