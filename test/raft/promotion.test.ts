import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../node/base/ids.ts";
import type { Cluster } from "./support/cluster.ts";
import { clusterWithLeader } from "./support/cluster-with-leader.ts";
import { configurationOf, electionTimeoutMs, heartbeatMs, n1, n2, n3, n4, n5, SingleCore } from "./support/fixtures.ts";

// Only a learner that is responsive and nearly caught up becomes a voter (§6, dissertation §4.2.1).

const withLearner = configurationOf({ voters: [n1, n2, n3], learners: [n4] });
const withLearnerAsVoter = { type: "change-membership", voters: [n1, n2, n3, n4], learners: [] } as const;

function proposeMany(cluster: Cluster, count: number): void {
  cluster.propose(n1, ...Array.from({ length: count }, (_, at) => `${at}`));
}

function progressOf(cluster: Cluster, node: NodeId) {
  return cluster.at(n1).alive.status().progress.get(node);
}

test("Promotion: an up-to-date learner becomes a voter and then counts towards the quorum", () => {
  const cluster = clusterWithLeader({ configuration: withLearner });
  assert.equal(cluster.change(n1, [n1, n2, n3, n4]), undefined);
  cluster.run(heartbeatMs);
  cluster.cut(n2);
  cluster.proposeFor(n4, n1, "three of four");
  cluster.settle();
  assert.equal(cluster.at(n4).alive.status().commitIndex, 4);
  cluster.cut(n3);
  cluster.propose(n1, "two of four");
  cluster.settle();
  assert.equal(cluster.at(n1).alive.status().commitIndex, 4);
});

test("Promotion: neither a non-member nor a learner that has never responded becomes a voter", () => {
  const outsider = clusterWithLeader({ nonMembers: [n4] });
  assert.equal(outsider.change(n1, [n1, n2, n3, n4]), "learner-behind");
  const silent = clusterWithLeader({ nonMembers: [n4] });
  silent.cut(n4);
  silent.change(n1, [n1, n2, n3], [n4]);
  silent.run(3 * electionTimeoutMs);
  assert.deepEqual([progressOf(silent, n4)?.isActive, silent.change(n1, [n1, n2, n3, n4])], [false, "learner-behind"]);
});

test("Promotion: a learner that has been silent for an election timeout is not promoted until it responds", () => {
  const cluster = clusterWithLeader({ configuration: withLearner });
  cluster.cut(n4);
  cluster.run(electionTimeoutMs - 3 * heartbeatMs);
  assert.equal(progressOf(cluster, n4)?.isActive, true);
  cluster.run(4 * heartbeatMs);
  assert.equal(progressOf(cluster, n4)?.isActive, false);
  assert.equal(cluster.change(n1, [n1, n2, n3, n4]), "learner-behind");
  cluster.heal();
  cluster.run(heartbeatMs);
  assert.equal(cluster.change(n1, [n1, n2, n3, n4]), undefined);
});

test("Promotion: a learner may be at most a thousand entries behind", () => {
  for (const [behind, refusal] of [
    [1000, undefined],
    [1001, "learner-behind"],
  ] as const) {
    const cluster = clusterWithLeader({ configuration: withLearner });
    cluster.stalledDisks.add(n4);
    proposeMany(cluster, behind);
    cluster.run(heartbeatMs);
    assert.equal(progressOf(cluster, n4)?.isActive, true);
    assert.equal(cluster.change(n1, [n1, n2, n3, n4]), refusal);
    cluster.stalledDisks.clear();
    cluster.run(2 * electionTimeoutMs);
    assert.equal(cluster.change(n1, [n1, n2, n3, n4]), undefined, "once it has caught up");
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
  const probed = clusterWithLeader({ configuration: withLearner });
  probed.step(n1, { type: "peer-refused", peer: n4 });
  assert.equal(progressOf(probed, n4)?.state, "probe");
  assert.equal(probed.change(n1, [n1, n2, n3, n4]), "learner-behind");
  const pulling = clusterWithLeader({ configuration: withLearner });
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
  const cluster = clusterWithLeader({ configuration: configurationOf({ voters: [n1], learners: [n2, n3] }) });
  cluster.cut(n3);
  cluster.run(3 * electionTimeoutMs);
  assert.equal(cluster.change(n1, [n1, n2, n3]), "learner-behind");
  assert.equal(cluster.change(n1, [n1, n2], [n3]), undefined);
});

test("Promotion: a lagging or silent voter can stay a voter or be demoted to learner", () => {
  const cluster = clusterWithLeader({ configuration: withLearner });
  cluster.cut(n3);
  proposeMany(cluster, 2000);
  cluster.run(2 * electionTimeoutMs);
  assert.equal(cluster.change(n1, [n1, n2, n3, n4]), undefined);
  cluster.run(heartbeatMs);
  assert.equal(cluster.change(n1, [n1, n2, n4], [n3]), undefined);
  cluster.run(heartbeatMs);
  assert.deepEqual(cluster.configurationAt(n2), configurationOf({ voters: [n1, n2, n4], learners: [n3] }));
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
  const cluster = clusterWithLeader({ configuration: configurationOf({ voters: [n1] }), nonMembers: [n2, n3] });
  const steps: [NodeId[], NodeId[]][] = [
    [[n1], [n2]],
    [[n1, n2], [n3]],
    [[n1, n2, n3], []],
    [[n1, n2], [n3]],
    [[n1], []],
  ];
  for (const [voters, learners] of steps) {
    assert.equal(cluster.change(n1, voters, learners), undefined);
    cluster.propose(n1, `with ${voters.length} voters`);
    cluster.run(3 * heartbeatMs);
    assert.deepEqual(cluster.configurationAt(n1), configurationOf({ voters, learners }));
    const position = cluster.read(n1);
    cluster.settle();
    assert.equal(cluster.at(n1).confirmedReads.at(-1)?.position, position);
  }
  const { commitIndex, last, term } = cluster.at(n1).alive.status();
  assert.deepEqual([commitIndex, term], [last.index, 1]);
  for (const id of [n2, n3]) cluster.crash(id);
  cluster.propose(n1, "alone");
  cluster.settle();
  assert.equal(cluster.at(n1).alive.status().commitIndex, commitIndex + 1);
});

test("Promotion: a crashed voter is replaced in one change, without waiting for it", () => {
  const cluster = clusterWithLeader({ configuration: withLearner, nonMembers: [n5] });
  cluster.crash(n3);
  assert.equal(cluster.change(n1, [n1, n2, n4]), undefined);
  cluster.run(heartbeatMs);
  assert.deepEqual(cluster.configurationAt(n4), configurationOf({ voters: [n1, n2, n4] }));
  cluster.crash(n2);
  cluster.proposeFor(n4, n1, "by the new one");
  cluster.settle();
  assert.equal(cluster.at(n4).alive.status().commitIndex, 4);
});
