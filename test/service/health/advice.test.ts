import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../../node/base/ids.ts";
import type { Facts } from "../../../node/service/health/facts.ts";
import { findProblems } from "../../../node/service/health/problems/table.ts";
import type { Step } from "../../../node/service/health/problems/types.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";

async function problemOf(cluster: InProcessCluster, code: string) {
  const { problems } = await cluster.node(0).service.clusterStatus();
  return problems.find((problem) => problem.code === code);
}

async function take(cluster: InProcessCluster, { code, values }: Step): Promise<void> {
  const { service } = cluster.node(0);
  const { nodes = [], full = code === "free-space" ? nodes : [] } = values as Record<string, readonly NodeId[]>;
  for (const node of full) cluster.freeBytes.delete(node);
  for (const node of nodes) {
    if (code.startsWith("start-")) cluster.bringUp(cluster.ids.indexOf(node));
    if (code === "drain-node") await service.drainMember(node, { cancel: false });
    if (code === "cancel-drain") await service.drainMember(node, { cancel: true });
    if (code === "remove-nodes") await service.removeMember(node, { acceptLoss: false, consent: "all" });
  }
}

/** The last of three nodes is down. `added` is how many new nodes would help. */
const cases = [
  { also: "another is full", full: [1], draining: [], added: 1, steps: ["start-nodes", "free-space"] },
  { also: "it and another are full", full: [1, 2], draining: [], added: 1, steps: ["free-space"] },
  { also: "both others are full", full: [0, 1], draining: [], added: 2, steps: ["free-space"] },
  {
    also: "another is draining",
    full: [],
    draining: [1],
    added: 1,
    steps: ["start-nodes", "cancel-drain", "drain-node", "remove-nodes"],
  },
  { also: "one is full and one is draining", full: [0], draining: [1], added: 2, steps: ["start-and-free-space"] },
];

for (const { also, full, draining, added, steps } of cases)
  for (const taken of steps)
    test(`Advice: ${taken} brings writes back when a node is down and ${also}`, async (t) => {
      const cluster = await InProcessCluster.start({ nodes: 3 }, t);
      for (const at of full) cluster.freeBytes.set(cluster.node(at).id, 0);
      for (const at of draining) await cluster.node(0).service.drainMember(cluster.node(at).id, { cancel: false });
      cluster.takeDown(2);
      const offered = (await problemOf(cluster, "writes-fail"))?.steps ?? [];
      assert.deepEqual(
        offered.map(({ code }) => code).filter((code) => code !== "add-nodes"),
        steps,
      );
      assert.deepEqual(offered.find(({ code }) => code === "add-nodes")?.values, { count: added });

      await take(cluster, offered.find(({ code }) => code === taken) ?? assert.fail());

      await cluster.deposit(0, "file", someBytes(100));
      assert.equal(await problemOf(cluster, "writes-fail"), undefined);
    });

test("Problems: none hides another, the worst is first, and no removal is advised without a majority", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  cluster.freeBytes.set(cluster.node(0).id, 0);
  for (const at of [1, 2]) cluster.takeDown(at);
  const { problems } = await cluster.node(0).service.clusterStatus();
  assert.deepEqual(
    problems
      .filter(({ severity }) => severity !== "info")
      .map(({ code, subject, steps }) => `${code} ${subject}: ${steps.map((step) => step.code).join(" ")}`),
    [
      "no-majority cluster: start-nodes recover-cluster",
      "node-down n2: start-nodes",
      "node-down n3: start-nodes",
      "disk-full n1: free-space",
    ],
  );
});

test("Problems: a problem gets its start while nobody asks, and a new one when it returns", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 1, reconciling: true }, t);
  const { id, service } = cluster.node(0);
  cluster.freeBytes.set(id, 0);
  await cluster.pass(60_000, 5000);
  const { nowMs } = await service.clusterStatus();
  assert.ok(((await problemOf(cluster, "disk-full"))?.sinceMs ?? nowMs) <= nowMs - 30_000);

  cluster.freeBytes.clear();
  await cluster.pass(30_000, 5000);
  cluster.freeBytes.set(id, 0);
  assert.ok(((await problemOf(cluster, "disk-full"))?.sinceMs ?? 0) > nowMs);
});

test("Advice: a voter is replaced, not just removed, and only if it is away and no file needs it", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  const { id } = cluster.node(2);
  cluster.takeDown(2);
  const stepsOf = (facts: Facts) =>
    findProblems(facts)
      .find(({ code }) => code === "node-down")
      ?.steps.map(({ code }) => code);
  const silent = await cluster.node(0).service.clusterStatus();
  const nodes = silent.nodes.map((node) => ({ ...node, member: { ...node.member, away: node.member.id === id } }));
  const away = { ...silent, nodes };
  const disks = [{ name: id, files: 1, bytes: 1, stopsCluster: false, stopsWrites: false }];
  const configuration = { ...away.quorums.configuration, voters: cluster.ids.slice(0, 2), learners: [id] };

  assert.deepEqual(stepsOf(silent), ["start-nodes"]);
  assert.deepEqual(stepsOf(away), ["start-nodes", "replace-nodes"]);
  assert.deepEqual(stepsOf({ ...away, failureCost: { ...away.failureCost, disks } }), ["start-nodes"]);
  assert.deepEqual(stepsOf({ ...away, quorums: { ...away.quorums, configuration } }), ["start-nodes", "remove-nodes"]);
});

test("Failure cost: a node that is down already is not said to stop anything", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  cluster.takeDown(2);
  cluster.freeBytes.set(cluster.node(1).id, 0);
  const { disks } = (await cluster.node(0).service.clusterStatus()).failureCost;
  assert.deepEqual(disks.map(({ name }) => name).sort(), [cluster.node(0).id, cluster.node(1).id]);
});
