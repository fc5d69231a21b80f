/** What a mirror counts as copied must restore, whatever has happened to it or to the backup meanwhile. */

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { type TestContext, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { isRun } from "../../../node/catalog/remotes/backups.ts";
import { readObject } from "../../../node/catalog/remotes/read-remotes.ts";
import { idInKey } from "../../../node/maintenance/remote/unknown.ts";
import { parseRecoveryKey } from "../../../node/remote/format/recovery-key.ts";
import { dataPrefix } from "../../../node/remote/layout.ts";
import { readOwner } from "../../../node/remote/owner.ts";
import { signal } from "../remote/support/remote-cluster.ts";
import { largeBytes, startWithBackup } from "./support.ts";

async function start(t: TestContext) {
  const far = await startWithBackup(t);
  await far.save({ first: 100 });
  await far.addMirror("cloud");
  await far.untilMirrored("cloud");
  return far;
}

test("Mirror: one that was rolled back gets its objects again before the next point", async (t) => {
  const { store, save, untilMirrored, assertRestores } = await start(t);
  const { objects } = store("cloud");
  const snapshot = new Map(objects);
  await save({ second: 10 });
  await untilMirrored("cloud");

  objects.clear();
  for (const [key, bytes] of snapshot) objects.set(key, bytes);

  const last = await save({ third: 10 });
  await untilMirrored("cloud");
  await assertRestores("cloud", [last]);
});

test("Mirror: one that was emptied is filled again, although a prune has seen that first", async (t) => {
  const { store, save, settle, remotes, untilMirrored, assertRestores } = await start(t);
  store("cloud").objects.clear();

  await settle(remotes.prune("cloud", { isDryRun: true, after: undefined, signal }));

  const last = await save({ second: 10 });
  await untilMirrored("cloud");
  await assertRestores("cloud", [last]);
});

test("Mirror: after a cancelled removal, it gets back what was deleted", async (t) => {
  const { store, settle, remotes, cluster, dataKeys, untilMirrored, assertRestores } = await start(t);
  const cloud = store("cloud");
  cloud.beforeCall = () => void (dataKeys("cloud").length === 0 && cloud.faults.set("down", 1));
  await settle(remotes.mirrors.remove("cloud", { deletesObjects: true }));
  await cluster.until(() => cloud.faults.size > 0, "the objects are deleted");

  await settle(remotes.mirrors.cancel("cloud"));

  cloud.beforeCall = undefined;
  cloud.faults.clear();
  await untilMirrored("cloud");
  await assertRestores("cloud");
});

test("Mirror: a dead object waits for the backup that is being written, which alone can name its blobs", async (t) => {
  const { replication, backup, settle, write, remotes, cluster, dataKeys, addMirror, save } = await startWithBackup(t);
  await save({ first: 100 });
  const before = dataKeys("usb");
  const begin = { id: randomUUID(), at: backup().backups[0]?.at ?? 0 };
  await settle(replication.propose({ type: "note-backup", remoteId: backup().id, begin }));
  await write({ large: largeBytes });
  await cluster.until(async () => (await remotes.list())[0]?.pending.files === 0, "the file is uploaded");
  await write({ large: undefined });

  await addMirror("cloud");

  await cluster.until(() => backup().mirrors?.[0]?.backups.length === 1, "the point is copied");
  assert.deepEqual(dataKeys("cloud"), before);
});

test("Mirror: an object that the backup returns only at the check arrives before its point", async (t) => {
  const { store, save, cluster, addMirror, untilMirrored, assertRestores } = await startWithBackup(t);
  await save({ first: 100 });
  const pack = `data/${(await cluster.record(0, "first")).remote?.location?.objectId}`;
  const usb = store("usb");
  const bytes = usb.objects.get(pack) ?? assert.fail();
  let reads = 0;
  // A copy reads a damaged pack three times, and then the check reads it twice.
  usb.beforeCall = ({ method, key }) => {
    if (method !== "get" || key !== pack) return;
    usb.objects.set(pack, reads < 10 && reads % 5 < 3 ? Buffer.alloc(bytes.length) : bytes);
    reads += 1;
  };

  await addMirror("cloud");

  await untilMirrored("cloud");
  await assertRestores("cloud");
});

test("Mirror: a file that the backup had lost before a point does not keep its pack away", async (t) => {
  const far = await startWithBackup(t);
  const { store, cluster, remotes, replication, backup } = far;
  await far.write({ lost: 1000, stays: 2000 });
  await cluster.until(async () => (await remotes.list())[0]?.pending.files === 0, "the files are uploaded");
  const { objectId, offset } = (await cluster.record(0, "lost")).remote?.location ?? assert.fail();
  // As if no node had the file either.
  store("usb").beforeCall = ({ method, key }) => {
    const id = idInKey(dataPrefix, key);
    const object = id && readObject(replication.catalog, backup().id, id);
    if (method === "put" && object && !isRun(object)) throw new DepositoError("remote-refused", "AccessDenied");
  };
  far.damage("usb", `data/${objectId}`, offset + 500);
  await far.verify("usb");
  await far.settle(remotes.backUp("usb", signal));

  await far.addMirror("cloud");

  await far.untilMirrored("cloud");
  assert.deepEqual(store("cloud").objects.get(`data/${objectId}`), store("usb").objects.get(`data/${objectId}`));
});

test("Mirror: a cover that stays behind in the backup is not fetched again and again, and pauses nothing", async (t) => {
  const { replication, backup, settle, write, store, cluster, addMirror, remotes, mirror } = await startWithBackup(t);
  store("usb").beforeCall = ({ method }) => {
    if (method === "putPart") throw new DepositoError("remote-unreachable", "the line has broken");
  };
  await write({ large: largeBytes });
  const { id, sizeBytes, fingerprint, summary } = await settle(remotes.backUp("usb", signal));
  assert.equal(summary?.isPoint, false);
  // As if the first cover of this point had arrived after the second.
  const finished = { finish: { id, sizeBytes, fingerprint }, summary: { ...summary, isPoint: true } };
  await settle(replication.propose({ type: "note-backup", remoteId: backup().id, ...finished }));
  let copies = 0;
  store("cloud").beforeCall = ({ method, key }) => {
    if (method === "put" && key.endsWith(id) && ++copies > 20) store("cloud").faults.set("down", 1);
  };

  await addMirror("cloud");

  await cluster.pass(5000);
  assert.ok(copies > 0 && copies < 5, `${copies} copies`);
  assert.deepEqual(backup().mirrors?.[0]?.backups, []);
  const states = new Set<string | undefined>();
  await settle(remotes.mirrors.promote("cloud"));
  store("cloud").beforeCall = () => void states.add(mirror("cloud")?.state);
  await cluster.pass(10_000);
  assert.deepEqual([...states], ["promoting"]);
});

test("Mirror: a new recovery key opens it, or the rotation says to keep the old one", async (t) => {
  const { store, settle, remotes } = await start(t);
  const rotate = async () => (await settle(remotes.set("usb", { rotateKey: true }))).rotation ?? assert.fail();

  const { recoveryKey, needsOldKey } = await rotate();
  assert.equal(needsOldKey, undefined);
  assert.ok(await readOwner(store("cloud"), parseRecoveryKey(recoveryKey), signal));

  store("cloud").faults.set("down", 1);
  assert.equal((await rotate()).needsOldKey, true);
});

test("Promotion: the mirror first gets the objects that it has lost", async (t) => {
  const { store, settle, remotes, cluster, backup, dataKeys, assertRestores } = await start(t);
  for (const key of dataKeys("cloud")) store("cloud").objects.delete(key);
  store("usb").beforeCall = () => void (backup().name === "cloud" && store("usb").faults.set("down", 1));
  const ids = backup().backups.map(({ id }) => id);

  await settle(remotes.mirrors.promote("cloud"));

  await cluster.until(() => backup().name === "cloud", "the mirror is the backup");
  await assertRestores("cloud", ids);
});

test("Promotion: a check of the owner that began before it leaves the former backup a mirror", async (t) => {
  const { store, settle, remotes, cluster, backup, save, untilMirrored, mirror } = await start(t);
  const held = Promise.withResolvers<void>();
  store("usb").beforeCall = () => {
    store("usb").beforeCall = undefined;
    return held.promise;
  };
  const stale = remotes.backUp("usb", signal).catch(() => undefined);
  await settle(remotes.mirrors.promote("cloud"));
  await cluster.until(() => backup().name === "cloud" && mirror("usb")?.unclaimedAt === undefined, "they have swapped");

  held.resolve();
  await settle(stale);

  assert.equal(backup().isForeign, undefined);
  await save({ second: 10 });
  await untilMirrored("usb");
});

test("Promotion: the backup does not pause for all that was written during a long first round", async (t) => {
  const { store, settle, remotes, cluster, backup, mirror, save } = await start(t);
  await cluster.pass(1000);
  const slow = Promise.withResolvers<void>();
  const sentIn = new Set<string | undefined>();
  store("cloud").beforeCall = async ({ method, key }) => {
    if (method === "put" && key.startsWith("data/")) sentIn.add(mirror("cloud")?.state);
    // The last request of a round.
    if (method === "listUploads") await slow.promise;
  };
  await settle(remotes.mirrors.promote("cloud"));
  await cluster.pass(3000);
  await save({ second: 10 });

  slow.resolve();

  await cluster.until(() => backup().name === "cloud", "the mirror is the backup");
  assert.equal(sentIn.has("switching"), false);
});
