import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { waitForAbort } from "../../../node/base/flow/abort.ts";
import { readRemoteTotals } from "../../../node/catalog/remotes/read-remotes.ts";
import { offsite, partBytes, type RemoteCluster, startWithRemote } from "./support/remote-cluster.ts";

/** Lets two parts through, and holds the others until their leader stops. */
async function untilStuckInParts({ cluster, store }: RemoteCluster): Promise<void> {
  let parts = 0;
  store.beforeCall = ({ method }, signal) => (method === "putPart" && ++parts > 2 ? waitForAbort(signal) : undefined);
  await cluster.until(() => parts === 5, "all parts have started");
  store.beforeCall = undefined;
}

test("Upload: small files share one object, a large one goes in parts, and the remote sees no content", async (t) => {
  const far = await startWithRemote(t);
  for (const size of [0, 1, 1000, partBytes]) await far.put(`far/${size}`, size);
  await far.put("far/large", 3 * partBytes + 1);
  await far.cluster.deposit(0, "far/plain", Buffer.from("a plain sentence"));
  await far.cluster.deposit(0, "near", Buffer.from("stays on the nodes"));
  await far.untilUploaded();
  await far.assertOnRemote();
  assert.deepEqual([far.totals().presentFiles, far.dataKeys().length, far.count("putPart")], [6, 2, 4]);
  assert.doesNotMatch(Buffer.concat([...far.store.objects.values()]).toString("latin1"), /sentence|far\//);
});

test("Upload: noncurrent versions go to the remote too", async (t) => {
  const far = await startWithRemote(t, { newClientTrashMs: 86_400_000 });
  for (const size of [10, 20, 30]) await far.put("far/file", size);
  await far.untilUploaded();
  assert.deepEqual([far.totals().presentFiles, far.totals().presentBytes], [3, 60]);
});

for (const fault of ["down", "full", "lost-response", "wrong", "old", "truncated"] as const)
  test(`Upload: nothing counts while the remote's fault is "${fault}", and no garbage stays afterwards`, async (t) => {
    const far = await startWithRemote(t);
    far.store.faults.set(fault, 1);
    far.store.calls.length = 0;
    await far.put("far/small", 100);
    await far.put("far/large", 2 * partBytes);
    await far.cluster.until(() => far.store.calls.length >= 20, "the upload is retried");
    assert.equal(far.totals().presentFiles, 0);
    await far.assertReadable();
    far.store.faults.clear();
    await far.untilUploaded();
    await far.cluster.until(() => far.totals().objects === 2, "failed attempts are collected");
    await far.assertOnRemote();
    assert.equal(far.dataKeys().length, 2);
  });

test("Upload: a file that exceeds the remote's quota leaves no parts, and smaller files pass it", async (t) => {
  const far = await startWithRemote(t);
  let maxParts = 6;
  far.store.beforeCall = ({ method }) => {
    const parts = [...far.store.uploads.values()].reduce((sum, upload) => sum + upload.parts.size, 0);
    if (method.startsWith("put") && parts >= maxParts) throw new DepositoError("remote-full", "QuotaExceeded");
  };
  await far.put("far/huge", 12 * partBytes);
  await far.cluster.until(() => far.count("putPart") > 6 && far.store.uploads.size === 0, "the parts are removed");
  await far.put("far/small", 100);
  await far.put("far/large", 2 * partBytes);
  await far.cluster.until(() => far.totals().presentFiles === 2, "the smaller files are uploaded");
  maxParts = 100;
  await far.untilUploaded();
  await far.assertOnRemote();
});

test("Upload: a remote that hangs holds up neither deposits nor another remote", async (t) => {
  const far = await startWithRemote(t);
  const { record } = await far.service.remotes.add({ ...offsite, name: "other", bucket: "other" });
  await far.service.rules.set(far.cluster.grant, "other/", { remote: record.id });
  far.lead(0);
  far.store.beforeCall = (_, signal) => waitForAbort(signal);
  await far.put("far/file", 100);
  await far.pass(5000);
  await far.put("other/file", 100);
  await far.cluster.until(() => readRemoteTotals(far.replication.catalog, record.id).presentFiles === 1, "uploaded");
  assert.equal(far.totals().missingFiles, 1);
});

test("Upload: the next leader sends only the parts that are missing, also after a key rotation", async (t) => {
  const far = await startWithRemote(t);
  await far.put("far/large", 5 * partBytes);
  await untilStuckInParts(far);
  far.lead(undefined);
  await far.service.remotes.set("offsite", { rotateKey: true });
  far.store.calls.length = 0;
  far.lead(1);
  await far.put("far/small", 10);
  await far.untilUploaded();
  await far.assertOnRemote();
  assert.deepEqual([far.count("beginUpload"), far.count("putPart")], [0, 3]);
});

test("Upload: it starts again if the remote has dropped the unfinished upload", async (t) => {
  const far = await startWithRemote(t);
  await far.put("far/large", 5 * partBytes);
  await untilStuckInParts(far);
  far.store.uploads.clear();
  far.lead(1);
  await far.untilUploaded();
  await far.assertOnRemote();
});

test("Upload: the parts of a file that was deleted meanwhile are removed", async (t) => {
  const far = await startWithRemote(t);
  await far.put("far/large", 5 * partBytes);
  await untilStuckInParts(far);
  await far.remove("far/large");
  far.lead(1);
  await far.cluster.until(() => far.totals().objects === 0, "the upload is collected");
  assert.deepEqual([far.store.uploads.size, far.dataKeys()], [0, []]);
});

test("Upload: a file that is replaced while its pack is sent gets its new content uploaded", async (t) => {
  const far = await startWithRemote(t);
  await far.put("far/file", 100);
  const { promise: replaced, resolve } = Promise.withResolvers<void>();
  far.store.beforeCall = ({ method, key }) => (method === "put" && key.startsWith("data/") ? replaced : undefined);
  await far.cluster.until(() => far.count("put") === 1, "the pack is being sent");
  await far.put("far/file", 200);
  resolve();
  await far.cluster.until(
    () => far.totals().presentBytes === 200 && far.totals().objects === 1,
    "only the new is left",
  );
  await far.assertOnRemote();
});

test("Upload: a blob that no node can read is left out of its pack, and holds up no other", async (t) => {
  const far = await startWithRemote(t);
  await far.cluster.deposit(0, "far/rotten", Buffer.alloc(5000));
  const { blob } = await far.cluster.record(0, "far/rotten");
  for (const { blobs } of far.cluster.nodes) await blobs.remove([blob.blobId]);
  for (let number = 0; number < 8; number++) await far.put(`far/${number}`, 100);
  await far.cluster.until(() => far.totals().presentFiles === 8, "the others are uploaded");
  await far.assertOnRemote();
  assert.deepEqual([far.totals().missingFiles, far.totals().objectBytes], [1, 8 * 116]);
});

test("Upload: an idle leader checks the remote at least once a minute, and a follower never", async (t) => {
  const far = await startWithRemote(t);
  far.store.calls.length = 0;
  await far.pass(60_000);
  assert.ok(far.store.calls.some(({ method, key }) => method === "get" && key === "owner"));
  far.lead(undefined);
  far.store.calls.length = 0;
  await far.pass(60_000);
  assert.deepEqual(far.store.calls, []);
});
