import assert from "node:assert/strict";
import { test } from "node:test";
import { type NodeId, term } from "../../node/base/ids.ts";
import type { Cluster } from "./support/cluster.ts";
import { clusterWithLeader } from "./support/cluster-with-leader.ts";
import {
  appendRequest,
  at,
  configurationEntry,
  configurationOf,
  electionTimeoutMs,
  heartbeatMs,
  messagesOf,
  n1,
  n2,
  n3,
  n4,
  n5,
  SingleCore,
  voteRequest,
} from "./support/fixtures.ts";

// Leaders that remove or demote themselves, and removed nodes that may not know they were removed (§6).

function termsOf(cluster: Cluster, ...nodes: NodeId[]): number[] {
  return nodes.map((id) => cluster.at(id).alive.status().term);
}

test("Removal: a leader that removes itself commits the change, transfers leadership immediately, and stops sending (§6)", () => {
  const cluster = clusterWithLeader();
  cluster.propose(n1, "a");
  assert.equal(cluster.change(n1, [n2, n3]), undefined);
  cluster.settle();
  assert.ok(cluster.leader !== undefined && cluster.leader.id !== n1, "no election timeout passed");
  assert.equal(cluster.at(n1).alive.status().role, "follower");
  assert.deepEqual(cluster.configurationAt(n2), configurationOf({ voters: [n2, n3] }));
  cluster.run(heartbeatMs);
  const before = cluster.sent.length;
  cluster.run(10 * electionTimeoutMs);
  assert.ok(cluster.sent.slice(before).every(({ from, to }) => from !== n1 && to !== n1));
  assert.deepEqual(termsOf(cluster, n2, n3), [2, 2]);
});

test("Removal: a leader that demotes itself to learner transfers leadership and keeps receiving entries (§6)", () => {
  const cluster = clusterWithLeader();
  assert.equal(cluster.change(n1, [n2, n3], [n1]), undefined);
  cluster.settle();
  const leader = cluster.leader?.id ?? n1;
  assert.notEqual(leader, n1);
  cluster.propose(leader, "after");
  cluster.run(heartbeatMs);
  assert.equal(cluster.at(n1).alive.status().leader, leader);
  assert.ok(cluster.logOf(n1).at(-1)?.endsWith(":after"));
  cluster.crash(leader);
  cluster.run(10 * electionTimeoutMs);
  assert.equal(cluster.leader, undefined, "n1 does not vote");
});

test("Removal: proposals and reads in flight when the leader removes itself are all completed or refused", () => {
  const cluster = clusterWithLeader();
  cluster.change(n1, [n2, n3]);
  cluster.propose(n1, "in flight");
  const position = cluster.read(n1);
  cluster.settle();
  assert.equal(cluster.propose(n1, "late").refusedProposals, "not-leader");
  const { confirmedReads, refusedReads } = cluster.at(n1);
  assert.deepEqual([...confirmedReads.map((read) => read.position), ...refusedReads], [position]);
  cluster.run(heartbeatMs);
  assert.ok(cluster.logOf(n2).some((text) => text.endsWith(":in flight")));
});

test("Removal: the leader transfers to the most up-to-date voter, and a normal election follows if that message is lost", () => {
  const cluster = clusterWithLeader({ configuration: configurationOf({ voters: [n1, n2, n3], learners: [n4] }) });
  cluster.filter = ({ message }) => message.type !== "timeout-now";
  cluster.change(n1, [n2, n3], [n4]);
  cluster.settle();
  assert.deepEqual([cluster.leader, cluster.at(n1).alive.status().role], [undefined, "follower"]);
  cluster.runUntil(() => cluster.leader !== undefined, 4 * electionTimeoutMs);
  cluster.heal();
  const solo = new SingleCore({ configuration: configurationOf({ voters: [n1, n2, n3, n5] }) });
  solo.lead(n2, n3);
  for (const voter of [n2, n3, n5]) solo.match(voter, 1);
  solo.step({ type: "change-membership", voters: [n2, n3, n5], learners: [] });
  for (const voter of [n2, n3, n5]) solo.match(voter, 2);
  solo.propose("beyond the final entry");
  solo.match(n3, 4);
  assert.equal(messagesOf(solo.match(n5, 3), "timeout-now", n3).length, 1);
});

test("Removal: a leader that has already sent timeout-now for a transfer does not send a second one", () => {
  const solo = new SingleCore({ configuration: configurationOf({ voters: [n1, n2, n3, n4] }) });
  solo.lead(n2, n3);
  for (const voter of [n2, n3, n4]) solo.match(voter, 1);
  solo.step({ type: "change-membership", voters: [n2, n3, n4], learners: [] });
  for (const voter of [n2, n3]) solo.match(voter, 2);
  // The final entry is still uncommitted when a transfer to n2, which is up to date, is requested.
  solo.match(n2, 3);
  assert.equal(messagesOf(solo.step({ type: "transfer-leadership", to: n2 }), "timeout-now", n2).length, 1);
  const ended = solo.match(n3, 3);
  assert.deepEqual([messagesOf(ended, "timeout-now"), solo.core.status().role], [[], "follower"]);
});

test("Removal: when two voters shrink to one, the remaining voter elects itself", () => {
  const cluster = clusterWithLeader({ configuration: configurationOf({ voters: [n1, n2] }) });
  assert.equal(cluster.change(n1, [n2]), undefined);
  cluster.settle();
  assert.equal(cluster.leader?.id, n2);
  cluster.crash(n1);
  cluster.propose(n2, "alone");
  cluster.settle();
  assert.ok(cluster.logOf(n2).at(-1)?.endsWith(":alone"));
  assert.equal(cluster.at(n2).alive.status().commitIndex, cluster.at(n2).alive.status().last.index);
});

test("Removal: a removed node is notified that its removal is committed, and gets no further messages", () => {
  for (const learners of [[n4], []]) {
    const cluster = clusterWithLeader({ configuration: configurationOf({ voters: [n1, n2, n3], learners: [n4] }) });
    const removedNode = learners.length > 0 ? n3 : n4;
    const voters = learners.length > 0 ? [n1, n2] : [n1, n2, n3];
    cluster.change(n1, voters, learners);
    cluster.settle();
    const { commitIndex, configuration, leader } = cluster.at(removedNode).alive.status();
    assert.deepEqual(configuration, configurationOf({ voters, learners }));
    assert.equal(commitIndex, cluster.at(n1).alive.status().commitIndex);
    assert.equal(leader, n1);
    assert.equal(cluster.at(n1).alive.status().progress.has(removedNode), false);
    const before = cluster.sent.length;
    cluster.propose(n1, "not for all");
    cluster.run(10 * electionTimeoutMs);
    assert.ok(cluster.sent.slice(before).every(({ from, to }) => from !== removedNode && to !== removedNode));
    assert.equal(cluster.at(n1).alive.status().term, 1);
  }
});

test("Removal: the last message to a removed node carries as many of its missing entries as fit", () => {
  const cluster = clusterWithLeader();
  cluster.stalledDisks.add(n3);
  cluster.change(n1, [n1, n2]);
  cluster.settle();
  const last = cluster.sent.findLast(({ to }) => to === n3)?.message;
  assert.ok(last?.type === "append-request" && last.commitIndex === 3, JSON.stringify(last));
  cluster.stalledDisks.clear();
  cluster.settle();
  assert.equal(cluster.at(n3).alive.status().commitIndex, 3);
});

test("Removal: a removed node that is far behind gets only a final heartbeat", () => {
  const cluster = clusterWithLeader();
  cluster.cut(n3);
  for (let count = 0; count < 10; count += 1) cluster.propose(n1, `p${count}`);
  cluster.run(heartbeatMs);
  cluster.at(n1).trim(cluster.at(n1).alive.status().applied);
  cluster.step(n1, { type: "peer-refused", peer: n3 });
  cluster.change(n1, [n1, n2]);
  cluster.settle();
  assert.equal(cluster.sent.findLast(({ to }) => to === n3)?.message.type, "heartbeat-request");
  assert.deepEqual([...cluster.at(n1).alive.status().progress.keys()], [n2]);
});

test("Removal: nodes with a live leader ignore all messages from a removed node with a higher term", () => {
  const cluster = clusterWithLeader({ configuration: configurationOf({ voters: [n1, n2, n3, n4] }) });
  cluster.cut(n4);
  cluster.change(n1, [n1, n2, n3]);
  cluster.run(heartbeatMs);
  // A transfer that was in flight during the removal makes n4 a candidate that may override the lease.
  cluster.step(n4, { type: "message", from: n1, message: { type: "timeout-now", term: term(1) } });
  cluster.heal();
  cluster.settle();
  assert.equal(cluster.at(n4).alive.status().term, 2);
  const rest = [
    { type: "append-response", term: term(9), result: { type: "matched", matchIndex: at(1, 1).index } },
    { type: "heartbeat-response", term: term(9), round: 0 },
    { type: "vote-response", term: term(9), granted: false },
    { type: "read-index-request", term: term(9), position: 1, confirms: true },
    { type: "transfer-request", term: term(9), to: undefined },
    voteRequest({ term: 9, last: at(99, 9), transfer: true }),
    { type: "pre-vote-request", term: term(9), last: at(99, 9) },
  ] as const;
  for (const message of rest) for (const to of [n1, n2, n3]) cluster.deliver({ from: n4, to, message });
  cluster.run(10 * electionTimeoutMs);
  assert.deepEqual([cluster.leader?.id, ...termsOf(cluster, n1, n2, n3)], [n1, 1, 1, 1]);
});

test("Removal: a node follows a leader that is missing from its configuration, which may be stale", () => {
  const follower = new SingleCore({ configuration: configurationOf({ voters: [n1, n2, n3] }), term: 1 });
  follower.receive(n4, appendRequest({ term: 2, entries: [] }));
  assert.deepEqual([follower.core.status().leader, follower.term], [n4, 2]);
  const voter = new SingleCore({ configuration: configurationOf({ voters: [n1, n2, n3] }), term: 1 });
  const responses = messagesOf(voter.receive(n4, voteRequest({ term: 2, last: at(0, 0) })), "vote-response");
  assert.deepEqual([responses[0]?.granted, voter.term], [true, 2]);
});

test("Removal: a transfer to a removed node changes nothing", () => {
  const cluster = clusterWithLeader();
  cluster.change(n1, [n1, n2]);
  cluster.settle();
  for (const recipient of [n1, n2]) cluster.step(recipient, { type: "transfer-leadership", to: n3 });
  cluster.run(2 * electionTimeoutMs);
  assert.deepEqual([cluster.leader?.id, termsOf(cluster, n1, n2, n3)], [n1, [1, 1, 1]]);
  assert.equal(cluster.propose(n1, "a").refusedProposals, undefined);
});

test("Removal: a node stops campaigning only once it knows that its removal is committed", () => {
  const without = configurationEntry(1, 1, { voters: [n2, n3], outgoing: [n1, n2, n3] });
  const final = configurationEntry(2, 1, { voters: [n2, n3] });
  const removed = new SingleCore({ term: 1 });
  removed.receive(n2, appendRequest({ term: 1, entries: [without, final], commit: 1 }));
  removed.advance(3 * electionTimeoutMs);
  assert.equal(messagesOf(removed.tick(), "pre-vote-request").length, 2);
  removed.receive(n2, appendRequest({ term: 1, previous: at(2, 1), commit: 2 }));
  for (let ticks = 0; ticks < 3; ticks += 1) assert.equal(removed.tick().messages.length, 0);
  removed.receive(n2, { type: "timeout-now", term: term(1) });
  assert.equal(removed.core.status().role, "follower");
});

test("Removal: a removed node that rejoins as a learner resumes from where its log matches", () => {
  const cluster = clusterWithLeader();
  cluster.cut(n3);
  cluster.change(n1, [n1, n2]);
  for (let count = 0; count < 5; count += 1) cluster.propose(n1, `p${count}`);
  cluster.run(20 * electionTimeoutMs);
  cluster.heal();
  assert.equal(cluster.change(n1, [n1, n2], [n3]), undefined);
  cluster.run(3 * heartbeatMs);
  assert.deepEqual(cluster.logOf(n3), cluster.logOf(n1));
  assert.equal(cluster.change(n1, [n1, n2, n3]), undefined);
  cluster.run(heartbeatMs);
  assert.deepEqual([cluster.leader?.id, termsOf(cluster, n1, n2, n3)], [n1, [1, 1, 1]]);
});
