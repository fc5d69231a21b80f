import assert from "node:assert/strict";
import { test } from "node:test";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";

test("Reconcile: a lost replica is reported at once despite a repair backlog, so that intact replicas are not dropped instead", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3, reconciling: true, repair: { maxMiBPerSecond: 1 } });
  const bytes = someBytes(1000);
  const { record } = await cluster.deposit(0, "small", bytes, { replicas: 2 });
  const large = await cluster.deposit(0, "large", someBytes(20_000_000), { replicas: 3 });
  const node = cluster.nodes.find(({ id }) => id === record.holders[0]?.node) ?? assert.fail("no holder");
  const lose = async (blobId: typeof record.blob.blobId) => {
    await node.holder.discard([blobId]);
    node.service.reportLost({ blobId, how: "gone" });
  };
  await lose(large.record.blob.blobId);
  await cluster.untilReplicated("large", 3);
  await lose(record.blob.blobId);
  // The repair throttle delays the next replica by twenty seconds.
  for (let tick = 0; tick < 10; tick++) {
    cluster.clock.advance(100);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
  await cluster.setReplicas("small", 1);
  await cluster.untilReplicated("small", 1);
  assert.ok((await cluster.retrieve(0, "small")).equals(bytes));
});
