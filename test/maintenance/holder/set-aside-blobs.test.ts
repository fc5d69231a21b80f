import assert from "node:assert/strict";
import { test } from "node:test";
import { blobOf } from "../../storage/blobs/builders.ts";
import { InProcessCluster, nodeId } from "../../support/in-process-cluster.ts";
import { metricValue } from "../../support/metric-value.ts";

const [small, large] = [blobOf(1000), blobOf(300_000)];
const both = { blobs: 2, bytes: 301_000 };
const [n1, n2] = [nodeId("n1"), nodeId("n2")];

/** Both nodes have two blobs that the restored catalog does not know. */
function restoredCluster(): Promise<InProcessCluster> {
  return InProcessCluster.start({ nodes: 2, isRestored: true, prepareBlobs: (blobs) => blobs.store([small, large]) });
}

/** Lets each node make enough passes to delete an orphan, and returns how many blobs each has left. */
async function collectGarbage(cluster: InProcessCluster): Promise<readonly number[]> {
  for (const { metrics } of cluster.nodes) {
    const passes = async () => metricValue(await metrics.metrics(), "deposito_sweep_looks_total") ?? 0;
    const enough = (await passes()) + 3;
    await cluster.until(async () => {
      await cluster.pass(10_000, 10_000);
      return (await passes()) >= enough;
    }, "three passes");
  }
  return [(await cluster.blobsOn(0)).length, (await cluster.blobsOn(1)).length];
}

test("After a restore, garbage collection keeps and counts what the backup did not know, and deletes later orphans", async () => {
  const cluster = await restoredCluster();
  for (const { service, holder } of cluster.nodes) {
    await holder.storeSmall([blobOf(10), blobOf(300_000)]);
    service.start();
  }
  assert.deepEqual(await collectGarbage(cluster), [2, 2]);
  const scraped = await cluster.node(0).metrics.metrics();
  assert.equal(metricValue(scraped, 'deposito_node_set_aside_blobs{node="n2"}'), both.blobs);
  assert.equal(metricValue(scraped, 'deposito_node_set_aside_bytes{node="n2"}'), both.bytes);
});

test("After a restore, an old surplus copy of a file that the catalog knows is collected", async () => {
  const cluster = await restoredCluster();
  const [{ replication, holder }, { clientId }] = [cluster.node(0), cluster.grant];
  const { record } = await cluster.deposit(0, "template", small.bytes, { replicas: 1 });
  const copies = [{ node: n1, membershipEpoch: replication.epoch, writeSequence: await holder.pull(n1, small.info) }];
  const template = replication.proposed.find((command) => command.type === "deposit");
  assert.ok(template?.type === "deposit");
  await replication.propose({
    ...template,
    clientId,
    name: `${record.name}2` as typeof record.name,
    ...small.info,
    copies,
  });
  for (const { service } of cluster.nodes) service.start();
  await collectGarbage(cluster);
  const onSecond = (await cluster.blobsOn(1)).map(({ blobId }) => blobId);
  assert.deepEqual([onSecond.includes(small.info.blobId), onSecond.includes(large.info.blobId)], [false, true]);
});

test("Prune: deletes what is set aside on the named node only, and a dry run deletes nothing", async () => {
  const cluster = await restoredCluster();
  const { service } = cluster.node(0);
  await assert.rejects(service.pruneNode(n2, false), { code: "node-busy" });
  for (const node of cluster.nodes) node.service.start();
  await collectGarbage(cluster);
  assert.deepEqual(await service.pruneNode(n1, true), both);
  await assert.rejects(service.pruneNode(nodeId("n3"), false), { code: "node-not-found" });
  cluster.takeDown(1);
  await assert.rejects(service.pruneNode(n2, false), { code: "node-unreachable" });
  cluster.bringUp(1);
  assert.deepEqual(await service.pruneNode(n2, false), both);
  assert.deepEqual(await collectGarbage(cluster), [2, 0]);
});

test("Removal: a node with blobs set aside is refused, and keeps them if it was leaving before they were counted", async () => {
  const cluster = await restoredCluster();
  const { service } = cluster.node(0);
  await service.removeMember(n2, { acceptLoss: false });
  for (const node of cluster.nodes) node.service.start();
  assert.deepEqual(await collectGarbage(cluster), [2, 2]);
  await assert.rejects(service.removeMember(n2, { acceptLoss: false }), { message: /deposito node prune n2$/ });
});
