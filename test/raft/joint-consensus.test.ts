import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../node/base/ids.ts";
import { groupWithLeader } from "./support/checked-group.ts";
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
import type { RaftGroup } from "./support/raft-group.ts";

// What happens to a joint change when the leader fails at each stage (§6). n4 replaces n3. Index 1 is the leader's
// no-op, 2 the joint configuration, and 3 the final configuration.

const before = configurationOf({ voters: [n1, n2, n3], learners: [n4] });
const joint = configurationOf({ voters: [n1, n2, n4], outgoing: [n1, n2, n3] });
const final = configurationOf({ voters: [n1, n2, n4] });
const n6 = node(6);

/** Delivers entries from `index` on only to `nodes`. */
function reachOnly(group: RaftGroup, index: number, ...nodes: NodeId[]): void {
  group.filter = ({ to, message }) =>
    message.type !== "append-request" || nodes.includes(to) || message.entries.every((entry) => entry.index < index);
}

/** Crashes `id` and runs until the others have elected a new leader. */
function crashAndReelect(group: RaftGroup, id: NodeId): void {
  group.crash(id);
  group.heal();
  group.runUntil(() => group.leader !== undefined && group.leader.id !== id, 40 * electionTimeoutMs);
  group.run(10 * heartbeatMs);
}

function assertEverywhere(group: RaftGroup, expected: typeof final, nodes: readonly NodeId[]): void {
  for (const id of nodes) {
    assert.deepEqual(group.configurationAt(id), expected, id);
    const { commitIndex, last } = group.at(id).alive.status();
    assert.equal(commitIndex, last.index, `${id} has committed its whole log`);
  }
}

test("Joint: an unreplicated joint entry is rolled back when the leader fails, and the change can be retried", () => {
  const group = groupWithLeader({ configuration: before });
  reachOnly(group, 2);
  group.change(n1, [n1, n2, n4]);
  group.run(heartbeatMs);
  assert.deepEqual(group.configurationAt(n1), joint);
  crashAndReelect(group, n1);
  assertEverywhere(group, before, [n2, n3, n4]);
  group.restart(n1);
  group.run(electionTimeoutMs);
  assertEverywhere(group, before, [n1, n2, n3, n4]);
  assert.equal(group.change(group.leader?.id ?? n1, [n1, n2, n4]), undefined);
  group.run(3 * heartbeatMs);
  assertEverywhere(group, final, [n1, n2, n4]);
});

test("Joint: an uncommitted joint entry is completed by the next leader that has it", () => {
  const group = groupWithLeader({ configuration: before });
  reachOnly(group, 2, n4);
  group.change(n1, [n1, n2, n4]);
  group.run(heartbeatMs);
  assert.equal(group.at(n1).alive.status().commitIndex, 1, "a majority of the new voters is not enough");
  // n2 and n3 could elect a leader that lacks the entry, so make n4 campaign first.
  group.step(n4, { type: "peer-refused", peer: n1 });
  crashAndReelect(group, n1);
  assert.equal(group.leader?.id, n4);
  assertEverywhere(group, final, [n2, n4]);
});

test("Joint: the next leader completes a committed joint entry whose final entry was not replicated", () => {
  const group = groupWithLeader({ configuration: before });
  reachOnly(group, 3);
  group.change(n1, [n1, n2, n4]);
  group.run(heartbeatMs);
  assert.deepEqual([group.at(n1).alive.status().commitIndex, group.configurationAt(n1)], [2, final]);
  assert.deepEqual(group.configurationAt(n2), joint);
  crashAndReelect(group, n1);
  assertEverywhere(group, final, [n2, n4]);
  group.restart(n1);
  group.run(electionTimeoutMs);
  assertEverywhere(group, final, [n1, n2, n4]);
});

test("Joint: an uncommitted final entry takes effect on the nodes that have it, and they complete the change", () => {
  const group = groupWithLeader({ configuration: before });
  reachOnly(group, 3, n4);
  group.stalledDisks.add(n4);
  group.change(n1, [n1, n2, n4]);
  group.settle();
  group.stalledDisks.clear();
  group.filter = ({ to, message }) => to === n4 || message.type !== "append-request";
  group.at(n4).sync();
  group.settle();
  group.crash(n1);
  group.crash(n3);
  group.heal();
  group.runUntil(() => group.leader !== undefined, 40 * electionTimeoutMs);
  group.run(10 * heartbeatMs);
  assert.equal(group.leader?.id, n4);
  assertEverywhere(group, final, [n2, n4]);
});

test("Joint: a node that the final entry removes still campaigns if it is the only survivor with that entry", () => {
  const group = groupWithLeader({ configuration: before });
  // The final entry reaches only n3, which is being removed.
  reachOnly(group, 3, n3);
  group.change(n1, [n1, n2, n4]);
  group.run(heartbeatMs);
  assert.deepEqual(
    [n1, n2, n3, n4].map((id) => group.at(id).alive.status().last.index),
    [3, 2, 3, 2],
  );
  // Neither n2 nor n4 can win against n3's longer log. Both the old and the new voters still have a live majority, so
  // the group must make progress.
  group.crash(n1);
  group.heal();
  group.runUntil(() => group.leader !== undefined, 40 * electionTimeoutMs);
  group.run(10 * heartbeatMs);
  assert.ok(
    group.sent.some(({ from, message }) => from === n3 && message.type === "append-request"),
    "n3 was the leader temporarily",
  );
  assert.notEqual(group.leader?.id, n3);
  assertEverywhere(group, final, [n2, n4]);
});

test("Joint: elections, commits, reads and CheckQuorum each need a majority of both the old and new voters", () => {
  // n1 leads. n4 and n5 replace n2 and n3.
  const both = { configuration: configurationOf({ voters: [n1, n2, n3], learners: [n4, n5] }) };
  for (const [lost, kept] of [
    [n2, n3],
    [n4, n5],
  ]) {
    assert.ok(lost !== undefined && kept !== undefined);
    const group = groupWithLeader(both);
    // The joint entry reaches all nodes, but nothing is acknowledged.
    group.filter = ({ message }) => message.type !== "append-response";
    group.change(n1, [n1, n4, n5]);
    group.settle();
    const confirmedBefore = group.at(n1).confirmedReads.length;
    group.filter = ({ from, to }) => ![lost, kept].includes(from) && ![lost, kept].includes(to);
    group.read(n1);
    group.run(heartbeatMs);
    assert.equal(group.at(n1).alive.status().commitIndex, 1, "no commit");
    assert.equal(group.at(n1).confirmedReads.length, confirmedBefore, "no read");
    group.run(electionTimeoutMs);
    assert.notEqual(group.at(n1).alive.status().role, "leader", "no leader");
    group.run(10 * electionTimeoutMs);
    assert.equal(group.leader, undefined, "no election");
    group.filter = ({ from, to }) => from !== lost && to !== lost;
    group.runUntil(() => group.leader !== undefined, 40 * electionTimeoutMs);
    group.run(10 * heartbeatMs);
    assert.deepEqual(group.configurationAt(n1), configurationOf({ voters: [n1, n4, n5] }));
  }
});

test("Joint: all voters can be replaced in one change", () => {
  const group = groupWithLeader({
    configuration: configurationOf({ voters: [n1, n2, n3], learners: [n4, n5, n6] }),
  });
  group.propose(n1, "kept");
  assert.equal(group.change(n1, [n4, n5, n6]), undefined);
  group.run(5 * heartbeatMs);
  for (const id of [n1, n2, n3]) group.crash(id);
  group.runUntil(() => group.leader !== undefined, 10 * electionTimeoutMs);
  group.propose(group.leader?.id ?? n4, "and more");
  group.run(heartbeatMs);
  for (const id of [n4, n5, n6]) {
    assert.deepEqual(group.logOf(id)[1], "2@1:kept");
    assert.ok(group.logOf(id).at(-1)?.endsWith(":and more"));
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
function duringTransfer(): RaftGroup {
  const group = groupWithLeader({ configuration: before });
  group.stalledDisks.add(n2);
  group.stalledDisks.add(n3);
  group.change(n1, [n1, n2, n4]);
  group.settle();
  group.filter = ({ message }) => message.type !== "timeout-now";
  group.step(n1, { type: "transfer-leadership", to: n4 });
  group.stalledDisks.clear();
  return group;
}

test("Joint: the final entry is deferred during a leadership transfer, and the next leader appends it", () => {
  const group = duringTransfer();
  group.settle();
  assert.deepEqual([group.at(n1).alive.status().commitIndex, group.configurationAt(n1)], [2, joint]);
  group.heal();
  group.run(2 * heartbeatMs);
  assert.equal(group.leader?.id, n4);
  assertEverywhere(group, final, [n1, n2, n4]);
});

test("Joint: the final entry is appended once a leadership transfer is abandoned", () => {
  const group = duringTransfer();
  group.run(electionTimeoutMs + 3 * heartbeatMs);
  assert.equal(group.leader?.id, n1);
  assertEverywhere(group, final, [n1, n2, n4]);
});

test("Joint: a learner with the most up-to-date log that is asked for its vote leads until a voter can take over", () => {
  const group = groupWithLeader({ configuration: before });
  // Only n1 has the change that promotes n4. The first entry of n2's term reaches only n4.
  reachOnly(group, 2);
  assert.equal(group.change(n1, [n1, n2, n3, n4]), undefined);
  group.settle();
  group.cut(n1);
  reachOnly(group, 2, n4);
  group.elect(n2);
  group.run(2 * electionTimeoutMs);
  assert.deepEqual(
    [n1, n3, n4].map((id) => group.logOf(id).length),
    [2, 1, 2],
  );
  // Two of three voters are left. Under its own configuration n1 needs n4's vote, but its log is behind n4's.
  crashAndReelect(group, n2);
  const { leader } = group;
  assert.ok(leader !== undefined && [n1, n3].includes(leader.id), `${leader?.id} leads`);
  group.propose(leader.id, "goes on");
  group.settle();
  for (const id of [n1, n3, n4]) assert.ok(group.logOf(id).at(-1)?.endsWith(":goes on"), id);
  assert.deepEqual(group.configurationAt(leader.id), before);
});
