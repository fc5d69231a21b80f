import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import type { ObjectId } from "../../../node/catalog/model/remote-types.ts";
import { isPartial, isPoint } from "../../../node/catalog/remotes/backups.ts";
import { readObject, readRemotes } from "../../../node/catalog/remotes/read-remotes.ts";
import { restoreCatalog } from "../../simulator/points/restore-point.ts";
import { signal } from "../remote/support/remote-cluster.ts";
import { largeBytes, startWithBackup } from "./support.ts";

/** The first point has the only copy of a large file, and of a small one in a pack that is still in use. */
async function start(t: TestContext) {
  const far = await startWithBackup(t);
  const first = await far.save({ stays: 100, deleted: 20, large: largeBytes });
  const second = await far.save({ deleted: undefined, large: undefined, later: 30 });
  await far.addMirror("cloud");
  await far.untilMirrored("cloud");
  return { ...far, first, second };
}

test("Mirror: whatever it holds restores, before each of its writes and deletions", async (t) => {
  const far = await startWithBackup(t);
  await far.save({ first: 10 });
  const checks: Promise<void>[] = [];
  far.store("cloud").beforeCall = () => void checks.push(far.assertRestores("cloud"));
  await far.addMirror("cloud");

  for (let round = 0; round < 4; round++) {
    await far.save({ small: 10 + round, large: largeBytes + round });
    await far.untilMirrored("cloud");
    await far.cluster.pass(4000);
  }

  const isEqual = () => far.dataKeys("cloud").join() === far.dataKeys("usb").join();
  await far.cluster.until(isEqual, "the mirror has deleted what the backup has");
  await Promise.all(checks);
  assert.deepEqual(far.coverIds("cloud").sort(), far.coverIds("usb").sort());
});

test("Mirror: a round lists no objects, and reads only what is new", async (t) => {
  const { store, save, untilMirrored, dataKeys } = await start(t);
  // A job's first new point takes a listing.
  await save({ one: 9 });
  await untilMirrored("cloud");
  const before = dataKeys("cloud");
  store("cloud").calls.length = 0;

  await save({ one: 10 });
  await untilMirrored("cloud");

  assert.deepEqual(
    store("cloud").calls.filter(({ key }) => key === "data/" || before.includes(key)),
    [],
  );
});

test("Mirror: one that was away says since when it lags, costs the backup nothing, and catches up", async (t) => {
  const { store, save, mirror, backup, cluster, untilMirrored, assertRestores, second } = await start(t);
  store("cloud").faults.set("down", 1);
  await save({ one: 10 });
  const since = backup().backups.at(-1)?.at;
  await save({ one: 11 });
  await cluster.pass(6000);
  assert.deepEqual([mirror("cloud")?.behindSince, mirror("cloud")?.backups.at(-1)?.id], [since, second]);
  await assertRestores("cloud");

  store("cloud").faults.clear();

  await untilMirrored("cloud");
  await assertRestores("cloud");
  assert.equal(mirror("cloud")?.behindSince, undefined);
});

test("Mirror: wrong responses of the backup do not reach it", async (t) => {
  const { store, save, addMirror, untilMirrored, assertRestores } = await startWithBackup(t);
  await save({ small: 10, other: 20, large: largeBytes });
  const seen = new Set<string>();
  store("usb").beforeCall = ({ key }) => {
    store("usb").faults.set("wrong", Number(key !== "owner" && !seen.has(key)));
    seen.add(key);
  };

  await addMirror("cloud");

  await untilMirrored("cloud");
  await assertRestores("cloud");
});

test("Mirror: damage in the backup holds up no point, and marks the one that it costs", async (t) => {
  const far = await startWithBackup(t);
  await far.save({ lost: 1000, stays: 2000 });
  const second = await far.save({ lost: undefined });
  const { remote } = await far.cluster.record(0, "stays");
  const { objectId, offset } = remote?.location ?? assert.fail();
  far.damage("usb", `data/${objectId}`, offset === 0 ? 2500 : 500);

  await far.addMirror("cloud");

  await far.untilMirrored("cloud");
  assert.deepEqual(
    far.mirror("cloud")?.backups.map(({ hasDamage }) => hasDamage),
    [true, undefined],
  );
  await far.assertRestores("cloud", [second]);
});

for (const [damaged, intact] of [
  ["usb", "cloud"],
  ["cloud", "usb"],
] as const)
  test(`Mirror: a check of ${damaged} writes each damaged object again from ${intact}`, async (t) => {
    const { damage, verify, dataKeys, coverIds, assertRestores, backup } = await start(t);
    for (const key of [...dataKeys(damaged), ...coverIds(damaged).map((id) => `backups/${id}`)]) damage(damaged, key);

    await verify(damaged);

    await assertRestores(damaged);
    assert.partialDeepStrictEqual(await verify(damaged), { damagedFiles: 0, damagedBackups: 0, historyFiles: 2 });
    assert.ok(backup().backups.every(({ hasDamage }) => !hasDamage));
  });

test("Mirror: a check needs no backup", async (t) => {
  const { store, verify, damage, dataKeys } = await start(t);
  store("usb").faults.set("down", 1);
  assert.partialDeepStrictEqual(await verify("cloud"), { files: 2, historyFiles: 2, damagedFiles: 0, backups: 2 });

  const sizeOf = (key: string) => store("cloud").objects.get(key)?.length ?? 0;
  damage("cloud", dataKeys("cloud").find((key) => sizeOf(key) > largeBytes) ?? "");

  assert.equal((await verify("cloud")).lostFiles, 1);
});

test("Mirror: an emptied backup deletes nothing there, and gets its history back", async (t) => {
  const { store, cluster, dataKeys, assertRestores, first, second } = await start(t);
  const before = dataKeys("cloud");

  store("usb").objects.clear();

  await cluster.until(() => before.every((key) => store("usb").objects.has(key)), "the backup is whole");
  for (const name of ["usb", "cloud"]) await assertRestores(name, [first, second]);
});

test("Mirror: one that was emptied is filled again", async (t) => {
  const { store, save, untilMirrored, assertRestores, first } = await start(t);

  store("cloud").objects.clear();

  const last = await save({ one: 10 });
  await untilMirrored("cloud");
  await assertRestores("cloud", [first, last]);
});

test("Mirror: nothing is deleted beside an unknown backup, until that is pruned", async (t) => {
  const { remotes, settle, save, addMirror, cluster, mirror, coverIds, assertRestores, untilMirrored, second } =
    await start(t);
  await settle(remotes.mirrors.remove("cloud"));
  await save({ later: undefined });
  await cluster.pass(6000);

  await addMirror("cloud", "all");

  await untilMirrored("cloud");
  await cluster.pass(25_000);
  assert.equal(mirror("cloud")?.unknownBackups, 1);
  await assertRestores("cloud", [second]);
  await settle(remotes.prune("cloud", { isDryRun: false, after: undefined, signal }));
  assert.deepEqual([coverIds("cloud").includes(second), mirror("cloud")?.unknownBackups], [false, undefined]);
});

test("Mirror: the backup itself, under another address, is not taken for one", async (t) => {
  const { store, save, remotes, settle, cluster, mirror, assertRestores } = await startWithBackup(t);
  const id = await save({ one: 10 });
  const credentials = { accessKeyId: "id", secretAccessKey: "secret" };

  await settle(
    remotes.mirrors.add(
      { name: "alias", url: "http://alias.test", bucket: "usb", prefix: "", credentials },
      { consent: "all" },
    ),
  );
  await settle(remotes.mirrors.remove("alias", { deletesObjects: true }));

  await cluster.pass(10_000);
  assert.deepEqual([mirror("alias")?.backups, store("usb").objects.has("owner")], [[], true]);
  await assertRestores("usb", [id]);
});

test("Mirror: a removal deletes nothing, unless that is asked for", async (t) => {
  const { remotes, settle, store, mirror, addMirror, untilMirrored, assertRestores, cluster, first } = await start(t);
  await assert.rejects(settle(remotes.remove("usb")), /remote promote cloud/);

  await settle(remotes.mirrors.remove("cloud"));
  await cluster.pass(3000);
  await assertRestores("cloud", [first]);

  await addMirror("cloud", "all");
  await untilMirrored("cloud");
  await settle(remotes.mirrors.remove("cloud", { deletesObjects: true }));
  await cluster.until(() => mirror("cloud") === undefined, "the mirror is emptied");
  assert.deepEqual([...store("cloud").objects.keys()], []);
});

test("Mirror: a restore from one makes it the backup, and keeps the other mirrors", async (t) => {
  const { store, secrets, addMirror, untilMirrored, save, remotes, settle } = await start(t);
  await settle(remotes.set("usb", { settings: { maxBytesPerSecond: 1e9 } }));
  await addMirror("disk");
  const id = await save({ one: 10 });
  await untilMirrored("cloud");

  const { catalog } = await restoreCatalog(store("cloud"), secrets, id);

  assert.deepEqual(
    readRemotes(catalog).map(({ name, mirrors, settings }) => [
      name,
      mirrors?.map((each) => each.name),
      settings.maxBytesPerSecond,
    ]),
    [["cloud", ["disk"], 0]],
  );
});

test("Promotion: the two change places while files are written, and both keep the history", async (t) => {
  const far = await start(t);
  const { remotes, settle, cluster, backup, first } = far;

  await settle(remotes.mirrors.promote("cloud"));
  for (let n = 0; backup().name === "usb"; n++) {
    await far.write({ [`new-${n}`]: n % 2 === 0 ? largeBytes : 10 });
    await cluster.pass(100);
  }

  assert.equal(await settle(remotes.mirrors.promote("cloud")), undefined);
  const last = await far.save({ after: 10 });
  await far.untilMirrored("usb");
  for (const name of ["cloud", "usb"]) await far.assertRestores(name, [first, last]);
  assert.partialDeepStrictEqual(await far.verify("cloud"), { damagedFiles: 0, damagedBackups: 0 });
  await cluster.pass(21_000);
  assert.deepEqual([backup().unknown, far.mirror("usb")?.unknownBackups], [undefined, undefined]);
});

test("Promotion: a mirror that fails during the switch does not stop the backups", async (t) => {
  const { remotes, settle, store, mirror, backup, cluster, save } = await start(t);
  store("cloud").beforeCall = () =>
    void (mirror("cloud")?.state === "switching" && store("cloud").faults.set("down", 1));
  await settle(remotes.mirrors.promote("cloud"));
  await cluster.until(() => store("cloud").faults.size > 0 && mirror("cloud")?.state === "promoting", "it has failed");

  await save({ one: 10 });

  store("cloud").beforeCall = undefined;
  store("cloud").faults.clear();
  await cluster.until(() => backup().name === "cloud", "the mirror is the backup");
});

test("Promotion: without the backup, it keeps the mirror's history, and uploads what that lacks", async (t) => {
  const { remotes, settle, store, save, backup, cluster, assertRestores, dataKeys, first } = await start(t);
  store("cloud").faults.set("down", 1);
  await save({ unmirrored: 10 });
  store("usb").faults.set("down", 1);
  store("cloud").faults.clear();
  const count = dataKeys("cloud").length;

  await settle(remotes.mirrors.promote("cloud", { acceptLoss: true }));

  assert.equal(backup().name, "cloud");
  await cluster.until(() => dataKeys("cloud").length > count, "the file is uploaded again");
  await cluster.until(() => backup().uncheckedSince === undefined, "the inventory has ended");
  await assertRestores("cloud", [first, await save({})]);
});

test("Promotion: without the backup, no point is made until an inventory has found what the mirror lacks", async (t) => {
  const { remotes, settle, store, save } = await start(t);
  store("cloud").faults.set("down", 1);
  await save({ unmirrored: 10 });
  store("usb").faults.set("down", 1);
  store("cloud").faults.clear();
  store("cloud").beforeCall = ({ method, key }) => {
    if (method === "list" && key === "data/") throw new DepositoError("remote-unreachable", "the listing is slow");
  };
  await settle(remotes.mirrors.promote("cloud", { acceptLoss: true }));

  await assert.rejects(settle(remotes.backUp("cloud", signal)), { code: "node-busy" });
});

test("Promotion: a backup that waits for what the mirror lacked does not make the next point look damaged", async (t) => {
  const { remotes, settle, store, save, backup, cluster, replication, verify, assertRestores } = await start(t);
  store("cloud").faults.set("down", 1);
  await save({ unmirrored: 10 });
  store("usb").faults.set("down", 1);
  store("cloud").faults.clear();
  let takesFiles = false;
  store("cloud").beforeCall = ({ method, key }) => {
    const objectId = /^data\/(.+)/.exec(key)?.[1] as ObjectId | undefined;
    const object = objectId && readObject(replication.catalog, backup().id, objectId);
    // Without deletions, the partial backup outlives its successor, as it does for a moment anyway.
    const isHeld =
      method === "put"
        ? object?.state === "uploading" && !takesFiles
        : method === "delete" && key.startsWith("backups/");
    if (isHeld) throw new DepositoError("remote-unreachable", "the line is slow");
  };
  await settle(remotes.mirrors.promote("cloud", { acceptLoss: true }));
  await cluster.until(() => backup().uncheckedSince === undefined, "the inventory has ended");
  const { damagedAt } = backup();
  const partial = await settle(remotes.backUp("cloud", signal));
  assert.ok(isPartial(partial));
  const point = () => backup().backups.find((each) => isPoint(each) && each.index > partial.index);

  takesFiles = true;
  await cluster.until(() => point() !== undefined, "a point has the file");
  const { lostFiles } = await verify("cloud");

  assert.deepEqual([backup().damagedAt, point()?.hasDamage, lostFiles], [damagedAt, undefined, 0]);
  await assertRestores("cloud", [point()?.id ?? ""]);
});

test("Mirror: a check of the backup does not wait for a dead mirror again at each damaged object", async (t) => {
  const { store, verify, damage, dataKeys } = await start(t);
  const blobKeys = dataKeys("usb").filter((key) => store("usb").objects.get(key)?.subarray(0, 3).join() !== "1,0,1");
  for (const key of blobKeys) damage("usb", key);
  store("cloud").faults.set("down", 1);
  store("cloud").calls.length = 0;

  await verify("usb");

  const asked = new Set(store("cloud").calls.flatMap(({ key }) => (blobKeys.includes(key) ? key : [])));
  assert.deepEqual([blobKeys.length, asked.size], [3, 1]);
});
