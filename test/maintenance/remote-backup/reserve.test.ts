import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { uploadLimits } from "../../../node/remote/types.ts";
import { MemoryRemote } from "../../remote/support/memory-remote.ts";
import { someBytes } from "../../support/in-process-cluster.ts";
import { signal, startWithRemote } from "../remote/support/remote-cluster.ts";

test("Backup reserve: a remote that uploads have filled gets backups, and deletions free its space", async (t) => {
  const far = await startWithRemote(t, { settings: { backupEveryMs: 5000, keepBackups: 100 } });
  const { store } = far;
  await far.put("far/first", 50_000);
  await far.untilUploaded();
  await far.service.remotes.backUp("offsite", signal);
  const usedBytes = () => store.objects.values().reduce((sum, { length }) => sum + length, 0);
  const [quotaBytes, put] = [usedBytes(), store.put.bind(store)];
  t.mock.method(store, "put", async (...args: Parameters<typeof put>) => {
    if (usedBytes() + args[1].length > quotaBytes) throw new DepositoError("remote-full", "the quota is reached");
    return await put(...args);
  });
  await far.put("far/second", 1000);
  await far.remove("far/first");
  await far.service.remotes.set("offsite", { settings: { keepBackups: 1 } }, { consent: "all" });
  await far.untilUploaded();
  await far.assertOnRemote();
  assert.ok(
    store.objects.keys().some((key) => key.startsWith("reserve/")),
    "the reserve is back",
  );
});

test("Backup reserve: without one, a full remote gives up its older backups, but never the newest", async (t) => {
  const far = await startWithRemote(t);
  const backUp = () => far.service.remotes.backUp("offsite", signal);
  for (let count = 0; count < 3; count++) await backUp();
  const newest = far.record()?.backups.at(-1)?.id;
  far.store.faults.set("nearly-full", 1);
  await assert.rejects(backUp(), /InsufficientStorage/);
  assert.deepEqual(
    [...far.store.objects.keys()].filter((key) => key.startsWith("backups/")),
    [`backups/${newest}`],
  );
});

test("Backup reserve: it has room for both copies of a new base, also of files with long names", async (t) => {
  const far = await startWithRemote(t, { nodes: 1, defaultReplicas: 1, settings: { backupEveryMs: 1e9 } });
  const bytesUnder = (prefix: string) =>
    far.store.objects.entries().reduce((sum, [key, { length }]) => sum + (key.startsWith(prefix) ? length : 0), 0);
  const longName = () => Array.from({ length: 4 }, () => someBytes(150).toString("base64url")).join("/");
  for (let count = 0; count < 30; count++) await far.put(`near/${longName()}`, 1);
  await far.service.remotes.backUp("offsite", signal);
  const runBytes = bytesUnder("data/");
  await far.put("far/file", 1);
  await far.untilUploaded();
  assert.ok(bytesUnder("reserve/") > runBytes, `${bytesUnder("reserve/")} bytes for ${runBytes}`);
});

test("Backup reserve: after making room, a backup gives no object other bytes, since the first may arrive late", async (t) => {
  const far = await startWithRemote(t, { nodes: 1, defaultReplicas: 1, settings: { backupEveryMs: 1e9 } });
  await far.service.remotes.backUp("offsite", signal);
  const put = far.store.put.bind(far.store);
  const sent: { key: string; bytes: Buffer }[] = [];
  t.mock.method(far.store, "put", async (...args: Parameters<typeof put>) => {
    const [key, bytes] = args;
    if (!key.startsWith("data/")) return await put(...args);
    // The run's first copy fits, and its second does not.
    if (sent.push({ key, bytes: Buffer.from(bytes) }) !== 2) return await put(...args);
    await far.put("near/meanwhile", 1);
    throw new DepositoError("remote-full", "no room");
  });
  await far.service.remotes.backUp("offsite", signal);
  assert.ok(sent.length > 2);
  for (const { key, bytes } of sent) assert.ok(far.store.objects.get(key)?.equals(bytes), key);
});

test("Backup reserve: a run begins again if the remote drops the upload whose completion it refuses, as Garage does", async (t) => {
  t.mock.property(uploadLimits as { minPartBytes: number }, "minPartBytes", 256);
  const store = new MemoryRemote();
  const far = await startWithRemote(t, { store, nodes: 1, defaultReplicas: 1, settings: { backupEveryMs: 1e9 } });
  await far.service.remotes.backUp("offsite", signal);
  const complete = t.mock.method(store, "completeUpload");
  complete.mock.mockImplementationOnce(async (_key, uploadId) => {
    store.uploads.delete(uploadId);
    throw new DepositoError("remote-full", "the quota is reached");
  });
  await far.service.remotes.backUp("offsite", signal);
  const [refused] = complete.mock.calls;
  assert.match(refused?.arguments[0] ?? "", /^data\//);
  assert.ok(store.objects.has(refused?.arguments[0] ?? ""));
  assert.equal(store.uploads.size, 0);
});
