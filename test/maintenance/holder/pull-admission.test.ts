import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { InProcessCluster, minFreeBytes, someBytes } from "../../support/in-process-cluster.ts";

/** A file of this size fits on the third node, but leaves it nearly full. */
const sizeBytes = 100_000;
const freeBytes = minFreeBytes + sizeBytes + 1000;

async function start(t: TestContext, { hasTrash } = { hasTrash: true }) {
  const cluster = await InProcessCluster.start({ nodes: 3, reconciling: true }, t);
  if (hasTrash) await cluster.node(0).service.rules.set(cluster.grant, "", { restorableMs: 86_400_000 });
  for (const size of [1, 2]) await cluster.deposit(0, "edited", someBytes(size), { replicas: 3 });
  const { id, jobs, replication } = cluster.node(2);
  const missing = () => replication.totals().missing;
  await cluster.until(() => missing() === 0, "all replicas exist");
  cluster.freeBytes.set(id, freeBytes);
  return {
    cluster,
    missing,
    report: () => jobs.spaceReport(),
    async assertWaitsForRoom() {
      await cluster.pass(40_000, 2000);
      assert.equal(missing(), 1);
      assert.deepEqual(jobs.spaceReport(), { waitingForSpace: ["repair"], evictionCausedAt: 0 });
      cluster.freeBytes.delete(id);
      await cluster.until(() => missing() === 0, "the replica is made");
      assert.deepEqual(jobs.spaceReport().waitingForSpace, []);
    },
  };
}

async function raiseCount(cluster: InProcessCluster): Promise<void> {
  cluster.takeDown(2);
  await cluster.deposit(0, "a", someBytes(sizeBytes), { replicas: 2 });
  cluster.bringUp(2);
  await cluster.setReplicas("a", 3);
}

test("Pull admission: a raised count waits for room, and says so", async (t) => {
  const { cluster, assertWaitsForRoom } = await start(t);
  await raiseCount(cluster);
  await assertWaitsForRoom();
});

test("Pull admission: without a trash, a raised count may use all the space", async (t) => {
  const { cluster, missing } = await start(t, { hasTrash: false });
  await raiseCount(cluster);
  await cluster.until(() => missing() === 0, "the replica is made");
});

test("Pull admission: the repair of a version in the trash waits for room", async (t) => {
  const { cluster, assertWaitsForRoom } = await start(t);
  const { id } = cluster.node(2);
  cluster.freeBytes.set(id, 0);
  for (const size of [sizeBytes, 1]) await cluster.deposit(0, "a", someBytes(size), { replicas: 3 });
  // A pull that began while the version was current must fail first.
  await cluster.settle();
  cluster.freeBytes.set(id, freeBytes);
  await assertWaitsForRoom();
});

test("Pull admission: the repair of a current file outranks the trash, and is reported", async (t) => {
  const { cluster, missing, report } = await start(t);
  cluster.takeDown(2);
  await cluster.deposit(0, "a", someBytes(sizeBytes), { replicas: 3 });
  cluster.bringUp(2);
  await cluster.until(() => report().evictionCausedAt > 0, "the repair is reported");
  assert.equal(missing(), 0);
});

test("Pull admission: a move whose source has gone away is a repair", async (t) => {
  const { cluster, missing } = await start(t);
  const { id, replication } = cluster.node(0);
  const [from, to] = [cluster.node(1).id, cluster.node(2).id];
  cluster.takeDown(2);
  const { record } = await cluster.deposit(0, "a", someBytes(sizeBytes), { replicas: 2 });
  cluster.bringUp(2);
  const file = { clientId: record.clientId, name: record.name, blobId: record.blob.blobId };
  await replication.propose({ type: "move-replicas", files: [{ ...file, from, to }] });
  assert.equal(missing(), 1);
  cluster.takeDown(1);
  await replication.propose({ type: "note-away", node: from, membershipEpoch: replication.epoch, away: true });
  await replication.propose({ type: "reassign-replicas", files: [{ ...file, ranking: [to, id] }] });
  await cluster.until(() => missing() === 0, "the replica is made");
});
