import assert from "node:assert/strict";
import { randomBytes, randomUUID } from "node:crypto";
import { type TestContext, test } from "node:test";
import type { ClusterId } from "../../../node/base/ids.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { maxRemoteBackups } from "../../../node/catalog/model/remote-types.ts";
import { BackupSchedule } from "../../../node/maintenance/remote-backup/schedule.ts";
import { openOwned } from "../../../node/maintenance/remote-ownership.ts";
import { readBackupObject, writeBackupObject } from "../../../node/remote/backups/backup-object.ts";
import { newestKey } from "../../../node/remote/format/keyring.ts";
import { readOwner } from "../../../node/remote/owner.ts";
import { checkOwner } from "../../remote/support/ownership.ts";
import { chunksOf, collect } from "../../support/in-process-cluster.ts";
import { clusterWithRemote, intervalMs, signal } from "./support.ts";

test("Remote backup: it is in the catalog before it is sent, shows no name, and only the oldest of its own are deleted", async (t) => {
  const { cluster, store, record, backUp, storedIds } = await clusterWithRemote(t);
  await cluster.deposit(0, "a telling name", Buffer.from("bytes"));
  const unknown = randomUUID();
  store.objects.set(`backups/${unknown}`, Buffer.from("written by a copy of the cluster"));
  store.objects.set("backups/readme", Buffer.from("not ours"));
  store.beforeCall = ({ method, key }) => {
    if (method === "put" && key.startsWith("backups/")) assert.equal(key, `backups/${record().backups.at(-1)?.id}`);
  };

  const [, ...kept] = [await backUp(), await backUp(), await backUp()];

  assert.deepEqual(record().backups, kept);
  assert.ok(record().backups.every(({ index, finishedAtIndex }) => Number(finishedAtIndex) > index));
  assert.deepEqual(storedIds(), [...kept.map(({ id }) => id), unknown, "readme"].sort());
  assert.ok(store.objects.values().every((bytes) => !bytes.includes("telling")));
});

test("Remote backup: one that does not read back replaces none, and such attempts do not pile up", async (t) => {
  const { store, record, backUp, storedIds } = await clusterWithRemote(t, { keepBackups: 1 });
  const good = await backUp();
  store.beforeCall = ({ method, key }) => {
    if (method === "get" && key.startsWith("backups/")) store.objects.get(key)?.fill(0, 100, 120);
  };

  for (let count = 0; count < 5; count++) await assert.rejects(backUp(), { code: "remote-damaged" });

  assert.deepEqual([record().backups[0], record().backups.length, storedIds().length], [good, 4, 4]);
  store.beforeCall = undefined;
  const next = await backUp();
  assert.deepEqual([record().backups, storedIds()], [[next], [next.id]]);
});

test("Remote backup: one that later attempts may delete cannot finish, and so replaces none", async (t) => {
  const { store, options, record, backUp, storedIds } = await clusterWithRemote(t, { keepBackups: 1 });
  const good = await backUp();
  store.beforeCall = ({ method, key }) => {
    if (method !== "put" || !key.startsWith("backups/")) return;
    for (const id of [randomUUID(), randomUUID()])
      void options.replication.propose({ type: "note-backup", remoteId: record().id, begin: { id, at: 0 } });
  };

  await assert.rejects(backUp(), /overtaken/);

  assert.deepEqual(record().backups[0], good);
  assert.ok(storedIds().includes(good.id));
});

test("Remote backup: a cluster that has lost the remote to another writes and deletes nothing", async (t) => {
  const { store, keys, clusterId, backUp } = await clusterWithRemote(t, { keepBackups: 1 });
  await backUp();
  await checkOwner(store, { clusterId: randomUUID() as ClusterId, keys, takeOverFrom: clusterId });
  const before = new Map(store.objects);

  await assert.rejects(backUp(), { code: "remote-foreign" });

  assert.deepEqual(store.objects, before);
});

test("Remote backup: superseded ones expire first, so that a full list does not end all backups", async (t) => {
  const { options, record, backUp } = await clusterWithRemote(t, { keepBackups: 1 });
  const note = { type: "note-backup", remoteId: record().id } as const;
  await Promise.all(
    Array.from({ length: maxRemoteBackups }, (_, at) => `old-${at}`).flatMap((id) => [
      options.replication.propose({ ...note, begin: { id, at: 0 } }),
      options.replication.propose({ ...note, finish: { id, sizeBytes: 1 } }),
    ]),
  );
  assert.equal(record().backups.length, maxRemoteBackups);

  const next = await backUp();

  assert.deepEqual(record().backups, [next]);
});

test("Remote backup: one that the remote fails to delete stays listed, so that its objects stay", async (t) => {
  const { store, record, backUp } = await clusterWithRemote(t, { keepBackups: 1 });
  const older = await backUp();
  store.beforeCall = ({ method, key }) =>
    void store.faults.set("down", Number(method === "delete" && key.startsWith("backups/")));

  const newer = await backUp();

  assert.deepEqual(record().backups, [older, newer]);
});

test("Remote backup: a large one goes in parts", async (t) => {
  const { store, keys, clusterId } = await clusterWithRemote(t);
  const object = { store, keys, id: randomUUID() };
  const cover = { clusterId, remoteId: 1, index: 2, at: 3, sealingKeys: { clients: [], remotes: [] } };
  const bytes = randomBytes(11 << 20);

  const sizeBytes = await writeBackupObject(object, { cover, file: chunksOf(bytes) }, systemRandom, signal);

  assert.equal(store.calls.filter(({ method }) => method === "putPart").length, 3);
  assert.equal(sizeBytes, store.objects.get(`backups/${object.id}`)?.length);
  assert.ok((await readBackupObject(object, signal, (_, file) => collect(file))).equals(bytes));
});

test("Backup schedule: a change is backed up after the interval, and an idle cluster sends nothing", async (t) => {
  const { cluster, store, options, record } = await clusterWithRemote(t, { keepBackups: 9 });
  const countAfter = async (waitMs: number, schedule: BackupSchedule) => {
    cluster.clock.advance(waitMs);
    await schedule.step(signal);
    return record().backups.length;
  };
  const [leader, nextLeader] = [new BackupSchedule(options, record().id), new BackupSchedule(options, record().id)];

  assert.equal(await countAfter(0, leader), 1);
  await cluster.deposit(0, "a", Buffer.from("bytes"));
  assert.deepEqual([await countAfter(intervalMs - 1, leader), await countAfter(1, leader)], [1, 2]);
  const calls = store.calls.length;
  await options.replication.propose({ type: "note-backup", remoteId: record().id, expire: ["none"] });
  assert.deepEqual([await countAfter(intervalMs, leader), await countAfter(intervalMs, nextLeader)], [2, 2]);
  assert.equal(store.calls.length, calls);
  assert.equal(options.remotes.states()[0]?.backupCurrentAt, cluster.clock.wallMs());
});

test("Backup schedule: a quiet history ages while a leader runs, with few log entries, and not while none does", async (t) => {
  const { cluster, options, record, backUp } = await clusterWithRemote(t, { keepBackups: 1 });
  const { replication } = options;
  const hourMs = 3_600_000;
  await replication.propose({ type: "set-remote", remoteId: record().id, historyMs: 4 * 24 * hourMs });
  await cluster.deposit(0, "a", Buffer.from("bytes"));
  const { id } = await backUp();
  cluster.clock.advance(24 * hourMs);
  await backUp();
  cluster.clock.advance(40 * 24 * hourMs);
  const leader = new BackupSchedule(options, record().id);
  const run = async (hours: number) => {
    const before = replication.applied;
    for (let hour = 0; hour < hours; hour++) await leader.step(signal).then(() => cluster.clock.advance(hourMs));
    return { isKept: record().backups.some((each) => each.id === id), entries: replication.applied - before };
  };

  assert.deepEqual(await run(47), { isKept: true, entries: 6 });
  assert.equal((await run(24)).isKept, false);
  assert.equal((await run(100)).entries, 0);
});

const dayMs = 86_400_000;

/** A leader that has made a point on each of ten days, for a history of eight. */
async function fullHistory(t: TestContext) {
  const { cluster, options, record } = await clusterWithRemote(t, { keepBackups: 1 });
  await options.replication.propose({ type: "set-remote", remoteId: record().id, historyMs: 8 * dayMs });
  const leader = new BackupSchedule(options, record().id);
  for (let day = 0; day < 10; day++) {
    cluster.clock.advance(dayMs);
    await cluster.deposit(0, "log", Buffer.from(`${day}`));
    await leader.step(signal);
  }
  return { cluster, options, leader, ids: () => record().backups.map(({ id }) => id) };
}

test("Backup schedule: a machine that sleeps for 40 days keeps most of its history", async (t) => {
  const { cluster, leader, ids } = await fullHistory(t);
  const before = ids();

  cluster.clock.advance(40 * dayMs);
  await leader.step(signal);

  assert.deepEqual(ids().slice(-6), before.slice(-6));
});

test("Backup schedule: a clock that jumps ahead takes no point from a history that is full", async (t) => {
  const { cluster, options, leader, ids } = await fullHistory(t);
  const before = ids();

  const laterMs = cluster.clock.wallMs() + 365 * dayMs;
  t.mock.method(options.clock, "wallMs", () => laterMs);
  cluster.clock.advance(60_000);
  await leader.step(signal);

  assert.ok(before.length > 8);
  assert.deepEqual(ids().slice(-8), before.slice(-8));
});

test("Backup schedule: one backup follows at once when the encryption job is stopped", async (t) => {
  const { options, record } = await clusterWithRemote(t, { keepBackups: 9 });
  const { replication } = options;
  const schedule = new BackupSchedule(options, record().id);
  const count = () => schedule.step(signal).then(() => record().backups.length);
  await replication.propose({ type: "request-encryption", isRunning: true });
  assert.deepEqual([await count(), await count()], [1, 1]);

  await replication.propose({ type: "request-encryption", isRunning: false });

  assert.deepEqual([await count(), await count()], [2, 2]);
});

test("Backup schedule: an interval of 0 makes no backups", async (t) => {
  const { store, options, record } = await clusterWithRemote(t, { backupEveryMs: 0 });

  await new BackupSchedule(options, record().id).step(signal);

  assert.deepEqual(store.calls, []);
});

test("Backup schedule: a restored cluster takes the remote over once, even if it makes no backups", async (t) => {
  const { store, keys, clusterId, options, record } = await clusterWithRemote(t, { backupEveryMs: 0 });
  const previous = { clusterId: randomUUID() as ClusterId, keys, takeOverFrom: clusterId };
  await checkOwner(store, previous);
  await options.replication.propose({ type: "set-remote", remoteId: record().id, takeOverFrom: previous.clusterId });

  await new BackupSchedule(options, record().id).step(signal);

  assert.equal((await readOwner(store, newestKey(keys), signal))?.clusterId, clusterId);
  const fromBackupFile = { clusterId: randomUUID() as ClusterId, keys, takeOverFrom: record().takeOverFrom };
  await assert.rejects(checkOwner(store, fromBackupFile), { code: "remote-foreign" });
  await checkOwner(store, previous);
  await assert.rejects(openOwned(options, record().id, signal), { code: "remote-foreign" });
});
