import assert from "node:assert/strict";
import { test } from "node:test";
import { type FileMetadata, pickMetadata } from "../../../node/catalog/model/file-metadata.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { InProcessCluster, noPreconditions, someBytes } from "../../support/in-process-cluster.ts";

const cluster = await InProcessCluster.start({ nodes: 4 });

function edit(name: string, metadata: FileMetadata, coordinator = 1) {
  return cluster.node(coordinator).service.edit({
    grant: cluster.grant,
    name: parseFileName(name),
    metadata: pickMetadata(metadata),
    preconditions: noPreconditions,
  });
}

test("Edit: a raised replica count prefers live nodes with free space to unreachable ones", async () => {
  const { record } = await cluster.deposit(0, "raised", someBytes(100), { replicas: 1 });
  const others = cluster.ids.filter((id) => id !== record.holders[0]?.node);
  const silent = others[0] ?? assert.fail("no other node");
  cluster.takeDown(cluster.ids.indexOf(silent));
  const coordinator = cluster.ids.findIndex((id) => !cluster.isDown(id));
  const edited = await edit("raised", { replicas: 3 }, coordinator);
  cluster.bringUp(cluster.ids.indexOf(silent));
  const missing = edited.holders.filter(({ state }) => state === "missing").map(({ node }) => node);
  assert.deepEqual(missing.sort(), others.filter((id) => id !== silent).sort());
  assert.ok(edited.version > record.version);
});

test("Edit: a replica count out of range and a missing file are refused", async () => {
  await cluster.deposit(0, "ranged", someBytes(100));
  for (const replicas of [0, 5, 1.5]) {
    await assert.rejects(edit("ranged", { replicas }), { code: "replicas-out-of-range", message: /1 to 4/ });
  }
  await assert.rejects(edit("nothing", { replicas: 1 }), { code: "file-not-found" });
});

test("Edit: nothing is edited without a quorum", async () => {
  await cluster.deposit(0, "cut", someBytes(100), { replicas: 1 });
  cluster.node(1).replication.isPartitioned = true;
  await assert.rejects(edit("cut", { replicas: 2 }), { code: "no-quorum" });
  cluster.node(1).replication.isPartitioned = false;
  cluster.node(1).replication.catchUp();
  assert.equal((await cluster.record(0, "cut")).replicas, 1);
});
