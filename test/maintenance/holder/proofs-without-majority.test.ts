import assert from "node:assert/strict";
import { test } from "node:test";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";

test("Proofs: a node without a quorum requests no proofs, and keeps its surplus replica", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3, reconciling: true });
  const { record } = await cluster.deposit(0, "kept", someBytes(1000), { replicas: 3 });
  const [, , last] = record.holders;
  const surplusHolder = cluster.nodes.find(({ id }) => id === last?.node);
  assert.ok(surplusHolder !== undefined);
  await cluster.setReplicas("kept", 2);
  surplusHolder.replication.isPartitioned = true;
  let ticks = 0;
  await cluster.until(() => ++ticks > 300, "half a minute, long enough to delete the replica");
  assert.deepEqual(
    cluster.calls.filter(({ type }) => type === "prove"),
    [],
  );
  assert.equal((await surplusHolder.blobs.list(undefined, 10)).length, 1);
  surplusHolder.replication.isPartitioned = false;
  surplusHolder.replication.catchUp();
  await cluster.untilReplicated("kept", 2);
});
