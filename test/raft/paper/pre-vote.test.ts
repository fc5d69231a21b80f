import assert from "node:assert/strict";
import { test } from "node:test";
import { term } from "../../../node/base/ids.ts";
import { groupWithLeader } from "../support/checked-group.ts";
import {
  at,
  configurationOf,
  electionTimeoutMs,
  heartbeat,
  messagesOf,
  n1,
  n2,
  n3,
  n4,
  n5,
  only,
  SingleCore,
} from "../support/fixtures.ts";

// Ongaro's dissertation, §9.6: a candidate first asks whether it would be elected.

const granted = (ofTerm: number) => ({ type: "pre-vote-response", term: term(ofTerm), granted: true }) as const;
const refused = (ofTerm: number) => ({ type: "pre-vote-response", term: term(ofTerm), granted: false }) as const;

test("PreVote §9.6: a pre-candidate keeps its term and vote, and becomes a candidate once a majority grants the pre-vote", () => {
  const voters = [n1, n2, n3, n4, n5];
  const solo = new SingleCore({ terms: [1], configuration: configurationOf({ voters }) });
  const campaignEffects = solo.campaign();
  assert.deepEqual([campaignEffects.hardState, solo.term], [undefined, 1]);
  for (const to of voters.slice(1)) {
    const { term: ofTerm, last } = only(messagesOf(campaignEffects, "pre-vote-request", to));
    assert.deepEqual({ ofTerm, last }, { ofTerm: 2, last: at(1, 1) });
  }
  for (let copy = 0; copy < 3; copy += 1) solo.receive(n2, granted(2));
  assert.deepEqual([solo.core.status().role, solo.term], ["pre-candidate", 1], "two of five");
  assert.deepEqual(solo.receive(n3, granted(2)).hardState, { term: 2, votedFor: n1 });
  assert.equal(solo.core.status().role, "candidate");
});

test("PreVote §9.6: a node grants a pre-vote only after an election timeout without hearing from a leader", () => {
  const solo = new SingleCore({ terms: [1] });
  const requestPreVote = () =>
    only(
      messagesOf(solo.receive(n3, { type: "pre-vote-request", term: term(2), last: at(1, 1) }), "pre-vote-response"),
    );
  solo.receive(n2, heartbeat({ term: 1 }));
  solo.advance(electionTimeoutMs - 1);
  assert.deepEqual([requestPreVote().granted, requestPreVote().term], [false, 1]);
  solo.advance(1);
  assert.deepEqual([requestPreVote().granted, requestPreVote().term], [true, 2]);
});

test("PreVote §9.6: a leader grants no pre-vote", () => {
  const leader = new SingleCore();
  leader.lead(n2);
  const response = leader.receive(n3, { type: "pre-vote-request", term: term(9), last: at(9, 9) });
  assert.equal(only(messagesOf(response, "pre-vote-response")).granted, false);
  assert.deepEqual([leader.core.status().role, leader.term], ["leader", 1]);
});

test("PreVote §9.6: a pre-vote request does not change the recipient's state", () => {
  const solo = new SingleCore({ terms: [1] });
  const deadlineMs = solo.core.deadlineMs;
  const effects = solo.receive(n2, { type: "pre-vote-request", term: term(40), last: at(1, 1) });
  assert.equal(only(messagesOf(effects, "pre-vote-response")).granted, true);
  assert.deepEqual([effects.hardState, effects.leadership, solo.term], [undefined, undefined, 1]);
  assert.equal(solo.core.deadlineMs, deadlineMs);
});

test("PreVote §9.6: a node may grant pre-votes to several candidates in one term", () => {
  const solo = new SingleCore();
  for (const candidate of [n2, n3]) {
    const response = solo.receive(candidate, { type: "pre-vote-request", term: term(1), last: at(0, 0) });
    assert.equal(only(messagesOf(response, "pre-vote-response")).granted, true);
  }
});

test("PreVote §9.6: a pre-candidate that is rejected by a majority, or hears from a leader, becomes a follower in the same term", () => {
  const refusedByAll = new SingleCore({ term: 3 });
  refusedByAll.campaign();
  for (const voter of [n2, n3]) refusedByAll.receive(voter, refused(3));
  assert.deepEqual([refusedByAll.core.status().role, refusedByAll.term], ["follower", 3]);
  const led = new SingleCore({ term: 3 });
  led.campaign();
  led.receive(n2, heartbeat({ term: 3 }));
  assert.deepEqual([led.core.status().role, led.core.status().leader, led.term], ["follower", n2, 3]);
});

test("PreVote §9.6: a granted pre-vote for a different term is ignored", () => {
  const solo = new SingleCore({ terms: [4] });
  solo.campaign();
  for (const ofTerm of [4, 6]) solo.receive(n2, granted(ofTerm));
  assert.equal(solo.core.status().role, "pre-candidate");
  solo.receive(n2, granted(5));
  assert.equal(solo.core.status().role, "candidate");
});

test("PreVote §9.6: a node with a stale term learns the current term from a rejection", () => {
  const ahead = new SingleCore({ term: 9 });
  const request = { type: "pre-vote-request", term: term(3), last: at(9, 9) } as const;
  const response = only(messagesOf(ahead.receive(n2, request), "pre-vote-response"));
  assert.deepEqual([response.granted, response.term], [false, 9]);
  const behind = new SingleCore({ id: n2, term: 2 });
  behind.campaign();
  behind.receive(n1, response);
  assert.deepEqual([behind.core.status().role, behind.term], ["follower", 9]);
});

test("PreVote §9.6: nodes cut off only from the leader do not depose it while it has a quorum (bridge)", () => {
  const group = groupWithLeader({ voters: 5 });
  for (const id of [n2, n3]) group.cut(n1, id);
  group.run(10 * electionTimeoutMs);
  assert.equal(group.leader?.id, n1, "n1 still has a quorum");
  assert.deepEqual(
    group.running.map(({ alive }) => alive.status().term),
    [1, 1, 1, 1, 1],
  );
  group.propose(n1, "a");
  group.settle();
  assert.equal(group.at(n1).alive.status().commitIndex, 2);
});
