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

/** Deposits a file with one replica, leaves `availableBytes` available on every other node, and returns those nodes. */
async function depositAlone(name: string, availableBytes: number): Promise<readonly NodeId[]> {
  const { record } = await cluster.deposit(0, name, someBytes(sizeBytes), { replicas: 1 });
  const others = cluster.ids.filter((id) => id !== record.holders[0]?.node);
  for (const id of others) cluster.freeBytes.set(id, minFreeBytes + availableBytes);
  return others;
}

test("Admission: a raised replica count that does not fit is refused with the sizes, and nothing is proposed", async () => {
  const others = await depositAlone("f", sizeBytes - 1);
  const { service, replication } = cluster.node(0);
  const before = replication.applied;
  for (const refused of [
    () => service.edit(request("f", { replicas: 2 })),
    () => service.planEdit(request("f", { replicas: 2 })),
  ])
    await assert.rejects(refused, {
      code: "not-enough-space",
      message: /1 more replicas of 1000 bytes.* space for 0; a node keeps/,
    });
  assert.equal(replication.applied, before);
  cluster.freeBytes.set(others[1] as NodeId, minFreeBytes + sizeBytes);
  const { holders } = await service.edit(request("f", { replicas: 2 }));
  assert.deepEqual(holders.at(-1)?.node, others[1], "the node that has space");
});

test("Admission: pending replicas reserve space, whether they are in the catalog or still being proposed", async () => {
  await depositAlone("f", 2 * sizeBytes - 1);
  await cluster.deposit(0, "g", someBytes(sizeBytes), { replicas: 1 });
  const [first, second] = cluster.ids.filter((id) => cluster.freeBytes.has(id)) as [NodeId, NodeId];
  for (const id of cluster.ids) if (id !== first && id !== second) cluster.freeBytes.set(id, 0);
  const { service, replication } = cluster.node(0);
  const { holders } = await cluster.record(0, "g");
  const canPropose = Promise.withResolvers<void>();
  replication.intercept = async (_, propose) => {
    await canPropose.promise;
    return propose();
  };
  const raised = service.edit(request("f", { replicas: 3 }));
  const isOn = (id: NodeId) => holders.some(({ node }) => node === id);
  const more = isOn(first) || isOn(second) ? 2 : 3;
  const refusal = { code: "not-enough-space", message: /has space for 0 after its pending replicas/ };
  await assert.rejects(service.edit(request("g", { replicas: more })), refusal);
  canPropose.resolve();
  await raised;
  await assert.rejects(service.edit(request("g", { replicas: more })), refusal);
});

test("Admission: the pending replicas of a lost file reserve no space", async () => {
  await cluster.deposit(0, "f", someBytes(sizeBytes), { replicas: 2 });
  const { record } = await cluster.deposit(0, "lost", someBytes(10 * sizeBytes), { replicas: 4 });
  const { blobId } = record.blob;
  const { service, replication } = cluster.node(0);
  const reports = [{ type: "lost", blobId }] as const;
  for (const { node } of record.holders) {
    const { epoch } = replication;
    await replication.propose({ type: "report-replicas", node, membershipEpoch: epoch, position: 0, reports });
    cluster.freeBytes.set(node, minFreeBytes + 2 * sizeBytes - 1);
  }
  const { copyTo } = await service.planEdit(request("f", { replicas: 4 }));
  assert.deepEqual(
    copyTo.map(({ roomAfterBytes }) => roomAfterBytes),
    [sizeBytes - 1, sizeBytes - 1],
  );
  await service.edit(request("f", { replicas: 4 }));
  await cluster.deposit(0, "g", someBytes(sizeBytes), { replicas: 2 });
  await assert.rejects(
    service.edit(request("g", { replicas: 4 })),
    { code: "not-enough-space" },
    "f has reserved the space",
  );
});

test("Admission: redepositing identical bytes with a raised replica count is checked like an edit", async () => {
  const bytes = someBytes(sizeBytes);
  const { record } = await cluster.deposit(0, "f", bytes, { replicas: 1 });
  const full = cluster.ids.find((id) => id !== record.holders[0]?.node) ?? assert.fail();
  cluster.freeBytes.set(full, minFreeBytes + sizeBytes - 1);
  // For new bytes, three of four nodes would be enough: the deposit would succeed with one replica pending.
  const refusal = {
    code: "not-enough-space",
    message: new RegExp(`${full} has space for 0; a node keeps a reserve of 1000000 bytes`),
  };
  await assert.rejects(cluster.deposit(0, "f", bytes, { replicas: 4 }), refusal);
  assert.deepEqual(await cluster.record(0, "f"), record);
  assert.equal((await cluster.deposit(0, "f", bytes, { replicas: 3 })).outcome, "replicas-changed");
});

test("Admission: a lower or unchanged replica count and a new content type need no space", async () => {
  await cluster.deposit(0, "f", someBytes(sizeBytes), { replicas: 3 });
  for (const id of cluster.ids) cluster.freeBytes.set(id, 0);
  const { service } = cluster.node(0);
  await service.edit(request("f", { replicas: 3 }));
  await service.edit(request("f", { contentType: "text/plain" }));
  assert.equal((await service.edit(request("f", { replicas: 1 }))).holders.length, 1);
});

test("Dry run: predicts the bytes to copy and to free, the nodes and their remaining space, and changes nothing", async () => {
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
      waitsFor: [],
      lacksSource: false,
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
  assert.equal(again.bytesToCopy, sizeBytes, "replicas that are already pending are not counted");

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

test("Dry run: is refused like the change itself", async () => {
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

test("Edit: a later edit fully supersedes an unfinished one", async () => {
  await cluster.deposit(0, "f", someBytes(sizeBytes), { replicas: 1 });
  const { service } = cluster.node(0);
  const raised = await service.edit(request("f", { replicas: 4 }));
  assert.equal(raised.holders.length, 4);
  assert.equal((await service.edit(request("f", { replicas: 2 }))).holders.length, 2);
  for (const { service: each } of cluster.nodes) each.start();
  await cluster.untilReplicated("f", 2);
});
