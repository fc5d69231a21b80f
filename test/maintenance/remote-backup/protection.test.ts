import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { asExpectedError } from "../../../node/base/errors.ts";
import type { ReplicaCount } from "../../../node/base/ids.ts";
import { readBackupRemote, readRemoteByName } from "../../../node/catalog/remotes/read-remotes.ts";
import { remoteAssignment } from "../../../node/maintenance/leader/remote-assignment.ts";
import { reasonsToKeep } from "../../../node/maintenance/remote-backup/retention.ts";
import { SeededRandom } from "../../simulator/runtime/seeded-random.ts";
import { startWithBackup } from "../mirror/support.ts";
import { offsite, signal } from "../remote/support/remote-cluster.ts";

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
const accepted = { consent: "all" } as const;

/** A backup with one point for each of three days. Each has a file that the others lack. */
async function startWithHistory(t: TestContext, isProtected = true) {
  const setUp = await startWithBackup(t);
  const { cluster, remotes, settle, save } = setUp;
  if (isProtected) await settle(remotes.set("usb", { isProtected }));
  // This cluster has no supervisor, which would run the scan that a removal needs.
  const assignRemotes = remoteAssignment({ cluster: setUp.replication });
  const pass = async (durationMs: number) => {
    while (await assignRemotes());
    await cluster.pass(durationMs, 6 * hourMs);
    await cluster.pass(6000, 1000);
  };
  const ids: string[] = [];
  for (const sizeBytes of [100, 200, 300]) {
    ids.push(await save({ report: sizeBytes }));
    await pass(dayMs);
  }
  await save({ report: 400 });
  const problems = async () =>
    (await cluster.node(0).service.clusterStatus()).problems
      .map(({ code }) => code)
      .filter((code) => /protect|shrinking/.test(code));
  return { ...setUp, ids, pass, problems, kept: () => ids.filter((id) => setUp.coverIds("usb").includes(id)) };
}

/** Sends random requests, also those that need the admin token, for almost seven days, and then restores each store's points. */
async function withstand(t: TestContext, seed: number, isProtected: boolean): Promise<void> {
  const setUp = await startWithHistory(t, isProtected);
  const { cluster, replication, remotes, store, ids, settle, pass } = setUp;
  for (const name of ["far", "own"]) {
    await setUp.addMirror(name);
    await setUp.untilMirrored(name);
  }
  const random = new SeededRandom(seed, "requests");
  const names = ["usb", "far", "own"];
  const place = (bucket: string) => ({ ...offsite, name: bucket, bucket });
  const backupName = () => readBackupRemote(replication.catalog)?.name ?? "usb";
  const anyName = () => random.pick(names);
  const otherName = () => random.pick(names.filter((name) => name !== backupName()));
  const set = (change: Parameters<typeof remotes.set>[1]) => remotes.set(backupName(), change, accepted);
  const address = () => ({ url: offsite.url, prefix: offsite.prefix, bucket: anyName() });
  const requests: readonly (() => Promise<unknown>)[] = [
    () => set({ historyMs: random.pick([0, hourMs, 2 * dayMs]) }),
    () => set({ settings: { keepBackups: 1, backupEveryMs: random.pick([0, hourMs]) } }),
    () => set({ isProtected: isProtected && random.happens(0.2) }),
    () => set({ isStandby: random.happens(0.5) }),
    () => set({ rotateKey: true }),
    () => set({ takeOver: true }),
    () => set({ address: address(), acceptLoss: true }),
    async () => {
      await setUp.write({ report: 500 });
      for (let count = 0; count < 3; count++) await remotes.backUp(backupName(), signal);
    },
    () => remotes.forget(backupName(), { ids, beforeMs: undefined, isDryRun: false, signal }),
    () => remotes.prune(anyName(), { isDryRun: false, after: undefined, signal }),
    () => remotes.verify(anyName(), undefined, signal),
    () => remotes.mirrors.add({ ...place(otherName()), settings: { copyEveryMs: 1000 } }),
    () => remotes.mirrors.set(otherName(), { address: address() }),
    () => remotes.mirrors.remove(otherName(), { deletesObjects: random.happens(0.7) }),
    () => remotes.mirrors.promote(otherName(), { ...accepted, acceptLoss: random.happens(0.5) }),
    () => remotes.cancel(backupName()),
    () => remotes.add({ ...place(anyName()), isBackup: true, historyMs: 0 }),
    // This one store is the intruder's, who can also fill the others.
    async () => {
      for (const key of store("own").objects.keys()) if (key !== "owner") store("own").objects.delete(key);
    },
    async () => store(anyName()).faults.set("nearly-full", random.pick([0, 0, 1])),
  ];
  const removal = () =>
    remotes.remove(backupName(), { ...accepted, ...random.pick([{}, { acceptLoss: true }, { deletesObjects: true }]) });
  const steps = 54;
  const endMs = cluster.clock.wallMs() + 7 * dayMs;
  for (let step = 0; step < steps; step++) {
    // A removal leaves little to try, so it comes late.
    const request = step > 40 && random.happens(0.3) ? removal : random.pick(requests);
    await settle(request()).catch(asExpectedError);
    await pass(3 * hourMs);
  }
  assert.ok(cluster.clock.wallMs() < endMs);
  for (const name of ["usb", "far"]) await setUp.assertRestores(name, ids);
}

const seeds = process.env["SEEDS"]?.split(",").map(Number) ?? [1, 2, 3];
for (const seed of seeds)
  test(`Protection: root's requests lose no point within seven days, and the saved key opens them (seed ${seed})`, (t) =>
    withstand(t, seed, true));

test("Protection: without it, the same requests lose points", async (t) => {
  await assert.rejects(withstand(t, 1, false), /PointsRestore|point .*: /);
});

test("Protection: a shorter history is a problem for seven days, can be cancelled, and then takes effect", async (t) => {
  const { remotes, settle, pass, problems, backup, ids, kept, cluster } = await startWithHistory(t);
  await pass(8 * dayMs);
  await settle(remotes.set("usb", { historyMs: 0 }, accepted));
  await pass(3 * dayMs);
  await settle(remotes.set("usb", { isProtected: true }));
  assert.deepEqual([backup().historyMs, await problems()], [30 * dayMs, []]);

  await settle(remotes.set("usb", { historyMs: 0 }, accepted));
  await pass(7 * dayMs - hourMs);
  assert.deepEqual([kept(), await problems()], [ids, ["remote-history-shrinking"]]);
  assert.deepEqual([...reasonsToKeep(backup(), cluster.clock.wallMs()).values()].at(-1), ["protected"]);
  await pass(2 * hourMs);
  await pass(hourMs);
  assert.deepEqual([kept(), await problems()], [[], []]);
});

test("Protection: it ends only when the clock and the running time have both passed seven days", async (t) => {
  const { remotes, replication, settle, pass, problems, backup, ids, kept, cluster } = await startWithHistory(t);
  const forget = () => settle(remotes.forget("usb", { ids, beforeMs: undefined, isDryRun: false, signal }));
  await assert.rejects(forget(), /--no-protect, and wait seven days/);
  await settle(remotes.set("usb", { isProtected: false }));
  const note = { type: "note-backup", remoteId: backup().id } as const;

  await replication.propose({ ...note, waitedUntil: cluster.clock.wallMs() + 100 * dayMs });
  await replication.propose({ ...note, agedByMs: 8 * dayMs, waitedUntil: cluster.clock.wallMs() });
  await assert.rejects(forget(), /still protected/);
  assert.deepEqual(await problems(), ["remote-protection-ending"]);

  await pass(7 * dayMs);
  await forget();
  assert.deepEqual([kept(), await problems()], [[], ["remote-unprotected"]]);
});

for (const first of ["usb", "cold"])
  test(`Protection: removing ${first} and then the other remote deletes nothing that a point needs`, async (t) => {
    const setUp = await startWithHistory(t);
    const { cluster, replication, remotes, settle, pass, save, write, dataKeys, ids } = setUp;
    const settings = { backupEveryMs: 0 };
    const { record } = await settle(remotes.add({ ...offsite, name: "cold", bucket: "cold", settings }));
    await cluster.node(0).service.rules.set(cluster.grant, "cold/", { remote: record.id });
    await write({ "cold/a": 100 });
    await cluster.until(async () => (await remotes.list())[1]?.stored.files === 1, "the file is in cold storage");
    await save({});
    await write({ "cold/a": undefined });
    const before = dataKeys("cold");

    await assert.rejects(settle(remotes.remove("usb")), /consequences: cold-files-released$/);
    for (const name of first === "usb" ? ["usb", "cold"] : ["cold", "usb"]) {
      assert.equal((await settle(remotes.remove(name, accepted))).detaches, true);
      for (let count = 0; count < 4; count++) await pass(6 * hourMs);
      assert.equal(readRemoteByName(replication.catalog, name), undefined);
    }

    assert.deepEqual(dataKeys("cold"), before);
    await setUp.assertRestores("usb", ids);
  });

test("Removal: it is refused if the nodes lack the space for the files that only the remote holds", async (t) => {
  const { cluster, remotes, settle, write } = await startWithBackup(t);
  const { record } = await settle(remotes.add({ ...offsite, name: "cold", bucket: "cold" }));
  await cluster.node(0).service.rules.set(cluster.grant, "cold/", { remote: record.id, replicas: 1 as ReplicaCount });
  await write({ "cold/a": 100 });
  const plan = () => remotes.remove("cold", { isDryRun: true });
  await cluster.until(async () => (await plan()).onlyThere.files === 1, "only cold storage has the file");
  cluster.freeBytes.set(cluster.node(0).id, 0);

  assert.equal((await plan()).lacksSpace, true);
  await assert.rejects(settle(remotes.remove("cold", accepted)), { code: "not-enough-space" });
  assert.equal((await plan()).state, "active");
});

test("Removal: an unprotected backup keeps its points too, also if a deletion was requested first", async (t) => {
  const { replication, remotes, settle, pass, ids, assertRestores } = await startWithHistory(t, false);
  await assert.rejects(settle(remotes.remove("usb", { deletesObjects: true })), /consequences: points-deleted/);
  await settle(remotes.remove("usb", { ...accepted, deletesObjects: true }));

  await settle(remotes.remove("usb"));
  for (let count = 0; count < 4; count++) await pass(6 * hourMs);

  assert.equal(readRemoteByName(replication.catalog, "usb"), undefined);
  await assertRestores("usb", ids);
});

for (const request of [{}, { deletesObjects: true }, { acceptLoss: true }])
  test(`Removal: the backup takes the folders of cold storage again, after ${JSON.stringify(request)}`, async (t) => {
    const { cluster, remotes, settle, pass, write } = await startWithHistory(t, false);
    const { rules } = cluster.node(0).service;
    const { record } = await settle(remotes.add({ ...offsite, name: "cold", bucket: "cold" }));
    await rules.set(cluster.grant, "cold/", { remote: record.id });
    await rules.set(cluster.grant, "cold/out/", { remote: "none" });
    await write({ "cold/a": 100, "cold/out/b": 100 });
    await cluster.until(async () => (await remotes.list())[1]?.stored.files === 1, "the file is in cold storage");

    await settle(remotes.remove("cold", { ...accepted, ...request }));
    for (let count = 0; count < 4; count++) await pass(6 * hourMs);

    assert.partialDeepStrictEqual((await cluster.record(0, "cold/a")).remote, { isBackup: true, state: "present" });
    assert.equal((await cluster.record(0, "cold/out/b")).remote, undefined);
  });

test("Settings: those that shorten the backup's reach need consent, also through a promotion", async (t) => {
  const { remotes, settle, addMirror, untilMirrored } = await startWithHistory(t, false);
  const refusal = /consequences: points-deleted/;
  await settle(remotes.set("usb", { settings: { keepBackups: 4, backupEveryMs: dayMs / 2 } }));
  await assert.rejects(settle(remotes.set("usb", { historyMs: dayMs / 2, settings: { keepBackups: 1 } })), refusal);
  await settle(remotes.set("usb", { historyMs: 0 }, accepted));
  await addMirror("far");
  await untilMirrored("far");

  for (const change of [{ isStandby: true }, { settings: { keepBackups: 1 } }, { settings: { backupEveryMs: hourMs } }])
    await assert.rejects(settle(remotes.set("usb", change)), refusal);
  await assert.rejects(settle(remotes.mirrors.promote("far", { isStandby: true })), refusal);
  await settle(remotes.mirrors.promote("far"));
});

test("Preview: a shorter interval marks the backups that only their count keeps", async (t) => {
  const { remotes, settle, ids } = await startWithHistory(t, false);
  const preview = async (change: object) =>
    (await remotes.backups("usb", { historyMs: undefined, keepBackups: undefined, ...change })).expiringIds ?? [];
  await settle(remotes.set("usb", { settings: { keepBackups: 4, backupEveryMs: dayMs } }));
  assert.ok(!(await preview({ isStandby: true })).includes(ids[0] ?? ""));
  await settle(remotes.set("usb", { historyMs: 0 }, accepted));

  for (const change of [{ isStandby: true }, { backupEveryMs: dayMs / 2 }])
    assert.deepEqual((await preview(change)).slice(0, 3), ids);
  assert.deepEqual(await preview({ backupEveryMs: 2 * dayMs }), []);
});
