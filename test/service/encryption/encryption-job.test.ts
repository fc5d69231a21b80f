import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { fileTag } from "../../../node/catalog/model/preconditions.ts";
import { readEncryptionRun } from "../../../node/catalog/tables/encryption-run.ts";
import { shownAttributes, shownSha256 } from "../../../node/encryption/digests.ts";
import { startWithRemote } from "../../maintenance/remote/support/remote-cluster.ts";
import { collect, InProcessCluster, minFreeBytes, someBytes } from "../../support/in-process-cluster.ts";
import { sha256Of } from "../../support/sha256.ts";
import { testKeys } from "../../support/test-keys.ts";

async function start(t: TestContext) {
  const cluster = await InProcessCluster.start({ nodes: 3, reconciling: true }, t);
  const { id, service, replication } = cluster.node(0);
  for (const node of cluster.nodes) node.replication.setLeader(id);
  const run = () => readEncryptionRun(replication.catalog);
  return {
    cluster,
    service,
    run,
    setRules: (change: object) =>
      replication.propose({ type: "set-rules", clientId: cluster.client, folder: "in/", ...change }),
    async count() {
      const { files, versions, bytes } = await cluster.advanceUntilSettled(service.plainFiles(undefined));
      return { files, versions, bytes };
    },
    async encryptAll() {
      await service.requestEncryption(true);
      await cluster.until(() => run()?.isRunning === false, "the job ends");
    },
  };
}

test("Encrypting existing files: each version keeps its id, times, digests and lock, and no plain blob stays", async (t) => {
  const { cluster, service, setRules, count, encryptAll } = await start(t);
  await setRules({ s3Versions: "enabled" });
  const attributes = {
    s3Tag: "0123456789abcdef0123456789abcdef-2",
    checksum: { algorithm: "crc32", value: "AAECAw==-2", of: "parts" },
    partChecksums: "BAUGBwgJCgs=",
    isHeld: true,
  } as const;
  const versions = [];
  for (const bytes of [someBytes(0), someBytes(100), someBytes(1_500_000)])
    versions.push({ bytes, record: (await cluster.deposit(0, "in/a", bytes, { attributes, replicas: 3 })).record });
  const { record: outside } = await cluster.deposit(0, "outside", someBytes(5), { replicas: 3 });
  await setRules({ encryption: "kms" });
  await cluster.pass(20_000, 5000);
  assert.deepEqual(await count(), { files: 1, versions: 2, bytes: 1_500_100 }, "nothing happens without a request");

  await encryptAll();

  assert.deepEqual(await count(), { files: 0, versions: 0, bytes: 0 });
  const blobIds = [outside.blob.blobId];
  for (const { bytes, record: before } of versions) {
    const entry = await service.versions.s3.find(cluster.grant, before.name, {
      type: "version",
      blobId: before.blob.blobId,
    });
    assert.ok(entry?.type === "version");
    const { record } = entry;
    assert.deepEqual(
      [
        record.version,
        record.updatedAt,
        record.replicas,
        shownSha256(testKeys, record.blob),
        shownAttributes(testKeys, record),
      ],
      [before.version, before.updatedAt, 3, sha256Of(bytes), attributes],
    );
    assert.equal(record.blob.seal?.kind, "kms");
    const read = service.versions.s3.retrieval(record).read({ start: 0, end: bytes.length }, t.signal);
    assert.ok((await collect(read)).equals(bytes));
    blobIds.push(record.blob.blobId);
  }
  await cluster.until(async () => (await cluster.blobCount()) === 12, "the plain replicas are deleted");
  assert.deepEqual(
    (await cluster.blobsOn(2)).map(({ blobId }) => blobId),
    blobIds.toSorted(),
  );
  const ifMatch = { type: "tags", tags: [fileTag(sha256Of(versions[2]?.bytes ?? Buffer.of()))] } as const;
  await cluster.deposit(1, "in/a", someBytes(1), { preconditions: { ifMatch, ifNoneMatch: undefined } });
});

test("Encrypting existing files: a download that began before goes on from the encrypted blob", async (t) => {
  const { cluster, service, setRules, encryptAll } = await start(t);
  const bytes = someBytes(300_000);
  await cluster.deposit(0, "in/a", bytes, { replicas: 3 });
  const retrieval = await service.retrieve(cluster.grant, parseFileName("in/a"));
  await setRules({ encryption: "s3" });
  await encryptAll();
  await cluster.until(async () => (await cluster.blobCount()) === 3, "the plain replicas are deleted");
  assert.ok((await collect(retrieval.read({ start: 70_000, end: 300_000 }, t.signal))).equals(bytes.subarray(70_000)));
});

test("Encrypting existing files: the job waits for a node that is down, and the next leader finishes it", async (t) => {
  const { cluster, service, run, setRules } = await start(t);
  await cluster.deposit(0, "in/a", someBytes(100), { replicas: 3 });
  await setRules({ encryption: "s3" });
  cluster.takeDown(2);
  await service.requestEncryption(true);
  await cluster.until(() => run()?.failed === 1, "a pass fails");
  assert.match(run()?.failures[0]?.reason ?? "", /3 nodes must store a copy/);
  assert.deepEqual([run()?.isRunning, (await cluster.record(0, "in/a")).blob.seal], [true, undefined]);

  cluster.bringUp(2);
  for (const { replication } of cluster.nodes) replication.setLeader(cluster.node(1).id);
  const hasJob = cluster.nodes.map(({ jobs }) => jobs.list().some(({ name }) => name === "encryption"));
  assert.deepEqual(hasJob, [false, true, false]);
  await cluster.until(() => run()?.isRunning === false, "the job ends");
  assert.deepEqual([run()?.failed, (await cluster.record(0, "in/a")).blob.seal?.kind], [0, "s3"]);
});

test("Encrypting existing files: a copy that cannot be read back is discarded, and the plain blob stays", async (t) => {
  const { cluster, service, run, setRules } = await start(t);
  const { record } = await cluster.deposit(0, "in/a", someBytes(300_000), { replicas: 3 });
  await setRules({ encryption: "s3" });
  cluster.readFailureOffsets.set(cluster.node(2).id, 100_000);
  await service.requestEncryption(true);
  await cluster.until(() => run()?.failed === 1, "a pass fails");
  assert.deepEqual([await cluster.record(0, "in/a"), await cluster.blobCount()], [record, 3]);
});

test("Encrypting existing files: a full disk and a lost file are reported, and end the job", async (t) => {
  const { cluster, run, setRules, count, encryptAll } = await start(t);
  await cluster.deposit(0, "in/large", someBytes(100), { replicas: 3 });
  await cluster.deposit(0, "in/lost", someBytes(100), { replicas: 1 });
  await cluster.deposit(0, "in/small", someBytes(100), { replicas: 2 });
  const { blob, holders } = await cluster.record(0, "in/lost");
  for (const { node } of holders) await cluster.holder(node).discard([blob.blobId]);
  await setRules({ encryption: "s3" });
  cluster.freeBytes.set(cluster.node(2).id, 0);
  await encryptAll();
  const reasons =
    run()?.failures.map(({ blobId, reason }) => `${blobId === blob.blobId ? "in/lost" : "in/large"}: ${reason}`) ?? [];
  assert.match(reasons.toSorted().join("\n"), /^in\/large: .*must have space.*\nin\/lost: .*damaged or gone.*$/);
  assert.equal((await count()).files, 2);
});

test("Encrypting existing files: a file that lives only on a remote ends up only there again", async (t) => {
  const far = await startWithRemote(t);
  const { cluster, service, replication } = far;
  await far.put("far/cold", 1000);
  await far.untilUploaded();
  await cluster.setReplicas("far/cold", 1);
  await cluster.untilReplicated("far/cold", 0);
  await service.setStoreSettings({ encryption: "s3" });
  await service.requestEncryption(true);
  await cluster.until(() => readEncryptionRun(replication.catalog)?.isRunning === false, "the job ends");
  await cluster.untilReplicated("far/cold", 0);
  const { blob, replicas, remote } = await cluster.record(0, "far/cold");
  assert.deepEqual([blob.seal?.kind, replicas, remote?.state], ["s3", 1, "present"]);
  await far.assertReadable();
});

test("Encrypting existing files: a replica on a remote stays while the remote cannot take another", async (t) => {
  const far = await startWithRemote(t, { nodes: 1 });
  const { cluster, service, replication, store } = far;
  const run = () => readEncryptionRun(replication.catalog);
  await far.put("far/a", 1000);
  await far.untilUploaded();
  const before = await cluster.record(0, "far/a");
  store.faults.set("down", 1);
  await far.put("far/b", 1000);
  await far.pass(10_000);
  await service.setStoreSettings({ encryption: "s3" });
  await service.requestEncryption(true);
  await cluster.until(() => run()?.failed === 1 || run()?.isRunning === false, "a pass ends");
  assert.deepEqual(await cluster.record(0, "far/a"), before);

  store.faults.clear();
  await cluster.until(() => run()?.isRunning === false, "the job ends");
  assert.equal((await cluster.record(0, "far/a")).blob.seal?.kind, "s3");
});

test("Encrypting existing files: the job waits above the eviction threshold, says so, and goes on when there is room", async (t) => {
  const { cluster, service, run, setRules, count } = await start(t);
  await cluster.deposit(0, "in/a", someBytes(100_000), { replicas: 3 });
  await setRules({ encryption: "s3" });
  cluster.freeBytes.set(cluster.node(2).id, minFreeBytes + 110_000);
  await service.requestEncryption(true);
  await cluster.until(() => run()?.failed === 1 || run()?.isRunning === false, "a pass ends");
  assert.deepEqual([run()?.isRunning, (await count()).files], [true, 1]);
  assert.deepEqual(cluster.node(0).jobs.spaceReport().waitingForSpace, ["encryption"]);

  cluster.freeBytes.clear();
  await cluster.until(() => run()?.isRunning === false, "the job ends");
  assert.equal((await count()).files, 0);
});

test("Encrypting existing files: a copy counts as temporary until the nodes have measured their disks again", async (t) => {
  const { cluster, setRules, encryptAll } = await start(t);
  await cluster.deposit(0, "in/a", someBytes(100_000), { replicas: 2 });
  await setRules({ encryption: "s3" });
  cluster.freeBytes.set(cluster.node(2).id, minFreeBytes + 110_000);
  await encryptAll();
  const { sizeBytes } = (await cluster.record(0, "in/a")).blob;
  const temporaryBytes = () => cluster.ids.map((id) => cluster.node(0).jobs.temporaryCopies.replicaBytes(id));
  assert.deepEqual(temporaryBytes(), [sizeBytes, sizeBytes, 0]);
  await cluster.pass(10_000, 5000);
  assert.deepEqual(temporaryBytes(), [0, 0, 0]);
});
