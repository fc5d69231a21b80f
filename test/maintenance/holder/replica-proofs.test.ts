/** No node destroys a copy of bytes that a record names until another holder has just proved its own. */
import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import type { BlobId, NodeId, ReplicaCount } from "../../../node/base/ids.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { readReplica } from "../../../node/catalog/tables/read-rows.ts";
import { ReplicaProofs } from "../../../node/maintenance/holder/replica-proofs.ts";
import { headerBytes } from "../../support/encoded-replica.ts";
import { grantTo } from "../../support/grants.ts";
import { InProcessCluster, noPreconditions, someBytes } from "../../support/in-process-cluster.ts";
import { InProcessPeers } from "../../support/in-process-peers.ts";
import { nodeStatus } from "../../support/node-status.ts";
import { flipReplicaByte, locateBlob } from "../../support/replicas-on-disk.ts";

let cluster: InProcessCluster;
beforeEach(async (t) => {
  cluster = await InProcessCluster.start({ nodes: 3, reconciling: true }, t);
});

/** Places of the nodes that hold a file, in its order, and of one that does not. */
function placesOf({ holders }: FileRecord): readonly [number, number, number] {
  const [first, second] = holders.map(({ node }) => cluster.ids.indexOf(node));
  const third = [0, 1, 2].find((at) => at !== first && at !== second);
  assert.ok(first !== undefined && second !== undefined && third !== undefined);
  return [first, second, third];
}

async function recount(at: number, { clientId, name }: FileRecord, replicas: number): Promise<void> {
  const preconditions = noPreconditions;
  await cluster.node(at).service.edit({ grant: grantTo({ clientId }), name, metadata: { replicas }, preconditions });
}

async function pass(seconds: number): Promise<void> {
  for (let tenths = 0; tenths < 10 * seconds; tenths++) {
    cluster.clock.advance(100);
    await new Promise((resolve) => setImmediate(resolve));
  }
}

for (const sizeBytes of [1000, 400_000]) {
  test(`Proofs: a count of a file of ${sizeBytes} B is lowered while the copy that stays has rotted: the good one heals it`, async () => {
    const bytes = someBytes(sizeBytes);
    const { record } = await cluster.deposit(0, "rot", bytes, { replicas: 2 });
    const [first, , coordinator] = placesOf(record);
    flipReplicaByte(await locateBlob(cluster.node(first).dataDir, record.blob.blobId), headerBytes + sizeBytes / 2);
    await recount(coordinator, record, 1);
    await cluster.untilReplicated("rot", 1);
    assert.ok((await cluster.retrieve(coordinator, "rot")).equals(bytes));
  });

  test(`Proofs: a count of a file of ${sizeBytes} B is lowered right after the holder that stays died: it is made anew from the copy that was to go`, async () => {
    const bytes = someBytes(sizeBytes);
    const { record } = await cluster.deposit(0, "dead", bytes, { replicas: 2 });
    const [first, second, coordinator] = placesOf(record);
    cluster.takeDown(first);
    const { replication } = cluster.node(second);
    // By a node that has not noticed yet: it would have the other one stay.
    const { clientId, name, blob } = record;
    const unsaid = { contentType: undefined, preconditions: noPreconditions, ranking: [], at: 1 };
    await replication.propose({ type: "edit", clientId, name, replicas: 1 as ReplicaCount, ...unsaid });
    await pass(60);
    assert.equal(stateOn(second, record), "doomed");
    const node = cluster.ids[first] as NodeId;
    await replication.propose({ type: "note-away", node, life: cluster.node(first).replication.epoch, away: true });
    const ranking = [cluster.node(coordinator).id];
    await replication.propose({ type: "reassign-replicas", files: [{ clientId, name, blobId: blob.blobId, ranking }] });
    await cluster.until(() => stateOn(second, record) === undefined, "another node has made it");
    assert.equal(stateOn(coordinator, record), "present");
    assert.ok((await cluster.retrieve(coordinator, "dead")).equals(bytes));
  });
}

test("Proofs: many small replicas are proved in one question to each holder, and none of their bytes travels", async () => {
  const records: FileRecord[] = [];
  for (let file = 0; file < 40; file++)
    records.push((await cluster.deposit(0, `f${file}`, someBytes(100 + file), { replicas: 3 })).record);
  cluster.calls.length = 0;
  for (const { name } of records) await cluster.setReplicas(name, 2);
  for (const { name } of records) await cluster.untilReplicated(name, 2);
  const asked = cluster.calls.filter(({ type }) => type === "prove").length;
  assert.ok(asked <= 6, `${asked} questions`);
  assert.deepEqual(
    cluster.calls.filter(({ type, from, to }) => type === "read" && from !== to),
    [],
  );
});

test("Proofs: a holder reads its disk for them, not what it keeps in memory", async () => {
  cluster = await InProcessCluster.start({ nodes: 3, reconciling: true, blobCacheBytes: 1_000_000 });
  const { record } = await cluster.deposit(0, "recent", someBytes(1000), { replicas: 3 });
  const { dataDir, service } = cluster.node(0);
  const { signal } = new AbortController();
  assert.deepEqual(await service.prove([record.blob], signal), [true]);
  flipReplicaByte(await locateBlob(dataDir, record.blob.blobId), headerBytes + 500);
  assert.deepEqual(await cluster.advanceUntilSettled(service.prove([record.blob], signal)), [false]);
});

for (const sizeBytes of [1000, 400_000]) {
  test(`Proofs: a holder of ${sizeBytes} B that is given up right after it has proved its replica proves nothing`, async () => {
    const bytes = someBytes(sizeBytes);
    const { record } = await cluster.deposit(0, "given-up", bytes, { replicas: 2 });
    const [first, second, coordinator] = placesOf(record);
    const { replication } = cluster.node(coordinator);
    afterProofs(() => replication.propose({ type: "remove-member", node: cluster.node(first).id, acceptLoss: true }));
    await recount(coordinator, record, 1);
    await pass(30);
    assert.equal((await cluster.blobsOn(second)).length, 1);
    cluster.takeDown(first);
    const { clientId, name, blob } = record;
    const files = [{ clientId, name, blobId: blob.blobId, ranking: [cluster.node(coordinator).id] }];
    await replication.propose({ type: "reassign-replicas", files });
    await cluster.until(() => stateOn(coordinator, record) === "present", "another node has made it");
    assert.ok((await cluster.retrieve(coordinator, "given-up")).equals(bytes));
  });

  test(`Proofs: who is cut off after it was told of a replica of ${sizeBytes} B keeps its own until it knows what became of the other`, async () => {
    const bytes = someBytes(sizeBytes);
    const { record } = await cluster.deposit(0, "slept", bytes, { replicas: 2 });
    const [first, second, coordinator] = placesOf(record);
    const { blobId } = record.blob;
    let cuts = 0;
    afterProofs(async () => {
      if (cuts++ > 0) return;
      cluster.takeDown(second);
      await cluster.node(first).holder.discard([blobId]);
      cluster.node(first).service.reportLost({ blobId, how: "gone" });
    });
    await recount(coordinator, record, 1);
    await cluster.until(
      () => cuts > 0 && stateOn(coordinator, record, first) === "missing",
      "the other is known to be lost",
    );
    cluster.bringUp(second);
    await cluster.untilReplicated("slept", 1);
    assert.ok((await cluster.retrieve(coordinator, "slept")).equals(bytes));
  });
}

test("Proofs: a disk that tried for long to show a replica is left alone with it for longer", async () => {
  const { record } = await cluster.deposit(0, "unreadable", someBytes(1000), { replicas: 2 });
  const [, second, coordinator] = placesOf(record);
  const { prove } = cluster;
  let asked = 0;
  cluster.prove = async (_, blobs) => {
    asked += 1;
    cluster.clock.advance(10_000);
    return blobs.map(() => null);
  };
  await recount(coordinator, record, 1);
  await pass(60);
  assert.equal(asked, 1);
  assert.equal(stateOn(second, record), "doomed");
  cluster.prove = prove;
  cluster.clock.advance(100_000);
  await cluster.untilReplicated("unreadable", 1);
});

test("Proofs: a node that is noted as away reads nothing in vain, though this one can reach it", async () => {
  const { record } = await cluster.deposit(0, "away", someBytes(1000), { replicas: 2 });
  const [first, second, coordinator] = placesOf(record);
  const { id: node, replication } = cluster.node(first);
  await recount(coordinator, record, 1);
  await replication.propose({ type: "note-away", node, life: replication.epoch, away: true });
  await pass(20);
  assert.equal(stateOn(second, record), "doomed");
  assert.equal(cluster.calls.filter(({ type }) => type === "prove").length, 0);
  await replication.propose({ type: "note-away", node, life: replication.epoch, away: false });
  await cluster.untilReplicated("away", 1);
});

test("Proofs: a copy goes as soon as another is proved, not after all others that were asked about", async () => {
  const blobIds: BlobId[] = [];
  for (const name of ["one", "two", "three"])
    blobIds.push((await cluster.deposit(0, name, someBytes(1_500_000), { replicas: 3 })).record.blob.blobId);
  const { id: self, replication } = cluster.node(0);
  const proofs = new ReplicaProofs({
    self,
    replication,
    gossip: {
      isSilent: (node) => node === cluster.ids[2],
      of: (node) => ({ status: nodeStatus(node), lastSeenWallMs: 0, alive: node !== cluster.ids[2] }),
    },
    peers: new InProcessPeers(self, cluster),
    clock: cluster.clock,
    logger: silentLogger,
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

/** Has something happen between each proof and the moment in which its asker hears of it. */
function afterProofs(happens: () => Promise<unknown>): void {
  const { prove } = cluster;
  cluster.prove = async (...asked) => {
    const areSound = await prove(...asked);
    await happens();
    return areSound;
  };
}

/** What one node knows of its own replica, or of that of another. */
function stateOn(at: number, { blob }: FileRecord, of = at): string | undefined {
  return readReplica(cluster.node(at).replication.catalog, cluster.node(of).id, blob.blobId)?.state;
}
