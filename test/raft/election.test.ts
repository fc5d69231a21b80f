import assert from "node:assert/strict";
import { test } from "node:test";
import { term } from "../../node/base/ids.ts";
import { groupWithLeader } from "./support/checked-group.ts";
import {
  at,
  configurationOf,
  electionTimeoutMs,
  heartbeat,
  messagesOf,
  n1,
  n2,
  n3,
  only,
  SingleCore,
  voteRequest,
} from "./support/fixtures.ts";

test("Raft: the term at startup is at least the last entry's term, and a vote from an older term is discarded", () => {
  const solo = new SingleCore({ terms: [1, 4], hardState: { term: term(3), votedFor: n2 } });
  assert.equal(solo.term, 4);
  const response = solo.receive(n3, voteRequest({ term: 4, last: at(2, 4) }));
  assert.equal(only(messagesOf(response, "vote-response")).granted, true);
});

test("Raft: a candidate rejected by a majority becomes a follower in the same term", () => {
  const solo = new SingleCore();
  solo.campaign();
  solo.receive(n2, { type: "pre-vote-response", term: term(1), granted: true });
  for (const voter of [n2, n3]) solo.receive(voter, { type: "vote-response", term: term(1), granted: false });
  assert.deepEqual([solo.core.status().role, solo.term], ["follower", 1]);
});

test("Raft: a single voter deposed by a higher term re-elects itself in a newer term", () => {
  const solo = new SingleCore({ configuration: configurationOf({ voters: [n1], learners: [n2] }) });
  solo.receive(n2, { type: "heartbeat-response", term: term(7), round: 0 });
  assert.deepEqual([solo.core.status().role, solo.term], ["follower", 7]);
  assert.equal(messagesOf(solo.tick(), "pre-vote-request").length, 0);
  assert.deepEqual([solo.core.status().role, solo.term], ["leader", 8]);
});

test("Raft: a stuck candidate with a higher term ends up following the same leader as the others", () => {
  const group = groupWithLeader();
  group.cut(n3);
  // A failed transfer left n3 a candidate in term 2, so it rejects n1's heartbeats from term 1.
  group.step(n3, { type: "message", from: n1, message: { type: "timeout-now", term: term(1) } });
  group.settle();
  assert.equal(group.at(n3).alive.status().term, 2);
  group.heal();
  group.runUntil(
    () => new Set(group.running.map(({ alive }) => alive.status().leader)).size === 1 && group.leader !== undefined,
    10 * electionTimeoutMs,
  );
  assert.ok((group.leader?.alive.status().term ?? 0) >= 2);
});

test("Raft: followers whose connection to the leader is refused elect a new leader within a fifth of a timeout", () => {
  const took: number[] = [];
  for (let seed = 1; seed <= 40; seed += 1) {
    const group = groupWithLeader({ seed });
    group.run(70);
    group.crash(n1);
    group.step(n2, { type: "peer-refused", peer: n1 });
    const startMs = group.nowMs;
    // n3 notices a little later, so it rejects the first pre-vote.
    group.run(30);
    group.step(n3, { type: "peer-refused", peer: n1 });
    group.runUntil(() => group.leader !== undefined, 4 * electionTimeoutMs);
    took.push(group.nowMs - startMs);
  }
  took.sort((a, b) => a - b);
  assert.ok((took[20] ?? Number.NaN) <= electionTimeoutMs / 5, `median ${took[20]} ms`);
  assert.ok((took.at(-1) ?? Number.NaN) <= electionTimeoutMs, `worst ${took.at(-1)} ms`);
});

test("Raft: one refused connection does not depose a leader that the other followers still hear from", () => {
  const group = groupWithLeader();
  group.step(n2, { type: "peer-refused", peer: n1 });
  group.run(3 * electionTimeoutMs);
  assert.deepEqual([group.leader?.id, group.leader?.alive.status().term], [n1, 1]);
  assert.equal(group.at(n2).alive.status().leader, n1);
});

test("Raft: a refused connection ends the leader's lease, so the follower grants a vote immediately", () => {
  const solo = new SingleCore({ terms: [1] });
  solo.receive(n2, heartbeat({ term: 1 }));
  const refused = solo.step({ type: "peer-refused", peer: n2 });
  assert.deepEqual(refused.leadership, { role: "follower", term: 1, leader: undefined });
  const response = solo.receive(n3, voteRequest({ term: 2, last: at(1, 1) }));
  assert.equal(only(messagesOf(response, "vote-response")).granted, true);
});

test("Raft: after the leader's process dies, a failed pre-vote or vote is retried within T/8, for two timeouts", () => {
  const solo = new SingleCore({ terms: [1], electionTimeoutMs });
  solo.receive(n2, heartbeat({ term: 1 }));
  solo.step({ type: "peer-refused", peer: n2 });
  assert.ok(solo.core.deadlineMs - solo.nowMs <= electionTimeoutMs / 10);
  for (let attempt = 0; attempt < 5; attempt += 1) {
    assert.equal(messagesOf(solo.tick(), "pre-vote-request").length, 2);
    solo.receive(n3, { type: "pre-vote-response", term: term(1), granted: false });
    assert.ok(solo.core.deadlineMs - solo.nowMs <= electionTimeoutMs / 8);
  }
  solo.receive(n3, { type: "pre-vote-response", term: term(2), granted: true });
  assert.equal(solo.core.status().role, "candidate");
  solo.receive(n3, { type: "vote-response", term: term(2), granted: false });
  assert.ok(solo.core.deadlineMs - solo.nowMs <= electionTimeoutMs / 8);
  solo.advance(2 * electionTimeoutMs);
  solo.tick();
  assert.ok(solo.core.deadlineMs - solo.nowMs >= electionTimeoutMs);
});

test("Raft: a new leader waits one election timeout for its first responses (CheckQuorum)", () => {
  const solo = new SingleCore();
  solo.lead(n2);
  const electedMs = solo.nowMs;
  while (solo.core.deadlineMs < electedMs + electionTimeoutMs) {
    solo.tick();
    assert.equal(solo.core.status().role, "leader", `${solo.nowMs - electedMs} ms`);
  }
  solo.tick();
  assert.equal(solo.core.status().role, "follower");
  assert.ok(solo.core.deadlineMs - solo.nowMs >= electionTimeoutMs, "it then waits a full timeout for a new leader");
});

test("Raft: a refused connection to a node other than the leader changes nothing", () => {
  const solo = new SingleCore({ terms: [1] });
  solo.receive(n2, heartbeat({ term: 1 }));
  const before = solo.core.deadlineMs;
  assert.equal(solo.step({ type: "peer-refused", peer: n3 }).leadership, undefined);
  assert.equal(solo.core.deadlineMs, before);
});
