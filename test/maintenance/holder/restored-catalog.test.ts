import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";

let cluster: InProcessCluster;
beforeEach(async (t) => {
  cluster = await InProcessCluster.start({ nodes: 2 }, t);
});

for (const sizeBytes of [1000, 300_000]) {
  test(`After a restore, a replica of ${sizeBytes} B is not deleted just because a stale row says that another node has one`, async () => {
    const bytes = someBytes(sizeBytes);
    const { record } = await cluster.deposit(0, "moved", bytes, { replicas: 2 });
    const { holders } = await cluster.setReplicas("moved", 1);
    const [named] = holders;
    assert.ok(named !== undefined);
    const namedAt = cluster.ids.indexOf(named.node);
    const lastAt = 1 - namedAt;
    // The backup lists this node as the holder, but the file has since moved to the other node.
    await cluster.node(namedAt).holder.discard([record.blob.blobId]);
    cluster.node(lastAt).service.start();
    let ticks = 0;
    await cluster.until(() => ++ticks > 300, "half a minute, during which the listed holder has not compared its disk");
    assert.equal((await cluster.blobsOn(lastAt)).length, 1);
    cluster.node(namedAt).service.start();
    await cluster.untilReplicated("moved", 1);
    assert.ok((await cluster.retrieve(lastAt, "moved")).equals(bytes));
  });
}
