import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import { readReplica } from "../../../node/catalog/tables/read-rows.ts";
import { checkReplica } from "../../../node/maintenance/replica-check.ts";
import { crcOffset } from "../../../node/storage/blobs/blob-format.ts";
import { blockBytes, headerBytes } from "../../support/encoded-replica.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { deleteReplica, flipReplicaByte, locateBlob } from "../../support/replicas-on-disk.ts";
import { testKey } from "../../support/test-keys.ts";

const sizesBytes = [1000, 400_000];

let cluster: InProcessCluster;
beforeEach(async (t) => {
  cluster = await InProcessCluster.start({ nodes: 3, reconciling: true }, t);
});

for (const sizeBytes of sizesBytes) {
  const deposited = async (name: string, replicas: number) => {
    const bytes = someBytes(sizeBytes);
    const { record } = await cluster.deposit(0, name, bytes, { replicas });
    const at = cluster.ids.indexOf(record.holders[0]?.node ?? assert.fail("no holder"));
    const { blobId } = record.blob;
    return { bytes, at, blobId, place: await locateBlob(cluster.node(at).dataDir, blobId) };
  };

  test(`Reconcile: a damaged replica of ${sizeBytes} B that a reader finds is repaired`, async () => {
    const { bytes, at, blobId, place } = await deposited("rotten", 2);
    flipReplicaByte(place, headerBytes + sizeBytes / 2);
    assert.ok((await cluster.retrieve(at, "rotten")).equals(bytes));
    await cluster.until(() => cluster.node(at).replication.proposed.some(isLost), "the report");
    await cluster.untilReplicated("rotten", 2);
    const read = [];
    for await (const chunk of await cluster.node(at).holder.read(blobId, { start: 0, end: sizeBytes }))
      read.push(chunk);
    assert.ok(Buffer.concat(read).equals(bytes), "the local replica is intact again");
  });

  test(`Reconcile: a replica of ${sizeBytes} B that was deleted by hand is repaired`, async () => {
    const { bytes, at, place } = await deposited("removed", 2);
    await deleteReplica(place);
    assert.ok((await cluster.retrieve(at, "removed")).equals(bytes));
    await cluster.until(() => cluster.node(at).replication.proposed.some(isLost), "the report");
    await cluster.untilReplicated("removed", 2);
  });

  test(`Reconcile: a damaged last replica of ${sizeBytes} B is kept for its readable blocks, and a new deposit repairs the file`, async () => {
    const { bytes, at, place } = await deposited("last", 1);
    flipReplicaByte(place, headerBytes + sizeBytes / 2);
    await assert.rejects(cluster.retrieve(at, "last"), { code: "file-lost" });
    cluster.clock.advance(60_000);
    await cluster.settle();
    assert.equal((await cluster.blobsOn(at)).length, 1);
    // Read the blocks before the damaged one, if there are any.
    const end = Math.floor(sizeBytes / 2 / blockBytes) * blockBytes;
    assert.ok((await cluster.retrieve(at, "last", { start: 0, end })).equals(bytes.subarray(0, end)));
    await cluster.until(() => cluster.node(at).replication.proposed.some(isLost), "the report");
    assert.equal((await cluster.deposit(0, "last", bytes, { replicas: 1 })).outcome, "replaced");
    assert.ok((await cluster.retrieve(at, "last")).equals(bytes));
  });

  test(`Reconcile: a last replica of ${sizeBytes} B is recovered if only its header is corrupt`, async () => {
    const { bytes, at, place } = await deposited("headless", 1);
    flipReplicaByte(place, headerBytes / 2);
    await assert.rejects(cluster.retrieve(at, "headless"), { code: "file-lost" });
    await cluster.until(() => cluster.node(at).replication.proposed.some(isLost), "the report");
    await cluster.untilReplicated("headless", 1);
    assert.ok((await cluster.retrieve(at, "headless")).equals(bytes));
  });
}

async function depositEncrypted(sizeBytes: number, replicas: number) {
  const bytes = someBytes(sizeBytes);
  const { record } = await cluster.deposit(0, "sealed", bytes, { replicas, encryption: { kind: "s3", key: testKey } });
  const at = cluster.ids.indexOf(record.holders[0]?.node ?? assert.fail("no holder"));
  const { holder, dataDir } = cluster.node(at);
  const check = () => checkReplica(holder, record.blob, async () => true);
  return { bytes, at, check, blob: record.blob, place: await locateBlob(dataDir, record.blob.blobId) };
}

for (const sizeBytes of [1000, 3_000_000])
  test(`Reconcile: an encrypted replica of ${sizeBytes} B that fails authentication is bypassed and repaired`, async () => {
    const { bytes, at, check, place } = await depositEncrypted(sizeBytes, 2);
    flipReplicaByte(place, headerBytes + sizeBytes / 2);
    assert.ok((await cluster.retrieve(at, "sealed")).equals(bytes));
    await cluster.until(() => cluster.node(at).replication.proposed.some(isLost), "the report");
    await cluster.untilReplicated("sealed", 2);
    assert.equal(await check(), "sound");
  });

test("Reconcile: only a local read that decrypts skips the CRCs; the scrub's check and a peer's read do not", async () => {
  const { bytes, at, check, blob, place } = await depositEncrypted(400_000, 1);
  flipReplicaByte(place, crcOffset(blob.sizeBytes, 0));
  assert.ok((await cluster.retrieve(at, "sealed")).equals(bytes));
  assert.equal(await check(), "damaged");
  await assert.rejects(cluster.retrieve((at + 1) % 3, "sealed"), /damaged/);
});

// A slow reader may report a damaged replica after an intact one has already replaced it.
for (const how of ["gone", "damaged"] as const)
  test(`Reconcile: an intact replica that is reported as ${how} is left alone`, async () => {
    const { record } = await cluster.deposit(0, how, someBytes(1000), { replicas: 2 });
    const at = cluster.ids.indexOf(record.holders[0]?.node ?? assert.fail("no holder"));
    const { blobId } = record.blob;
    cluster.calls.length = 0;
    cluster.node(at).service.reportLost({ blobId, how });
    await cluster.until(
      () => cluster.calls.some(({ type, to }) => type === "read" && to === cluster.node(at).id),
      "the replica is checked",
    );
    await cluster.settle();
    assert.equal(readReplica(cluster.node(at).replication.catalog, cluster.node(at).id, blobId)?.state, "present");
    assert.ok(!cluster.node(at).replication.proposed.some(isLost));
  });

function isLost(command: { readonly type: string }): boolean {
  return command.type === "report-replicas" && JSON.stringify(command).includes('"lost"');
}
