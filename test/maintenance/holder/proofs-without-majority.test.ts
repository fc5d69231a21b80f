import assert from "node:assert/strict";
import { test } from "node:test";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";

test("Proofs: a node without a quorum requests no proofs, and keeps its surplus replica", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3, reconciling: true });
  const { record } = await cluster.deposit(0, "kept", someBytes(1000), { replicas: 3 });
  const [, , last] = record.holders;
  const given = cluster.nodes.find(({ id }) => id === last?.node);
  assert.ok(given !== undefined);
  await cluster.setReplicas("kept", 2);
  given.replication.isPartitioned = true;
  let turns = 0;
  await cluster.until(() => ++turns > 300, "half a minute, long enough to delete the replica");
  assert.deepEqual(
    cluster.calls.filter(({ type }) => type === "prove"),
    [],
  );
  assert.equal((await given.blobs.list(undefined, 10)).length, 1);
  given.replication.isPartitioned = false;
  given.replication.catchUp();
  await cluster.untilReplicated("kept", 2);
});
