import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import type { NodeId } from "../../../node/base/ids.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { headerBytes } from "../../support/encoded-replica.ts";
import { grantTo } from "../../support/grants.ts";
import { InProcessCluster, noPreconditions, someBytes } from "../../support/in-process-cluster.ts";
import { flipReplicaByte, locateBlob } from "../../support/replicas-on-disk.ts";

let cluster: InProcessCluster;
beforeEach(async (t) => {
  cluster = await InProcessCluster.start({ nodes: 2 }, t);
});

/** Stores a file on both nodes and takes one down, so that it learns of later commands only when it returns. */
async function keptByTwo(bytes: Uint8Array) {
  const { record } = await cluster.deposit(0, "kept", bytes, { replicas: 2 });
  const [other, last] = record.holders;
  assert.ok(other?.state === "present" && last?.state === "present");
  const lastAt = cluster.ids.indexOf(last.node);
  // Put the replica behind the collection fence, so that no command can refer to it under its staged number.
  const { replication } = cluster.node(lastAt);
  await replication.propose({
    type: "collection-fence",
    node: last.node,
    membershipEpoch: replication.epoch,
    upTo: last.writeSequence,
  });
  cluster.takeDown(lastAt);
  return { record, other: other.node, last: last.node, lastAt, otherAt: cluster.ids.indexOf(other.node) };
}

async function setReplicas(at: number, { clientId, name }: FileRecord, replicas: number): Promise<void> {
  const preconditions = noPreconditions;
  await cluster.node(at).service.edit({ grant: grantTo({ clientId }), name, metadata: { replicas }, preconditions });
}

async function untilPresent(at: number, node: NodeId): Promise<void> {
  await cluster.until(async () => {
    const { holders } = await cluster.record(at, "kept");
    return holders.some((holder) => holder.node === node && holder.state === "present");
  }, "the replica is present again");
}

for (const sizeBytes of [1000, 3_000_000]) {
  test(`Reconcile: a surplus replica of ${sizeBytes} B that is needed again is reused if no node is left to pull from`, async () => {
    const bytes = someBytes(sizeBytes);
    const { record, other, otherAt, last, lastAt } = await keptByTwo(bytes);
    const { clientId, name, blob } = record;
    await setReplicas(otherAt, record, 1);
    await setReplicas(otherAt, record, 2);
    const { replication } = cluster.node(otherAt);
    await replication.propose({ type: "remove-member", node: other, acceptLoss: true });
    const files = [{ clientId, name, blobId: blob.blobId, ranking: [last] }];
    await replication.propose({ type: "reassign-replicas", files });
    cluster.takeDown(otherAt);
    cluster.bringUp(lastAt);
    cluster.node(lastAt).service.start();
    await untilPresent(lastAt, last);
    assert.ok((await cluster.retrieve(lastAt, "kept")).equals(bytes));
  });

  test(`Reconcile: a surplus replica of ${sizeBytes} B is not deleted if the other replicas were lost in the meantime`, async () => {
    const bytes = someBytes(sizeBytes);
    const { record, other, otherAt, lastAt } = await keptByTwo(bytes);
    await setReplicas(otherAt, record, 1);
    const { blobId } = record.blob;
    const { replication, holder } = cluster.node(otherAt);
    await holder.discard([blobId]);
    const reports = [{ type: "lost", blobId }] as const;
    await replication.propose({
      type: "report-replicas",
      node: other,
      membershipEpoch: replication.epoch,
      position: 0,
      reports,
    });
    cluster.bringUp(lastAt);
    for (const { service } of cluster.nodes) service.start();
    await cluster.untilReplicated("kept", 1);
    assert.ok((await cluster.retrieve(otherAt, "kept")).equals(bytes));
  });

  test(`Reconcile: a temporarily unreadable replica of ${sizeBytes} B is kept on a full disk if the other replicas are lost`, async () => {
    const bytes = someBytes(sizeBytes);
    const { record, other, otherAt, last, lastAt } = await keptByTwo(bytes);
    const { blobId } = record.blob;
    const { replication } = cluster.node(otherAt);
    const { epoch } = replication;
    const reports = [{ type: "lost", blobId }] as const;
    await replication.propose({ type: "report-replicas", node: last, membershipEpoch: epoch, position: 0, reports });
    await replication.propose({ type: "remove-member", node: other, acceptLoss: true });
    cluster.takeDown(otherAt);
    cluster.bringUp(lastAt);
    cluster.freeBytes.set(last, 0);
    cluster.node(lastAt).service.start();
    const pulls = () => cluster.calls.filter(({ type, to }) => type === "pull" && to === last).length;
    await cluster.until(() => pulls() >= 3, "three pulls fail for lack of space");
    cluster.freeBytes.delete(last);
    await untilPresent(lastAt, last);
    assert.ok((await cluster.retrieve(lastAt, "kept")).equals(bytes));
  });

  test(`Reconcile: a temporarily unreadable replica of ${sizeBytes} B is kept on a full disk if the other replica is corrupt`, async () => {
    const bytes = someBytes(sizeBytes);
    const { record, otherAt, last, lastAt } = await keptByTwo(bytes);
    const { blobId } = record.blob;
    const { replication } = cluster.node(otherAt);
    const reports = [{ type: "lost", blobId }] as const;
    await replication.propose({
      type: "report-replicas",
      node: last,
      membershipEpoch: replication.epoch,
      position: 0,
      reports,
    });
    flipReplicaByte(await locateBlob(cluster.node(otherAt).dataDir, blobId), headerBytes + sizeBytes / 2);
    cluster.bringUp(lastAt);
    cluster.freeBytes.set(last, 0);
    for (const { service } of cluster.nodes) service.start();
    const pulls = () => cluster.calls.filter(({ type, to }) => type === "pull" && to === last).length;
    await cluster.until(() => pulls() >= 3, "three pulls fail for lack of space");
    cluster.freeBytes.delete(last);
    await cluster.untilReplicated("kept", 2);
    assert.ok((await cluster.retrieve(lastAt, "kept")).equals(bytes));
  });
}
