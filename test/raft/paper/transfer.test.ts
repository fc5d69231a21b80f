import assert from "node:assert/strict";
import { test } from "node:test";
import { term } from "../../../node/base/ids.ts";
import { groupWithLeader } from "../support/checked-group.ts";
import {
  at,
  configurationOf,
  electionTimeoutMs,
  heartbeat,
  heartbeatMs,
  messagesOf,
  n1,
  n2,
  n3,
  n4,
  only,
  SingleCore,
  voteRequest,
} from "../support/fixtures.ts";

test("Transfer §3.10: a transfer to an up-to-date voter is immediate, despite the lease", () => {
  const group = groupWithLeader();
  group.step(n1, { type: "transfer-leadership", to: n3 });
  group.settle();
  assert.equal(group.leader?.id, n3);
  assert.deepEqual(
    group.running.map(({ alive }) => alive.status().leader),
    [n3, n3, n3],
  );
});

test("Transfer §3.10: the target campaigns immediately, skips the pre-vote, and flags its vote requests as a transfer", () => {
  const solo = new SingleCore({ terms: [1] });
  solo.receive(n2, heartbeat({ term: 1 }));
  const campaignEffects = solo.receive(n2, { type: "timeout-now", term: term(1) });
  assert.deepEqual(campaignEffects.hardState, { term: 2, votedFor: n1 });
  assert.equal(messagesOf(campaignEffects, "pre-vote-request").length, 0);
  assert.deepEqual(
    messagesOf(campaignEffects, "vote-request").map((request) => [request.term, request.transfer]),
    [
      [2, true],
      [2, true],
    ],
  );
});

test("Transfer §3.10: a transfer vote is granted despite a live leader, but only to a voter", () => {
  for (const [from, isGranted] of [
    [n3, true],
    [n4, false],
  ] as const) {
    const solo = new SingleCore({ terms: [1] });
    solo.receive(n2, heartbeat({ term: 1 }));
    const response = solo.receive(from, voteRequest({ term: 2, last: at(1, 1), transfer: true }));
    assert.deepEqual(
      messagesOf(response, "vote-response").map(({ granted }) => granted),
      isGranted ? [true] : [],
      from,
    );
  }
});

test("Transfer §3.10: without a target, leadership goes to the most up-to-date voter", () => {
  const solo = new SingleCore({ configuration: configurationOf({ voters: [n1, n2, n3], learners: [n4] }) });
  solo.lead(n2);
  solo.propose("a");
  for (const [follower, index] of [
    [n2, 1],
    [n3, 2],
    [n4, 2],
  ] as const)
    solo.match(follower, index);
  const effects = solo.step({ type: "transfer-leadership", to: undefined });
  assert.equal(only(messagesOf(effects, "timeout-now")).term, 1);
  assert.equal(messagesOf(effects, "timeout-now", n3).length, 1);
});

test("Transfer §3.10: if no voter has responded recently, leadership goes to the one last known to be most up to date", () => {
  const solo = new SingleCore();
  solo.lead(n2);
  solo.match(n3, 1);
  solo.advance(2 * electionTimeoutMs);
  const effects = solo.step({ type: "transfer-leadership", to: undefined });
  assert.equal(messagesOf(effects, "timeout-now", n3).length, 1);
});

test("Transfer §3.10: timeout-now is sent only once the target is known to have the whole log", () => {
  const solo = new SingleCore();
  solo.lead(n2);
  solo.propose("a");
  solo.match(n2, 1);
  assert.equal(messagesOf(solo.step({ type: "transfer-leadership", to: n2 }), "timeout-now").length, 0);
  assert.equal(messagesOf(solo.tick(), "timeout-now").length, 0);
  assert.equal(messagesOf(solo.match(n2, 2), "timeout-now", n2).length, 1);
});

test("Transfer §3.10: a slow target is brought up to date first, including proposals in flight", () => {
  const group = groupWithLeader();
  group.stalledDisks.add(n2);
  group.propose(n1, "a", "b");
  group.settle();
  group.step(n1, { type: "transfer-leadership", to: n2 });
  group.settle();
  assert.equal(group.leader?.id, n1);
  group.stalledDisks.clear();
  group.run(heartbeatMs);
  assert.equal(group.leader?.id, n2);
  assert.deepEqual(group.logOf(n2).slice(0, 3), ["1@1:", "2@1:a", "3@1:b"]);
});

test("Transfer §3.10: proposals are refused during a transfer", () => {
  const group = groupWithLeader();
  group.cut(n2);
  group.propose(n1, "before");
  group.settle();
  group.step(n1, { type: "transfer-leadership", to: n2 });
  assert.equal(group.propose(n1, "during").refusedProposals, "not-leader");
});

test("Transfer §3.10: a transfer to a crashed node is abandoned after an election timeout, and the leader continues", () => {
  const group = groupWithLeader();
  group.crash(n2);
  group.propose(n1, "a");
  group.step(n1, { type: "transfer-leadership", to: n2 });
  group.run(electionTimeoutMs + 2 * heartbeatMs);
  assert.deepEqual([group.leader?.id, group.leader?.alive.status().term], [n1, 1]);
  assert.equal(group.propose(n1, "b").refusedProposals, undefined);
});

test("Transfer §3.10: a lost timeout-now is resent", () => {
  const group = groupWithLeader();
  let lost = 0;
  group.filter = ({ message }) => message.type !== "timeout-now" || lost++ > 0;
  group.step(n1, { type: "transfer-leadership", to: n2 });
  group.run(2 * heartbeatMs);
  assert.equal(group.leader?.id, n2);
});

test("Transfer §3.10: a transfer to a learner, a non-member or the leader itself changes nothing", () => {
  for (const to of [n4, "n9" as typeof n4, n1]) {
    const group = groupWithLeader({ configuration: configurationOf({ voters: [n1, n2, n3], learners: [n4] }) });
    group.step(n1, { type: "transfer-leadership", to });
    assert.equal(group.propose(n1, "a").refusedProposals, undefined, to);
    group.run(2 * electionTimeoutMs);
    assert.deepEqual([group.leader?.id, group.leader?.alive.status().term], [n1, 1]);
  }
});

test("Transfer §3.10: a second transfer replaces the first", () => {
  const group = groupWithLeader();
  group.cut(n2);
  group.propose(n1, "a");
  group.step(n1, { type: "transfer-leadership", to: n2 });
  group.step(n1, { type: "transfer-leadership", to: n3 });
  group.run(heartbeatMs);
  assert.equal(group.leader?.id, n3);
});

test("Transfer §3.10: a follower forwards a transfer request to its leader", () => {
  const group = groupWithLeader();
  group.step(n2, { type: "transfer-leadership", to: n3 });
  group.settle();
  assert.equal(group.leader?.id, n3);
});

test("Transfer §3.10: a follower with no known leader ignores a transfer request", () => {
  const effects = new SingleCore().step({ type: "transfer-leadership", to: n3 });
  assert.equal(effects.messages.length + effects.messagesAfterSync.length, 0);
});

test("Transfer §3.10: a lost transfer request changes nothing, and a retry succeeds", () => {
  const group = groupWithLeader();
  group.filter = ({ message }) => message.type !== "transfer-request";
  group.step(n2, { type: "transfer-leadership", to: n2 });
  group.run(2 * electionTimeoutMs);
  assert.equal(group.leader?.id, n1);
  assert.equal(group.propose(n1, "a").refusedProposals, undefined);
  group.heal();
  group.step(n2, { type: "transfer-leadership", to: n2 });
  group.settle();
  assert.equal(group.leader?.id, n2);
});

test("Transfer §3.10: a request that reaches a non-leader, has a stale term, or comes from a non-member is ignored", () => {
  const request = { type: "transfer-request", term: term(1), to: n2 } as const;
  assert.equal(new SingleCore({ term: 1 }).receive(n2, request).messages.length, 0);
  const solo = new SingleCore({ term: 1 });
  solo.lead(n2);
  solo.match(n2, 1);
  for (const [from, of] of [
    [n2, 1],
    [n4, 2],
    [n4, 3],
  ] as const)
    assert.equal(messagesOf(solo.receive(from, { ...request, term: term(of) }), "timeout-now").length, 0);
  assert.deepEqual([solo.core.status().role, solo.term], ["leader", 2]);
});

test("Transfer §3.10: a learner ignores timeout-now", () => {
  const group = groupWithLeader({ configuration: configurationOf({ voters: [n1, n2, n3], learners: [n4] }) });
  group.step(n4, {
    type: "message",
    from: n1,
    message: { type: "timeout-now", term: group.at(n1).alive.status().term },
  });
  assert.equal(group.at(n4).alive.status().role, "follower");
});
