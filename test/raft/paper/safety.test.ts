import assert from "node:assert/strict";
import { test } from "node:test";
import { type NodeId, term } from "../../../node/base/ids.ts";
import { groupWithLeader } from "../support/checked-group.ts";
import {
  at,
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
  voteRequest,
} from "../support/fixtures.ts";
import { RaftGroup } from "../support/raft-group.ts";

// Raft §5.4: the rules that keep all state machines identical.

test("Raft §5.4.1: a candidate whose log is less up to date gets no vote and no pre-vote", () => {
  const cases = [
    { last: at(2, 2), granted: false },
    { last: at(9, 1), granted: false },
    { last: at(3, 2), granted: true },
    { last: at(4, 2), granted: true },
    { last: at(1, 3), granted: true },
  ];
  for (const { last, granted } of cases) {
    const vote = new SingleCore({ terms: [1, 1, 2] }).receive(n2, voteRequest({ term: 5, last }));
    assert.equal(only(messagesOf(vote, "vote-response")).granted, granted, `vote for ${last.index}@${last.term}`);
    const preVote = new SingleCore({ terms: [1, 1, 2] }).receive(n2, { type: "pre-vote-request", term: term(5), last });
    assert.equal(only(messagesOf(preVote, "pre-vote-response")).granted, granted);
  }
});

test("Raft §5.4.1: a node that lacks a committed entry is not elected, however often it tries", () => {
  const group = groupWithLeader();
  group.cut(n3);
  group.propose(n1, "committed");
  group.settle();
  group.crash(n1);
  group.heal();
  // Only n3's timer fires. n2 has the entry, so it rejects n3.
  for (let attempt = 0; attempt < 5; attempt += 1) {
    group.nowMs = group.at(n3).alive.deadlineMs;
    group.step(n3, { type: "tick" });
    group.settle();
    assert.notEqual(group.at(n3).alive.status().role, "leader");
  }
  group.elect(n2);
  group.run(2 * heartbeatMs);
  assert.deepEqual(group.logOf(n3)[1], "2@1:committed");
});

test("Raft §5.4.1: a new leader has every committed entry (Leader Completeness)", () => {
  const voters: readonly NodeId[] = [n1, n2, n3, n4, n5];
  // For each pair of nodes: cut the pair off, commit an entry, crash the leader, and let the rest elect a new one.
  for (const away of voters)
    for (const alsoAway of voters.filter((id) => id > away)) {
      const present = voters.filter((id) => id !== away && id !== alsoAway);
      const [leader = n1, ...followers] = present;
      const group = new RaftGroup({ voters: 5 });
      group.elect(leader);
      group.run(3 * heartbeatMs);
      for (const id of [away, alsoAway]) group.cut(id);
      group.propose(leader, "committed");
      group.settle();
      assert.equal(group.at(leader).alive.status().commitIndex, 2);
      group.crash(leader);
      group.heal();
      group.runUntil(() => group.leader !== undefined, 20 * electionTimeoutMs);
      assert.ok(followers.includes(group.leader?.id ?? leader), `${group.leader?.id} leads, away: ${away} ${alsoAway}`);
      assert.equal(group.logOf(group.leader?.id ?? leader)[1], "2@1:committed");
    }
});

test("Raft §5.4.2: an entry from an older term is committed only through a later entry from the leader's term", () => {
  const solo = new SingleCore({ terms: [1, 2], term: 3 });
  solo.lead(n2);
  for (const follower of [n2, n3]) solo.match(follower, 2);
  assert.equal(solo.core.status().commitIndex, 0, "index 2 is on every node, but is from term 2");
  solo.match(n2, 3);
  assert.equal(solo.core.status().commitIndex, 3);
});

/** Figure 8 (c): n1 leads term 4 and has replicated its term 2 entry to n3 and n4. n5 has a term 3 entry there. */
function figure8(): RaftGroup {
  const logs = [[1, 2], [1, 2], [1], [1], [1, 3]].map((terms) => entriesOf(terms));
  const group = new RaftGroup({ voters: 5, logs, settings: { maxAppendBytes: 1 } });
  for (const each of group.nodes.values()) {
    each.disk.hardState = { term: term(3), votedFor: undefined };
    each.start(0);
  }
  group.cut(n5);
  // Drops the term 4 entry on its way to the nodes that could store it.
  group.filter = ({ to, message }) =>
    message.type !== "append-request" || message.entries.every(({ index }) => index <= 2) || group.logOf(to).length < 2;
  group.elect(n1);
  group.run(5 * heartbeatMs);
  const matches = [n3, n4].map((id) => group.at(n1).alive.status().progress.get(id)?.matchIndex);
  assert.deepEqual(matches, [2, 2], "n1 knows that three of five hold it");
  return group;
}

test("Raft §5.4.2: figure 8 (d): an older term's entry on a majority is not committed and can be overwritten", () => {
  const group = figure8();
  assert.ok(group.running.every(({ alive }) => alive.status().commitIndex === 0));
  group.crash(n1);
  group.heal();
  group.run(electionTimeoutMs);
  group.elect(n5);
  group.restart(n1);
  group.run(5 * heartbeatMs);
  assert.ok(group.running.every(({ id }) => group.logOf(id)[1] === "2@3:2@3"));
});

test("Raft §5.4.2: figure 8 (e): once an entry from the leader's term is committed, no node without it is elected", () => {
  const group = figure8();
  group.filter = () => true;
  group.run(5 * heartbeatMs);
  assert.equal(group.at(n1).alive.status().commitIndex, 3);
  group.crash(n1);
  group.heal();
  group.run(electionTimeoutMs);
  group.nowMs = Math.max(group.nowMs, group.at(n5).alive.deadlineMs);
  group.step(n5, { type: "tick" });
  group.settle();
  assert.notEqual(group.at(n5).alive.status().role, "leader");
  group.runUntil(() => group.leader !== undefined, 20 * electionTimeoutMs);
  group.run(5 * heartbeatMs);
  assert.ok(group.running.every(({ id }) => group.logOf(id)[1] === "2@2:2@2"));
});

test("Raft §5.4.3: two nodes never apply different entries at one index (State Machine Safety)", () => {
  const applied = new Map<number, string>();
  const group = new RaftGroup({
    voters: 5,
    stepped: ({ id }, _, { committed }) => {
      for (const { index, term: ofTerm, data } of committed) {
        const entry = `${ofTerm}:${new TextDecoder().decode(data)}`;
        assert.equal(applied.get(index) ?? entry, entry, `${id} at ${index}`);
        applied.set(index, entry);
      }
    },
  });
  // Each leader in turn is cut off with unreplicated entries, which are overwritten when it returns.
  for (let round = 0; round < 8; round += 1) {
    group.runUntil(() => group.leader !== undefined, 20 * electionTimeoutMs);
    const leader = group.leader?.id ?? n1;
    group.propose(leader, `kept ${round}`);
    group.run(heartbeatMs);
    group.cut(leader);
    group.propose(leader, `lost ${round}`);
    group.runUntil(() => group.leader !== undefined && group.leader.id !== leader, 20 * electionTimeoutMs);
    group.propose(group.leader?.id ?? n1, `instead ${round}`);
    group.run(heartbeatMs);
    group.heal();
    group.run(2 * heartbeatMs);
  }
  group.run(2 * electionTimeoutMs);
  const texts = [...applied.values()].join();
  for (let round = 0; round < 8; round += 1) {
    assert.ok(texts.includes(`kept ${round}`) && texts.includes(`instead ${round}`), `round ${round}`);
    assert.ok(!texts.includes(`lost ${round}`), `round ${round}`);
  }
  for (const { id } of group.running) assert.deepEqual(group.logOf(id), group.logOf(n1), id);
});

test("Raft §5.4.3: an entry that conflicts with a committed entry is reported and changes nothing", () => {
  const solo = new SingleCore();
  const entries = entriesOf([1, 1]);
  solo.receive(n2, { type: "append-request", term: term(1), previous: at(0, 0), entries, commitIndex: at(2, 1).index });
  const other = { ...at(1, 2), kind: "command", data: new Uint8Array() } as const;
  const { committedConflict, append, messages } = solo.receive(n3, {
    type: "append-request",
    term: term(2),
    previous: at(0, 0),
    entries: [other],
    commitIndex: at(0, 0).index,
  });
  assert.deepEqual([committedConflict, append, messages], [at(1, 1), [], []]);
});
