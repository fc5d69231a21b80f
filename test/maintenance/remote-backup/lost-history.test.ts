/** Which of the leader's findings leave the warning about lost history. `test/catalog/remotes/` has its rules. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { startWithBackup } from "../mirror/support.ts";

async function start(t: TestContext) {
  const far = await startWithBackup(t);
  const { service } = far.cluster.node(0);
  const isWarned = async () => {
    await service.refreshFacts();
    return (await service.clusterStatus()).problems.some(({ code }) => code === "remote-history-lost");
  };
  return { ...far, isWarned };
}

test("Lost history: an emptied backup warns after it has been refilled, until that is acknowledged", async (t) => {
  const { cluster, remotes, store, backup, save, settle, verify, isWarned } = await start(t);
  await save({ one: 1000 });
  await save({ one: 2000 });
  assert.equal(await isWarned(), false);

  const { doubtedAt } = backup();
  store("usb").objects.clear();

  await cluster.until(() => backup().doubtedAt !== doubtedAt && !backup().uncheckedSince, "an inventory has ended");
  await save({ two: 1000 });
  await verify("usb");
  assert.equal(await isWarned(), true);
  await settle(remotes.set("usb", { acknowledgesLoss: true }));
  await verify("usb");
  await save({ three: 1000 });
  assert.equal(await isWarned(), false);
});

test("Lost history: a recent point that is gone warns, although it leaves the list at once", async (t) => {
  const { remotes, store, backup, save, settle, verify, isWarned } = await start(t);
  await settle(remotes.set("usb", { settings: { keepBackups: 3 } }));
  await save({ one: 1000 });
  const second = await save({ one: 2000 });
  await save({ one: 3000 });

  store("usb").objects.delete(`backups/${second}`);
  await verify("usb");

  assert.ok(backup().backups.every(({ id }) => id !== second));
  assert.equal(await isWarned(), true);
});

test("Lost history: what a mirror repairs is no loss", async (t) => {
  const { store, save, addMirror, untilMirrored, dataKeys, verify, isWarned } = await start(t);
  const first = await save({ one: 1000 });
  await save({ one: 2000 });
  await addMirror("cloud");
  await untilMirrored("cloud");

  for (const key of [`backups/${first}`, ...dataKeys("usb")]) store("usb").objects.delete(key);
  await verify("usb");

  assert.equal(await isWarned(), false);
});

test("Lost history: a point that is gone fails the check until that is acknowledged", async (t) => {
  const { remotes, store, save, settle, verify } = await start(t);
  const first = await save({ one: 1000 });
  await save({ two: 2000 });
  store("usb").objects.delete(`backups/${first}`);
  await verify("usb");
  assert.deepEqual((await verify("usb")).damagedBackupIds, [first]);

  await settle(remotes.set("usb", { acknowledgesLoss: true }));

  assert.deepEqual((await verify("usb")).damagedBackupIds, []);
});
