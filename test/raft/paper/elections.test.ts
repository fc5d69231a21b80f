import assert from "node:assert/strict";
import { test } from "node:test";
import { term } from "../../../node/base/ids.ts";
import { groupWithLeader } from "../support/checked-group.ts";
import {
  appendRequest,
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
  node,
  only,
  SingleCore,
  seeded,
  voteRequest,
} from "../support/fixtures.ts";
import { RaftGroup } from "../support/raft-group.ts";

// Raft §5.2: leader election. Every election starts with a pre-vote (see pre-vote.test.ts), which does not affect these
// claims.

function candidateOf(voters: number): SingleCore {
  const ids = Array.from({ length: voters }, (_, index) => node(index + 1));
  const solo = new SingleCore({ configuration: configurationOf({ voters: ids }) });
  solo.campaign();
  for (const id of ids.slice(1)) solo.receive(id, { type: "pre-vote-response", term: term(1), granted: true });
  return solo;
}

test("Raft §5.2: a node starts as a follower with no known leader", () => {
  const { role, leader, term: ofTerm } = new SingleCore({ term: 3 }).core.status();
  assert.deepEqual({ role, leader, ofTerm }, { role: "follower", leader: undefined, ofTerm: 3 });
});

test("Raft §5.2: a node stays a follower as long as it hears from a leader", () => {
  const solo = new SingleCore({ terms: [1] });
  for (let beat = 0; beat < 30; beat += 1) {
    solo.advance(solo.core.deadlineMs - solo.nowMs - 1);
    solo.step({ type: "tick" });
    solo.receive(n2, beat % 2 === 0 ? heartbeat({ term: 1 }) : appendRequest({ term: 1, previous: at(1, 1) }));
    assert.ok(solo.core.deadlineMs >= solo.nowMs + electionTimeoutMs);
  }
  assert.deepEqual([solo.core.status().role, solo.term], ["follower", 1]);
});

test("Raft §5.2: granting a vote resets the election timer, and refusing one does not", () => {
  const solo = new SingleCore({ terms: [1] });
  solo.advance(electionTimeoutMs - 1);
  const deadlineMs = solo.core.deadlineMs;
  solo.receive(n2, voteRequest({ term: 1, last: at(0, 0) }));
  assert.equal(solo.core.deadlineMs, deadlineMs);
  solo.receive(n2, voteRequest({ term: 1, last: at(1, 1) }));
  assert.ok(solo.core.deadlineMs >= solo.nowMs + electionTimeoutMs);
});

test("Raft §5.2: a candidate increments its term, votes for itself and requests votes from all others", () => {
  const solo = new SingleCore({ terms: [1, 4] });
  solo.campaign();
  const campaignEffects = solo.receive(n2, { type: "pre-vote-response", term: term(5), granted: true });
  assert.deepEqual(campaignEffects.hardState, { term: 5, votedFor: n1 });
  assert.deepEqual(campaignEffects.leadership, { role: "candidate", term: 5, leader: undefined });
  for (const to of [n2, n3]) {
    const { term: ofTerm, last } = only(messagesOf(campaignEffects, "vote-request", to));
    assert.deepEqual({ ofTerm, last }, { ofTerm: 5, last: at(2, 4) });
  }
});

test("Raft §5.2: a node campaigns in no term below its term floor, because nodes restored from older copies may have forgotten those terms", () => {
  const solo = new SingleCore({ terms: [1, 4], termFloor: term(50) });
  const { term: proposedTerm } = only(messagesOf(solo.campaign(), "pre-vote-request", n2));
  assert.deepEqual([proposedTerm, solo.term], [50, 4]);
  const campaignEffects = solo.receive(n2, { type: "pre-vote-response", term: proposedTerm, granted: true });
  assert.deepEqual(campaignEffects.hardState, { term: 50, votedFor: n1 });
  const later = new SingleCore({ terms: [1, 60], termFloor: term(50) });
  assert.equal(only(messagesOf(later.campaign(), "pre-vote-request", n2)).term, 61);
});

test("Raft §5.2: a candidate wins with votes from a majority of all voters, and duplicate votes count once", () => {
  for (const [voters, needed] of [
    [3, 1],
    [4, 2],
    [5, 2],
    [7, 3],
  ] as const) {
    const solo = candidateOf(voters);
    for (let vote = 1; vote <= needed; vote += 1) {
      assert.equal(solo.core.status().role, "candidate", `${voters} voters, ${vote} votes`);
      for (let copy = 0; copy < 3; copy += 1)
        solo.receive(node(vote + 1), { type: "vote-response", term: term(1), granted: true });
    }
    assert.equal(solo.core.status().role, "leader", `${voters} voters, ${needed + 1} votes`);
  }
});

test("Raft §5.2: a node votes for the first candidate in a term, and repeats that vote on a retry", () => {
  const solo = new SingleCore({ terms: [1] });
  const first = solo.receive(n2, voteRequest({ term: 2, last: at(1, 1) }));
  assert.equal(only(messagesOf(first, "vote-response")).granted, true);
  assert.deepEqual(first.hardState, { term: 2, votedFor: n2 });
  const other = solo.receive(n3, voteRequest({ term: 2, last: at(1, 1) }));
  assert.equal(only(messagesOf(other, "vote-response")).granted, false);
  const again = solo.receive(n2, voteRequest({ term: 2, last: at(1, 1) }));
  assert.equal(only(messagesOf(again, "vote-response")).granted, true);
});

test("Raft §5.2: a candidate does not vote for another candidate in its term", () => {
  const solo = candidateOf(3);
  const response = solo.receive(n3, voteRequest({ term: 1, last: at(9, 0) }));
  assert.equal(only(messagesOf(response, "vote-response")).granted, false);
});

test("Raft §5.2: a vote survives a restart", () => {
  const group = new RaftGroup();
  group.run(1);
  group.step(n1, { type: "message", from: n2, message: voteRequest({ term: 1, last: at(0, 0) }) });
  group.settle();
  group.crash(n1);
  group.restart(n1);
  group.step(n1, { type: "message", from: n3, message: voteRequest({ term: 1, last: at(0, 0) }) });
  group.settle();
  const granted = group.sent.flatMap(({ from, to, message }) =>
    from === n1 && message.type === "vote-response" && message.granted ? [to] : [],
  );
  assert.deepEqual(granted, [n2]);
});

test("Raft §5.2: a new leader announces itself immediately, and its heartbeats prevent further elections", () => {
  const solo = new SingleCore();
  const led = solo.lead(n2);
  for (const to of [n2, n3]) assert.equal(messagesOf(led, "append-request", to).length, 1);
  const group = groupWithLeader({ voters: 5 });
  group.run(20 * electionTimeoutMs);
  assert.deepEqual(
    group.running.map(({ alive }) => [alive.status().leader, alive.status().term]),
    Array.from({ length: 5 }, () => [n1, 1]),
  );
});

test("Raft §5.2: a candidate follows a leader of the same or a later term", () => {
  for (const ofTerm of [1, 4])
    for (const message of [heartbeat({ term: ofTerm }), appendRequest({ term: ofTerm })]) {
      const solo = candidateOf(3);
      solo.receive(n3, message);
      const { role, leader } = solo.core.status();
      assert.deepEqual([role, leader, solo.term], ["follower", n3, ofTerm], `${message.type} of term ${ofTerm}`);
    }
});

test("Raft §5.2: a candidate rejects a leader of an older term and remains a candidate", () => {
  const solo = new SingleCore({ term: 4 });
  solo.campaign();
  solo.receive(n2, { type: "pre-vote-response", term: term(5), granted: true });
  const response = only(messagesOf(solo.receive(n3, appendRequest({ term: 4 })), "append-response"));
  assert.deepEqual([response.term, response.result.type], [5, "rejected"]);
  assert.equal(solo.core.status().role, "candidate");
  solo.receive(n2, { type: "vote-response", term: term(5), granted: true });
  assert.equal(solo.core.status().role, "leader");
});

test("Raft §5.2: a split vote elects no leader, and the next election uses a new term", () => {
  const group = new RaftGroup();
  group.run(1);
  group.crash(n1);
  // Each node gets the other's pre-vote before either becomes a candidate, so each votes for itself.
  group.nowMs = 1000;
  const both = [n2, n3] as const;
  for (const id of both) group.step(id, { type: "tick" });
  const granted = { type: "pre-vote-response", term: term(1), granted: true } as const;
  for (const id of both) group.step(id, { type: "message", from: id === n2 ? n3 : n2, message: granted });
  group.settle();
  assert.deepEqual(
    both.map((id) => group.at(id).alive.status().role),
    ["candidate", "candidate"],
  );
  group.runUntil(() => group.leader !== undefined, 10 * electionTimeoutMs);
  assert.ok((group.leader?.alive.status().term ?? 0) > 1);
});

test("Raft §5.2: each election draws a new timeout from [T, 2T)", () => {
  const drawn: number[] = [];
  const solo = new SingleCore({ random: seeded(7) });
  for (let election = 0; election < 200; election += 1) {
    const delayMs = solo.core.deadlineMs - solo.nowMs;
    assert.ok(delayMs >= electionTimeoutMs && delayMs < 2 * electionTimeoutMs, `${delayMs} ms`);
    drawn.push(delayMs);
    assert.equal(messagesOf(solo.tick(), "pre-vote-request").length, 2);
  }
  assert.ok(new Set(drawn).size > 190);
  assert.ok(Math.min(...drawn) < 1.1 * electionTimeoutMs && Math.max(...drawn) > 1.9 * electionTimeoutMs);
});

test("Raft §5.2: randomized timeouts make split votes rare and resolve them quickly", () => {
  let terms = 0;
  for (let seed = 1; seed <= 100; seed += 1) {
    const group = new RaftGroup({ voters: 5, seed });
    const tookMs = group.runUntil(() => group.leader !== undefined, 10 * electionTimeoutMs);
    assert.ok(tookMs < 3 * electionTimeoutMs, `seed ${seed}: ${tookMs} ms`);
    terms += group.leader?.alive.status().term ?? 0;
  }
  assert.ok(terms < 110, `${terms} terms for 100 elections`);
});

test("Raft §5.2: at most one leader is elected in a term (Election Safety)", () => {
  const leaders = new Map<string, string>();
  for (let seed = 1; seed <= 300; seed += 1) {
    const random = seeded(seed);
    const group = new RaftGroup({ voters: 5, seed });
    for (let step = 0; step < 150; step += 1) {
      // Any node may time out at any time. Messages may be reordered, duplicated or lost.
      const timedOut = [n1, n2, n3, n4, n5][Math.floor(random() * 5)] ?? n1;
      if (random() < 0.1) {
        group.nowMs = Math.max(group.nowMs, group.at(timedOut).alive.deadlineMs);
        group.step(timedOut, { type: "tick" });
      }
      const index = Math.floor(random() * group.inFlight.length);
      const [envelope] = random() < 0.2 ? group.inFlight.slice(index, index + 1) : group.inFlight.splice(index, 1);
      if (envelope !== undefined && random() < 0.9) group.deliver(envelope);
      if (random() < 0.5) group.at(timedOut).sync();
      for (const { id, alive } of group.running) {
        const { role, term: ofTerm } = alive.status();
        if (role !== "leader") continue;
        const key = `seed ${seed}, term ${ofTerm}`;
        assert.equal(leaders.get(key) ?? id, id, key);
        leaders.set(key, id);
      }
    }
  }
  assert.ok(leaders.size > 100, `${leaders.size} elections`);
});
