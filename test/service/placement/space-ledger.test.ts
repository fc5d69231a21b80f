import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import type { NodeId } from "../../../node/base/ids.ts";
import type { FileMetadata } from "../../../node/catalog/model/file-metadata.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { recordTag } from "../../../node/catalog/model/preconditions.ts";
import type { EditRequest } from "../../../node/service/request/file-requests.ts";
import { InProcessCluster, minFreeBytes, noPreconditions, someBytes } from "../../support/in-process-cluster.ts";

const sizeBytes = 1000;
let cluster: InProcessCluster;
beforeEach(async (t) => {
  cluster = await InProcessCluster.start({ nodes: 4 }, t);
});

function request(name: string, metadata: FileMetadata): EditRequest {
  return { grant: cluster.grant, name: parseFileName(name), metadata, preconditions: noPreconditions };
}

/** A file with one replica; every other node has room for `roomBytes`. Answers those others. */
async function depositAlone(name: string, roomBytes: number): Promise<readonly NodeId[]> {
  const { record } = await cluster.deposit(0, name, someBytes(sizeBytes), { replicas: 1 });
  const others = cluster.ids.filter((id) => id !== record.holders[0]?.node);
  for (const id of others) cluster.freeBytes.set(id, minFreeBytes + roomBytes);
  return others;
}

test("Admission: a raised count without room is refused with the numbers, and nothing is proposed", async () => {
  const others = await depositAlone("f", sizeBytes - 1);
  const { service, replication } = cluster.node(0);
  const before = replication.applied;
  for (const refused of [
    () => service.edit(request("f", { replicas: 2 })),
    () => service.planEdit(request("f", { replicas: 2 })),
  ])
    await assert.rejects(refused, {
      code: "not-enough-space",
      message: /1 more replicas of 1000 bytes.* room for 0$/,
    });
  assert.equal(replication.applied, before);
  cluster.freeBytes.set(others[1] as NodeId, minFreeBytes + sizeBytes);
  const { holders } = await service.edit(request("f", { replicas: 2 }));
  assert.deepEqual(holders.at(-1)?.node, others[1], "the one that has room");
});

test("Admission: what a node is to make already has its room, in the catalog or on its way there", async () => {
  await depositAlone("f", 2 * sizeBytes - 1);
  await cluster.deposit(0, "g", someBytes(sizeBytes), { replicas: 1 });
  const [first, second] = cluster.ids.filter((id) => cluster.freeBytes.has(id)) as [NodeId, NodeId];
  for (const id of cluster.ids) if (id !== first && id !== second) cluster.freeBytes.set(id, 0);
  const { service, replication } = cluster.node(0);
  const { holders } = await cluster.record(0, "g");
  const ordered = Promise.withResolvers<void>();
  replication.intercept = async (_, order) => {
    await ordered.promise;
    return order();
  };
  const raised = service.edit(request("f", { replicas: 3 }));
  const isOn = (id: NodeId) => holders.some(({ node }) => node === id);
  const more = isOn(first) || isOn(second) ? 2 : 3;
  const refusal = { code: "not-enough-space", message: /has room for 0 besides what it is still to make/ };
  await assert.rejects(service.edit(request("g", { replicas: more })), refusal);
  ordered.resolve();
  await raised;
  await assert.rejects(service.edit(request("g", { replicas: more })), refusal);
});

test("Admission: what nodes are to make of a file that is lost takes no room from others", async () => {
  await cluster.deposit(0, "f", someBytes(sizeBytes), { replicas: 2 });
  const { record } = await cluster.deposit(0, "lost", someBytes(10 * sizeBytes), { replicas: 4 });
  const { blobId } = record.blob;
  const { service, replication } = cluster.node(0);
  const reports = [{ type: "lost", blobId }] as const;
  for (const { node } of record.holders) {
    const { epoch } = replication;
    await replication.propose({ type: "report-replicas", node, life: epoch, position: 0, reports });
    cluster.freeBytes.set(node, minFreeBytes + 2 * sizeBytes - 1);
  }
  const { copyTo } = await service.planEdit(request("f", { replicas: 4 }));
  assert.deepEqual(
    copyTo.map(({ roomAfterBytes }) => roomAfterBytes),
    [sizeBytes - 1, sizeBytes - 1],
  );
  await service.edit(request("f", { replicas: 4 }));
  await cluster.deposit(0, "g", someBytes(sizeBytes), { replicas: 2 });
  await assert.rejects(service.edit(request("g", { replicas: 4 })), { code: "not-enough-space" }, "f takes its room");
});

test("Admission: identical bytes deposited with a raised count are held to the same", async () => {
  const bytes = someBytes(sizeBytes);
  const { record } = await cluster.deposit(0, "f", bytes, { replicas: 1 });
  const full = cluster.ids.find((id) => id !== record.holders[0]?.node) ?? assert.fail();
  cluster.freeBytes.set(full, minFreeBytes + sizeBytes - 1);
  // Three of four would be enough for other bytes: they would be acknowledged with one replica still to be made.
  const refusal = { code: "not-enough-space", message: new RegExp(`${full} has room for 0$`) };
  await assert.rejects(cluster.deposit(0, "f", bytes, { replicas: 4 }), refusal);
  assert.deepEqual(await cluster.record(0, "f"), record);
  assert.equal((await cluster.deposit(0, "f", bytes, { replicas: 3 })).outcome, "replicas-changed");
});

test("Admission: a lowered count, another type and the same count need no room", async () => {
  await cluster.deposit(0, "f", someBytes(sizeBytes), { replicas: 3 });
  for (const id of cluster.ids) cluster.freeBytes.set(id, 0);
  const { service } = cluster.node(0);
  await service.edit(request("f", { replicas: 3 }));
  await service.edit(request("f", { contentType: "text/plain" }));
  assert.equal((await service.edit(request("f", { replicas: 1 }))).holders.length, 1);
});

test("Dry run: bytes to copy and to free, the nodes and their room after; it is what the change does, and changes nothing", async () => {
  await depositAlone("f", 5 * sizeBytes);
  const { service, replication } = cluster.node(0);
  const before = replication.applied;
  const raise = await service.planEdit(request("f", { replicas: 3 }));
  assert.deepEqual(
    { ...raise, copyTo: raise.copyTo.map(({ roomAfterBytes }) => roomAfterBytes) },
    {
      replicas: 3,
      bytesToCopy: 2 * sizeBytes,
      bytesToFree: 0,
      copyTo: [4 * sizeBytes, 4 * sizeBytes],
      freeOn: [],
    },
  );
  assert.equal(replication.applied, before);
  const { holders } = await service.edit(request("f", { replicas: 3 }));
  const missing = holders.filter(({ state }) => state === "missing").map(({ node }) => node);
  assert.deepEqual(
    raise.copyTo.map(({ node }) => node),
    missing,
  );
  const again = await service.planEdit(request("f", { replicas: 4 }));
  assert.equal(again.bytesToCopy, sizeBytes, "what is to be made already is not copied for it");

  await cluster.deposit(0, "g", someBytes(sizeBytes), { replicas: 2 });
  const { holders: of } = await cluster.record(0, "g");
  const lower = await service.planEdit(request("g", { replicas: 1 }));
  assert.deepEqual([lower.bytesToCopy, lower.bytesToFree], [0, sizeBytes]);
  const { holders: kept } = await service.edit(request("g", { replicas: 1 }));
  const dropped = of.filter(({ node }) => node !== kept[0]?.node).map(({ node }) => node);
  assert.deepEqual(
    lower.freeOn.map(({ node }) => node),
    dropped,
  );
});

test("Dry run: it is refused as the change itself would be", async () => {
  await depositAlone("f", sizeBytes);
  const { service } = cluster.node(0);
  const ifMatch = { type: "tags", tags: [`${recordTag((await cluster.record(0, "f")).version)}x`] } as const;
  const preconditions = { ifMatch, ifNoneMatch: undefined };
  await assert.rejects(service.planEdit({ ...request("f", { replicas: 2 }), preconditions }), {
    code: "precondition-failed",
  });
  await assert.rejects(service.planEdit(request("f", { replicas: 5 })), { code: "replicas-out-of-range" });
  await assert.rejects(service.planEdit(request("g", { replicas: 2 })), { code: "file-not-found" });
});

test("Edit: a later edit takes the place of one that is not finished, with nothing left of it", async () => {
  await cluster.deposit(0, "f", someBytes(sizeBytes), { replicas: 1 });
  const { service } = cluster.node(0);
  const raised = await service.edit(request("f", { replicas: 4 }));
  assert.equal(raised.holders.length, 4);
  assert.equal((await service.edit(request("f", { replicas: 2 }))).holders.length, 2);
  for (const { service: each } of cluster.nodes) each.start();
  await cluster.untilReplicated("f", 2);
});
