/**
 * The replicas of an unreachable node that is being removed are forgotten only after other holders have verified
 * theirs.
 */
import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import type { NodeId } from "../../../node/base/ids.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { readReplica } from "../../../node/catalog/tables/read-rows.ts";
import { headerBytes } from "../../support/encoded-replica.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { flipReplicaByte, locateBlob } from "../../support/replicas-on-disk.ts";

let cluster: InProcessCluster;
beforeEach(async (t) => {
  cluster = await InProcessCluster.start({ nodes: 3, reconciling: true }, t);
});

/**
 * Creates a file whose surplus replica is on an unreachable node that is being removed. The first node is the leader.
 */
async function leftBehind(bytes: Uint8Array, isCorrupt: boolean) {
  for (const at of [1, 2]) cluster.node(at).replication.setLeader(cluster.ids[0]);
  const { record } = await cluster.deposit(0, "kept", bytes, { replicas: 2 });
  const [stays, leaves] = record.holders.map(({ node }) => node);
  assert.ok(stays !== undefined && leaves !== undefined && leaves !== cluster.ids[0]);
  const [staysAt, leavesAt] = [cluster.ids.indexOf(stays), cluster.ids.indexOf(leaves)];
  if (isCorrupt)
    flipReplicaByte(
      await locateBlob(cluster.node(staysAt).dataDir, record.blob.blobId),
      headerBytes + bytes.length / 2,
    );
  cluster.takeDown(leavesAt);
  const { replication } = cluster.node(0);
  await cluster.setReplicas("kept", 1);
  assert.equal(rowOf(leaves, record)?.state, "pendingDeletion");
  await replication.propose({ type: "remove-member", node: leaves, acceptLoss: false });
  return { record, stays, leaves, leavesAt };
}

function rowOf(node: NodeId, { blob }: FileRecord) {
  return readReplica(cluster.node(0).replication.catalog, node, blob.blobId);
}

for (const sizeBytes of [1000, 400_000]) {
  test(`Removal: an unreachable node's replica of ${sizeBytes} B is forgotten once the remaining holder has verified its own`, async () => {
    const { record, leaves } = await leftBehind(someBytes(sizeBytes), false);
    await cluster.until(() => rowOf(leaves, record) === undefined, "the row is forgotten");
  });

  test(`Removal: an unreachable node is not forgotten while it may have the last intact copy of ${sizeBytes} B`, async () => {
    const bytes = someBytes(sizeBytes);
    const { record, stays, leaves, leavesAt } = await leftBehind(bytes, true);
    await cluster.until(async () => {
      const { holders } = await cluster.record(0, "kept");
      return holders.every(({ state }) => state === "missing");
    }, "the remaining holder finds its copy damaged");
    assert.equal(rowOf(leaves, record)?.state, "pendingDeletion");
    cluster.bringUp(leavesAt);
    await cluster.until(() => rowOf(stays, record)?.state === "present", "the copy is repaired from the leaving node");
    assert.ok((await cluster.retrieve(0, "kept")).equals(bytes));
  });
}

test("Removal: forgetting many replicas of an unreachable node takes at most one command per remaining node", async () => {
  const names = Array.from({ length: 100 }, (_, file) => `f${file}`);
  for (const name of names) await cluster.deposit(0, name, someBytes(100), { replicas: 3 });
  const [leads, , leaves] = cluster.ids as [NodeId, NodeId, NodeId];
  for (const at of [1, 2]) cluster.node(at).replication.setLeader(leads);
  cluster.takeDown(2);
  for (const name of names) await cluster.setReplicas(name, 2);
  const { replication } = cluster.node(0);
  const toForget = () => replication.totals().nodes.get(leaves)?.pendingDeletion ?? 0;
  assert.ok(toForget() > 16);
  await replication.propose({ type: "remove-member", node: leaves, acceptLoss: false });
  await cluster.until(() => toForget() === 0, "all replicas are forgotten");
  const commands = replication.proposed.filter(({ type }) => type === "forget-replicas");
  assert.ok(commands.length <= 2, `${commands.length} commands`);
});
