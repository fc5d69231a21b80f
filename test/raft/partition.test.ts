import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../node/base/ids.ts";
import { groupWithLeader } from "./support/checked-group.ts";
import { electionTimeoutMs, heartbeatMs, n1, n2, n3, n4, n5 } from "./support/fixtures.ts";
import type { RaftGroup } from "./support/raft-group.ts";

// Partial network partitions. Writes continue during the fault as long as a majority can reach one node.

const writesMs = 20 * electionTimeoutMs;

/** Proposes to the leader every 20 ms, and returns the longest time without a commit. */
function longestGapMs(group: RaftGroup, ms: number): number {
  let [longest, sinceMs, committed] = [0, group.nowMs, 0];
  for (const endMs = group.nowMs + ms; group.nowMs < endMs;) {
    if (group.leader !== undefined) group.propose(group.leader.id, `at ${group.nowMs}`);
    group.run(20);
    const now = Math.max(...group.running.map(({ alive }) => alive.status().commitIndex));
    if (now > committed) sinceMs = group.nowMs;
    committed = now;
    longest = Math.max(longest, group.nowMs - sinceMs);
  }
  return longest;
}

function terms(group: RaftGroup): number[] {
  return [...group.nodes.keys()].map((id) => group.at(id).alive.status().term);
}

test("Partition: a leader cut off from one of two followers keeps its term, and writes succeed", () => {
  const group = groupWithLeader();
  group.cut(n1, n2);
  assert.ok(longestGapMs(group, writesMs) <= heartbeatMs);
  assert.deepEqual([group.leader?.id, terms(group)], [n1, [1, 1, 1]]);
});

test("Partition: a leader that reaches only a bridge node steps down, the others elect a new leader, and writes succeed", () => {
  const group = groupWithLeader({ voters: 5 });
  // n1, n2 │ n3 │ n4, n5: only n3 reaches both sides. With n3, n1 and n2 are still a majority.
  for (const one of [n1, n2]) for (const other of [n4, n5]) group.cut(one, other);
  assert.ok(longestGapMs(group, writesMs) <= heartbeatMs);
  assert.equal(group.leader?.id, n1);
  // Next, n1 reaches only n3, which is not a majority. All other nodes reach each other.
  group.cut(n1, n2);
  group.heal();
  for (const other of [n2, n4, n5]) group.cut(n1, other);
  assert.ok(longestGapMs(group, writesMs) <= 4 * electionTimeoutMs);
  const leader = group.leader?.id;
  assert.ok(leader !== undefined && leader !== n1);
  const settled = group.leader?.alive.status().term;
  assert.ok(longestGapMs(group, writesMs) <= heartbeatMs, "the new leader is not disrupted");
  assert.equal(group.leader?.alive.status().term, settled);
});

test("Partition: the only node that all others can reach becomes the leader", () => {
  const group = groupWithLeader({ voters: 5 });
  const spokes = [n1, n2, n4, n5];
  for (const one of spokes) group.cut(one, ...spokes.filter((other) => other !== one));
  assert.ok(longestGapMs(group, writesMs) <= 6 * electionTimeoutMs);
  assert.equal(group.leader?.id, n3);
});

test("Partition: a leader that can send but not receive steps down, so the others elect a new leader", () => {
  const group = groupWithLeader();
  for (const other of [n2, n3]) group.cutOneWay(other, n1);
  assert.ok(longestGapMs(group, writesMs) <= 4 * electionTimeoutMs);
  assert.ok([n2, n3].includes(group.leader?.id ?? n1));
});

test("Partition: a leader that can receive but not send is replaced", () => {
  const group = groupWithLeader();
  for (const other of [n2, n3]) group.cutOneWay(n1, other);
  assert.ok(longestGapMs(group, writesMs) <= 4 * electionTimeoutMs);
  assert.ok([n2, n3].includes(group.leader?.id ?? n1));
  assert.equal(group.at(n1).alive.status().leader, group.leader?.id);
});

test("Partition: a follower that can send but not receive does not disrupt the group", () => {
  const group = groupWithLeader();
  for (const other of [n1, n2]) group.cutOneWay(other, n3);
  assert.ok(longestGapMs(group, writesMs) <= heartbeatMs);
  assert.deepEqual([group.leader?.id, terms(group)], [n1, [1, 1, 1]]);
});

test("Partition: the minority neither commits nor confirms reads, the majority continues, and the logs converge afterwards", () => {
  const group = groupWithLeader({ voters: 5 });
  const majority: readonly NodeId[] = [n3, n4, n5];
  for (const one of [n1, n2]) group.cut(one, ...majority);
  group.propose(n1, "never");
  const position = group.read(n1);
  assert.ok(longestGapMs(group, writesMs) <= 4 * electionTimeoutMs);
  assert.deepEqual([group.at(n1).confirmedReads, group.at(n1).refusedReads], [[], [position]]);
  group.heal();
  group.run(4 * electionTimeoutMs);
  assert.deepEqual(new Set(group.running.map(({ id }) => group.logOf(id).join())).size, 1);
  assert.ok(group.logOf(n1).every((text) => !text.endsWith(":never")));
});

test("Partition: nodes that rejoin, singly or together, do not change the term", () => {
  const group = groupWithLeader({ voters: 5 });
  for (const away of [[n2], [n4, n5], [n5, n2]]) {
    for (const id of away) group.cut(id);
    group.run(10 * electionTimeoutMs);
    group.heal();
    group.run(2 * electionTimeoutMs);
    assert.deepEqual([group.leader?.id, terms(group)], [n1, [1, 1, 1, 1, 1]]);
  }
});
