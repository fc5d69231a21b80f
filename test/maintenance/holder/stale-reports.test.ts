import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import type { BlobId } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { FileRecord } from "../../../node/catalog/model/types.ts";
import { readLastReport, readReplica } from "../../../node/catalog/tables/read-rows.ts";
import {
  InProcessCluster,
  type InProcessMember,
  noPreconditions,
  someBytes,
} from "../../support/in-process-cluster.ts";

let cluster: InProcessCluster;
beforeEach(async (t) => {
  cluster = await InProcessCluster.start({ nodes: 3 }, t);
});

/** Makes each node announce its start and begin to maintain its replicas. */
function startNodes(): void {
  for (const { service } of cluster.nodes) service.start();
}

test("Reconcile: a node announces each start, even with nothing else to report", async () => {
  startNodes();
  const isReported = ({ id, replication }: InProcessMember) =>
    readLastReport(replication.catalog, id)?.membershipEpoch === replication.epoch;
  await cluster.until(() => cluster.nodes.every(isReported), "every start is in the catalog");
});

test("Reconcile: a node deletes nothing while a report from its previous process could still take effect", async () => {
  await cluster.deposit(0, "early", someBytes(1000), { replicas: 3 });
  let isHeld = true;
  let asked = 0;
  for (const { replication } of cluster.nodes)
    replication.intercept = (command, propose) => {
      if (command.type !== "report-replicas" || !isHeld) return propose();
      asked += 1;
      throw new DepositoError("no-quorum", "no answer");
    };
  startNodes();
  await cluster.node(0).service.remove(parseFileName("early"), { ...noPreconditions, grant: cluster.grant });
  await cluster.until(() => asked >= 6, "every node has proposed twice");
  // A deletion first waits two seconds for readers.
  await cluster.pass(5000, 500);
  assert.equal(await cluster.blobCount(), 3);
  isHeld = false;
  await cluster.until(async () => (await cluster.blobCount()) === 0, "the bytes are deleted");
});

test("Reconcile: a replica that a report from the previous process made present again is not deleted", async () => {
  const { record } = await cluster.deposit(0, "saved", someBytes(1000), { replicas: 3 });
  const asked = Promise.withResolvers<void>();
  const hold = Promise.withResolvers<void>();
  for (const { replication } of cluster.nodes)
    replication.intercept = async (command, propose) => {
      if (command.type !== "report-replicas" || command.reports.length > 0) return propose();
      asked.resolve();
      await hold.promise;
      return propose();
    };
  startNodes();
  const { holders } = await cluster.setReplicas("saved", 2);
  const pendingDeletion = cluster.nodes.find(({ id }) => !holders.some(({ node }) => node === id));
  assert.ok(pendingDeletion !== undefined);
  cluster.clock.advance(2000);
  await asked.promise;
  await cluster.setReplicas("saved", 3);
  const { id, replication } = pendingDeletion;
  const replica = record.holders.find(({ node }) => node === id);
  assert.ok(replica?.state === "present");
  const reports = [{ type: "made", blobId: record.blob.blobId, writeSequence: replica.writeSequence }] as const;
  await replication.propose({
    type: "report-replicas",
    node: id,
    membershipEpoch: replication.epoch,
    position: 0,
    reports,
  });
  hold.resolve();
  await cluster.untilReplicated("saved", 3);
  assert.deepEqual(
    cluster.calls.filter(({ type }) => type === "discard"),
    [],
  );
});

test("Reconcile: a node without space keeps a replica that a report from its previous process made present again", async () => {
  const bytes = someBytes(1000);
  const { record } = await cluster.deposit(0, "crowded", bytes, { replicas: 2 });
  const { blobId } = record.blob;
  const [replica] = record.holders;
  const owner = cluster.nodes.find(({ id }) => id === replica?.node);
  assert.ok(replica?.state === "present" && owner !== undefined);
  const { id: node, replication } = owner;
  const { epoch } = replication;
  const hold = Promise.withResolvers<void>();
  replication.intercept = async (command, propose) => {
    if (command.type === "report-replicas" && command.reports.length === 0) await hold.promise;
    return propose();
  };
  startNodes();
  let isPulling = false;
  cluster.onCall = async ({ type, to }) => {
    if (type !== "pull" || to !== node) return;
    isPulling = true;
    await hold.promise;
  };
  // These commands were proposed before the node was killed. The new process applies them one by one.
  await replication.propose({
    type: "report-replicas",
    node,
    membershipEpoch: epoch,
    position: 0,
    reports: [{ type: "lost", blobId }],
  });
  await cluster.until(() => isPulling, "the pull starts");
  const { writeSequence } = replica;
  await replication.propose({
    type: "report-replicas",
    node,
    membershipEpoch: epoch,
    position: 1,
    reports: [{ type: "made", blobId, writeSequence }],
  });
  await replication.propose({ type: "collection-fence", node, membershipEpoch: epoch, upTo: writeSequence });
  await cluster.setReplicas("crowded", 1);
  cluster.freeBytes.set(node, 0);
  hold.resolve();
  await cluster.until(async () => (await cluster.blobCount()) === 1, "one replica is left");
  cluster.clock.advance(10_000);
  assert.ok((await cluster.retrieve(0, "crowded")).equals(bytes));
  assert.deepEqual(
    (await cluster.record(0, "crowded")).holders.map((holder) => holder.node),
    [node],
  );
});

test("Garbage collection: a replica that was repaired while others were being checked is not reported lost again", async () => {
  startNodes();
  const records: FileRecord[] = [];
  for (const name of ["one", "other"])
    records.push((await cluster.deposit(0, name, someBytes(1000), { replicas: 3 })).record);
  const [first, second] = records.map(({ blob }) => blob.blobId).sort();
  assert.ok(first !== undefined && second !== undefined);
  const { id: node, holder, service, replication } = cluster.node(1);
  await holder.discard([first, second]);
  const hold = Promise.withResolvers<void>();
  let reads = 0;
  cluster.onCall = async ({ type, from, to }) => {
    const isLocalRead = type === "read" && from === node && to === node;
    if (isLocalRead && ++reads === 2) await hold.promise;
  };
  await cluster.until(() => reads >= 2, "garbage collection checks both replicas, and blocks on the second");
  const stateOf = (blobId: BlobId) => readReplica(replication.catalog, node, blobId)?.state;
  const reports = () =>
    replication.proposed.flatMap((command) => (command.type === "report-replicas" ? command.reports : []));
  const timesLost = () => reports().filter(({ type, blobId }) => type === "lost" && blobId === first).length;
  service.reportLost({ blobId: first, how: "gone" });
  await cluster.until(() => timesLost() === 1 && stateOf(first) === "present", "the first replica is repaired");
  hold.resolve();
  await cluster.until(() => reports().some(({ blobId }) => blobId === second), "the second is reported");
  assert.deepEqual([timesLost(), stateOf(first)], [1, "present"]);
});
