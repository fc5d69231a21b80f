import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { changedSinceFlag } from "../../../cli/node/take-over.ts";
import type { ClusterId } from "../../../node/base/ids.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { readWebhooks } from "../../../node/catalog/events/webhooks.ts";
import type { ObjectId } from "../../../node/catalog/model/remote-types.ts";
import { readRemotes } from "../../../node/catalog/remotes/read-remotes.ts";
import { DigestAccumulator, digestHex } from "../../../node/catalog/tables/digest.ts";
import { keyText } from "../../../node/catalog/tables/keys.ts";
import { readMeta } from "../../../node/catalog/tables/meta.ts";
import { readStoreSettings } from "../../../node/catalog/tables/store-settings.ts";
import { openOwned } from "../../../node/maintenance/remote-ownership.ts";
import { type BackupCover, readBackupObject, writeBackupObject } from "../../../node/remote/backups/backup-object.ts";
import type { RestorePlan } from "../../../node/remote/backups/plan-restore.ts";
import { newestKey, newKeyring, rotateKeyring } from "../../../node/remote/format/keyring.ts";
import { claimOwner } from "../../../node/remote/owner.ts";
import { RemoteSecrets } from "../../../node/remote/secrets.ts";
import { heartbeatPause } from "../../../node/service/notifications/stored-targets.ts";
import { checkOwner } from "../../remote/support/ownership.ts";
import { chunksOf, noPreconditions } from "../../support/in-process-cluster.ts";
import { clusterWithRemote, newSealingKeys, signal } from "./support.ts";

const newSecrets = new RemoteSecrets(newSealingKeys.remotes, systemRandom);

/** Also checks that the digest fits the rows. */
async function remotesIn(plan: RestorePlan) {
  const rows = new Map<string, Uint8Array>();
  const digest = new DigestAccumulator();
  await plan.read(async (batch) => {
    for (const { key, value } of batch) {
      rows.set(keyText(key), value);
      digest.add(key, value);
    }
  });
  const view = { get: (key: Uint8Array) => rows.get(keyText(key)) };
  assert.deepEqual(
    [digestHex(readMeta(view).digest), digestHex(digest.value)],
    [plan.header.digest, plan.header.digest],
  );
  const [source = assert.fail(), other] = readRemotes(view);
  return { source, other, webhooks: readWebhooks(view), view };
}

test("Restore plan: the newest backup, with the given address and credentials, the same on every node", async (t) => {
  const { cluster, store, keys, clusterId, add, backUp, plan } = await clusterWithRemote(t);
  await add("second");
  const older = await backUp();
  await cluster.deposit(0, "only here", Buffer.from("bytes"));
  const newest = await backUp();
  store.calls.length = 0;

  const chosen = await plan();

  const { source, other = assert.fail() } = await remotesIn(chosen);
  assert.deepEqual([chosen.id, chosen.otherRemotes], [newest.id, [{ name: "second", isSealed: false }]]);
  assert.deepEqual(chosen.lost.examples, [{ clientId: cluster.client, name: "only here", isCurrent: true }]);
  assert.deepEqual([source.bucket, source.takeOverFrom, other.bucket], ["moved", clusterId, "bucket"]);
  assert.equal(newSecrets.openCredentials(source.sealedCredentials).accessKeyId, "new");
  assert.equal(newSecrets.openCredentials(other.sealedCredentials).accessKeyId, "second");
  assert.deepEqual(newSecrets.openKeys(other.sealedKeys), keys);
  assert.deepEqual(
    source.backups.map(({ id, sizeBytes }) => [id, sizeBytes]),
    [older, newest].map(({ id, sizeBytes }) => [id, sizeBytes]),
  );
  assert.deepEqual((await plan()).header, chosen.header);
  assert.deepEqual(new Set(store.calls.map(({ method }) => method)), new Set(["get", "list"]));
});

test("Restore plan: the export that a take-over advises reaches back to an old file that the backup lacks", async (t) => {
  const { cluster, backUp, plan } = await clusterWithRemote(t);
  await cluster.deposit(0, "only here", Buffer.from("bytes"));
  const storedMs = cluster.clock.wallMs();
  await backUp();
  const chosen = await plan();
  const madeAt = new Date(storedMs + 86_400_000).toISOString();

  const [, since = ""] = changedSinceFlag({ ...chosen, header: { ...chosen.header, madeAt } }).split(" ");

  assert.ok(Date.parse(since) <= storedMs && Date.parse(since) > storedMs - 60_000, since);
});

test("Restore plan: a standby's mirror is no standby, because the old server does not look at it", async (t) => {
  const { options, store, keys, clusterId, record, backUp, plan } = await clusterWithRemote(t);
  await options.replication.propose({ type: "set-remote", remoteId: record().id, standby: "following" });
  await backUp();
  assert.equal((await plan()).standby, "following");

  const self = { clusterId, keys, mirrorId: 7 } as const;
  await claimOwner(store, { self, found: "damaged" }, systemRandom, signal);

  assert.equal((await plan()).standby, undefined);
});

test("Restore plan: a webhook's token is sealed under the new cluster's secret", async (t) => {
  const { cluster, backUp, plan } = await clusterWithRemote(t);
  const { webhooks } = cluster.node(0).service;
  await webhooks.set({ name: "hook", url: "http://hook.invalid", token: "sesame", clientId: cluster.client });
  await backUp();
  const chosen = await plan();
  const [webhook] = (await remotesIn(chosen)).webhooks;
  assert.equal(newSecrets.openToken(webhook?.sealedToken ?? assert.fail()), "sesame");
  assert.deepEqual((await plan()).header, chosen.header);
});

test("Restore plan: the targets of notifications stay readable, and a rehearsal sends no heartbeat", async (t) => {
  const { cluster, backUp, plan } = await clusterWithRemote(t);
  await cluster.node(0).service.notifications.add("heartbeat+http://127.0.0.1:1/sesame");
  await backUp();
  const { view } = await remotesIn(await plan({ ownership: "leave" }));
  assert.match(newSecrets.openToken(readStoreSettings(view).sealedTargets ?? assert.fail()), /sesame/);
  assert.equal(heartbeatPause(view), "rehearsal");
});

test("Restore plan: another remote whose secrets cannot be opened is named, and keeps them", async (t) => {
  const { options, add, backUp, plan } = await clusterWithRemote(t);
  await add("second");
  const { replication } = options;
  const sealedKeys = new RemoteSecrets([Buffer.alloc(32, 3)], systemRandom).sealKeys(newKeyring(systemRandom));
  const remoteId = readRemotes(replication.catalog)[1]?.id ?? assert.fail();
  await replication.propose({ type: "set-remote", remoteId, sealedKeys });
  await backUp();

  const chosen = await plan();

  assert.deepEqual(chosen.otherRemotes, [{ name: "second", isSealed: true }]);
  assert.deepEqual((await remotesIn(chosen)).other?.sealedKeys, Buffer.from(sealedKeys));
});

test("Restore plan: a damaged backup is passed over aloud, and fails if it was asked for or is the last", async (t) => {
  const { store, damaged, backUp, plan } = await clusterWithRemote(t);
  const [older, newest] = [await backUp(), await backUp()];
  const damage = ({ id }: { readonly id: string }) => store.objects.get(`backups/${id}`)?.fill(0, 100, 120);
  damage(newest);

  assert.equal((await plan()).id, older.id);
  assert.deepEqual(damaged, [`${newest.id} of unknown age`]);
  await assert.rejects(plan({ backupId: newest.id }), new RegExp(`no intact backup .* choose one of ${older.id}`));
  damage(older);
  await assert.rejects(plan(), /every backup on the remote is damaged/);
});

test("Restore plan: a remote that fails is no reason to take an older backup", async (t) => {
  const { store, damaged, backUp, plan } = await clusterWithRemote(t);
  const [, newest] = [await backUp(), await backUp()];
  let reads = 0;
  store.beforeCall = ({ key }) => {
    store.faults.set("down", Number(key.endsWith(newest.id) && ++reads === 2));
  };

  await assert.rejects(plan(), { code: "remote-unreachable" });
  assert.deepEqual(damaged, []);
});

test("Restore plan: one wrong response does not cost the newest backup", async (t) => {
  const { store, damaged, backUp, plan } = await clusterWithRemote(t);
  const [, newest] = [await backUp(), await backUp()];
  for (const wrongRead of [1, 2]) {
    let reads = 0;
    store.beforeCall = ({ key }) =>
      void store.faults.set("old", Number(key.endsWith(newest.id) && ++reads === wrongRead));
    assert.deepEqual([(await plan()).id, damaged], [newest.id, []]);
  }
});

test("Restore plan: backups that are newer than the chosen one stay unknown, and hold the objects", async (t) => {
  const { add, backUp, plan } = await clusterWithRemote(t);
  await add("second");
  const [older] = [await backUp(), await backUp()];

  const { source, other } = await remotesIn(await plan({ backupId: older.id }));

  assert.deepEqual(
    source.backups.map(({ id, sizeBytes }) => [id, sizeBytes]),
    [[older.id, older.sizeBytes]],
  );
  assert.ok([source, other].every((remote) => Number(remote?.heldUpTo) >= older.index));
});

test("Restore plan: after a rollback and a take-over, the newest backup is not the one with the highest index", async (t) => {
  const { store, keys, clusterId, record, backUp, plan } = await clusterWithRemote(t);
  const { id } = await backUp();
  const cover = {
    clusterId,
    remoteId: record().id,
    index: 1e9,
    at: 0,
    mark: 0,
    sealingKeys: { clients: [], remotes: [] },
  };
  await writeBackupObject(
    { store, keys, id: systemRandom.uuid() },
    { cover, file: chunksOf(Buffer.alloc(9)) },
    systemRandom,
    signal,
  );
  assert.equal((await plan({ onDamaged: () => assert.fail("the other backup was tried") })).id, id);
});

test("Restore plan: a file whose replica on the remote was damaged counts as lost", async (t) => {
  const { cluster, options, record, backUp, plan } = await clusterWithRemote(t);
  await cluster.node(0).service.rules.set(cluster.grant, "", { remote: record().id });
  await cluster.deposit(0, "file", Buffer.from("bytes"));
  await openOwned(options, record().id, signal);
  const { blobId } = (await cluster.record(0, "file")).blob;
  const object = { remoteId: record().id, objectId: systemRandom.uuid() as ObjectId, at: 0 };
  await options.replication.propose({ type: "begin-object", ...object, keyNumber: 1 });
  await options.replication.propose({
    type: "finish-object",
    ...object,
    sizeBytes: 21,
    entries: [{ blobId, offset: 0 }],
  });
  const lostCount = async () => (await plan({ backupId: (await backUp()).id })).lost.count;
  assert.equal(await lostCount(), 0);
  const { remoteId, objectId } = object;
  await options.replication.propose({
    type: "report-remote",
    remoteId,
    lost: [{ blobId, objectId }],
    verified: [],
    at: 0,
  });
  assert.equal(await lostCount(), 1);
});

test("Restore plan: a file on a remote that was removed after the backup counts as lost", async (t) => {
  const { cluster, options, add, backUp, plan } = await clusterWithRemote(t);
  await add("second");
  const { replication } = options;
  const { service } = cluster.node(0);
  const remoteId = readRemotes(replication.catalog)[1]?.id ?? assert.fail();
  await service.rules.set(cluster.grant, "", { remote: remoteId });
  await cluster.deposit(0, "file", Buffer.from("bytes"));
  const { name, blob } = await cluster.record(0, "file");
  const object = { remoteId, objectId: systemRandom.uuid() as ObjectId, at: 0 };
  await replication.propose({ type: "begin-object", ...object, keyNumber: 1 });
  await replication.propose({
    type: "finish-object",
    ...object,
    sizeBytes: 21,
    entries: [{ blobId: blob.blobId, offset: 0 }],
  });
  const { id: backupId } = await backUp();
  assert.equal((await plan({ backupId })).lost.count, 0);
  await service.remove(name, { grant: cluster.grant, ...noPreconditions });
  await replication.propose({ type: "set-remote", remoteId, state: "draining" });
  await backUp();
  assert.equal((await plan({ backupId })).lost.count, 1);
});

test("Restore plan: a recent backup needs consent, and a rehearsal takes over nothing", async (t) => {
  const { backUp, plan } = await clusterWithRemote(t);
  const { at } = await backUp();

  await assert.rejects(plan({ ownership: "take-if-idle" }), /may still be running: pass --take-over/);
  await assert.rejects(plan({ ownership: "take-if-idle", nowMs: at + 86_400_000, asOfMs: at }), /needs --read-only/);
  await plan({ ownership: "take-if-idle", nowMs: at + 86_400_000 });
  const { source } = await remotesIn(await plan({ ownership: "leave" }));
  assert.deepEqual([source.takeOverFrom, source.isReadOnly], [undefined, true]);
});

test("Restore plan: however old its points, a mirror needs consent, and so does a backup that names another store", async (t) => {
  const { store, keys, clusterId, add, backUp, plan } = await clusterWithRemote(t);
  const alone = await backUp();
  await add("second");
  const { at } = await backUp();
  const idle = { ownership: "take-if-idle", nowMs: at + 30 * 86_400_000 } as const;

  await assert.rejects(plan(idle), /other stores \(second\).*--take-over.*--read-only/);
  await claimOwner(store, { self: { clusterId, keys, mirrorId: 7 }, found: "damaged" }, systemRandom, signal);
  await assert.rejects(plan({ ...idle, backupId: alone.id }), /is a mirror.*--take-over.*--read-only/);
});

test("Restore plan: after a key rotation, the new recovery key opens an older backup", async (t) => {
  const { store, keys, clusterId, backUp, plan } = await clusterWithRemote(t);
  await backUp();
  const rotated = rotateKeyring(keys, systemRandom);
  await checkOwner(store, { clusterId, keys: rotated });

  const { source } = await remotesIn(await plan({ recoveryKey: newestKey(rotated) }));

  assert.deepEqual(newSecrets.openKeys(source.sealedKeys), rotated);
});

test("Restore plan: a replaced key opens the backups up to its time, but only if one is chosen", async (t) => {
  const { cluster, options, record, backUp, plan, damaged } = await clusterWithRemote(t);
  const rotate = async () => {
    await cluster.advanceUntilSettled(cluster.node(0).service.remotes.set(record().name, { rotateKey: true }));
    return newestKey((await options.remotes.open(record())).keys);
  };
  const old = await backUp();
  // No backup is sealed under this key, so only the chain leads to the first.
  const recoveryKey = await rotate();
  await rotate();
  const closed = await backUp();
  const saved = { recoveryKey, ownership: "leave" } as const;

  const chosen = await plan({ ...saved, asOfMs: closed.at });

  assert.deepEqual([chosen.id, damaged], [old.id, []]);
  assert.match(chosen.replacedKey ?? "", /1 newer backup that it does not open/);
  await assert.rejects(plan(saved), new RegExp(`1 newer backup .* --backup ${old.id}`));
  await assert.rejects(plan({ ...saved, backupId: old.id, ownership: "take" }), /--read-only/);
});

test("Restore plan: a wrong prefix, a wrong key and a missing backup are told apart", async (t) => {
  const { store, keys, clusterId, backUp, plan } = await clusterWithRemote(t);

  await assert.rejects(plan(), /no cluster has used this bucket and prefix/);
  await checkOwner(store, { clusterId, keys });
  await assert.rejects(plan(), /the remote has no backup/);
  await assert.rejects(plan({ recoveryKey: newestKey(newKeyring(systemRandom)) }), /recovery key does not open/);
  const { id } = await backUp();
  store.objects.delete("owner");
  assert.equal((await plan()).id, id);
});

async function withPointAndPartial(t: TestContext) {
  const started = await clusterWithRemote(t);
  const { cluster, options, record, backUp } = started;
  await cluster.node(0).service.rules.set(cluster.grant, "", { remote: record().id });
  await cluster.deposit(0, "saved", Buffer.from("bytes"));
  await openOwned(options, record().id, signal);
  const entries = [{ blobId: (await cluster.record(0, "saved")).blob.blobId, offset: 0 }];
  const object = { remoteId: record().id, objectId: systemRandom.uuid() as ObjectId, at: 0 };
  await options.replication.propose({ type: "begin-object", ...object, keyNumber: 1 });
  await options.replication.propose({ type: "finish-object", ...object, sizeBytes: 21, entries });
  const point = await backUp();
  await cluster.deposit(0, "waiting", Buffer.from("bytes"));
  return { ...started, point, partial: await backUp() };
}

test("Restore plan: a time chooses the point before it, and names a nearer partial backup", async (t) => {
  const { plan, point, partial } = await withPointAndPartial(t);

  assert.partialDeepStrictEqual(await plan({ asOfMs: partial.at }), { id: point.id, nearerId: partial.id });
});

test("Restore plan: until a successor has a point, it is the one that the successor was restored from", async (t) => {
  const { store, keys, plan, point } = await withPointAndPartial(t);
  const clusterId = systemRandom.uuid() as ClusterId;
  const storeAs = (id: string, change: Partial<BackupCover>) =>
    readBackupObject({ store, keys, id: point.id }, signal, (cover, file) =>
      writeBackupObject({ store, keys, id }, { cover: { ...cover, ...change }, file }, systemRandom, signal),
    );
  await storeAs(point.id, { clusterId });
  // The predecessor has gone on.
  await storeAs(systemRandom.uuid(), { index: 1e9 });

  assert.equal((await plan()).id, point.id);
});

test("Restore plan: a point's own time chooses it, as in a revert, also after the clock was set back", async (t) => {
  const { cluster, options, backUp, plan } = await clusterWithRemote(t);
  const before = await backUp();
  t.mock.method(options.clock, "wallMs", () => before.at - 3_600_000);
  await cluster.node(0).service.rules.set(cluster.grant, "a/", { restorableMs: 86_400_000 });
  const after = await backUp();

  for (const { id, at } of [before, after]) assert.equal((await plan({ asOfMs: at })).id, id);
  assert.equal((await plan()).id, after.id);
});
