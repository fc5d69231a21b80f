/** What happens between a partial backup and its point, and to the runs that points share. */

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { type TestContext, test } from "node:test";
import { headerOf, writeRows } from "../../../node/backup/write.ts";
import { DepositoError } from "../../../node/base/errors.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { isFinished, isPoint } from "../../../node/catalog/remotes/backups.ts";
import { hasUnacknowledgedLoss } from "../../../node/catalog/remotes/lost-history.ts";
import { readRemotes } from "../../../node/catalog/remotes/read-remotes.ts";
import { isFileKey, levelKey } from "../../../node/catalog/tables/keys.ts";
import { fileOfRow } from "../../../node/catalog/tables/read-rows.ts";
import { encodeLevel } from "../../../node/catalog/tables/row-codec.ts";
import { writeBackupObject } from "../../../node/remote/backups/backup-object.ts";
import { findNewerFiles } from "../../../node/remote/backups/newer-files.ts";
import { openRemoteBackup } from "../../../node/remote/backups/open-backup.ts";
import { copiesOf } from "../../../node/remote/backups/runs.ts";
import { earlierBackups } from "../../../node/service/encryption/earlier-backups.ts";
import { createTestRemotes } from "../../remote/support/test-remotes.ts";
import { collect } from "../../support/in-process-cluster.ts";
import { offsite, partBytes, signal, startWithRemote } from "../remote/support/remote-cluster.ts";

const largeBytes = partBytes + 1;

async function start(t: TestContext) {
  const far = await startWithRemote(t, { nodes: 1 });
  const { cluster, store, service, replication } = far;
  await replication.propose({ type: "set-remote", remoteId: far.id, historyMs: 30 * 86_400_000 });
  const backups = () => far.record()?.backups ?? [];
  const remote = await createTestRemotes({ connect: async () => store }).open(far.record() ?? assert.fail());
  const open = (id = backups().findLast(isPoint)?.id ?? "") =>
    openRemoteBackup({ store, keys: remote.keys, id }, signal);
  const backUp = () => service.remotes.backUp(offsite.name, signal);
  return {
    ...far,
    keys: remote.keys,
    backups,
    open,
    backUp,
    newerFiles: (id: string, laterIds: string[]) => findNewerFiles({ store, keys: remote.keys, id }, laterIds, signal),
    keptBytes: () => cluster.node(0).jobs.temporaryCopies.keptBytes,
    verify: () => cluster.advanceUntilSettled(service.remotes.verify(offsite.name, undefined, signal)),
    save: async (name: string, sizeBytes = 10) => {
      await far.put(name, sizeBytes);
      await far.untilUploaded();
      return await backUp();
    },
    /** The number of bytes that the remote returns for each file of a backup. */
    restore: async (id?: string) => {
      const sizes: Record<string, number | undefined> = {};
      await (await open(id)).read(async (rows) => {
        for (const { name, blob, remote: replica } of rows.filter(({ key }) => isFileKey(key)).map(fileOfRow))
          sizes[name] =
            replica?.location && (await collect(remote.readBlob(replica.location, 1, blob, undefined, signal))).length;
      });
      return sizes;
    },
    /** Makes a backup that waits for a large file, and replaces that file. Returns the backup's id. */
    replaceAwaitedFile: async () => {
      store.beforeCall = ({ method }) => {
        if (method === "beginUpload") throw new DepositoError("remote-unreachable", "the line is down");
      };
      await far.put("far/dump", largeBytes);
      await backUp();
      const awaited = () => backups().find(({ isAwaited, summary }) => isAwaited && summary)?.id;
      await cluster.until(() => awaited() !== undefined, "the leader awaits a backup");
      await far.put("far/dump", largeBytes + 1);
      await far.pass(5000);
      return awaited();
    },
  };
}

test("Points: a blob that is replaced before its upload stays until its point has it, and then goes", async (t) => {
  const far = await start(t);
  const id = await far.replaceAwaitedFile();
  assert.equal(far.keptBytes(), largeBytes);

  far.store.beforeCall = undefined;

  await far.cluster.until(() => far.keptBytes() === 0, "the blob is released");
  const pending = () => far.replication.totals().nodes.get(far.cluster.node(0).id)?.pendingDeletion;
  await far.cluster.until(() => pending() === 0, "the blob is deleted");
  assert.deepEqual(await far.restore(id), { "far/dump": largeBytes });
});

test("Points: the newer files of a partial backup are those that it can give, and the point cannot", async (t) => {
  const far = await start(t);
  await far.put("far/replaced", 10);
  const point = await far.save("far/same");
  for (const name of ["far/added", "far/replaced"]) await far.put(name, 11);
  await far.untilUploaded();
  const partial = (await far.replaceAwaitedFile()) ?? assert.fail();

  const found = await far.newerFiles(point.id, [randomUUID(), partial]);

  assert.deepEqual(found, { backupId: partial, count: 2, names: ["far/added", "far/replaced"] });
  assert.equal(await far.newerFiles(partial, [partial]), undefined);
});

test("Points: when space runs short, the blob goes, and a later state becomes the point", async (t) => {
  const far = await start(t);
  await far.replaceAwaitedFile();

  far.cluster.freeBytes.set(far.cluster.node(0).id, largeBytes);
  await far.pass(3000);
  assert.equal(far.keptBytes(), 0);
  far.store.beforeCall = undefined;

  await far.cluster.until(() => far.backups().some(isPoint), "there is a point");
  assert.deepEqual(await far.restore(), { "far/dump": largeBytes + 1 });
});

test("Points: a point that waits gives way to an erasure, which its snapshot would hold up", async (t) => {
  const far = await start(t);
  await far.replaceAwaitedFile();

  far.replication.history.isErasingCatalog = true;
  await far.pass(4000);

  assert.equal(far.keptBytes(), 0);
});

test("Points: a remote that refuses to replace a cover gets a later point", async (t) => {
  const far = await start(t);
  await far.replaceAwaitedFile();

  far.store.beforeCall = ({ method, key }) => {
    if (method === "put" && far.store.objects.has(key)) throw new DepositoError("remote-refused", "it exists");
  };
  await far.pass(30_000);

  assert.deepEqual(await far.restore(), { "far/dump": largeBytes + 1 });
});

test("Runs: a backup sends what has changed, and a restore reads few runs however many came before", async (t) => {
  const far = await start(t);
  for (let n = 0; n < 200; n++) await far.put(`near/${n}`, 1);
  const base = await far.backUp();
  const sizes: number[] = [];

  for (let n = 0; n < 18; n++) {
    await far.remove(`near/${n}`);
    sizes.push((await far.backUp()).sizeBytes);
  }
  await far.pass(5000);

  assert.ok(Math.max(...sizes) < base.sizeBytes / 4, `${String(sizes)} after ${base.sizeBytes}`);
  assert.equal((await far.open()).cover.runs?.length, 1 + 2 + 2);
  assert.equal(Object.keys(await far.restore()).length, 200 - 18);
});

test("Points: a check finds damage in a blob that only a point's late rows name", async (t) => {
  const far = await start(t);
  const id = await far.replaceAwaitedFile();
  far.store.beforeCall = undefined;
  await far.cluster.until(() => far.backups().some((each) => each.id === id && isPoint(each)), "it is a point");
  await far.untilUploaded();
  const current = (await far.cluster.record(0, "far/dump")).remote?.location?.objectId;
  for (const key of far.dataKeys()) if (key !== `data/${current}`) far.store.objects.get(key)?.fill(0, 100, 120);

  assert.partialDeepStrictEqual((await far.verify()).losses, [{ name: "far/dump", backups: [{ id }] }]);
});

test("Runs: any one damaged object of rows costs no point, and is written again", async (t) => {
  const far = await start(t);
  await far.save("far/a");
  await far.save("far/b");
  for (const key of far.runKeys()) {
    const intact = Buffer.from(far.store.objects.get(key) ?? assert.fail());
    far.store.objects.set(key, Buffer.from(intact).fill(0, 100, 120));

    assert.deepEqual(await far.restore(), { "far/a": 10, "far/b": 10 });
    const isBase = key.includes((await far.open()).cover.runs?.[0]?.id.slice(0, -1) ?? assert.fail());
    assert.equal((await far.verify()).damagedBackups, isBase ? 2 : 1);
    assert.deepEqual(far.store.objects.get(key), intact);
  }
});

test("Runs: while both copies of a base are gone, its point is withdrawn but stays, and the next backup is whole", async (t) => {
  const far = await start(t);
  const { id } = await far.save("far/a").then(() => far.backups()[0] ?? assert.fail());
  const before = new Map(far.store.objects);
  const keys = copiesOf((await far.open()).cover.runs?.[0]?.id ?? "").map((copy) => `data/${copy}`);
  for (const key of keys) far.store.objects.delete(key);

  await far.verify();

  assert.equal(far.service.backupStatus()?.reason, "damaged");
  for (const sizeBytes of [11, 12, 13, 14]) await far.save("far/a", sizeBytes);
  await far.pass(5000);
  assert.deepEqual(await far.restore(), { "far/a": 14 });
  assert.equal((await far.verify()).damagedBackups, 1);
  for (const key of keys) far.store.objects.set(key, before.get(key) ?? assert.fail());
  await far.verify();
  assert.deepEqual([await far.restore(id), far.backups().every(isFinished)], [{ "far/a": 10 }, true]);
});

test("Runs: a copy for which a full remote has no space does not end the check", async (t) => {
  const far = await start(t);
  await far.save("far/a");
  far.store.objects.delete(far.runKeys()[0] ?? "");
  far.store.faults.set("nearly-full", 1);

  assert.partialDeepStrictEqual(await far.verify(), { files: 1, damagedBackups: 1 });
});

test("Runs: the parts of a repair that was cut off go with their run", async (t) => {
  const { cluster, replication, store, id: remoteId, totals } = await start(t);
  const note = (fields: object) => replication.propose({ type: "note-backup", remoteId, ...fields });
  const created = copiesOf(randomUUID());
  await note({ begin: { id: "old", at: 0 }, plan: { reused: [], created, isAwaited: false } });
  await note({ run: { lastIndex: replication.applied, objectIds: created, sizeBytes: 6_000_000 } });
  await store.beginUpload(`data/${created[0]}`, signal);

  await note({ expire: ["old"] });

  await cluster.until(() => totals().objects === 0, "the run is deleted");
  assert.equal(store.uploads.size, 0);
});

test("History: the loss of an object that only an earlier point needs marks that point", async (t) => {
  const far = await start(t);
  await far.save("far/a");
  const [key = ""] = far.dataKeys();
  await far.save("far/a", 20);
  far.store.objects.delete(key);

  assert.deepEqual([(await far.verify()).damagedBackups, (await far.verify()).damagedBackups], [1, 1]);

  assert.deepEqual(
    far.backups().map(({ hasDamage }) => hasDamage),
    [true, undefined],
  );
});

test("History: backups that a take-over has left unknown count as holding plain files after an encryption", async (t) => {
  const { replication, id: remoteId } = await start(t);
  const unknown = { objects: 0, bytes: 0, backups: 1 };

  await replication.propose({ type: "note-unknown", remoteId, since: replication.applied, unknown });

  assert.partialDeepStrictEqual(earlierBackups(replication.catalog, 1), [{ remote: "offsite", reason: "plain-files" }]);
});

for (const isHeld of [true, false])
  test(`History: a missing inherited point counts as ${isHeld ? "thinned during" : "damage after"} the restore's hold`, async (t) => {
    const far = await start(t);
    await far.save("far/a");
    await far.save("far/b");
    const unknown = { objects: 0, bytes: 0, backups: Number(isHeld) };
    await far.replication.propose({ type: "note-unknown", remoteId: far.id, since: far.replication.applied, unknown });
    // As a restore leaves them.
    for (const { id, sizeBytes = 0, summary } of far.backups())
      await far.replication.propose({
        type: "note-backup",
        remoteId: far.id,
        finish: { id, sizeBytes, fingerprint: undefined },
        summary,
      });

    far.store.objects.delete(`backups/${far.backups()[0]?.id}`);

    assert.deepEqual([(await far.verify()).damagedBackups, far.backups().length], isHeld ? [0, 1] : [1, 2]);
    assert.equal(readRemotes(far.replication.catalog).some(hasUnacknowledgedLoss), !isHeld);
  });

test("History: a full remote is not repacked again and again", async (t) => {
  const far = await start(t);
  await far.put("far/large", 5000);
  await far.save("far/small");
  far.store.faults.set("nearly-full", 1);
  await far.remove("far/large");
  await far.pass(3000);
  far.store.calls.length = 0;

  await far.pass(6000);

  assert.deepEqual(
    far.store.calls.filter(({ method, key }) => method === "put" && !key.startsWith("marks/")),
    [],
  );
});

test("Points: one of a later level does not open, so an export reads none of its runs", async (t) => {
  const { store, keys, replication, save, open } = await start(t);
  const { id } = await save("far/file");
  const { cover } = await open(id);
  const file = writeRows(headerOf(replication.catalog, new Date(0)), [[{ key: levelKey, value: encodeLevel(99) }]]);
  await writeBackupObject({ store, keys, id }, { cover, file }, systemRandom, signal);

  await assert.rejects(open(id), { code: "data-directory-foreign", message: /level 99/ });
});
