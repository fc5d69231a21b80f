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
  only,
  SingleCore,
  voteRequest,
} from "../support/fixtures.ts";

// Raft figure 2: term, vote and log are on stable storage before any message that depends on them is sent.

test("Raft figure 2: a vote is sent only after it is synced", () => {
  const effects = new SingleCore().receive(n2, voteRequest({ term: 1, last: at(0, 0) }));
  assert.equal(effects.messages.length, 0);
  assert.equal(only(effects.messagesAfterSync).message.type, "vote-response");
});

test("Raft figure 2: a candidate requests votes only after its own vote is synced", () => {
  const solo = new SingleCore({ terms: [1] });
  solo.campaign();
  const campaignEffects = solo.receive(n2, { type: "pre-vote-response", term: term(2), granted: true });
  assert.equal(campaignEffects.messages.length, 0);
  assert.equal(messagesOf(campaignEffects, "vote-request").length, 2);
});

test("Raft figure 2: an acknowledgement is sent only after its entries are synced", () => {
  const effects = new SingleCore().receive(n2, appendRequest({ term: 1, entries: entriesOf([1]) }));
  assert.equal(effects.messages.length, 0);
  assert.equal(only(effects.messagesAfterSync).message.type, "append-response");
});

test("Raft figure 2: a leader counts its own disk only once it has synced", () => {
  const solo = new SingleCore();
  solo.lead(n2);
  solo.match(n2, 1);
  solo.sync = false;
  solo.propose("a");
  solo.match(n2, 2);
  assert.equal(solo.core.status().commitIndex, 1);
  solo.step({ type: "log-persisted", last: at(2, 1) });
  assert.equal(solo.core.status().commitIndex, 2);
});

test("Raft figure 2: a single voter announces its leadership only after syncing its term, which no other node has stored", () => {
  const solo = new SingleCore({ configuration: configurationOf({ voters: [n1], learners: [n2] }) });
  assert.deepEqual([solo.core.status().role, solo.core.status().commitIndex], ["leader", 1]);
  for (const { messages } of solo.seen) assert.equal(messages.length, 0);
  assert.ok(solo.seen.some(({ messagesAfterSync }) => messagesAfterSync.length > 0));
});

test("Raft figure 2: if all nodes crash before a sync, only unacknowledged entries are lost", () => {
  const group = groupWithLeader();
  group.propose(n1, "acked");
  group.settle();
  for (const id of [n1, n2, n3]) group.stalledDisks.add(id);
  group.propose(n1, "unsynced");
  group.settle();
  for (const id of [n1, n2, n3]) group.crash(id);
  group.stalledDisks.clear();
  for (const id of [n1, n2, n3]) group.restart(id);
  group.runUntil(() => group.leader !== undefined, 10 * electionTimeoutMs);
  group.run(2 * heartbeatMs);
  for (const id of [n1, n2, n3]) assert.deepEqual(group.logOf(id), ["1@1:", "2@1:acked", "3@2:"]);
});

test("Raft figure 2: after a restart, the commit and applied indexes start at the catalog's position and catch up from the leader", () => {
  const group = groupWithLeader();
  group.at(n3).appliesImmediately = false;
  group.propose(n1, "a", "b");
  group.run(3 * heartbeatMs);
  group.crash(n3);
  group.at(n3).appliesImmediately = true;
  group.restart(n3);
  assert.equal(group.at(n3).alive.status().commitIndex, 1);
  group.run(3 * heartbeatMs);
  assert.equal(group.at(n3).alive.status().applied, 3);
});
