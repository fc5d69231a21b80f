/** What a mirror's row says about damage is true, and damage costs the mirror nothing that it has intact. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { isRun } from "../../../node/catalog/remotes/backups.ts";
import { readObject } from "../../../node/catalog/remotes/read-remotes.ts";
import { idInKey } from "../../../node/maintenance/remote/unknown.ts";
import { dataPrefix } from "../../../node/remote/layout.ts";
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
