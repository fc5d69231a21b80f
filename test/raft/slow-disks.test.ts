import assert from "node:assert/strict";
import { test } from "node:test";
import { groupWithLeader } from "./support/checked-group.ts";
import { electionTimeoutMs, n1, n2, n3 } from "./support/fixtures.ts";
import { RaftGroup } from "./support/raft-group.ts";

/** Returns how long two of three voters need to elect a leader if each disk write takes `syncMs`. */
function electionMs(seed: number, syncMs: number): number {
  const group = new RaftGroup({ seed });
  group.crash(n3);
  const disks = group.running.map((node) => ({ node, dueMs: 0 }));
  for (const { node } of disks) group.stalledDisks.add(node.id);
  const syncDue = () => {
    for (const disk of disks) {
      if (disk.dueMs > group.nowMs) continue;
      // All pending writes are synced as one batch.
      while (disk.node.sync());
      disk.dueMs = group.nowMs + syncMs;
    }
    return group.leader !== undefined;
  };
  return group.runUntil(syncDue, 200 * electionTimeoutMs);
}

test("Election: voters elect a leader even if their disk writes take longer than the election timeout", () => {
  for (const syncMs of [electionTimeoutMs, 2 * electionTimeoutMs, 4 * electionTimeoutMs])
    for (let seed = 1; seed <= 20; seed += 1) {
      const tookMs = electionMs(seed, syncMs);
      assert.ok(tookMs <= 50 * electionTimeoutMs, `seed ${seed}, ${syncMs} ms for each write: ${tookMs} ms`);
    }
});

/** Leaves n1 and n2 running, n1 with the longer log, after a long stall of both disks. */
function afterStall(seed: number): RaftGroup {
  const group = new RaftGroup({ seed });
  group.elect(n3);
  group.crash(n2);
  group.propose(n3, "a");
  group.settle();
  group.crash(n3);
  group.restart(n2);
  for (const id of [n1, n2]) group.stalledDisks.add(id);
  group.run(20 * electionTimeoutMs);
  return group;
}

const hasLeader = (group: RaftGroup) => () => group.leader !== undefined;

test("Election: a leader is elected promptly once stalled disks resume", () => {
  for (let seed = 1; seed <= 50; seed += 1) {
    const group = afterStall(seed);
    group.stalledDisks.clear();
    group.runUntil(hasLeader(group), 2 * electionTimeoutMs);
  }
});

test("Election: a long disk stall does not delay the election after a voter restarts", () => {
  for (let seed = 1; seed <= 50; seed += 1) {
    const group = afterStall(seed);
    group.crash(n2);
    group.run(20 * electionTimeoutMs);
    group.stalledDisks.clear();
    group.restart(n2);
    group.runUntil(hasLeader(group), 3 * electionTimeoutMs);
  }
});

test("Leader: a leader transfers leadership if only its own disk stalls", () => {
  const group = groupWithLeader();
  group.stalledDisks.add(n1);
  group.propose(n1, "a");
  group.run(9 * electionTimeoutMs);
  assert.equal(group.leader?.id, n1, "a short stall is tolerated");
  group.run(2 * electionTimeoutMs);
  const next = group.leader?.id;
  assert.ok(next === n2 || next === n3, `${next} leads`);
  group.propose(next, "b");
  group.run(10 * electionTimeoutMs);
  assert.equal(group.leader?.id, next);
  assert.equal(group.at(next).alive.status().applied, group.at(next).alive.status().last.index);
});

test("Leader: if all disks stall, the leader stays and keeps serving reads", () => {
  const group = groupWithLeader();
  for (const id of [n1, n2, n3]) group.stalledDisks.add(id);
  group.propose(n1, "a");
  group.run(50 * electionTimeoutMs);
  assert.equal(group.leader?.id, n1);
  const position = group.read(n1);
  group.settle();
  assert.ok(group.at(n1).confirmedReads.some((read) => read.position === position));
});
