import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../node/base/ids.ts";
import type { Cluster } from "./support/cluster.ts";
import { clusterWithLeader } from "./support/cluster-with-leader.ts";
import {
  configurationEntry,
  configurationOf,
  electionTimeoutMs,
  heartbeatMs,
  n1,
  n2,
  n3,
  n4,
  n5,
  node,
  SingleCore,
} from "./support/fixtures.ts";

// What happens to a joint change when the leader fails at each stage (§6). n4 replaces n3. Index 1 is the leader's
// no-op, 2 the joint configuration, and 3 the final configuration.

const before = configurationOf({ voters: [n1, n2, n3], learners: [n4] });
const joint = configurationOf({ voters: [n1, n2, n4], outgoing: [n1, n2, n3] });
const final = configurationOf({ voters: [n1, n2, n4] });
const n6 = node(6);

/** Delivers entries from `index` on only to `nodes`. */
function reachOnly(cluster: Cluster, index: number, ...nodes: NodeId[]): void {
  cluster.filter = ({ to, message }) =>
    message.type !== "append-request" || nodes.includes(to) || message.entries.every((entry) => entry.index < index);
}

/** Crashes `id` and runs until the others have elected a new leader. */
function crashAndReelect(cluster: Cluster, id: NodeId): void {
  cluster.crash(id);
  cluster.heal();
  cluster.runUntil(() => cluster.leader !== undefined && cluster.leader.id !== id, 40 * electionTimeoutMs);
  cluster.run(10 * heartbeatMs);
}

function assertEverywhere(cluster: Cluster, expected: typeof final, nodes: readonly NodeId[]): void {
  for (const id of nodes) {
    assert.deepEqual(cluster.configurationAt(id), expected, id);
    const { commitIndex, last } = cluster.at(id).alive.status();
    assert.equal(commitIndex, last.index, `${id} has committed its whole log`);
  }
}

test("Joint: an unreplicated joint entry is rolled back when the leader fails, and the change can be retried", () => {
  const cluster = clusterWithLeader({ configuration: before });
  reachOnly(cluster, 2);
  cluster.change(n1, [n1, n2, n4]);
  cluster.run(heartbeatMs);
  assert.deepEqual(cluster.configurationAt(n1), joint);
  crashAndReelect(cluster, n1);
  assertEverywhere(cluster, before, [n2, n3, n4]);
  cluster.restart(n1);
  cluster.run(electionTimeoutMs);
  assertEverywhere(cluster, before, [n1, n2, n3, n4]);
  assert.equal(cluster.change(cluster.leader?.id ?? n1, [n1, n2, n4]), undefined);
  cluster.run(3 * heartbeatMs);
  assertEverywhere(cluster, final, [n1, n2, n4]);
});

test("Joint: an uncommitted joint entry is completed by the next leader that has it", () => {
  const cluster = clusterWithLeader({ configuration: before });
  reachOnly(cluster, 2, n4);
  cluster.change(n1, [n1, n2, n4]);
  cluster.run(heartbeatMs);
  assert.equal(cluster.at(n1).alive.status().commitIndex, 1, "a majority of the new voters is not enough");
  // n2 and n3 could elect a leader that lacks the entry, so make n4 campaign first.
  cluster.step(n4, { type: "peer-refused", peer: n1 });
  crashAndReelect(cluster, n1);
  assert.equal(cluster.leader?.id, n4);
  assertEverywhere(cluster, final, [n2, n4]);
});

test("Joint: the next leader completes a committed joint entry whose final entry was not replicated", () => {
  const cluster = clusterWithLeader({ configuration: before });
  reachOnly(cluster, 3);
  cluster.change(n1, [n1, n2, n4]);
  cluster.run(heartbeatMs);
  assert.deepEqual([cluster.at(n1).alive.status().commitIndex, cluster.configurationAt(n1)], [2, final]);
  assert.deepEqual(cluster.configurationAt(n2), joint);
  crashAndReelect(cluster, n1);
  assertEverywhere(cluster, final, [n2, n4]);
  cluster.restart(n1);
  cluster.run(electionTimeoutMs);
  assertEverywhere(cluster, final, [n1, n2, n4]);
});

test("Joint: an uncommitted final entry takes effect on the nodes that have it, and they complete the change", () => {
  const cluster = clusterWithLeader({ configuration: before });
  reachOnly(cluster, 3, n4);
  cluster.stalledDisks.add(n4);
  cluster.change(n1, [n1, n2, n4]);
  cluster.settle();
  cluster.stalledDisks.clear();
  cluster.filter = ({ to, message }) => to === n4 || message.type !== "append-request";
  cluster.at(n4).sync();
  cluster.settle();
  cluster.crash(n1);
  cluster.crash(n3);
  cluster.heal();
  cluster.runUntil(() => cluster.leader !== undefined, 40 * electionTimeoutMs);
  cluster.run(10 * heartbeatMs);
  assert.equal(cluster.leader?.id, n4);
  assertEverywhere(cluster, final, [n2, n4]);
});

test("Joint: a node that the final entry removes still campaigns if it is the only survivor with that entry", () => {
  const cluster = clusterWithLeader({ configuration: before });
  // The final entry reaches only n3, which is being removed.
  reachOnly(cluster, 3, n3);
  cluster.change(n1, [n1, n2, n4]);
  cluster.run(heartbeatMs);
  assert.deepEqual(
    [n1, n2, n3, n4].map((id) => cluster.at(id).alive.status().last.index),
    [3, 2, 3, 2],
  );
  // Neither n2 nor n4 can win against n3's longer log. Both the old and the new voters still have a live majority, so
  // the group must make progress.
  cluster.crash(n1);
  cluster.heal();
  cluster.runUntil(() => cluster.leader !== undefined, 40 * electionTimeoutMs);
  cluster.run(10 * heartbeatMs);
  assert.ok(
    cluster.sent.some(({ from, message }) => from === n3 && message.type === "append-request"),
    "n3 was the leader temporarily",
  );
  assert.notEqual(cluster.leader?.id, n3);
  assertEverywhere(cluster, final, [n2, n4]);
});

test("Joint: elections, commits, reads and CheckQuorum each need a majority of both the old and new voters", () => {
  // n1 leads. n4 and n5 replace n2 and n3.
  const both = { configuration: configurationOf({ voters: [n1, n2, n3], learners: [n4, n5] }) };
  for (const [lost, kept] of [
    [n2, n3],
    [n4, n5],
  ]) {
    assert.ok(lost !== undefined && kept !== undefined);
    const cluster = clusterWithLeader(both);
    // The joint entry reaches all nodes, but nothing is acknowledged.
    cluster.filter = ({ message }) => message.type !== "append-response";
    cluster.change(n1, [n1, n4, n5]);
    cluster.settle();
    const confirmedBefore = cluster.at(n1).confirmedReads.length;
    cluster.filter = ({ from, to }) => ![lost, kept].includes(from) && ![lost, kept].includes(to);
    cluster.read(n1);
    cluster.run(heartbeatMs);
    assert.equal(cluster.at(n1).alive.status().commitIndex, 1, "no commit");
    assert.equal(cluster.at(n1).confirmedReads.length, confirmedBefore, "no read");
    cluster.run(electionTimeoutMs);
    assert.notEqual(cluster.at(n1).alive.status().role, "leader", "no leader");
    cluster.run(10 * electionTimeoutMs);
    assert.equal(cluster.leader, undefined, "no election");
    cluster.filter = ({ from, to }) => from !== lost && to !== lost;
    cluster.runUntil(() => cluster.leader !== undefined, 40 * electionTimeoutMs);
    cluster.run(10 * heartbeatMs);
    assert.deepEqual(cluster.configurationAt(n1), configurationOf({ voters: [n1, n4, n5] }));
  }
});

test("Joint: all voters can be replaced in one change", () => {
  const cluster = clusterWithLeader({
    configuration: configurationOf({ voters: [n1, n2, n3], learners: [n4, n5, n6] }),
  });
  cluster.propose(n1, "kept");
  assert.equal(cluster.change(n1, [n4, n5, n6]), undefined);
  cluster.run(5 * heartbeatMs);
  for (const id of [n1, n2, n3]) cluster.crash(id);
  cluster.runUntil(() => cluster.leader !== undefined, 10 * electionTimeoutMs);
  cluster.propose(cluster.leader?.id ?? n4, "and more");
  cluster.run(heartbeatMs);
  for (const id of [n4, n5, n6]) {
    assert.deepEqual(cluster.logOf(id)[1], "2@1:kept");
    assert.ok(cluster.logOf(id).at(-1)?.endsWith(":and more"));
  }
});

test("Joint: a new leader replicates to both the old and new members during a change", () => {
  const entries = [configurationEntry(1, 1, joint)];
  const solo = new SingleCore({ configuration: before, entries, term: 1 });
  solo.lead(n2);
  assert.deepEqual([...solo.core.status().progress.keys()], [n2, n3, n4]);
});

test("Joint: a new leader replicates to departing members until the final entry is committed", () => {
  const entries = [configurationEntry(1, 1, joint), configurationEntry(2, 1, final)];
  const solo = new SingleCore({ configuration: before, entries, term: 1 });
  solo.lead(n2);
  assert.deepEqual(new Set(solo.core.status().progress.keys()), new Set([n2, n3, n4]));
  solo.match(n2, 3);
  assert.deepEqual(new Set(solo.core.status().progress.keys()), new Set([n2, n4]));
});

/** n1 is transferring leadership to n4 when the joint configuration commits. n4 does not get the timeout-now. */
function duringTransfer(): Cluster {
  const cluster = clusterWithLeader({ configuration: before });
  cluster.stalledDisks.add(n2);
  cluster.stalledDisks.add(n3);
  cluster.change(n1, [n1, n2, n4]);
  cluster.settle();
  cluster.filter = ({ message }) => message.type !== "timeout-now";
  cluster.step(n1, { type: "transfer-leadership", to: n4 });
  cluster.stalledDisks.clear();
  return cluster;
}

test("Joint: the final entry is deferred during a leadership transfer, and the next leader appends it", () => {
  const cluster = duringTransfer();
  cluster.settle();
  assert.deepEqual([cluster.at(n1).alive.status().commitIndex, cluster.configurationAt(n1)], [2, joint]);
  cluster.heal();
  cluster.run(2 * heartbeatMs);
  assert.equal(cluster.leader?.id, n4);
  assertEverywhere(cluster, final, [n1, n2, n4]);
});

test("Joint: the final entry is appended once a leadership transfer is abandoned", () => {
  const cluster = duringTransfer();
  cluster.run(electionTimeoutMs + 3 * heartbeatMs);
  assert.equal(cluster.leader?.id, n1);
  assertEverywhere(cluster, final, [n1, n2, n4]);
});

test("Joint: a learner with the most up-to-date log that is asked for its vote leads until a voter can take over", () => {
  const cluster = clusterWithLeader({ configuration: before });
  // Only n1 has the change that promotes n4. The first entry of n2's term reaches only n4.
  reachOnly(cluster, 2);
  assert.equal(cluster.change(n1, [n1, n2, n3, n4]), undefined);
  cluster.settle();
  cluster.cut(n1);
  reachOnly(cluster, 2, n4);
  cluster.elect(n2);
  cluster.run(2 * electionTimeoutMs);
  assert.deepEqual(
    [n1, n3, n4].map((id) => cluster.logOf(id).length),
    [2, 1, 2],
  );
  // Two of three voters are left. Under its own configuration n1 needs n4's vote, but its log is behind n4's.
  crashAndReelect(cluster, n2);
  const { leader } = cluster;
  assert.ok(leader !== undefined && [n1, n3].includes(leader.id), `${leader?.id} leads`);
  cluster.propose(leader.id, "goes on");
  cluster.settle();
  for (const id of [n1, n3, n4]) assert.ok(cluster.logOf(id).at(-1)?.endsWith(":goes on"), id);
  assert.deepEqual(cluster.configurationAt(leader.id), before);
});
