import assert from "node:assert/strict";
import { test } from "node:test";
import { term } from "../../../node/base/ids.ts";
import { groupWithLeader } from "../support/checked-group.ts";
import {
  appendRequest,
  at,
  configurationOf,
  electionTimeoutMs,
  entriesOf,
  heartbeatMs,
  messagesOf,
  n1,
  n2,
  n3,
  n4,
  n5,
  only,
  SingleCore,
} from "../support/fixtures.ts";

// Ongaro's dissertation, §4.2.1: non-voting members that receive the log. For promotion see ../promotion.test.ts.

const configuration = configurationOf({ voters: [n1, n2, n3], learners: [n4, n5] });

test("Learner §4.2.1: a learner receives every entry and applies the committed ones", () => {
  const solo = new SingleCore({ configuration });
  const led = solo.lead(n2);
  for (const learner of [n4, n5]) assert.equal(messagesOf(led, "append-request", learner).length, 1);
  const learner = new SingleCore({ id: n4, configuration });
  const { committed } = learner.receive(n1, appendRequest({ term: 1, entries: entriesOf([1, 1]), commit: 2 }));
  assert.equal(committed.length, 2);
});

test("Learner §4.2.1: a learner does not count towards a commit", () => {
  const solo = new SingleCore({ configuration });
  solo.lead(n2);
  for (const learner of [n4, n5]) solo.match(learner, 1);
  assert.equal(solo.core.status().commitIndex, 0);
  solo.match(n2, 1);
  assert.equal(solo.core.status().commitIndex, 1);
});

test("Learner §4.2.1: a learner is not asked for votes, its votes do not count, and it never campaigns", () => {
  const candidate = new SingleCore({ configuration });
  const campaignEffects = candidate.campaign();
  for (const learner of [n4, n5]) {
    assert.equal(messagesOf(campaignEffects, "pre-vote-request", learner).length, 0);
    candidate.receive(learner, { type: "pre-vote-response", term: term(1), granted: true });
  }
  assert.equal(candidate.core.status().role, "pre-candidate");
  candidate.receive(n2, { type: "pre-vote-response", term: term(1), granted: true });
  for (const each of [n4, n5]) candidate.receive(each, { type: "vote-response", term: term(1), granted: true });
  assert.equal(candidate.core.status().role, "candidate");
  const learner = new SingleCore({ id: n4, configuration });
  for (let ticks = 0; ticks < 5; ticks += 1) assert.equal(learner.tick().messages.length, 0);
  assert.deepEqual([learner.core.status().role, learner.term], ["follower", 0]);
});

test("Learner §4.2.1: a learner grants a requested vote, because it may have been promoted without knowing it", () => {
  const learner = new SingleCore({ id: n4, configuration, terms: [1] });
  const response = learner.receive(n2, { type: "vote-request", term: term(2), last: at(1, 1), transfer: false });
  assert.equal(only(messagesOf(response, "vote-response")).granted, true);
});

test("Learner §4.2.1: a learner does not count towards read confirmation or CheckQuorum", () => {
  const solo = new SingleCore({ configuration });
  solo.lead(n2);
  solo.match(n2, 1);
  solo.step({ type: "read", position: 1 });
  for (const learner of [n4, n5]) {
    const response = { type: "heartbeat-response", term: solo.term, round: 1 } as const;
    assert.equal(solo.receive(learner, response).confirmedReads.length, 0);
  }
  const group = groupWithLeader({ configuration });
  for (const voter of [n2, n3]) group.cut(voter);
  group.run(electionTimeoutMs + 2 * heartbeatMs);
  assert.notEqual(group.at(n1).alive.status().role, "leader");
});

test("Learner §4.2.1: a slow or crashed learner does not block other nodes", () => {
  const group = groupWithLeader({ configuration });
  group.crash(n4);
  group.stalledDisks.add(n5);
  group.proposeFor(n2, n1, "a");
  group.settle();
  assert.equal(group.at(n2).alive.status().applied, 2);
});
