import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster } from "./support/cluster.ts";
import { clusterWithLeader } from "./support/cluster-with-leader.ts";
import { electionTimeoutMs, n1, n2, n3 } from "./support/fixtures.ts";

/** Two of three voters, whose disks take this long for each write; how long it takes them to elect a leader. */
function electionMs(seed: number, syncMs: number): number {
  const cluster = new Cluster({ seed });
  cluster.crash(n3);
  const disks = cluster.running.map((node) => ({ node, dueMs: 0 }));
  for (const { node } of disks) cluster.stalledDisks.add(node.id);
  const syncDue = () => {
    for (const disk of disks) {
      if (disk.dueMs > cluster.nowMs) continue;
      // All that waits is written together.
      while (disk.node.sync());
      disk.dueMs = cluster.nowMs + syncMs;
    }
    return cluster.leader !== undefined;
  };
  return cluster.runUntil(syncDue, 200 * electionTimeoutMs);
}

test("Election: voters whose disks are slower than their patience elect a leader all the same", () => {
  for (const syncMs of [electionTimeoutMs, 2 * electionTimeoutMs, 4 * electionTimeoutMs])
    for (let seed = 1; seed <= 20; seed += 1) {
      const tookMs = electionMs(seed, syncMs);
      assert.ok(tookMs <= 50 * electionTimeoutMs, `seed ${seed}, ${syncMs} ms for each write: ${tookMs} ms`);
    }
});

/** n1 and n2, of which n1 has more, after their disks stood still for long. */
function afterStandstill(seed: number): Cluster {
  const cluster = new Cluster({ seed });
  cluster.elect(n3);
  cluster.crash(n2);
  cluster.propose(n3, "a");
  cluster.settle();
  cluster.crash(n3);
  cluster.restart(n2);
  for (const id of [n1, n2]) cluster.stalledDisks.add(id);
  cluster.run(20 * electionTimeoutMs);
  return cluster;
}

const hasLeader = (cluster: Cluster) => () => cluster.leader !== undefined;

test("Election: disks that stood still are waited for no longer once they go on", () => {
  for (let seed = 1; seed <= 50; seed += 1) {
    const cluster = afterStandstill(seed);
    cluster.stalledDisks.clear();
    cluster.runUntil(hasLeader(cluster), 2 * electionTimeoutMs);
  }
});

test("Election: a voter that is started again is asked as soon as ever, however long disks stood still before", () => {
  for (let seed = 1; seed <= 50; seed += 1) {
    const cluster = afterStandstill(seed);
    cluster.crash(n2);
    cluster.run(20 * electionTimeoutMs);
    cluster.stalledDisks.clear();
    cluster.restart(n2);
    cluster.runUntil(hasLeader(cluster), 3 * electionTimeoutMs);
  }
});

test("Leader: one whose disk stands still, while the others go on, hands over", () => {
  const cluster = clusterWithLeader();
  cluster.stalledDisks.add(n1);
  cluster.propose(n1, "a");
  cluster.run(9 * electionTimeoutMs);
  assert.equal(cluster.leader?.id, n1, "a busy disk is waited for");
  cluster.run(2 * electionTimeoutMs);
  const next = cluster.leader?.id;
  assert.ok(next === n2 || next === n3, `${next} leads`);
  cluster.propose(next, "b");
  cluster.run(10 * electionTimeoutMs);
  assert.equal(cluster.leader?.id, next);
  assert.equal(cluster.at(next).alive.status().applied, cluster.at(next).alive.status().last.index);
});

test("Leader: one whose disk stands still like all others stays, and goes on answering reads", () => {
  const cluster = clusterWithLeader();
  for (const id of [n1, n2, n3]) cluster.stalledDisks.add(id);
  cluster.propose(n1, "a");
  cluster.run(50 * electionTimeoutMs);
  assert.equal(cluster.leader?.id, n1);
  const position = cluster.read(n1);
  cluster.settle();
  assert.ok(cluster.at(n1).confirmedReads.some((read) => read.position === position));
});
