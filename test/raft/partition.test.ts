import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../node/base/ids.ts";
import type { Cluster } from "./support/cluster.ts";
import { clusterWithLeader } from "./support/cluster-with-leader.ts";
import { electionTimeoutMs, heartbeatMs, n1, n2, n3, n4, n5 } from "./support/fixtures.ts";

// Partial network partitions. Writes continue during the fault as long as a majority can reach one node.

const writesMs = 20 * electionTimeoutMs;

/** Proposes to the leader every 20 ms, and returns the longest time without a commit. */
function longestGapMs(cluster: Cluster, ms: number): number {
  let [longest, sinceMs, committed] = [0, cluster.nowMs, 0];
  for (const endMs = cluster.nowMs + ms; cluster.nowMs < endMs; ) {
    if (cluster.leader !== undefined) cluster.propose(cluster.leader.id, `at ${cluster.nowMs}`);
    cluster.run(20);
    const now = Math.max(...cluster.running.map(({ alive }) => alive.status().commitIndex));
    if (now > committed) sinceMs = cluster.nowMs;
    committed = now;
    longest = Math.max(longest, cluster.nowMs - sinceMs);
  }
  return longest;
}

function terms(cluster: Cluster): number[] {
  return [...cluster.nodes.keys()].map((id) => cluster.at(id).alive.status().term);
}

test("Partition: a leader cut off from one of two followers keeps its term, and writes succeed", () => {
  const cluster = clusterWithLeader();
  cluster.cut(n1, n2);
  assert.ok(longestGapMs(cluster, writesMs) <= heartbeatMs);
  assert.deepEqual([cluster.leader?.id, terms(cluster)], [n1, [1, 1, 1]]);
});

test("Partition: a leader that reaches only a bridge node steps down, the others elect a new leader, and writes succeed", () => {
  const cluster = clusterWithLeader({ voters: 5 });
  // n1, n2 │ n3 │ n4, n5: only n3 reaches both sides. With n3, n1 and n2 are still a majority.
  for (const one of [n1, n2]) for (const other of [n4, n5]) cluster.cut(one, other);
  assert.ok(longestGapMs(cluster, writesMs) <= heartbeatMs);
  assert.equal(cluster.leader?.id, n1);
  // Next, n1 reaches only n3, which is not a majority. All other nodes reach each other.
  cluster.cut(n1, n2);
  cluster.heal();
  for (const other of [n2, n4, n5]) cluster.cut(n1, other);
  assert.ok(longestGapMs(cluster, writesMs) <= 4 * electionTimeoutMs);
  const leader = cluster.leader?.id;
  assert.ok(leader !== undefined && leader !== n1);
  const settled = cluster.leader?.alive.status().term;
  assert.ok(longestGapMs(cluster, writesMs) <= heartbeatMs, "the new leader is not disrupted");
  assert.equal(cluster.leader?.alive.status().term, settled);
});

test("Partition: the only node that all others can reach becomes the leader", () => {
  const cluster = clusterWithLeader({ voters: 5 });
  const spokes = [n1, n2, n4, n5];
  for (const one of spokes) cluster.cut(one, ...spokes.filter((other) => other !== one));
  assert.ok(longestGapMs(cluster, writesMs) <= 6 * electionTimeoutMs);
  assert.equal(cluster.leader?.id, n3);
});

test("Partition: a leader that can send but not receive steps down, so the others elect a new leader", () => {
  const cluster = clusterWithLeader();
  for (const other of [n2, n3]) cluster.cutOneWay(other, n1);
  assert.ok(longestGapMs(cluster, writesMs) <= 4 * electionTimeoutMs);
  assert.ok([n2, n3].includes(cluster.leader?.id ?? n1));
});

test("Partition: a leader that can receive but not send is replaced", () => {
  const cluster = clusterWithLeader();
  for (const other of [n2, n3]) cluster.cutOneWay(n1, other);
  assert.ok(longestGapMs(cluster, writesMs) <= 4 * electionTimeoutMs);
  assert.ok([n2, n3].includes(cluster.leader?.id ?? n1));
  assert.equal(cluster.at(n1).alive.status().leader, cluster.leader?.id);
});

test("Partition: a follower that can send but not receive does not disrupt the group", () => {
  const cluster = clusterWithLeader();
  for (const other of [n1, n2]) cluster.cutOneWay(other, n3);
  assert.ok(longestGapMs(cluster, writesMs) <= heartbeatMs);
  assert.deepEqual([cluster.leader?.id, terms(cluster)], [n1, [1, 1, 1]]);
});

test("Partition: the minority neither commits nor confirms reads, the majority continues, and the logs converge afterwards", () => {
  const cluster = clusterWithLeader({ voters: 5 });
  const majority: readonly NodeId[] = [n3, n4, n5];
  for (const one of [n1, n2]) cluster.cut(one, ...majority);
  cluster.propose(n1, "never");
  const position = cluster.read(n1);
  assert.ok(longestGapMs(cluster, writesMs) <= 4 * electionTimeoutMs);
  assert.deepEqual([cluster.at(n1).confirmedReads, cluster.at(n1).refusedReads], [[], [position]]);
  cluster.heal();
  cluster.run(4 * electionTimeoutMs);
  assert.deepEqual(new Set(cluster.running.map(({ id }) => cluster.logOf(id).join())).size, 1);
  assert.ok(cluster.logOf(n1).every((text) => !text.endsWith(":never")));
});

test("Partition: nodes that rejoin, singly or together, do not change the term", () => {
  const cluster = clusterWithLeader({ voters: 5 });
  for (const away of [[n2], [n4, n5], [n5, n2]]) {
    for (const id of away) cluster.cut(id);
    cluster.run(10 * electionTimeoutMs);
    cluster.heal();
    cluster.run(2 * electionTimeoutMs);
    assert.deepEqual([cluster.leader?.id, terms(cluster)], [n1, [1, 1, 1, 1, 1]]);
  }
});
