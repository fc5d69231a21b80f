import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, term } from "../../node/base/ids.ts";
import type { LogPosition } from "../../node/raft/types.ts";
import { checkedGroup, groupWithLeader } from "./support/checked-group.ts";
import {
  appendRequest,
  at,
  configurationOf,
  electionTimeoutMs,
  entriesOf,
  heartbeat,
  heartbeatMs,
  messagesOf,
  n1,
  n2,
  n3,
  only,
  type Setup,
  SingleCore,
  voteRequest,
} from "./support/fixtures.ts";

/** A core that acknowledged entries up to `acknowledged`, but whose log contains only `terms`. */
function withLostAcks(terms: readonly number[], acknowledged: LogPosition, setup: Setup = {}): SingleCore {
  return new SingleCore({ terms, acknowledged, ...setup });
}

test("Recovery: after a restart, only unapplied entries are delivered, once they are known to be committed", () => {
  const entries = entriesOf([1, 1], 3);
  const solo = new SingleCore({ entries, termRuns: [at(1, 1)], lastIndex: logIndex(4), applied: logIndex(2), term: 1 });
  assert.equal(solo.core.status().commitIndex, 2);
  const effects = solo.receive(n2, heartbeat({ term: 1, commit: 4 }));
  assert.deepEqual(
    effects.committed.map(({ index }) => index),
    [3, 4],
  );
});

test("Lost acks: the node votes only for candidates whose log reaches its acknowledged position", () => {
  const isGranted = (last: LogPosition) => {
    const solo = withLostAcks([1, 2], at(5, 2));
    const preVote = solo.receive(n2, { type: "pre-vote-request", term: term(3), last });
    const vote = solo.receive(n2, voteRequest({ term: 3, last }));
    const { granted } = only(messagesOf(vote, "vote-response"));
    assert.equal(only(messagesOf(preVote, "pre-vote-response")).granted, granted);
    return granted;
  };
  for (const last of [at(2, 2), at(4, 2), at(9, 1)]) assert.equal(isGranted(last), false, JSON.stringify(last));
  for (const last of [at(5, 2), at(6, 2), at(3, 3)]) assert.equal(isGranted(last), true, JSON.stringify(last));
});

test("Lost acks: the node never campaigns, even on timeout-now or as the only voter", () => {
  const solo = withLostAcks([1], at(2, 1));
  for (let ticks = 0; ticks < 3; ticks += 1) assert.equal(solo.tick().messages.length, 0);
  solo.receive(n2, { type: "timeout-now", term: term(1) });
  assert.equal(solo.core.status().role, "follower");
  const alone = withLostAcks([1], at(2, 1), { configuration: configurationOf({ voters: [n1] }) });
  assert.equal(alone.core.status().role, "follower");
});

test("Lost acks: within the same term, the node recovers once its log reaches the acknowledged index", () => {
  const solo = withLostAcks([1, 1], at(5, 1));
  solo.receive(n2, appendRequest({ term: 1, previous: at(2, 1), entries: entriesOf([1, 1], 3), commit: 4 }));
  assert.equal(solo.core.status().lostAcks, true, "the leader may count it for 5");
  solo.receive(n2, appendRequest({ term: 1, previous: at(4, 1), entries: entriesOf([1], 5), commit: 4 }));
  assert.equal(solo.core.status().lostAcks, false);
});

test("Lost acks: the node recovers once it has synced an entry from a later term", () => {
  const solo = withLostAcks([1, 1], at(5, 1));
  solo.sync = false;
  solo.receive(n2, appendRequest({ term: 3, previous: at(2, 1), entries: entriesOf([1, 2], 3) }));
  assert.equal(solo.core.status().lostAcks, true);
  solo.step({ type: "log-persisted", last: at(4, 2) });
  assert.equal(solo.core.status().lostAcks, false);
});

test("Lost acks: a leader in a later term is not enough until the node has an entry from a later term", () => {
  const solo = withLostAcks([1, 1], at(5, 1));
  solo.receive(n2, appendRequest({ term: 3, previous: at(2, 1), entries: entriesOf([1], 3) }));
  assert.equal(solo.core.status().lostAcks, true);
});

/** A core whose acknowledged position is unknown. n2, the leader of its term, reports a log of `leaderLastIndex` entries. */
function told(leaderLastIndex: number, terms: readonly number[]): SingleCore {
  const solo = withLostAcks(terms, at(Number.MAX_SAFE_INTEGER, 1));
  solo.receive(n2, heartbeat({ term: 1 }));
  solo.step({ type: "read", position: 7 });
  const response = { readIndex: logIndex(1), lastIndex: logIndex(leaderLastIndex) };
  solo.receive(n2, { type: "read-index-response", term: term(1), position: 7, ...response });
  return solo;
}

test("Lost acks: an unknown acknowledged position is bounded by the last index of that term's leader", () => {
  assert.equal(told(2, [1, 1]).core.status().lostAcks, false);
  const solo = told(3, [1, 1]);
  assert.equal(solo.core.status().lostAcks, true);
  solo.receive(n2, appendRequest({ term: 1, previous: at(2, 1), entries: entriesOf([1], 3) }));
  assert.equal(solo.core.status().lostAcks, false);
});

test("Lost acks: a response to an earlier read, or from another term, does not bound an unknown acknowledged position", () => {
  const response = { type: "read-index-response", readIndex: logIndex(1), lastIndex: logIndex(2) } as const;
  const late = withLostAcks([1, 1], at(Number.MAX_SAFE_INTEGER, 1));
  late.receive(n2, heartbeat({ term: 1 }));
  late.receive(n2, { ...response, term: term(1), position: 6 });
  assert.equal(late.core.status().lostAcks, true);
  const other = withLostAcks([1, 1], at(Number.MAX_SAFE_INTEGER, 1));
  other.receive(n2, heartbeat({ term: 2 }));
  other.step({ type: "read", position: 7 });
  other.receive(n2, { ...response, term: term(2), position: 7 });
  assert.equal(other.core.status().lostAcks, true);
});

test("Lost acks: a node with a damaged ack record does not disrupt the leader, and recovers after one read", () => {
  const group = groupWithLeader();
  group.crash(n3);
  group.at(n3).disk.isAckRecordLost = true;
  group.restart(n3);
  group.run(3 * heartbeatMs);
  assert.equal(group.at(n3).alive.status().lostAcks, true);
  group.read(n3);
  group.run(heartbeatMs);
  assert.equal(group.at(n3).alive.status().lostAcks, false);
  assert.deepEqual([group.leader?.id, group.at(n1).alive.status().term], [n1, 1]);
});

test("Lost acks: two voters with different kinds of damage both recover while the third leads", () => {
  const group = groupWithLeader();
  group.propose(n1, "a", "b");
  group.run(3 * heartbeatMs);
  // n2 has not recovered yet when n3 restarts with a damaged ack record.
  group.filter = ({ to, message }) => to !== n2 || message.type !== "append-request";
  group.at(n2).appliesImmediately = false;
  group.at(n2).crashAndLose(2);
  group.restart(n2);
  group.crash(n3);
  group.at(n3).disk.isAckRecordLost = true;
  group.restart(n3);
  group.run(2 * electionTimeoutMs);
  for (const id of [n2, n3]) group.read(id);
  group.heal();
  group.run(electionTimeoutMs);
  assert.deepEqual(
    group.running.map(({ alive }) => [alive.status().lostAcks, alive.status().leader, alive.status().term]),
    [n1, n1, n1].map((leader) => [false, leader, 1]),
  );
});

test("Lost acks: the node still counts towards commits and reads for the entries it has", () => {
  const solo = withLostAcks([1, 1], at(5, 1));
  const append = appendRequest({ term: 1, previous: at(2, 1), entries: entriesOf([1, 1], 3), commit: 3 });
  const { result } = only(messagesOf(solo.receive(n2, append), "append-response"));
  assert.deepEqual(result, { type: "matched", matchIndex: 4 });
  const response = only(messagesOf(solo.receive(n2, heartbeat({ term: 1, round: 4 })), "heartbeat-response"));
  assert.equal(response.round, 4);
});

test("Lost acks: an idle leader resends entries that the node acknowledged and then lost", () => {
  const group = groupWithLeader();
  group.at(n3).appliesImmediately = false;
  for (let count = 0; count < 5; count += 1) group.propose(n1, `p${count}`);
  group.run(2 * heartbeatMs);
  group.at(n3).crashAndLose(3);
  group.restart(n3);
  assert.equal(group.at(n3).alive.status().lostAcks, true);
  group.run(6 * heartbeatMs);
  assert.deepEqual(group.logOf(n3), group.logOf(n1));
  assert.equal(group.at(n3).alive.status().lostAcks, false);
});

test("Lost acks: older entries that reappear in place of lost ones are not treated as committed", () => {
  // The leader of term 2 had replaced 2@1 to 4@1, and still relies on the acknowledgement of the replacements.
  const solo = withLostAcks([1, 1, 1, 1], at(6, 2), { term: 2 });
  const told = solo.receive(n2, heartbeat({ term: 2, commit: 3 }));
  assert.deepEqual([told.committed, solo.core.status().commitIndex], [[], 0]);
  const { result } = only(messagesOf(told, "append-response"));
  assert.deepEqual(result, { type: "rejected", previousIndex: 3, hint: at(0, 0) });
  const sent = appendRequest({ term: 2, previous: at(0, 0), entries: entriesOf([1, 2, 2, 2, 2, 2]), commit: 3 });
  assert.deepEqual(
    solo.receive(n2, sent).committed.map(({ index, term: of }) => at(index, of)),
    [at(1, 1), at(2, 2), at(3, 2)],
  );
});

test("Lost acks: a node whose disk reverts an overwrite does not apply the older entries", () => {
  const group = checkedGroup({ logs: [entriesOf([1]), entriesOf([1]), entriesOf([1, 1, 1, 1, 1])] });
  group.at(n3).appliesImmediately = false;
  group.elect(n1);
  group.propose(n1, "acknowledged");
  group.run(3 * heartbeatMs);
  // n3 syncs the following entries, but crashes before its acknowledgements arrive.
  group.cutOneWay(n3, n1);
  for (const text of ["a", "b", "c"]) group.propose(n1, text);
  group.settle();
  assert.equal(group.at(n3).diskLast.index, 6);
  assert.ok(group.at(n3).crashAndRevert());
  assert.deepEqual([group.at(n3).diskLast.index, group.at(n3).diskTermAt(5)], [5, 1]);
  group.heal();
  group.restart(n3);
  group.run(6 * heartbeatMs);
  assert.deepEqual(group.logOf(n3), group.logOf(n1));
  assert.equal(group.at(n3).alive.status().lostAcks, false);
});

test("Lost acks: a committed entry survives when a node of its quorum loses it", () => {
  const group = groupWithLeader();
  group.cut(n2);
  group.at(n3).appliesImmediately = false;
  group.propose(n1, "acked");
  group.settle();
  assert.equal(group.at(n1).alive.status().commitIndex, 2);
  // n3 loses the only other copy, n1 is down, and n2, which never received the entry, campaigns.
  group.at(n3).crashAndLose(1);
  group.crash(n1);
  group.heal();
  group.at(n3).appliesImmediately = true;
  group.restart(n3);
  group.run(10 * electionTimeoutMs);
  assert.equal(group.leader, undefined);
  group.restart(n1);
  group.runUntil(() => group.running.every(({ alive }) => alive.status().applied >= 3), 20 * electionTimeoutMs);
  assert.ok(group.running.every(({ id }) => group.logOf(id)[1] === "2@1:acked"));
});
