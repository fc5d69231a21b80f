import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError } from "../../../node/base/errors.ts";
import { headerBytes } from "../../support/encoded-replica.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { flipReplicaByte, locateBlob } from "../../support/replicas-on-disk.ts";

test("Verify: a corrupted replica is reported as damaged, and a replica on an unreachable node as away", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3 });
  const { record } = await cluster.deposit(0, "rot", someBytes(1000), { replicas: 3 });
  const { service } = cluster.node(0);
  const [first = "", second = "", third = ""] = cluster.ids;
  const verify = async () => {
    const { health } = await cluster.advanceUntilSettled(service.verify(record, new AbortController().signal));
    const { state, placement } = health;
    return { state, ...Object.fromEntries(placement.map((each) => [each.node, each.state])) };
  };
  assert.deepEqual(await verify(), { state: "safe", [first]: "present", [second]: "present", [third]: "present" });
  flipReplicaByte(await locateBlob(cluster.node(1).dataDir, record.blob.blobId), headerBytes + 500);
  assert.equal(service.health(record).state, "safe", "the replica has not been read yet");
  assert.deepEqual(await verify(), { state: "short", [first]: "present", [second]: "damaged", [third]: "present" });
  cluster.takeDown(2);
  assert.deepEqual(await verify(), { state: "at-risk", [first]: "present", [second]: "damaged", [third]: "away" });
});

test("Verify: reports the current state of a file that is replaced or relocated during the check", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3 });
  const { record } = await cluster.deposit(0, "changing", someBytes(1000), { replicas: 3 });
  const { prove } = cluster;
  const changes = [
    () => cluster.deposit(0, "changing", someBytes(2000), { replicas: 3 }),
    async () => {
      const { holders, blob } = await cluster.setReplicas("changing", 2);
      for (const { id, holder } of cluster.nodes)
        if (holders.every(({ node }) => node !== id)) await holder.discard([blob.blobId]);
    },
  ];
  cluster.prove = async (...args) => {
    await changes.shift()?.();
    for (const { holder } of cluster.nodes) await holder.discard([record.blob.blobId]);
    return prove(...args);
  };
  const verified = await cluster.advanceUntilSettled(
    cluster.node(0).service.verify(record, new AbortController().signal),
  );
  assert.equal(verified.record.blob.sizeBytes, 2000);
  assert.equal(verified.health.state, "safe");
  assert.deepEqual(new Set(verified.health.placement.map(({ state }) => state)), new Set(["present"]));
});

test("Verify: a temporarily unreadable replica is not reported as damaged", async () => {
  const cluster = await InProcessCluster.start({ nodes: 2 });
  const { record } = await cluster.deposit(0, "unreadable", someBytes(1000), { replicas: 2 });
  const [, second = ""] = cluster.ids;
  cluster.onCall = ({ type, to }) => {
    if (type === "read" && to === second) throw new DepositoError("storage-unreadable", "the disk does not answer");
  };
  const { health } = await cluster.advanceUntilSettled(
    cluster.node(0).service.verify(record, new AbortController().signal),
  );
  assert.equal(health.placement.find(({ node }) => node === second)?.state, "away");
});

test("Verify: a file is reported as lost only if every member confirms that it has no replica", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3 });
  const { record } = await cluster.deposit(0, "moved", someBytes(1000), { replicas: 1 });
  const { blob, holders } = record;
  const namedAt = cluster.ids.findIndex((id) => id === holders[0]?.node);
  const hasAt = (namedAt + 1) % 3;
  const [named, has, coordinator] = [cluster.node(namedAt), cluster.node(hasAt), cluster.node((namedAt + 2) % 3)];
  await has.holder.pull(named.id, blob);
  await named.holder.discard([blob.blobId]);
  const state = async () => {
    const { health } = await cluster.advanceUntilSettled(
      coordinator.service.verify(record, new AbortController().signal),
    );
    return [health.state, health.remedy];
  };
  assert.deepEqual(await state(), ["at-risk", "wait"], "a node outside the placement has the blob, as after a restore");
  cluster.takeDown(hasAt);
  assert.deepEqual(await state(), ["unreachable", "return-node"]);
  cluster.bringUp(hasAt);
  await has.holder.discard([blob.blobId]);
  assert.deepEqual(await state(), ["lost", "deposit"]);
});
