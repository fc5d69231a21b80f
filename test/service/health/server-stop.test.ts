import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex } from "../../../node/base/ids.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";
import { nodeStatus } from "../../support/node-status.ts";

async function forecast(cluster: InProcessCluster, at = 0): Promise<readonly [reasons: string, mayHelp: boolean]> {
  const { reasons, waitingMayHelp } = await cluster.node(at).service.forecastStop();
  return [reasons.join("; "), waitingMayHelp];
}

const noMajority = "without this server, no majority of the voters is up";
const onlyHere = "some files are readable only on this server";

test("Server stop: is worth a wait while another voter is down, but not once the majority is lost", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  await cluster.deposit(0, "a", Buffer.from("a"));
  assert.deepEqual(await forecast(cluster), ["", false]);
  cluster.takeDown(2);
  assert.deepEqual(await forecast(cluster), [`${noMajority}; down: n3`, true]);
  cluster.takeDown(1);
  assert.deepEqual(await forecast(cluster), [noMajority, false]);
});

test("Server stop: no wait helps the only server, or one that a settled cluster needs for writes", async (t) => {
  const alone = await InProcessCluster.start({ nodes: 3, hosts: ["a", "a", "a"] }, t);
  for (const id of alone.ids) alone.statusOverrides.set(id, { api: { host: "0.0.0.0", port: 9001 } });
  alone.takeDown(2);
  assert.deepEqual(await forecast(alone), [noMajority, false]);
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  cluster.freeBytes.set(cluster.node(2).id, 0);
  assert.deepEqual(await forecast(cluster), ["without this server, too few nodes can take a write", false]);
});

test("Server stop: a file's only replica is worth a wait while it is being copied", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  await cluster.deposit(0, "a", Buffer.from("a"), { replicas: 1 });
  const { holders } = await cluster.record(0, "a");
  const at = cluster.ids.findIndex((id) => id === holders[0]?.node);
  assert.deepEqual(await forecast(cluster, at), [onlyHere, false]);
  assert.deepEqual(await forecast(cluster, (at + 1) % 3), ["", false]);
  await cluster.setReplicas("a", 2);
  assert.deepEqual(await forecast(cluster, at), [`${onlyHere}; replicas are being copied`, true]);
});

test("Server stop: is worth a wait while a member is being removed", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 2 }, t);
  await cluster.node(0).service.removeMember(cluster.node(1).id, { acceptLoss: false });
  assert.deepEqual(await forecast(cluster), [`${noMajority}; the members or their votes are changing`, true]);
});

test("Server stop: a voter that is fetching the catalog is up, but makes no majority", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  const followers = [{ node: cluster.node(2).id, matchIndex: logIndex(0), state: "snapshot", isActive: true }] as const;
  for (const id of cluster.ids)
    cluster.statusOverrides.set(id, { consensus: { ...nodeStatus(id).consensus, followers } });
  assert.deepEqual(await forecast(cluster, 1), [`${noMajority}; fetching the catalog: n3`, true]);
  assert.deepEqual(await forecast(cluster, 2), ["", false]);
});

test("Server stop: a replica that is pending deletion counts while it is the only one that can be read", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 5 }, t);
  const holders = async () => (await cluster.record(0, "a")).holders.map(({ node }) => cluster.ids.indexOf(node));
  await cluster.deposit(0, "a", Buffer.from("a"), { replicas: 2 });
  const before = await holders();
  await cluster.setReplicas("a", 1);
  const [kept = 0] = await holders();
  const surplus = before.find((at) => at !== kept);
  assert.deepEqual(await forecast(cluster, surplus), ["", false]);
  cluster.takeDown(kept);
  assert.deepEqual(await forecast(cluster, surplus), [`${onlyHere}; down: ${cluster.ids[kept]}`, true]);
  assert.deepEqual(
    await forecast(
      cluster,
      [0, 1, 2].find((at) => !before.includes(at)),
    ),
    ["", false],
  );
});

test("Server stop: no wait helps once every running server is waiting to stop, on any of its disks", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 4, hosts: ["a", "b", "b", "c"] }, t);
  const forecastWith = async (...waiting: readonly number[]) => {
    for (const [at, id] of cluster.ids.entries())
      cluster.statusOverrides.set(id, { api: { host: "0.0.0.0", port: 9001 }, isWaitingToStop: waiting.includes(at) });
    return await forecast(cluster, 1);
  };
  cluster.takeDown(3);
  for (const waiting of [[0], [1], [1, 2], [1, 3]])
    assert.deepEqual(await forecastWith(...waiting), [`${noMajority}; down: n4`, true]);
  assert.deepEqual(await forecastWith(0, 2), [`${noMajority}; every running server is waiting to stop`, false]);
});

test("Server stop: two servers keep waiting beside a third that is not stopping", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 5 }, t);
  for (const at of [3, 4]) cluster.takeDown(at);
  for (const id of cluster.ids.slice(0, 2)) cluster.statusOverrides.set(id, { isWaitingToStop: true });
  assert.deepEqual(await forecast(cluster), [`${noMajority}; down: n4, n5`, true]);
});

test("Server stop: a forecast announces no stop, and an announcement expires", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 1 }, t);
  const { stopAnnouncement } = cluster.node(0).service;
  await forecast(cluster);
  const states = [stopAnnouncement.isActive];
  stopAnnouncement.renew();
  for (const durationMs of [9000, 1000]) {
    await cluster.pass(durationMs, 1000);
    states.push(stopAnnouncement.isActive);
  }
  assert.deepEqual(states, [false, true, false]);
});
