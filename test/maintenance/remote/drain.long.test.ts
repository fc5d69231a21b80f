import assert from "node:assert/strict";
import { dirname } from "node:path";
import { test } from "node:test";
import { waitForAbort } from "../../../node/base/flow/abort.ts";
import { readRemoteTotals } from "../../../node/catalog/remotes/read-remotes.ts";
import { emptying, offsite, partBytes, type RemoteCluster, signal, startWithRemote } from "./support/remote-cluster.ts";

/** Does the work of the leader's rule scan, which an in-process cluster does not run. */
async function followRules({ cluster, replication }: RemoteCluster, ...names: string[]): Promise<void> {
  const records = await Promise.all(names.map((name) => cluster.record(0, name)));
  await replication.propose({ type: "assign-remote", blobIds: records.map(({ blob }) => blob.blobId) });
}

test("Drain: cold files return to the nodes, and the remote is left empty, also across a leader change", async (t) => {
  const far = await startWithRemote(t, { settings: { backupEveryMs: 60_000 } });
  await far.put("far/small", 100);
  await far.put("far/cold", 3 * partBytes);
  await far.untilUploaded();
  await far.cluster.setReplicas("far/cold", 1);
  await far.cluster.untilReplicated("far/cold", 0);
  await far.cluster.until(() => far.record()?.backups[0]?.sizeBytes !== undefined, "a backup is made");
  far.store.beforeCall = ({ method, key }) => {
    if (method !== "delete" || !key.startsWith("data/")) return;
    far.store.beforeCall = undefined;
    far.lead(1);
  };
  await far.service.remotes.remove("offsite", emptying);
  await followRules(far, "far/small", "far/cold");
  await far.cluster.until(() => far.record() === undefined, "the remote is forgotten");
  assert.deepEqual([...far.store.objects.keys()], []);
  await far.cluster.untilReplicated("far/small", 2);
  await far.assertReadable();
});

test("Drain: an upload in flight is given up, and its parts are removed", async (t) => {
  const far = await startWithRemote(t);
  await far.put("far/large", 8 * partBytes);
  const { promise: drained, resolve } = Promise.withResolvers<void>();
  far.store.beforeCall = ({ method }, signal) =>
    method === "putPart" ? Promise.race([drained, waitForAbort(signal)]) : undefined;
  await far.cluster.until(() => far.count("putPart") === 4, "parts are in flight");
  await far.service.remotes.remove("offsite", emptying);
  await followRules(far, "far/large");
  await far.pass(5000);
  resolve();
  await far.cluster.until(() => far.record() === undefined, "the remote is forgotten");
  assert.deepEqual([far.store.objects.size, far.store.uploads.size], [0, 0]);
});

test("Drain: the remote's replica stays until a node has a copy that is really intact", async (t) => {
  const far = await startWithRemote(t, { nodes: 1 });
  const { blob } = await far.put("far/file", 100);
  await far.untilUploaded();
  await far.cluster.node(0).blobs.remove([blob.blobId]);
  await far.service.remotes.remove("offsite", emptying);
  await followRules(far, "far/file");
  await far.cluster.until(() => far.record() === undefined, "the remote is forgotten");
  await far.assertReadable();
});

test("Drain: after a cancellation the remote is used again", async (t) => {
  const far = await startWithRemote(t);
  await far.put("far/file", 100);
  await far.untilUploaded();
  far.store.beforeCall = async ({ method, key }) => {
    if (method !== "delete" || key !== "owner") return;
    far.store.beforeCall = undefined;
    await far.service.remotes.cancel("offsite");
    await followRules(far, "far/file");
  };
  await far.service.remotes.remove("offsite", emptying);
  await followRules(far, "far/file");
  await far.cluster.until(() => far.totals().presentFiles === 1, "the file is uploaded again");
  assert.ok(far.store.objects.has("owner"));
  await far.assertOnRemote();
});

test("Release: a cold file moves to the remote that its rule names next", async (t) => {
  const far = await startWithRemote(t);
  await far.put("far/file", 100);
  await far.untilUploaded();
  await far.cluster.setReplicas("far/file", 1);
  await far.cluster.untilReplicated("far/file", 0);
  const { record } = await far.service.remotes.add({
    ...offsite,
    name: "other",
    bucket: "other",
    settings: { backupEveryMs: 0 },
  });
  await far.service.rules.set(far.cluster.grant, "far/", { remote: record.id });
  far.lead(0);
  await followRules(far, "far/file");
  await far.cluster.until(() => readRemoteTotals(far.replication.catalog, record.id).onlyFiles === 1, "it has moved");
  await far.cluster.until(() => far.dataKeys().length === 0, "the first remote is empty");
  await far.assertReadable();
});

test("Drain: the objects stay until the other remotes have the files, and a backup that says so", async (t) => {
  const far = await startWithRemote(t);
  const { remotes, rules } = far.service;
  await far.put("far/file", 100);
  await far.untilUploaded();
  const { record } = await remotes.add({ ...offsite, name: "other", bucket: "other", settings: { backupEveryMs: 0 } });
  await remotes.backUp("other", signal);
  await rules.set(far.cluster.grant, "far/", { remote: record.id });
  far.lead(0);
  const events: string[] = [];
  far.cluster.remote.beforeCall = ({ method, key }) => {
    if (method === "put" && /^(data|backups)/.test(key)) events.push(dirname(key));
  };
  far.store.beforeCall = ({ method, key }) => {
    if (method === "delete" && key.startsWith("data/")) events.push("delete");
  };
  await remotes.remove("offsite", emptying);
  await followRules(far, "far/file");
  await far.cluster.until(() => far.record() === undefined, "the remote is forgotten");
  // The file, the two copies of the rows, and the backup.
  assert.deepEqual(events, ["data", "data", "data", "backups", "delete"]);
});

for (const state of ["full", "being removed"])
  test(`Drain: no object goes while another remote that is ${state} has a backup from before`, async (t) => {
    const far = await startWithRemote(t);
    const { remotes } = far.service;
    await far.put("far/file", 100);
    await far.untilUploaded();
    const { record } = await remotes.add({
      ...offsite,
      name: "other",
      bucket: "other",
      settings: { backupEveryMs: 0 },
    });
    await remotes.backUp("other", signal);
    far.cluster.remote.faults.set("full", 1);
    if (state !== "full") await far.replication.propose({ type: "set-remote", remoteId: record.id, state: "draining" });
    await remotes.remove("offsite", emptying);
    await followRules(far, "far/file");
    await far.pass(20_000);
    assert.equal(far.dataKeys().length, 1);
    far.cluster.remote.faults.clear();
    await remotes.cancel("other");
    await far.cluster.until(() => far.record() === undefined, "the remote is forgotten");
  });
