import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

const hosts = ["a", "b", "c", "c"];

test("Machine removal: all nodes leave in one command, and a retry proposes nothing", async (t) => {
  const { service, replication } = (await InProcessCluster.start({ nodes: 4, hosts }, t)).node(0);
  const request = { acceptLoss: false, key: randomUUID(), consent: "all" } as const;
  assert.deepEqual(await service.removeMachine("c", request), ["n3", "n4"]);
  assert.deepEqual(await service.removeMachine("c", request), ["n3", "n4"]);
  assert.equal(replication.proposed.filter(({ type }) => type === "remove-member").length, 1);
  await assert.rejects(service.removeMachine("d", request), { code: "node-not-found" });
});

test("Machine removal: locked files are not given up while any node of the machine is up", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 4, hosts }, t);
  const { service } = cluster.node(0);
  await service.rules.set(cluster.grant, "photos/", { s3Versions: "enabled", hasLocks: true });
  await service.removeMachine("c", { acceptLoss: false, consent: "all" });
  cluster.takeDown(2);
  await assert.rejects(service.removeMachine("c", { acceptLoss: true }), { message: /^node n4 is up and may hold/ });
});

test("Machine removal: no consent takes a running node along with a dead one of the same machine", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 4, hosts }, t);
  const { service, replication } = cluster.node(0);
  cluster.takeDown(2);
  const refusal = { code: "node-mismatch", message: /down \(n3\).* run \(n4\).* deposito node remove n3 --wait$/ };
  await assert.rejects(service.removeMachine("c", { acceptLoss: false, consent: "all" }), refusal);
  await service.removeMember(cluster.node(2).id, { acceptLoss: false });
  await assert.rejects(service.removeMachine("c", { acceptLoss: true, consent: "all" }), refusal);
  assert.deepEqual(
    replication.members().map(({ state }) => state),
    ["member", "member", "leaving", "member"],
  );
});
