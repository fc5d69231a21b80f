import assert from "node:assert/strict";
import { test } from "node:test";
import { type NodeId, term } from "../../node/base/ids.ts";
import { groupWithLeader } from "./support/checked-group.ts";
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
import type { RaftGroup } from "./support/raft-group.ts";

// Leaders that remove or demote themselves, and removed nodes that may not know they were removed (§6).

function termsOf(group: RaftGroup, ...nodes: NodeId[]): number[] {
  return nodes.map((id) => group.at(id).alive.status().term);
}

test("Removal: a leader that removes itself commits the change, transfers leadership immediately, and stops sending (§6)", () => {
  const group = groupWithLeader();
  group.propose(n1, "a");
  assert.equal(group.change(n1, [n2, n3]), undefined);
  group.settle();
  assert.ok(group.leader !== undefined && group.leader.id !== n1, "no election timeout passed");
  assert.equal(group.at(n1).alive.status().role, "follower");
  assert.deepEqual(group.configurationAt(n2), configurationOf({ voters: [n2, n3] }));
  group.run(heartbeatMs);
  const before = group.sent.length;
  group.run(10 * electionTimeoutMs);
  assert.ok(group.sent.slice(before).every(({ from, to }) => from !== n1 && to !== n1));
  assert.deepEqual(termsOf(group, n2, n3), [2, 2]);
});

test("Removal: a leader that demotes itself to learner transfers leadership and keeps receiving entries (§6)", () => {
  const group = groupWithLeader();
  assert.equal(group.change(n1, [n2, n3], [n1]), undefined);
  group.settle();
  const leader = group.leader?.id ?? n1;
  assert.notEqual(leader, n1);
  group.propose(leader, "after");
  group.run(heartbeatMs);
  assert.equal(group.at(n1).alive.status().leader, leader);
  assert.ok(group.logOf(n1).at(-1)?.endsWith(":after"));
  group.crash(leader);
  group.run(10 * electionTimeoutMs);
  assert.equal(group.leader, undefined, "n1 does not vote");
});

test("Removal: proposals and reads in flight when the leader removes itself are all completed or refused", () => {
  const group = groupWithLeader();
  group.change(n1, [n2, n3]);
  group.propose(n1, "in flight");
  const position = group.read(n1);
  group.settle();
  assert.equal(group.propose(n1, "late").refusedProposals, "not-leader");
  const { confirmedReads, refusedReads } = group.at(n1);
  assert.deepEqual([...confirmedReads.map((read) => read.position), ...refusedReads], [position]);
  group.run(heartbeatMs);
  assert.ok(group.logOf(n2).some((text) => text.endsWith(":in flight")));
});

test("Removal: the leader transfers to the most up-to-date voter, and a normal election follows if that message is lost", () => {
  const group = groupWithLeader({ configuration: configurationOf({ voters: [n1, n2, n3], learners: [n4] }) });
  group.filter = ({ message }) => message.type !== "timeout-now";
  group.change(n1, [n2, n3], [n4]);
  group.settle();
  assert.deepEqual([group.leader, group.at(n1).alive.status().role], [undefined, "follower"]);
  group.runUntil(() => group.leader !== undefined, 4 * electionTimeoutMs);
  group.heal();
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
  const group = groupWithLeader({ configuration: configurationOf({ voters: [n1, n2] }) });
  assert.equal(group.change(n1, [n2]), undefined);
  group.settle();
  assert.equal(group.leader?.id, n2);
  group.crash(n1);
  group.propose(n2, "alone");
  group.settle();
  assert.ok(group.logOf(n2).at(-1)?.endsWith(":alone"));
  assert.equal(group.at(n2).alive.status().commitIndex, group.at(n2).alive.status().last.index);
});

test("Removal: a removed node is notified that its removal is committed, and gets no further messages", () => {
  for (const learners of [[n4], []]) {
    const group = groupWithLeader({ configuration: configurationOf({ voters: [n1, n2, n3], learners: [n4] }) });
    const removedNode = learners.length > 0 ? n3 : n4;
    const voters = learners.length > 0 ? [n1, n2] : [n1, n2, n3];
    group.change(n1, voters, learners);
    group.settle();
    const { commitIndex, configuration, leader } = group.at(removedNode).alive.status();
    assert.deepEqual(configuration, configurationOf({ voters, learners }));
    assert.equal(commitIndex, group.at(n1).alive.status().commitIndex);
    assert.equal(leader, n1);
    assert.equal(group.at(n1).alive.status().progress.has(removedNode), false);
    const before = group.sent.length;
    group.propose(n1, "not for all");
    group.run(10 * electionTimeoutMs);
    assert.ok(group.sent.slice(before).every(({ from, to }) => from !== removedNode && to !== removedNode));
    assert.equal(group.at(n1).alive.status().term, 1);
  }
});

test("Removal: the last message to a removed node carries as many of its missing entries as fit", () => {
  const group = groupWithLeader();
  group.stalledDisks.add(n3);
  group.change(n1, [n1, n2]);
  group.settle();
  const last = group.sent.findLast(({ to }) => to === n3)?.message;
  assert.ok(last?.type === "append-request" && last.commitIndex === 3, JSON.stringify(last));
  group.stalledDisks.clear();
  group.settle();
  assert.equal(group.at(n3).alive.status().commitIndex, 3);
});

test("Removal: a removed node that is far behind gets only a final heartbeat", () => {
  const group = groupWithLeader();
  group.cut(n3);
  for (let count = 0; count < 10; count += 1) group.propose(n1, `p${count}`);
  group.run(heartbeatMs);
  group.at(n1).trim(group.at(n1).alive.status().applied);
  group.step(n1, { type: "peer-refused", peer: n3 });
  group.change(n1, [n1, n2]);
  group.settle();
  assert.equal(group.sent.findLast(({ to }) => to === n3)?.message.type, "heartbeat-request");
  assert.deepEqual([...group.at(n1).alive.status().progress.keys()], [n2]);
});

test("Removal: nodes with a live leader ignore all messages from a removed node with a higher term", () => {
  const group = groupWithLeader({ configuration: configurationOf({ voters: [n1, n2, n3, n4] }) });
  group.cut(n4);
  group.change(n1, [n1, n2, n3]);
  group.run(heartbeatMs);
  // A transfer that was in flight during the removal makes n4 a candidate that may override the lease.
  group.step(n4, { type: "message", from: n1, message: { type: "timeout-now", term: term(1) } });
  group.heal();
  group.settle();
  assert.equal(group.at(n4).alive.status().term, 2);
  const rest = [
    { type: "append-response", term: term(9), result: { type: "matched", matchIndex: at(1, 1).index } },
    { type: "heartbeat-response", term: term(9), round: 0 },
    { type: "vote-response", term: term(9), granted: false },
    { type: "read-index-request", term: term(9), position: 1, confirms: true },
    { type: "transfer-request", term: term(9), to: undefined },
    voteRequest({ term: 9, last: at(99, 9), transfer: true }),
    { type: "pre-vote-request", term: term(9), last: at(99, 9) },
  ] as const;
  for (const message of rest) for (const to of [n1, n2, n3]) group.deliver({ from: n4, to, message });
  group.run(10 * electionTimeoutMs);
  assert.deepEqual([group.leader?.id, ...termsOf(group, n1, n2, n3)], [n1, 1, 1, 1]);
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
  const group = groupWithLeader();
  group.change(n1, [n1, n2]);
  group.settle();
  for (const recipient of [n1, n2]) group.step(recipient, { type: "transfer-leadership", to: n3 });
  group.run(2 * electionTimeoutMs);
  assert.deepEqual([group.leader?.id, termsOf(group, n1, n2, n3)], [n1, [1, 1, 1]]);
  assert.equal(group.propose(n1, "a").refusedProposals, undefined);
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
  const group = groupWithLeader();
  group.cut(n3);
  group.change(n1, [n1, n2]);
  for (let count = 0; count < 5; count += 1) group.propose(n1, `p${count}`);
  group.run(20 * electionTimeoutMs);
  group.heal();
  assert.equal(group.change(n1, [n1, n2], [n3]), undefined);
  group.run(3 * heartbeatMs);
  assert.deepEqual(group.logOf(n3), group.logOf(n1));
  assert.equal(group.change(n1, [n1, n2, n3]), undefined);
  group.run(heartbeatMs);
  assert.deepEqual([group.leader?.id, termsOf(group, n1, n2, n3)], [n1, [1, 1, 1]]);
});
