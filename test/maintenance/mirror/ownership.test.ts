/** Every store has marks, names its own points, and lets unknown ones age (decision 80). */

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { type TestContext, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { term } from "../../../node/base/ids.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { readStore } from "../../../node/catalog/remotes/mirrors.ts";
import { readRemotes } from "../../../node/catalog/remotes/read-remotes.ts";
import { readMeta } from "../../../node/catalog/tables/meta.ts";
import { type BackupCover, readBackupObject, writeBackupObject } from "../../../node/remote/backups/backup-object.ts";
import { defaultPoint, readStoredPoints } from "../../../node/remote/backups/stored-points.ts";
import { mirrorStatus } from "../../../node/service/remotes/mirror-status.ts";
import { MemoryMarkLog } from "../../remote/support/ownership.ts";
import { createTestRemotes } from "../../remote/support/test-remotes.ts";
import { restoreCatalog } from "../../simulator/points/restore-point.ts";
import { signal } from "../remote/support/remote-cluster.ts";
import { largeBytes, startWithBackup } from "./support.ts";

const dayMs = 86_400_000;
const quickProbes = { probeEveryMs: 1000, objectionMs: 3000 };

async function start(t: TestContext, tuning = {}) {
  const far = await startWithBackup(t, tuning);
  const { replication, store, secrets, backup } = far;
  const first = await far.save({ first: 100 });
  await far.addMirror("cloud");
  await far.untilMirrored("cloud");
  const mirror = () => far.mirror("cloud") ?? assert.fail();
  const source = (name: string) => ({ store: store(name), keys: [secrets.recoveryKey] as const });
  return {
    ...far,
    first,
    cloud: mirror,
    namesTime: () => {
      const view = { condition: "up", lastError: undefined } as const;
      return mirrorStatus({ ...view, record: backup() }, { ...view, record: mirror() }, 0).until !== undefined;
    },
    restoredId: async (name: string) => defaultPoint((await readStoredPoints(source(name), signal)).points)?.id,
    /** Stores a point again under a new id, as if a copy of the cluster had made it. */
    addUnknown: (name: string, id: string, change: (cover: BackupCover) => Partial<BackupCover>) =>
      readBackupObject({ ...source(name), id }, signal, async (cover, file) => {
        const unknown = { ...source(name), id: randomUUID() };
        await writeBackupObject(unknown, { cover: { ...cover, ...change(cover) }, file }, systemRandom, signal);
        return unknown.id;
      }),
    /** Returns the check of the owner by a copy of the cluster as it is now. */
    clone: async (name = "cloud") => {
      const { clusterId } = readMeta(replication.catalog);
      const record = readStore(replication.catalog, name === "cloud" ? mirror().id : backup().id) ?? assert.fail();
      const remote = await createTestRemotes({ connect: async () => store(name), clusterId: () => clusterId }).open(
        record,
      );
      const claim = () => ({ mirrorId: record.id, accepts: () => true });
      const log = Object.assign(new MemoryMarkLog(), {
        mark: record.mark,
        isChanged: true,
        ...(name === "cloud" && { mirror: claim }),
      });
      return () => remote.requireOwner(log, signal);
    },
    elect: () => {
      const raft = replication.raft.bind(replication);
      t.mock.method(replication, "raft", () => ({ ...raft(), term: term(2) }));
    },
    age: (agedByMs: number) =>
      far.settle(replication.propose({ type: "note-backup", remoteId: backup().id, agedByMs })),
  };
}

test("Mirror: a running original takes it back from a clone, and outranks the clone's point", async (t) => {
  const { cluster, clone, addUnknown, first, restoredId, backup, save, untilMirrored, namesTime, assertRestores } =
    await start(t);
  const checkByClone = await clone();
  await checkByClone();
  const clones = await addUnknown("cloud", first, ({ mark = 0 }) => ({ mark: mark + 1000 }));

  await cluster.until(() => backup().minRank !== undefined, "the clone's point is found");
  assert.deepEqual([await restoredId("cloud"), namesTime()], [clones, false]);
  await assert.rejects(checkByClone(), { code: "remote-foreign" });

  const own = await save({ second: 10 });
  await untilMirrored("cloud");
  await cluster.until(namesTime, "the status names a time");
  assert.equal(await restoredId("cloud"), own);
  await assertRestores("cloud", [clones, own]);
});

test("Mirror: a server that was rolled back leaves it alone, and names no time, until it is taken over", async (t) => {
  const {
    cluster,
    addUnknown,
    first,
    clone,
    elect,
    cloud,
    store,
    save,
    remotes,
    settle,
    untilMirrored,
    namesTime,
    restoredId,
  } = await start(t);
  await (await clone())();
  const later = await addUnknown("cloud", first, () => ({}));
  elect();
  const stored = () => [...store("cloud").objects.keys()].filter((key) => !key.startsWith("marks/"));
  const before = stored();

  const own = await save({ second: 10 });

  await cluster.until(() => cloud().isForeign === true, "the later mark is found");
  await cluster.pass(10_000);
  assert.deepEqual([stored(), namesTime()], [before, false]);
  assert.equal((await settle(remotes.backups("cloud", {}))).defaultId, undefined);
  assert.deepEqual(
    (await settle(remotes.unknownPoints("cloud", signal))).map(({ id }) => id),
    [later],
  );
  await settle(remotes.set("cloud", { takeOver: true }));
  await untilMirrored("cloud");
  assert.equal(await restoredId("cloud"), own);
});

test("Mirror: an original whose backup a clone has got names no time, and still keeps the clone away", async (t) => {
  const { cluster, clone, backup, namesTime } = await start(t, quickProbes);
  await (await clone("usb"))();
  await cluster.until(() => backup().isForeign === true, "the backup is foreign");
  const checkByClone = await clone();

  await checkByClone();

  await cluster.pass(5000);
  await assert.rejects(checkByClone(), { code: "remote-foreign" });
  assert.equal(namesTime(), false);
});

test("Mirror: a clone whose backup is contested cannot empty it", async (t) => {
  const { cluster, backup, store, remotes, settle, first, assertRestores } = await start(t, quickProbes);
  store("usb").objects.set("marks/objection-1", Buffer.alloc(0));
  await cluster.until(() => backup().contestedAt !== undefined, "the original's objection is seen");

  await assert.rejects(settle(remotes.mirrors.remove("cloud", { deletesObjects: true })), /uses usb too/);

  await cluster.pass(5000);
  await assertRestores("cloud", [first]);
});

test("Mirror: a former backup with later marks than the present one can be added again, with consent", async (t) => {
  const { cluster, store, remotes, settle, save, addMirror, untilMirrored } = await start(t, quickProbes);
  store("cloud").faults.set("down", 1);
  for (let each = 0; each < 20; each++) await save({ [`file-${each}`]: 10 });
  store("cloud").faults.clear();
  store("usb").faults.set("down", 1);
  await cluster.pass(3000);
  await settle(remotes.mirrors.promote("cloud", { acceptLoss: true }));
  await settle(remotes.mirrors.remove("usb"));
  await cluster.pass(3000);
  store("usb").faults.clear();

  await assert.rejects(addMirror("usb"), { code: "consent-required" });
  await addMirror("usb", "all");

  await save({ last: 10 });
  await untilMirrored("usb");
});

for (const name of ["usb", "cloud"])
  test(`Unknown points: on ${name}, one stays for the history's period since the cluster got the store`, async (t) => {
    const { cluster, addUnknown, first, coverIds, age, save, remotes, settle, elect, assertRestores } = await start(
      t,
      quickProbes,
    );
    const old = await addUnknown(name, first, ({ at }) => ({ at: at - 40 * dayMs, mark: 0 }));
    const recent = await addUnknown(name, first, ({ at }) => ({ at: at - 20 * dayMs, mark: 0 }));
    await age(31 * dayMs);
    await settle(remotes.set(name, { takeOver: true }));
    await cluster.pass(5000);
    await save({ second: 10 });
    await cluster.pass(25_000);
    assert.ok(coverIds(name).includes(old), "the time before the take-over does not count");

    await age(31 * dayMs);
    elect();

    await cluster.until(() => !coverIds(name).includes(old), "the old point has aged out");
    await assertRestores(name, [recent]);
  });

test("Unknown points: those on the backup age out on a server that never runs for a day", async (t) => {
  const far = await start(t, { ...quickProbes, listEveryMs: 1000 * dayMs });
  const { cluster, addUnknown, first, coverIds, age, save, remotes, settle, elect } = far;
  const old = await addUnknown("usb", first, ({ at }) => ({ at: at - 40 * dayMs, mark: 0 }));
  await settle(remotes.set("usb", { takeOver: true }));
  await cluster.pass(5000);
  await save({ second: 10 });
  await age(31 * dayMs);

  elect();

  await cluster.until(() => !coverIds("usb").includes(old), "the old point has aged out");
});

test("Unknown points: the objects of a pruned one leave a mirror at once", async (t) => {
  const far = await start(t, { listEveryMs: 1000 * dayMs });
  const { cluster, addUnknown, remotes, settle, save, untilMirrored, dataKeys } = far;
  const id = await save({ large: largeBytes });
  await untilMirrored("cloud");
  const large = `data/${(await cluster.record(0, "large")).remote?.location?.objectId}`;
  await addUnknown("cloud", id, () => ({ mark: 0 }));
  await settle(remotes.set("usb", { historyMs: 0 }, { consent: "all" }));
  await save({ large: undefined });
  await cluster.until(() => !dataKeys("usb").includes(large), "the backup has freed the file");
  // This makes the mirror collect now, while the unknown point needs the file.
  await settle(remotes.set("cloud", { takeOver: true }));
  await cluster.pass(10_000);
  assert.ok(dataKeys("cloud").includes(large));

  await settle(remotes.prune("cloud", { isDryRun: false, after: undefined, signal }));

  await cluster.until(() => !dataKeys("cloud").includes(large), "the file has left the mirror");
});

test("Mirror: beside an unknown point, it frees the objects that this point does not need", async (t) => {
  const { cluster, addUnknown, first, save, write, untilMirrored, dataKeys, assertRestores } = await start(t);
  const unknown = await addUnknown("cloud", first, () => ({ mark: 0 }));
  await save({ first: undefined, large: largeBytes });
  await untilMirrored("cloud");
  const large = `data/${(await cluster.record(0, "large")).remote?.location?.objectId}`;
  assert.ok(dataKeys("cloud").includes(large));

  await write({ large: undefined });
  await save({ last: 10 });

  await cluster.until(() => !dataKeys("cloud").includes(large), "the deleted file has left the mirror");
  await assertRestores("cloud", [unknown]);
});

test("Mirror: its newest point stays until a later one has arrived, also beside an older one that lasts", async (t) => {
  const { cluster, store, first, save, untilMirrored, coverIds, restoredId, assertRestores } = await start(t);
  const second = await save({ second: 10 });
  await untilMirrored("cloud");
  store("cloud").beforeCall = ({ method, key }) => {
    if (method === "put" && key.startsWith("data/")) throw new DepositoError("remote-full", "no space");
  };

  const third = await save({ second: 20 });

  await cluster.until(() => !coverIds("usb").includes(second), "the backup has expired it");
  await cluster.pass(30_000);
  assert.equal(await restoredId("cloud"), second);
  await assertRestores("cloud");
  store("cloud").beforeCall = undefined;
  await untilMirrored("cloud");
  assert.deepEqual(coverIds("cloud"), [first, third]);
});

for (const historyMs of [0, 30 * dayMs])
  test(`Mirror: one that returns with ${historyMs === 0 ? "no" : "one"} lasting point catches up in the backup's own size`, async (t) => {
    const { cluster, store, remotes, settle, save, untilMirrored, coverIds, dataKeys, assertRestores } = await start(t);
    await settle(remotes.set("usb", { historyMs, settings: { keepBackups: 3 } }, { consent: "all" }));
    const history = async () => {
      for (let each = 0; each < 3; each++) await save({ first: largeBytes });
    };
    await history();
    await untilMirrored("cloud");
    const [cloud, old] = [
      store("cloud"),
      dataKeys("cloud").filter((key) => (store("cloud").objects.get(key)?.length ?? 0) >= largeBytes),
    ];
    cloud.faults.set("down", 1);
    await history();
    await cluster.until(
      () => !dataKeys("usb").some((key) => old.includes(key)),
      "the backup has freed the old history",
    );
    await cluster.pass(20_000);
    const sizeOf = (name: string) =>
      store(name)
        .objects.values()
        .reduce((sum, { length }) => sum + length, 0);
    const roomBytes = sizeOf("usb") + largeBytes / 2;
    cloud.beforeCall = ({ method }) => {
      if (method === "beginUpload" && sizeOf("cloud") + largeBytes > roomBytes)
        throw new DepositoError("remote-full", "no space");
      assert.ok(coverIds("cloud").length > 0, "it always has a point");
    };

    cloud.faults.clear();

    await untilMirrored("cloud");
    await assertRestores("cloud");
  });

test("Promotion: the history leaves a backup that can only be read", async (t) => {
  const { cluster, store, remotes, settle, backup, addMirror, first, assertRestores } = await start(t);
  store("usb").faults.set("full", 1);
  await addMirror("new");

  await settle(remotes.mirrors.promote("new"));

  await cluster.until(() => backup().name === "new", "the mirror is the backup");
  await assertRestores("new", [first]);
});

test("Promotion: one that has not ended after a day is given up", async (t) => {
  const { cluster, store, remotes, replication, settle, cloud, backup } = await start(t);
  store("cloud").faults.set("down", 1);
  await settle(remotes.mirrors.promote("cloud"));
  const promotion = cloud().promotion ?? assert.fail();
  const late = { ...promotion, at: promotion.at - dayMs };

  await settle(replication.propose({ type: "set-mirror", mirrorId: cloud().id, promotion: late }));

  await cluster.until(() => cloud().state === "active", "the promotion is given up");
  assert.equal(backup().name, "usb");
});

test("Promotion: without the backup, a server that has just started waits for its original to object", async (t) => {
  const { cluster, elect, remotes, settle, store, backup } = await start(t, quickProbes);
  store("usb").faults.set("down", 1);
  elect();
  const promote = () => settle(remotes.mirrors.promote("cloud", { acceptLoss: true }));

  await assert.rejects(promote(), /try again/);

  await cluster.pass(10_000);
  await promote();
  assert.equal(backup().name, "cloud");
});

test("Promotion: it ends although the newest point of a read-only backup is damaged", async (t) => {
  const { cluster, store, remotes, settle, save, untilMirrored, coverIds, damage, backup } = await start(
    t,
    quickProbes,
  );
  const second = await save({ second: 10 });
  await untilMirrored("cloud");
  store("cloud").faults.set("down", 1);
  await save({ third: 1000 });
  await cluster.until(() => !coverIds("usb").includes(second), "the point has expired");
  store("usb").faults.set("full", 1);
  damage("usb", `data/${(await cluster.record(0, "third")).remote?.location?.objectId}`, 50);
  store("cloud").faults.clear();
  await cluster.pass(15_000);

  await settle(remotes.mirrors.promote("cloud"));

  await cluster.until(() => backup().name === "cloud", "the mirror is the backup");
  assert.ok(coverIds("cloud").includes(second));
});

test("Mirror: a restored server does not vouch for one that it has not seen", async (t) => {
  const { store, secrets, save } = await start(t);
  const id = await save({ second: 10 });

  const { catalog } = await restoreCatalog(store("usb"), secrets, id);

  assert.equal(readRemotes(catalog)[0]?.mirrors?.[0]?.isOutranked, true);
});
