import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster } from "./support/cluster.ts";
import { clusterWithLeader } from "./support/cluster-with-leader.ts";
import { electionTimeoutMs, n1, n2, n3 } from "./support/fixtures.ts";

/** Returns how long two of three voters need to elect a leader if each disk write takes `syncMs`. */
function electionMs(seed: number, syncMs: number): number {
  const cluster = new Cluster({ seed });
  cluster.crash(n3);
  const disks = cluster.running.map((node) => ({ node, dueMs: 0 }));
  for (const { node } of disks) cluster.stalledDisks.add(node.id);
  const syncDue = () => {
    for (const disk of disks) {
      if (disk.dueMs > cluster.nowMs) continue;
      // All pending writes are synced as one batch.
      while (disk.node.sync());
      disk.dueMs = cluster.nowMs + syncMs;
    }
    return cluster.leader !== undefined;
  };
  return cluster.runUntil(syncDue, 200 * electionTimeoutMs);
}

test("Election: voters elect a leader even if their disk writes take longer than the election timeout", () => {
  for (const syncMs of [electionTimeoutMs, 2 * electionTimeoutMs, 4 * electionTimeoutMs])
    for (let seed = 1; seed <= 20; seed += 1) {
      const tookMs = electionMs(seed, syncMs);
      assert.ok(tookMs <= 50 * electionTimeoutMs, `seed ${seed}, ${syncMs} ms for each write: ${tookMs} ms`);
    }
});

/** Leaves n1 and n2 running, n1 with the longer log, after a long stall of both disks. */
function afterStall(seed: number): Cluster {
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

test("Election: a leader is elected promptly once stalled disks resume", () => {
  for (let seed = 1; seed <= 50; seed += 1) {
    const cluster = afterStall(seed);
    cluster.stalledDisks.clear();
    cluster.runUntil(hasLeader(cluster), 2 * electionTimeoutMs);
  }
});

test("Election: a long disk stall does not delay the election after a voter restarts", () => {
  for (let seed = 1; seed <= 50; seed += 1) {
    const cluster = afterStall(seed);
    cluster.crash(n2);
    cluster.run(20 * electionTimeoutMs);
    cluster.stalledDisks.clear();
    cluster.restart(n2);
    cluster.runUntil(hasLeader(cluster), 3 * electionTimeoutMs);
  }
});

test("Leader: a leader transfers leadership if only its own disk stalls", () => {
  const cluster = clusterWithLeader();
  cluster.stalledDisks.add(n1);
  cluster.propose(n1, "a");
  cluster.run(9 * electionTimeoutMs);
  assert.equal(cluster.leader?.id, n1, "a short stall is tolerated");
  cluster.run(2 * electionTimeoutMs);
  const next = cluster.leader?.id;
  assert.ok(next === n2 || next === n3, `${next} leads`);
  cluster.propose(next, "b");
  cluster.run(10 * electionTimeoutMs);
  assert.equal(cluster.leader?.id, next);
  assert.equal(cluster.at(next).alive.status().applied, cluster.at(next).alive.status().last.index);
});

test("Leader: if all disks stall, the leader stays and keeps serving reads", () => {
  const cluster = clusterWithLeader();
  for (const id of [n1, n2, n3]) cluster.stalledDisks.add(id);
  cluster.propose(n1, "a");
  cluster.run(50 * electionTimeoutMs);
  assert.equal(cluster.leader?.id, n1);
  const position = cluster.read(n1);
  cluster.settle();
  assert.ok(cluster.at(n1).confirmedReads.some((read) => read.position === position));
});
