/** A node deletes a copy of a blob that a record refers to only after another holder has just verified its own. */
import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import type { BlobId, NodeId, ReplicaCount } from "../../../node/base/ids.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { stayingMembers } from "../../../node/catalog/placement/members.ts";
import { readReplica } from "../../../node/catalog/tables/read-rows.ts";
import { ReplicaProofs } from "../../../node/maintenance/holder/replica-proofs.ts";
import { createTestRemotes } from "../../remote/support/test-remotes.ts";
import { headerBytes } from "../../support/encoded-replica.ts";
import { grantTo } from "../../support/grants.ts";
import { InProcessCluster, noPreconditions, someBytes } from "../../support/in-process-cluster.ts";
import { InProcessPeers } from "../../support/in-process-peers.ts";
import { nodeStatus } from "../../support/node-status.ts";
import { neverLate } from "../../support/peer-delays.ts";
import { flipReplicaByte, locateBlob } from "../../support/replicas-on-disk.ts";

let cluster: InProcessCluster;
beforeEach(async (t) => {
  cluster = await InProcessCluster.start({ nodes: 3, reconciling: true }, t);
});

/** The indexes of a file's two holders, in record order, and of the third node. */
function indexesOf({ holders }: FileRecord): readonly [number, number, number] {
  const [first, second] = holders.map(({ node }) => cluster.ids.indexOf(node));
  const third = [0, 1, 2].find((at) => at !== first && at !== second);
  assert.ok(first !== undefined && second !== undefined && third !== undefined);
  return [first, second, third];
}

async function setReplicas(at: number, { clientId, name }: FileRecord, replicas: number): Promise<void> {
  const preconditions = noPreconditions;
  await cluster.node(at).service.edit({ grant: grantTo({ clientId }), name, metadata: { replicas }, preconditions });
}

for (const sizeBytes of [1000, 400_000]) {
  test(`Proofs: if the replica count is lowered and the remaining copy of ${sizeBytes} B is corrupt, the surplus copy repairs it`, async () => {
    const bytes = someBytes(sizeBytes);
    const { record } = await cluster.deposit(0, "rot", bytes, { replicas: 2 });
    const [first, , coordinator] = indexesOf(record);
    flipReplicaByte(await locateBlob(cluster.node(first).dataDir, record.blob.blobId), headerBytes + sizeBytes / 2);
    await setReplicas(coordinator, record, 1);
    await cluster.untilReplicated("rot", 1);
    assert.ok((await cluster.retrieve(coordinator, "rot")).equals(bytes));
  });

  test(`Proofs: if the replica count is lowered just after the remaining holder of ${sizeBytes} B died, the surplus copy is the repair source`, async () => {
    const bytes = someBytes(sizeBytes);
    const { record } = await cluster.deposit(0, "dead", bytes, { replicas: 2 });
    const [first, second, coordinator] = indexesOf(record);
    cluster.takeDown(first);
    const { replication } = cluster.node(second);
    // Propose as a node that has not noticed the failure; one that has would keep the other replica.
    const { clientId, name, blob } = record;
    const defaults = { contentType: undefined, preconditions: noPreconditions, ranking: [], at: 1 };
    await replication.propose({ type: "edit", clientId, name, replicas: 1 as ReplicaCount, ...defaults });
    await cluster.pass(60_000);
    assert.equal(stateOn(second, record), "pendingDeletion");
    const node = cluster.ids[first] as NodeId;
    await replication.propose({
      type: "note-away",
      node,
      membershipEpoch: cluster.node(first).replication.epoch,
      away: true,
    });
    const ranking = [cluster.node(coordinator).id];
    await replication.propose({ type: "reassign-replicas", files: [{ clientId, name, blobId: blob.blobId, ranking }] });
    await cluster.until(() => stateOn(second, record) === undefined, "another node has pulled the replica");
    assert.equal(stateOn(coordinator, record), "present");
    assert.ok((await cluster.retrieve(coordinator, "dead")).equals(bytes));
  });
}

test("Proofs: small replicas are verified in batches per holder, without transferring their content", async () => {
  const records: FileRecord[] = [];
  for (let file = 0; file < 40; file++)
    records.push((await cluster.deposit(0, `f${file}`, someBytes(100 + file), { replicas: 3 })).record);
  cluster.calls.length = 0;
  for (const { name } of records) await cluster.setReplicas(name, 2);
  for (const { name } of records) await cluster.untilReplicated(name, 2);
  const asked = cluster.calls.filter(({ type }) => type === "prove").length;
  assert.ok(asked <= 6, `${asked} calls`);
  assert.deepEqual(
    cluster.calls.filter(({ type, from, to }) => type === "read" && from !== to),
    [],
  );
});

test("Proofs: a holder verifies its disk, not its cache", async () => {
  cluster = await InProcessCluster.start({ nodes: 3, reconciling: true, blobCacheBytes: 1_000_000 });
  const { record } = await cluster.deposit(0, "recent", someBytes(1000), { replicas: 3 });
  const { dataDir, service } = cluster.node(0);
  const { signal } = new AbortController();
  assert.deepEqual(await service.prove([record.blob], signal), [true]);
  flipReplicaByte(await locateBlob(dataDir, record.blob.blobId), headerBytes + 500);
  assert.deepEqual(await cluster.advanceUntilSettled(service.prove([record.blob], signal)), [false]);
});

for (const sizeBytes of [1000, 400_000]) {
  test(`Proofs: a proof of ${sizeBytes} B is void if its holder is declared lost right afterwards`, async () => {
    const bytes = someBytes(sizeBytes);
    const { record } = await cluster.deposit(0, "given-up", bytes, { replicas: 2 });
    const [first, second, coordinator] = indexesOf(record);
    const { replication } = cluster.node(coordinator);
    afterProofs(() => replication.propose({ type: "remove-member", node: cluster.node(first).id, acceptLoss: true }));
    await setReplicas(coordinator, record, 1);
    const isLost = () => stayingMembers(replication.members()).every(({ id }) => id !== cluster.ids[first]);
    await cluster.until(isLost, "the holder has given its proof and is declared lost");
    await cluster.pass(30_000);
    assert.equal((await cluster.blobsOn(second)).length, 1);
    cluster.takeDown(first);
    const { clientId, name, blob } = record;
    const files = [{ clientId, name, blobId: blob.blobId, ranking: [cluster.node(coordinator).id] }];
    await replication.propose({ type: "reassign-replicas", files });
    await cluster.until(() => stateOn(coordinator, record) === "present", "another node has pulled the replica");
    assert.ok((await cluster.retrieve(coordinator, "given-up")).equals(bytes));
  });

  test(`Proofs: a node that is partitioned after receiving a proof of ${sizeBytes} B keeps its copy until it has caught up`, async () => {
    const bytes = someBytes(sizeBytes);
    const { record } = await cluster.deposit(0, "slept", bytes, { replicas: 2 });
    const [first, second, coordinator] = indexesOf(record);
    const { blobId } = record.blob;
    let cuts = 0;
    afterProofs(async () => {
      if (cuts++ > 0) return;
      cluster.takeDown(second);
      await cluster.node(first).holder.discard([blobId]);
      cluster.node(first).service.reportLost({ blobId, how: "gone" });
    });
    await setReplicas(coordinator, record, 1);
    await cluster.until(
      () => cuts > 0 && stateOn(coordinator, record, first) === "missing",
      "the verified replica is known to be lost",
    );
    cluster.bringUp(second);
    await cluster.untilReplicated("slept", 1);
    assert.ok((await cluster.retrieve(coordinator, "slept")).equals(bytes));
  });
}

test("Proofs: a kept copy is found soon if its node was silent only for the moment of the search", async () => {
  const bytes = someBytes(1000);
  const { record } = await cluster.deposit(0, "blink", bytes, { replicas: 2 });
  const [first, second, coordinator] = indexesOf(record);
  await cluster.pass(5000);
  await setReplicas(coordinator, record, 1);
  // The clock stands still until the node is back, so no periodic check sees it silent.
  cluster.takeDown(second);
  await cluster.node(first).holder.discard([record.blob.blobId]);
  cluster.node(first).service.reportLost({ blobId: record.blob.blobId, how: "gone" });
  await cluster.settle();
  assert.equal(stateOn(coordinator, record, first), "missing");
  cluster.bringUp(second);
  await cluster.pass(5000);
  assert.equal(stateOn(coordinator, record, first), "present");
  assert.ok((await cluster.retrieve(coordinator, "blink")).equals(bytes));
});

test("Proofs: after a slow failure to read a replica, the next attempt is delayed for longer still", async () => {
  const { record } = await cluster.deposit(0, "unreadable", someBytes(1000), { replicas: 2 });
  const [, second, coordinator] = indexesOf(record);
  const { prove } = cluster;
  let asked = 0;
  cluster.prove = async (_, blobs) => {
    asked += 1;
    cluster.clock.advance(10_000);
    return blobs.map(() => null);
  };
  await setReplicas(coordinator, record, 1);
  await cluster.pass(60_000);
  assert.equal(asked, 1);
  assert.equal(stateOn(second, record), "pendingDeletion");
  cluster.prove = prove;
  cluster.clock.advance(100_000);
  await cluster.untilReplicated("unreadable", 1);
});

test("Proofs: no proof is requested from a node that is marked away, even if it is reachable", async () => {
  const { record } = await cluster.deposit(0, "away", someBytes(1000), { replicas: 2 });
  const [first, second, coordinator] = indexesOf(record);
  const { id: node, replication } = cluster.node(first);
  await setReplicas(coordinator, record, 1);
  await replication.propose({ type: "note-away", node, membershipEpoch: replication.epoch, away: true });
  await cluster.pass(20_000);
  assert.equal(stateOn(second, record), "pendingDeletion");
  assert.equal(cluster.calls.filter(({ type }) => type === "prove").length, 0);
  await replication.propose({ type: "note-away", node, membershipEpoch: replication.epoch, away: false });
  await cluster.untilReplicated("away", 1);
});

test("Proofs: each copy is deleted as soon as its proof arrives, without waiting for the other proofs", async () => {
  const blobIds: BlobId[] = [];
  for (const name of ["one", "two", "three"])
    blobIds.push((await cluster.deposit(0, name, someBytes(1_500_000), { replicas: 3 })).record.blob.blobId);
  const { id: self, replication } = cluster.node(0);
  const proofs = new ReplicaProofs({
    delays: neverLate(),
    self,
    replication,
    gossip: {
      refreshLocal: () => undefined,
      isSilent: (node) => node === cluster.ids[2],
      of: (node) => ({ status: nodeStatus(node), lastSeenWallMs: 0, alive: node !== cluster.ids[2] }),
    },
    peers: new InProcessPeers(self, cluster),
    clock: cluster.clock,
    logger: silentLogger,
    remotes: createTestRemotes({ connect: async () => cluster.remote }),
    localProver: cluster.node(0).service,
  });
  const gone: BlobId[] = [];
  const goneBefore: number[] = [];
  cluster.onCall = ({ type }) => {
    if (type === "prove") goneBefore.push(gone.length);
  };
  const destroy = async (free: readonly BlobId[]) => void gone.push(...free);
  await cluster.advanceUntilSettled(proofs.deleteWhenProven(self, blobIds, destroy));
  assert.deepEqual(goneBefore, [0, 1, 2]);
  assert.deepEqual(gone.toSorted(), blobIds.toSorted());
});

/** Runs an action after each proof is made, before the requester receives it. */
function afterProofs(action: () => Promise<unknown>): void {
  const { prove } = cluster;
  cluster.prove = async (...asked) => {
    const areIntact = await prove(...asked);
    await action();
    return areIntact;
  };
}

/** The state of the replica on node `of`, according to the catalog of node `at`. */
function stateOn(at: number, { blob }: FileRecord, of = at): string | undefined {
  return readReplica(cluster.node(at).replication.catalog, cluster.node(of).id, blob.blobId)?.state;
}
