import assert from "node:assert/strict";
import { test } from "node:test";
import { term } from "../../../node/base/ids.ts";
import { groupWithLeader } from "../support/checked-group.ts";
import { configurationOf, electionTimeoutMs, n1, n2, n3, n4, n5 } from "../support/fixtures.ts";
import { RaftGroup } from "../support/raft-group.ts";

// Ongaro's dissertation, §6.2: a leader that does not hear from a majority steps down.

test("CheckQuorum §6.2: a leader without a majority for an election timeout steps down, and then sends only pre-votes", () => {
  const group = new RaftGroup();
  group.elect(n1);
  group.cut(n1);
  group.propose(n1, "unanswered");
  group.run(electionTimeoutMs - 60);
  assert.equal(group.at(n1).alive.status().role, "leader");
  group.run(120);
  assert.notEqual(group.at(n1).alive.status().role, "leader");
  const before = group.sent.length;
  assert.equal(group.propose(n1, "lost").refusedProposals, "not-leader");
  group.step(n1, { type: "message", from: n2, message: { type: "heartbeat-response", term: term(1), round: 0 } });
  group.run(electionTimeoutMs);
  assert.ok(group.sent.slice(before).every(({ from, message }) => from !== n1 || message.type.startsWith("pre-vote")));
});

test("CheckQuorum §6.2: a leader steps down without changing the term, and a leader is elected once the network heals", () => {
  const group = groupWithLeader();
  group.cut(n1);
  group.cut(n2);
  group.run(3 * electionTimeoutMs);
  assert.equal(group.leader, undefined);
  assert.deepEqual(
    group.running.map(({ alive }) => alive.status().term),
    [1, 1, 1],
  );
  group.heal();
  group.runUntil(() => group.leader !== undefined, 5 * electionTimeoutMs);
});

test("CheckQuorum §6.2: append responses from a majority keep a leader in office, without heartbeat responses", () => {
  const group = groupWithLeader();
  group.filter = ({ message }) => message.type !== "heartbeat-response";
  group.cut(n3);
  for (let beat = 0; beat < 20; beat += 1) {
    group.propose(n1, `p${beat}`);
    group.run(electionTimeoutMs / 4);
  }
  assert.equal(group.at(n1).alive.status().role, "leader");
});

test("CheckQuorum §6.2: learners do not count towards the quorum, and one of two followers is enough", () => {
  const configuration = configurationOf({ voters: [n1, n2, n3], learners: [n4, n5] });
  const group = groupWithLeader({ configuration });
  group.cut(n3);
  group.run(5 * electionTimeoutMs);
  assert.equal(group.leader?.id, n1);
  group.cut(n2);
  group.propose(n1, "unanswered");
  group.run(electionTimeoutMs + 60);
  assert.notEqual(group.at(n1).alive.status().role, "leader");
});

test("CheckQuorum §6.2: the majority elects a new leader, and the old leader follows it after reconnecting", () => {
  const group = groupWithLeader();
  group.cut(n1);
  group.propose(n1, "overwritten");
  group.runUntil(() => group.leader !== undefined && group.leader.id !== n1, 5 * electionTimeoutMs);
  group.propose(group.leader?.id ?? n2, "kept");
  group.settle();
  group.heal();
  group.run(electionTimeoutMs);
  assert.equal(group.at(n1).alive.status().leader, group.leader?.id);
  assert.deepEqual(group.logOf(n1), group.logOf(n3));
});

test("CheckQuorum §6.2: a one-way partition that drops the followers' responses does not stall the group", () => {
  const group = groupWithLeader();
  // n1 can send but not receive. Without CheckQuorum the others would keep following a leader that cannot commit.
  for (const id of [n2, n3]) group.cutOneWay(id, n1);
  group.runUntil(() => group.leader !== undefined && group.leader.id !== n1, 6 * electionTimeoutMs);
});
