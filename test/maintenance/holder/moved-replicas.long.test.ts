import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import { unthrottled } from "../../../node/base/flow/background-throttle.ts";
import { Jobs } from "../../../node/base/flow/job.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { GarbageCollector } from "../../../node/maintenance/holder/garbage-collector.ts";
import { ReplicaProofs } from "../../../node/maintenance/holder/replica-proofs.ts";
import { createTestRemotes } from "../../remote/support/test-remotes.ts";
import { blobOf } from "../../storage/blobs/builders.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { InProcessPeers } from "../../support/in-process-peers.ts";
import { nothingSetAside } from "../../support/nothing-set-aside.ts";
import { neverLate } from "../../support/peer-delays.ts";

// After a restore, the catalog is the backup's, but replicas may have moved to other nodes since the backup.

let cluster: InProcessCluster;
beforeEach(async (t) => {
  cluster = await InProcessCluster.start({ nodes: 3 }, t);
});

/** Creates a file whose only replica is on a different node than its record says. */
async function moved(bytes: Uint8Array): Promise<{ record: FileRecord; namedAt: number; hasAt: number }> {
  const { record } = await cluster.deposit(0, "moved", bytes, { replicas: 1 });
  const [named] = record.holders;
  assert.ok(named !== undefined);
  const namedAt = cluster.ids.indexOf(named.node);
  const hasAt = (namedAt + 1) % 3;
  await cluster.node(hasAt).holder.pull(named.node, record.blob);
  await cluster.node(namedAt).holder.discard([record.blob.blobId]);
  return { record, namedAt, hasAt };
}

/** Advances the clock through many garbage collection passes, until `isTrue`. */
async function hoursUntil(isTrue: () => Promise<boolean>, what: string): Promise<void> {
  for (let tick = 0; tick < 2000; tick += 1) {
    if (await isTrue()) return;
    cluster.clock.advance(600_000);
    await cluster.settle();
  }
  assert.fail(`never happened: ${what}`);
}

/** A garbage collector for one node that runs only once a year, unless something triggers it. */
function yearlyCollector(at: number): GarbageCollector {
  const { id: self, replication, holder, service } = cluster.node(at);
  const { clock } = cluster;
  const gossip = { of: () => undefined, refreshLocal: () => undefined, isSilent: () => false };
  const peers = new InProcessPeers(self, cluster);
  const logger = silentLogger;
  return new GarbageCollector({
    snapshotCatalog: async () => replication.catalog.snapshot(),
    self,
    replication,
    holder,
    proofs: new ReplicaProofs({
      delays: neverLate(),
      self,
      replication,
      gossip,
      peers,
      remotes: createTestRemotes({ connect: async () => cluster.remote }),
      clock,
      logger,
      localProver: service,
    }),
    clock,
    random: systemRandom,
    setAside: nothingSetAside,
    scanProgress: { saved: undefined, save: async () => undefined },
    throttle: unthrottled,
    urgentThrottle: unthrottled,
    logger,
    gc: { collectEveryMs: 365 * 24 * 3_600_000, blobsPerPass: 100_000 },
    metrics: undefined,
    jobs: new Jobs({ clock, logger, onFatal: (error) => cluster.fatal.push(error) }),
    reportGone: async () => undefined,
  });
}

async function isOn(at: number): Promise<boolean> {
  return (await cluster.blobsOn(at)).length > 0;
}

for (const sizeBytes of [1000, 3_000_000]) {
  test(`A file of ${sizeBytes} B is read from a node that its record does not list, if no other node has it`, async () => {
    const bytes = someBytes(sizeBytes);
    await moved(bytes);
    for (const at of [0, 1, 2]) assert.ok((await cluster.retrieve(at, "moved")).equals(bytes));
  });

  test(`A file of ${sizeBytes} B is repaired from a node that its record does not list, and only then deleted there`, async () => {
    const bytes = someBytes(sizeBytes);
    const { namedAt, hasAt } = await moved(bytes);
    // The listed holder stays down for a long time, so it does not notice the loss.
    cluster.takeDown(namedAt);
    const others = cluster.nodes.filter((_, at) => at !== namedAt);
    for (const { service } of others) service.start();
    let passes = 0;
    await hoursUntil(async () => ++passes > 100, "a hundred garbage collection passes");
    assert.ok(await isOn(hasAt), "the record alone does not justify deleting the copy");
    cluster.bringUp(namedAt);
    cluster.node(namedAt).service.start();
    await hoursUntil(async () => (await isOn(namedAt)) && !(await isOn(hasAt)), "the replica is where the record says");
    assert.ok((await cluster.retrieve(hasAt, "moved")).equals(bytes));
  });

  test(`A node that is being removed empties its disk at once, except for the only copy of a file of ${sizeBytes} B`, async () => {
    const bytes = someBytes(sizeBytes);
    const { record, namedAt, hasAt } = await moved(bytes);
    cluster.takeDown(namedAt);
    const { replication, holder, id } = cluster.node(hasAt);
    await holder.storeSmall([blobOf(500)]);
    const collection = yearlyCollector(hasAt);
    collection.start();
    await replication.propose({ type: "remove-member", node: id, acceptLoss: false });
    await cluster.until(async () => (await cluster.blobsOn(hasAt)).length === 1, "the orphaned blob is deleted");
    assert.deepEqual(
      (await cluster.blobsOn(hasAt)).map(({ blobId }) => blobId),
      [record.blob.blobId],
    );
    cluster.bringUp(namedAt);
    cluster.node(namedAt).service.start();
    await cluster.until(async () => !(await isOn(hasAt)), "the disk is empty");
    await collection.close();
    assert.ok((await cluster.retrieve(namedAt, "moved")).equals(bytes));
  });
}
