import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../node/base/ids.ts";
import { groupWithLeader } from "./support/checked-group.ts";
import { configurationOf, electionTimeoutMs, heartbeatMs, n1, n2, n3, n4, n5, SingleCore } from "./support/fixtures.ts";
import type { RaftGroup } from "./support/raft-group.ts";

// Only a learner that is responsive and nearly caught up becomes a voter (§6, dissertation §4.2.1).

const withLearner = configurationOf({ voters: [n1, n2, n3], learners: [n4] });
const withLearnerAsVoter = { type: "change-membership", voters: [n1, n2, n3, n4], learners: [] } as const;

function proposeMany(group: RaftGroup, count: number): void {
  group.propose(n1, ...Array.from({ length: count }, (_, at) => `${at}`));
}

function progressOf(group: RaftGroup, node: NodeId) {
  return group.at(n1).alive.status().progress.get(node);
}

test("Promotion: an up-to-date learner becomes a voter and then counts towards the quorum", () => {
  const group = groupWithLeader({ configuration: withLearner });
  assert.equal(group.change(n1, [n1, n2, n3, n4]), undefined);
  group.run(heartbeatMs);
  group.cut(n2);
  group.proposeFor(n4, n1, "three of four");
  group.settle();
  assert.equal(group.at(n4).alive.status().commitIndex, 4);
  group.cut(n3);
  group.propose(n1, "two of four");
  group.settle();
  assert.equal(group.at(n1).alive.status().commitIndex, 4);
});

test("Promotion: neither a non-member nor a learner that has never responded becomes a voter", () => {
  const outsider = groupWithLeader({ nonMembers: [n4] });
  assert.equal(outsider.change(n1, [n1, n2, n3, n4]), "learner-behind");
  const silent = groupWithLeader({ nonMembers: [n4] });
  silent.cut(n4);
  silent.change(n1, [n1, n2, n3], [n4]);
  silent.run(3 * electionTimeoutMs);
  assert.deepEqual([progressOf(silent, n4)?.isActive, silent.change(n1, [n1, n2, n3, n4])], [false, "learner-behind"]);
});

test("Promotion: a learner that has been silent for an election timeout is not promoted until it responds", () => {
  const group = groupWithLeader({ configuration: withLearner });
  group.cut(n4);
  group.run(electionTimeoutMs - 3 * heartbeatMs);
  assert.equal(progressOf(group, n4)?.isActive, true);
  group.run(4 * heartbeatMs);
  assert.equal(progressOf(group, n4)?.isActive, false);
  assert.equal(group.change(n1, [n1, n2, n3, n4]), "learner-behind");
  group.heal();
  group.run(heartbeatMs);
  assert.equal(group.change(n1, [n1, n2, n3, n4]), undefined);
});

test("Promotion: a learner may be at most a thousand entries behind", () => {
  for (const [behind, refusal] of [
    [1000, undefined],
    [1001, "learner-behind"],
  ] as const) {
    const group = groupWithLeader({ configuration: withLearner });
    group.stalledDisks.add(n4);
    proposeMany(group, behind);
    group.run(heartbeatMs);
    assert.equal(progressOf(group, n4)?.isActive, true);
    assert.equal(group.change(n1, [n1, n2, n3, n4]), refusal);
    group.stalledDisks.clear();
    group.run(2 * electionTimeoutMs);
    assert.equal(group.change(n1, [n1, n2, n3, n4]), undefined, "once it has caught up");
  }
});

/** Runs rounds of `count` proposals and `roundMs` each, with n4 one round behind. Returns n4's last index. */
function underLoad(solo: SingleCore, count: number, roundMs: number): number {
  solo.lead(n2);
  let held = solo.core.status().last.index;
  for (let round = 0; round < 4; round++) {
    const { index } = solo.core.status().last;
    solo.propose(...Array.from({ length: count }, (_, at) => `${at}`));
    solo.match(n2, solo.core.status().last.index);
    held = index;
    solo.match(n4, held);
    solo.advance(roundMs);
  }
  return held;
}

test("Promotion: a learner that lags under load is promoted if it replicates that much within an election timeout (dissertation §4.2.1)", () => {
  for (const [roundMs, refusal] of [
    [electionTimeoutMs - 1, undefined],
    [electionTimeoutMs, "learner-behind"],
  ] as const) {
    const solo = new SingleCore({ configuration: withLearner });
    const held = underLoad(solo, 5000, roundMs);
    solo.match(n4, held + 100);
    const { last } = solo.core.status();
    assert.ok(last.index - held > 4000, "it is far behind");
    assert.equal(solo.step(withLearnerAsVoter).refusedMembership, refusal, `${roundMs} ms`);
  }
});

test("Promotion: fast rounds do not qualify a learner if they were small, or if it has since slowed down", () => {
  const little = new SingleCore({ configuration: withLearner });
  underLoad(little, 10, 1);
  little.propose(...Array.from({ length: 2000 }, (_, at) => `${at}`));
  assert.equal(little.step(withLearnerAsVoter).refusedMembership, "learner-behind");

  const slow = new SingleCore({ configuration: withLearner });
  underLoad(slow, 5000, 1);
  assert.equal(slow.core.status().progress.get(n4)?.isActive, true);
  slow.advance(electionTimeoutMs);
  slow.receive(n4, { type: "heartbeat-response", term: slow.term, round: 0 });
  assert.equal(
    slow.step(withLearnerAsVoter).refusedMembership,
    "learner-behind",
    "it responds, but replicates nothing",
  );
});

test("Promotion: a learner that is being probed or is pulling a snapshot is not promoted", () => {
  const probed = groupWithLeader({ configuration: withLearner });
  probed.step(n1, { type: "peer-refused", peer: n4 });
  assert.equal(progressOf(probed, n4)?.state, "probe");
  assert.equal(probed.change(n1, [n1, n2, n3, n4]), "learner-behind");
  const pulling = groupWithLeader({ configuration: withLearner });
  pulling.cut(n4);
  proposeMany(pulling, 5);
  pulling.run(heartbeatMs);
  pulling.at(n1).trim(pulling.at(n1).alive.status().applied);
  pulling.heal();
  pulling.run(3 * heartbeatMs);
  assert.equal(progressOf(pulling, n4)?.state, "snapshot");
  assert.equal(pulling.change(n1, [n1, n2, n3, n4]), "learner-behind");
  pulling.at(n4).installSnapshotOf(pulling.at(n1));
  pulling.run(electionTimeoutMs + 3 * heartbeatMs);
  assert.equal(pulling.change(n1, [n1, n2, n3, n4]), undefined);
  pulling.run(heartbeatMs);
  assert.deepEqual(pulling.configurationAt(n4).voters, [n1, n2, n3, n4]);
});

test("Promotion: one lagging learner blocks a change that promotes several", () => {
  const group = groupWithLeader({ configuration: configurationOf({ voters: [n1], learners: [n2, n3] }) });
  group.cut(n3);
  group.run(3 * electionTimeoutMs);
  assert.equal(group.change(n1, [n1, n2, n3]), "learner-behind");
  assert.equal(group.change(n1, [n1, n2], [n3]), undefined);
});

test("Promotion: a lagging or silent voter can stay a voter or be demoted to learner", () => {
  const group = groupWithLeader({ configuration: withLearner });
  group.cut(n3);
  proposeMany(group, 2000);
  group.run(2 * electionTimeoutMs);
  assert.equal(group.change(n1, [n1, n2, n3, n4]), undefined);
  group.run(heartbeatMs);
  assert.equal(group.change(n1, [n1, n2, n4], [n3]), undefined);
  group.run(heartbeatMs);
  assert.deepEqual(group.configurationAt(n2), configurationOf({ voters: [n1, n2, n4], learners: [n3] }));
});

test("Promotion: a node is active only after it has responded", () => {
  const solo = new SingleCore({ configuration: withLearner });
  solo.lead(n2);
  const isActive = (node: NodeId) => solo.core.status().progress.get(node)?.isActive;
  assert.deepEqual([n2, n3, n4].map(isActive), [false, false, false]);
  solo.match(n2, 1);
  solo.receive(n4, { type: "heartbeat-response", term: solo.term, round: 0 });
  assert.deepEqual([n2, n3, n4].map(isActive), [true, false, true]);
  assert.equal(
    solo.step(withLearnerAsVoter).refusedMembership,
    "learner-behind",
    "it has responded, but its log position is unknown",
  );
  solo.match(n4, 0);
  assert.equal(solo.step(withLearnerAsVoter).refusedMembership, undefined);
});

test("Promotion: a group grows from one voter to three and shrinks back while accepting writes", () => {
  const group = groupWithLeader({ configuration: configurationOf({ voters: [n1] }), nonMembers: [n2, n3] });
  const steps: [NodeId[], NodeId[]][] = [
    [[n1], [n2]],
    [[n1, n2], [n3]],
    [[n1, n2, n3], []],
    [[n1, n2], [n3]],
    [[n1], []],
  ];
  for (const [voters, learners] of steps) {
    assert.equal(group.change(n1, voters, learners), undefined);
    group.propose(n1, `with ${voters.length} voters`);
    group.run(3 * heartbeatMs);
    assert.deepEqual(group.configurationAt(n1), configurationOf({ voters, learners }));
    const position = group.read(n1);
    group.settle();
    assert.equal(group.at(n1).confirmedReads.at(-1)?.position, position);
  }
  const { commitIndex, last, term } = group.at(n1).alive.status();
  assert.deepEqual([commitIndex, term], [last.index, 1]);
  for (const id of [n2, n3]) group.crash(id);
  group.propose(n1, "alone");
  group.settle();
  assert.equal(group.at(n1).alive.status().commitIndex, commitIndex + 1);
});

test("Promotion: a crashed voter is replaced in one change, without waiting for it", () => {
  const group = groupWithLeader({ configuration: withLearner, nonMembers: [n5] });
  group.crash(n3);
  assert.equal(group.change(n1, [n1, n2, n4]), undefined);
  group.run(heartbeatMs);
  assert.deepEqual(group.configurationAt(n4), configurationOf({ voters: [n1, n2, n4] }));
  group.crash(n2);
  group.proposeFor(n4, n1, "by the new one");
  group.settle();
  assert.equal(group.at(n4).alive.status().commitIndex, 4);
});
