import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, term } from "../../node/base/ids.ts";
import type { LogPosition } from "../../node/raft/types.ts";
import { checkedCluster, clusterWithLeader } from "./support/cluster-with-leader.ts";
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

/** n1 acknowledged up to `acknowledged`, and holds `terms` of it. */
function doubtful(terms: readonly number[], acknowledged: LogPosition, setup: Setup = {}): SingleCore {
  return new SingleCore({ terms, acknowledged, ...setup });
}

test("Recovery: what was applied before a restart is not handed out again, the rest is, once it is known committed", () => {
  const entries = entriesOf([1, 1], 3);
  const solo = new SingleCore({ entries, termRuns: [at(1, 1)], lastIndex: logIndex(4), applied: logIndex(2), term: 1 });
  assert.equal(solo.core.status().commitIndex, 2);
  const effects = solo.receive(n2, heartbeat({ term: 1, commit: 4 }));
  assert.deepEqual(
    effects.committed.map(({ index }) => index),
    [3, 4],
  );
});

test("LostPromises: the node votes for whose log ends at what it promised or after, and for no other", () => {
  const isGranted = (last: LogPosition) => {
    const solo = doubtful([1, 2], at(5, 2));
    const preVote = solo.receive(n2, { type: "pre-vote-request", term: term(3), last });
    const vote = solo.receive(n2, voteRequest({ term: 3, last }));
    const { granted } = only(messagesOf(vote, "vote-response"));
    assert.equal(only(messagesOf(preVote, "pre-vote-response")).granted, granted);
    return granted;
  };
  for (const last of [at(2, 2), at(4, 2), at(9, 1)]) assert.equal(isGranted(last), false, JSON.stringify(last));
  for (const last of [at(5, 2), at(6, 2), at(3, 3)]) assert.equal(isGranted(last), true, JSON.stringify(last));
});

test("LostPromises: the node stands for no election, not even when asked to or alone", () => {
  const solo = doubtful([1], at(2, 1));
  for (let ticks = 0; ticks < 3; ticks += 1) assert.equal(solo.tick().messages.length, 0);
  solo.receive(n2, { type: "timeout-now", term: term(1) });
  assert.equal(solo.core.status().role, "follower");
  const alone = doubtful([1], at(2, 1), { configuration: configurationOf({ voters: [n1] }) });
  assert.equal(alone.core.status().role, "follower");
});

test("LostPromises: within the term it promised in, its log must reach the index again", () => {
  const solo = doubtful([1, 1], at(5, 1));
  solo.receive(n2, appendRequest({ term: 1, previous: at(2, 1), entries: entriesOf([1, 1], 3), commit: 4 }));
  assert.equal(solo.core.status().lostAcks, true, "the leader may count it for 5");
  solo.receive(n2, appendRequest({ term: 1, previous: at(4, 1), entries: entriesOf([1], 5), commit: 4 }));
  assert.equal(solo.core.status().lostAcks, false);
});

test("LostPromises: one entry of a later term than it promised in is enough, and it must be synced", () => {
  const solo = doubtful([1, 1], at(5, 1));
  solo.sync = false;
  solo.receive(n2, appendRequest({ term: 3, previous: at(2, 1), entries: entriesOf([1, 2], 3) }));
  assert.equal(solo.core.status().lostAcks, true);
  solo.step({ type: "log-persisted", last: at(4, 2) });
  assert.equal(solo.core.status().lostAcks, false);
});

test("LostPromises: a later term alone is not enough: the leader's entries up to a later one must be here", () => {
  const solo = doubtful([1, 1], at(5, 1));
  solo.receive(n2, appendRequest({ term: 3, previous: at(2, 1), entries: entriesOf([1], 3) }));
  assert.equal(solo.core.status().lostAcks, true);
});

/** n1 cannot know how far it promised, and is told by n2, the leader of its term, that there are `ends` entries. */
function told(ends: number, terms: readonly number[]): SingleCore {
  const solo = doubtful(terms, at(Number.MAX_SAFE_INTEGER, 1));
  solo.receive(n2, heartbeat({ term: 1 }));
  solo.step({ type: "read", position: 7 });
  const answer = { readIndex: logIndex(1), lastIndex: logIndex(ends) };
  solo.receive(n2, { type: "read-index-response", term: term(1), position: 7, ...answer });
  return solo;
}

test("LostPromises: where even the promises are unknown, they are as many as the leader of that term has entries", () => {
  assert.equal(told(2, [1, 1]).core.status().lostAcks, false);
  const solo = told(3, [1, 1]);
  assert.equal(solo.core.status().lostAcks, true);
  solo.receive(n2, appendRequest({ term: 1, previous: at(2, 1), entries: entriesOf([1], 3) }));
  assert.equal(solo.core.status().lostAcks, false);
});

test("LostPromises: what a leader said before the node asked, or in another term, tells nothing of unknown promises", () => {
  const answer = { type: "read-index-response", readIndex: logIndex(1), lastIndex: logIndex(2) } as const;
  const late = doubtful([1, 1], at(Number.MAX_SAFE_INTEGER, 1));
  late.receive(n2, heartbeat({ term: 1 }));
  late.receive(n2, { ...answer, term: term(1), position: 6 });
  assert.equal(late.core.status().lostAcks, true);
  const other = doubtful([1, 1], at(Number.MAX_SAFE_INTEGER, 1));
  other.receive(n2, heartbeat({ term: 2 }));
  other.step({ type: "read", position: 7 });
  other.receive(n2, { ...answer, term: term(2), position: 7 });
  assert.equal(other.core.status().lostAcks, true);
});

test("LostPromises: a node with a damaged record of its promises leaves the leader alone, and counts again once it has asked", () => {
  const cluster = clusterWithLeader();
  cluster.crash(n3);
  cluster.at(n3).disk.isAckRecordLost = true;
  cluster.restart(n3);
  cluster.run(3 * heartbeatMs);
  assert.equal(cluster.at(n3).alive.status().lostAcks, true);
  cluster.read(n3);
  cluster.run(heartbeatMs);
  assert.equal(cluster.at(n3).alive.status().lostAcks, false);
  assert.deepEqual([cluster.leader?.id, cluster.at(n1).alive.status().term], [n1, 1]);
});

test("LostPromises: two voters refill each other's losses while the third leads, whatever was damaged", () => {
  const cluster = clusterWithLeader();
  cluster.propose(n1, "a", "b");
  cluster.run(3 * heartbeatMs);
  // n2 is not refilled yet when n3 comes back with a damaged record.
  cluster.filter = ({ to, message }) => to !== n2 || message.type !== "append-request";
  cluster.at(n2).appliesImmediately = false;
  cluster.at(n2).crashAndLose(2);
  cluster.restart(n2);
  cluster.crash(n3);
  cluster.at(n3).disk.isAckRecordLost = true;
  cluster.restart(n3);
  cluster.run(2 * electionTimeoutMs);
  for (const id of [n2, n3]) cluster.read(id);
  cluster.heal();
  cluster.run(electionTimeoutMs);
  assert.deepEqual(
    cluster.running.map(({ alive }) => [alive.status().lostAcks, alive.status().leader, alive.status().term]),
    [n1, n1, n1].map((leader) => [false, leader, 1]),
  );
});

test("LostPromises: what it holds counts for commits and reads, whatever it lost besides", () => {
  const solo = doubtful([1, 1], at(5, 1));
  const some = appendRequest({ term: 1, previous: at(2, 1), entries: entriesOf([1, 1], 3), commit: 3 });
  const { result } = only(messagesOf(solo.receive(n2, some), "append-response"));
  assert.deepEqual(result, { type: "matched", matchIndex: 4 });
  const answer = only(messagesOf(solo.receive(n2, heartbeat({ term: 1, round: 4 })), "heartbeat-response"));
  assert.equal(answer.round, 4);
});

test("LostPromises: an idle leader that believes in the lost entries sends them again", () => {
  const cluster = clusterWithLeader();
  cluster.at(n3).appliesImmediately = false;
  for (let count = 0; count < 5; count += 1) cluster.propose(n1, `p${count}`);
  cluster.run(2 * heartbeatMs);
  cluster.at(n3).crashAndLose(3);
  cluster.restart(n3);
  assert.equal(cluster.at(n3).alive.status().lostAcks, true);
  cluster.run(6 * heartbeatMs);
  assert.deepEqual(cluster.logOf(n3), cluster.logOf(n1));
  assert.equal(cluster.at(n3).alive.status().lostAcks, false);
});

test("LostPromises: older entries that are back in the place of lost ones are not taken for committed", () => {
  // 2@1 to 4@1 had been replaced by the leader of term 2, which still counts on what was acknowledged of that.
  const solo = doubtful([1, 1, 1, 1], at(6, 2), { term: 2 });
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

test("LostPromises: a disk that forgets what it wrote over older entries applies none of those", () => {
  const cluster = checkedCluster({ logs: [entriesOf([1]), entriesOf([1]), entriesOf([1, 1, 1, 1, 1])] });
  cluster.at(n3).appliesImmediately = false;
  cluster.elect(n1);
  cluster.propose(n1, "acknowledged");
  cluster.run(3 * heartbeatMs);
  // Of what follows n3 has everything on disk, and dies before it can say so.
  cluster.cutOneWay(n3, n1);
  for (const text of ["a", "b", "c"]) cluster.propose(n1, text);
  cluster.settle();
  assert.equal(cluster.at(n3).diskLast.index, 6);
  assert.ok(cluster.at(n3).crashAndRevert());
  assert.deepEqual([cluster.at(n3).diskLast.index, cluster.at(n3).diskTermAt(5)], [5, 1]);
  cluster.heal();
  cluster.restart(n3);
  cluster.run(6 * heartbeatMs);
  assert.deepEqual(cluster.logOf(n3), cluster.logOf(n1));
  assert.equal(cluster.at(n3).alive.status().lostAcks, false);
});

test("LostPromises: an entry committed by counting the node survives its loss", () => {
  const cluster = clusterWithLeader();
  cluster.cut(n2);
  cluster.at(n3).appliesImmediately = false;
  cluster.propose(n1, "acked");
  cluster.settle();
  assert.equal(cluster.at(n1).alive.status().commitIndex, 2);
  // n3 held the only other copy. It forgets, n1 is away, and n2, which never saw the entry, wants to lead.
  cluster.at(n3).crashAndLose(1);
  cluster.crash(n1);
  cluster.heal();
  cluster.at(n3).appliesImmediately = true;
  cluster.restart(n3);
  cluster.run(10 * electionTimeoutMs);
  assert.equal(cluster.leader, undefined);
  cluster.restart(n1);
  cluster.runUntil(() => cluster.running.every(({ alive }) => alive.status().applied >= 3), 20 * electionTimeoutMs);
  assert.ok(cluster.running.every(({ id }) => cluster.logOf(id)[1] === "2@1:acked"));
});
