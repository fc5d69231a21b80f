/** What a mirror's row says about damage is true, and damage costs the mirror nothing that it has intact. */

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { type TestContext, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { isRun } from "../../../node/catalog/remotes/backups.ts";
import { readObject } from "../../../node/catalog/remotes/read-remotes.ts";
import { idInKey } from "../../../node/maintenance/remote/unknown.ts";
import { readBackupObject, writeBackupObject } from "../../../node/remote/backups/backup-object.ts";
import { dataPrefix } from "../../../node/remote/layout.ts";
import { readOwner } from "../../../node/remote/owner.ts";
import type { MemoryRemote } from "../../remote/support/memory-remote.ts";
import { signal } from "../remote/support/remote-cluster.ts";
import { largeBytes, startWithBackup } from "./support.ts";

/** Only the first point needs the first blob of `pack`, which stays in use. */
async function start(t: TestContext) {
  const far = await startWithBackup(t);
  const first = await far.save({ one: 1000, two: 1000 });
  const { objectId, offset } = (await far.cluster.record(0, "one")).remote?.location ?? assert.fail();
  const second = await far.save({ [offset === 0 ? "one" : "two"]: undefined });
  const marks = () => far.mirror("cloud")?.backups.map(({ hasDamage }) => hasDamage === true);
  const untilMarks = (...wanted: boolean[]) =>
    far.cluster.until(() => marks()?.join() === wanted.join(), `the marks are ${wanted.join()}`);
  const mirrored = async () => {
    await far.addMirror("cloud");
    await far.untilMirrored("cloud");
  };
  return { ...far, first, second, pack: `data/${objectId}`, marks, untilMarks, mirrored };
}

test("Mirror: damage that a check cannot repair marks its points, until the backup is back", async (t) => {
  const { mirrored, store, damage, pack, verify, marks, untilMarks, assertRestores } = await start(t);
  await mirrored();
  store("usb").faults.set("down", 1);
  damage("cloud", pack);

  await verify("cloud");

  assert.deepEqual(marks(), [true, true]);
  store("usb").faults.clear();
  await untilMarks(false, false);
  await assertRestores("cloud");
});

test("Mirror: damage that the backup has too stays marked in the points that it costs", async (t) => {
  const { mirrored, damage, pack, verify, untilMarks, assertRestores, second } = await start(t);
  await mirrored();
  for (const name of ["usb", "cloud"]) damage(name, pack);

  await verify("cloud");

  await untilMarks(true, false);
  await assertRestores("cloud", [second]);
});

test("Mirror: damaged runs and covers mark their points too", async (t) => {
  const far = await start(t);
  await far.mirrored();
  far.store("usb").faults.set("down", 1);
  const isRunKey = (key: string) =>
    isRun(
      readObject(far.replication.catalog, far.backup().id, idInKey(dataPrefix, key) ?? assert.fail()) ?? assert.fail(),
    );
  for (const key of [...far.dataKeys("cloud").filter(isRunKey), `backups/${far.second}`]) far.damage("cloud", key);

  await far.verify("cloud");

  assert.deepEqual(far.marks(), [true, true]);
  far.store("usb").faults.clear();
  await far.untilMarks(false, false);
  await far.assertRestores("cloud");
});

test("Mirror: a damaged cover marks only its point", async (t) => {
  const { mirrored, store, damage, first, verify, marks, untilMarks, assertRestores } = await start(t);
  await mirrored();
  store("usb").faults.set("down", 1);
  damage("cloud", `backups/${first}`);

  await verify("cloud");

  assert.deepEqual(marks(), [true, false]);
  store("usb").faults.clear();
  await untilMarks(false, false);
  await assertRestores("cloud");
});

test("Promotion: without the backup, the mirror's points keep their marks", async (t) => {
  const { mirrored, store, damage, pack, verify, settle, remotes, backup } = await start(t);
  await mirrored();
  store("usb").faults.set("down", 1);
  damage("cloud", pack);
  await verify("cloud");

  await settle(remotes.mirrors.promote("cloud", { acceptLoss: true }));

  assert.equal(backup().backups[0]?.hasDamage, true);
});

test("Mirror: a pack that was copied in part is completed once the backup has it whole", async (t) => {
  const { store, damage, pack, verify, cluster, addMirror, untilMarks, assertRestores } = await start(t);
  const intact = store("usb").objects.get(pack) ?? assert.fail();
  damage("usb", pack);
  store("cloud").beforeCall = ({ method, key }) => {
    if (method === "put" && key.startsWith("backups/")) throw new DepositoError("remote-refused", "AccessDenied");
  };
  await addMirror("cloud");
  await cluster.until(() => store("cloud").objects.has(pack), "the part is copied");
  await cluster.pass(1000);

  store("usb").objects.set(pack, intact);
  await verify("usb");

  store("cloud").beforeCall = undefined;
  await untilMarks(false, false);
  await assertRestores("cloud");
});

test("Mirror: a pack that it fails to return is not replaced by a damaged one", async (t) => {
  const { mirrored, store, damage, pack, cluster } = await start(t);
  await mirrored();
  const cloud = store("cloud");
  const cut = cloud.objects.get(pack)?.subarray(0, -1) ?? assert.fail();
  let reads = 0;
  cloud.beforeCall = ({ method, key }) => {
    if (method !== "get" || key !== pack) return;
    reads += 1;
    throw new DepositoError("remote-unreachable", "the line has broken");
  };
  cloud.objects.set(pack, cut);
  damage("usb", pack);

  await cluster.until(() => reads > 6, "it has tried several times");

  assert.equal(cloud.objects.get(pack), cut);
});

test("Mirror: an object that no store has, and no point needs, is no loss", async (t) => {
  const far = await startWithBackup(t);
  const { store, cluster, remotes } = far;
  await far.write({ lost: largeBytes });
  await cluster.until(async () => (await remotes.list())[0]?.pending.files === 0, "the file is uploaded");
  // As if no node had the file either.
  store("usb").beforeCall = ({ method }) => {
    if (method === "putPart") throw new DepositoError("remote-refused", "AccessDenied");
  };
  for (const key of far.dataKeys("usb")) store("usb").objects.delete(key);
  await far.verify("usb");
  await far.settle(remotes.backUp("usb", signal));
  await far.addMirror("cloud");
  await far.untilMirrored("cloud");
  store("cloud").calls.length = 0;

  await cluster.pass(25_000);

  const { calls } = store("cloud");
  assert.ok(calls.some(({ key }) => key === dataPrefix));
  assert.deepEqual(
    calls.filter(({ method, key }) => method === "put" && key.startsWith("backups/")),
    [],
  );
});

test("Mirror: a full one keeps its last point, although a loss has put that in doubt", async (t) => {
  const far = await startWithBackup(t);
  const { store, cluster, mirror, coverIds } = far;
  await far.settle(far.remotes.set("usb", { historyMs: 0 }, { consent: "all" }));
  const first = await far.save({ one: 10 });
  await far.addMirror("cloud");
  await far.untilMirrored("cloud");
  store("cloud").faults.set("nearly-full", 1);
  const mirrorId = mirror("cloud")?.id ?? assert.fail();

  await far.settle(far.replication.propose({ type: "note-mirror", mirrorId, hasLoss: true }));
  await far.save({ one: 11 });

  await cluster.until(() => !coverIds("usb").includes(first), "the backup has expired the point");
  await cluster.pass(10_000);
  await far.assertRestores("cloud", [first]);
});

/** The mirror's only point has expired in the backup, and the catalog has forgotten the object of its large file. */
async function startWithExpiredPoint(t: TestContext) {
  const far = await startWithBackup(t);
  const { store, cluster } = far;
  await far.settle(far.remotes.set("usb", { historyMs: 0 }, { consent: "all" }));
  const first = await far.save({ large: largeBytes });
  const { objectId } = (await cluster.record(0, "large")).remote?.location ?? assert.fail();
  await far.addMirror("cloud");
  await far.untilMirrored("cloud");
  store("cloud").beforeCall = ({ method, key }) => {
    if (method === "put" && key.startsWith("backups/")) throw new DepositoError("remote-refused", "AccessDenied");
  };
  await far.save({ large: 10 });
  await cluster.until(() => !readObject(far.replication.catalog, far.backup().id, objectId), "the row is gone");
  return { ...far, first, large: `data/${objectId}` };
}

test("Mirror: a check reads a point that the backup has expired, and a new point ends its damage", async (t) => {
  const { verify, damage, large, first, mirror, store, untilMirrored } = await startWithExpiredPoint(t);
  assert.partialDeepStrictEqual(await verify("cloud"), { historyBytes: largeBytes, damagedBackups: 0 });
  damage("cloud", large);

  const found = await verify("cloud");

  assert.partialDeepStrictEqual(found, { damagedBackups: 1, losses: [{ name: "large", backups: [{ id: first }] }] });
  assert.partialDeepStrictEqual(mirror("cloud")?.backups, [{ id: first, hasDamage: true }]);
  store("cloud").beforeCall = undefined;
  await untilMirrored("cloud");
  assert.partialDeepStrictEqual(await verify("cloud"), { files: 1, damagedBackups: 0 });
});

test("Mirror: the cover of its last point counts as damaged, although the backup has expired that point", async (t) => {
  const { verify, damage, first } = await startWithExpiredPoint(t);
  damage("cloud", `backups/${first}`);

  assert.partialDeepStrictEqual(await verify("cloud"), { damagedBackups: 1, skippedRemotes: [] });
});

test("Mirror: a check does not pass without an expired point that it could read only now and then", async (t) => {
  const { verify, store, first } = await startWithExpiredPoint(t);
  const { beforeCall } = store("cloud");
  let reads = 0;
  store("cloud").beforeCall = (call, stop) => {
    // The walk's two attempts follow the check of the covers.
    if (call.method === "get" && call.key === `backups/${first}` && [2, 3].includes(++reads))
      throw new DepositoError("remote-damaged", "a wrong response");
    return beforeCall?.(call, stop);
  };

  await assert.rejects(verify("cloud"), /a wrong response/);
});

for (const name of ["usb", "cloud"]) {
  for (const fault of ["gone", "damaged"])
    test(`Check: an owner that is ${fault} on ${name} is reported, and written again`, async (t) => {
      const { mirrored, store, damage, verify } = await start(t);
      await mirrored();
      if (fault === "gone") store(name).objects.delete("owner");
      else damage(name, "owner");

      assert.equal((await verify(name)).damagedBackups, 2);

      assert.equal((await verify(name)).damagedBackups, 0);
    });

  test(`Check: a point on ${name} counts once, however many of its objects are damaged`, async (t) => {
    const { mirrored, store, damage, dataKeys, coverIds, verify } = await start(t);
    await mirrored();
    store(name === "usb" ? "cloud" : "usb").faults.set("down", 1);
    for (const key of [...dataKeys(name), `backups/${coverIds(name)[0]}`]) damage(name, key);

    assert.partialDeepStrictEqual(await verify(name), { backups: 2, damagedBackups: 2, skippedRemotes: [] });
  });

  test(`Check: it names the unknown point that a restore from ${name} would take`, async (t) => {
    const { mirrored, store, secrets, verify, second } = await start(t);
    await mirrored();
    const { keys } = (await readOwner(store(name), secrets.recoveryKey, signal)) ?? assert.fail();
    const later = { store: store(name), keys, id: randomUUID() };
    assert.equal((await verify(name)).otherPoint, undefined);
    // As the server would have written it before it was rolled back.
    await readBackupObject({ ...later, id: second }, signal, (cover, file) =>
      writeBackupObject(later, { cover: { ...cover, index: cover.index + 1000 }, file }, systemRandom, signal),
    );

    assert.equal((await verify(name)).otherPoint?.id, later.id);
  });
}

const dayMs = 86_400_000;
const dataReads = ({ calls }: MemoryRemote) =>
  calls.flatMap(({ method, key }) => (method === "get" && key.startsWith(dataPrefix) ? key : []));

test("Mirror: the scrub repairs it, and waits while it is away", async (t) => {
  const far = await startWithBackup(t, { minScrubAgeMs: 5000, probeEveryMs: 1000 });
  const { store, cluster } = far;
  await far.save({ large: largeBytes });
  await far.addMirror("cloud");
  await far.untilMirrored("cloud");
  const key = `data/${(await cluster.record(0, "large")).remote?.location?.objectId}`;
  const intact = store("cloud").objects.get(key) ?? assert.fail();
  far.damage("cloud", key);
  store("cloud").faults.set("down", 1);
  store("cloud").calls.length = 0;

  await far.settle(far.remotes.set("usb", { settings: { scrubRequestsPerDay: 1e9, scrubBytesPerDay: 1e15 } }));

  await cluster.pass(20_000);
  assert.ok(dataReads(store("cloud")).length <= 1, "it stops asking");
  store("cloud").faults.clear();
  await cluster.until(() => Buffer.compare(intact, store("cloud").objects.get(key) ?? intact) === 0, "it is repaired");
});

test("Mirror: the scrub keeps to the backup's budget, and goes on where it was after a restart", async (t) => {
  const far = await startWithBackup(t, { minScrubAgeMs: 1000, probeEveryMs: 1000 });
  const { store, cluster } = far;
  await far.save({ one: largeBytes, two: largeBytes });
  await far.addMirror("cloud");
  await far.untilMirrored("cloud");
  store("cloud").calls.length = 0;
  const startedMs = cluster.clock.monotonicMs();

  await far.settle(
    far.remotes.set("usb", { settings: { scrubRequestsPerDay: dayMs / 10_000, scrubBytesPerDay: 1e15 } }),
  );

  const keys = far.dataKeys("cloud");
  for (let reads = 1; reads <= keys.length; reads++) {
    await cluster.until(() => dataReads(store("cloud")).length >= reads, "the next object is read");
    await cluster.pass(1000);
    // This restarts the mirror's jobs.
    await far.settle(far.remotes.mirrors.set("cloud", { settings: { maxBytesPerSecond: 1e12 + reads } }));
  }
  assert.deepEqual(dataReads(store("cloud")).sort(), keys);
  assert.ok(
    cluster.clock.monotonicMs() - startedMs >= (keys.length - 1) * 10_000,
    "one read in 10 s of the fake clock",
  );
});
