import assert from "node:assert/strict";
import { test } from "node:test";
import { term } from "../../../node/base/ids.ts";
import type { Effects, Entry } from "../../../node/raft/types.ts";
import { groupWithLeader } from "../support/checked-group.ts";
import {
  appendRequest,
  at,
  configurationEntry,
  configurationOf,
  electionTimeoutMs,
  entry,
  heartbeat,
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

// Raft §6: membership changes by joint consensus. For failures during a change see ../joint-consensus.test.ts and
// ../member-removal.test.ts.

const three = configurationOf({ voters: [n1, n2, n3] });
const others = configurationOf({ voters: [n1, n4, n5] });
/** C_old,new: from n1, n2, n3 to n1, n4, n5. */
const joint = configurationOf({ voters: [n1, n4, n5], outgoing: [n1, n2, n3] });
const allNodes = [n2, n3, n4, n5];

/** A core whose log contains one uncommitted configuration. */
function holding(configuration: Partial<typeof joint>, id = n1): SingleCore {
  return new SingleCore({ id, configuration: three, entries: [configurationEntry(1, 1, configuration)], term: 1 });
}

/** Makes n1 the leader of n1, n2 and n3, with up-to-date learners and a committed entry from its own term. */
function leading(...learners: (typeof n4)[]): SingleCore {
  const solo = new SingleCore({ configuration: { ...three, learners } });
  solo.lead(n2);
  for (const follower of [n2, n3, ...learners]) solo.match(follower, 1);
  return solo;
}

function change(solo: SingleCore, voters: (typeof n1)[], learners: (typeof n1)[] = []): Effects {
  return solo.step({ type: "change-membership", voters, learners });
}

function configurationsIn(entries: readonly Entry[]): unknown[] {
  return entries
    .filter(({ kind }) => kind === "configuration")
    .map(({ data }) => JSON.parse(new TextDecoder().decode(data)) as unknown);
}

test("Raft §6: a server uses the latest configuration in its log, committed or not, and reverts if the entry is overwritten", () => {
  const solo = new SingleCore();
  solo.receive(n2, appendRequest({ term: 1, entries: [configurationEntry(1, 1, joint)] }));
  assert.deepEqual([solo.core.status().configuration, solo.core.status().commitIndex], [joint, 0]);
  solo.receive(n3, appendRequest({ term: 2, entries: [entry(1, 2)] }));
  assert.deepEqual(solo.core.status().configuration, three);
});

test("Raft §6: a change of voters starts with the joint configuration, which the leader uses immediately", () => {
  const solo = leading(n4, n5);
  const effects = change(solo, [n1, n4, n5]);
  assert.deepEqual(configurationsIn(effects.append), [joint]);
  assert.deepEqual(solo.core.status().configuration, joint);
});

test("Raft §6: log entries are replicated to the servers of both configurations", () => {
  const solo = leading(n4, n5);
  change(solo, [n1, n4, n5]);
  const effects = solo.propose("a");
  for (const to of allNodes) assert.equal(only(messagesOf(effects, "append-request", to)).entries.length, 1, to);
});

test("Raft §6: a server from either configuration may lead during joint consensus", () => {
  for (const [id, voters] of [
    [n2, [n1, n3, n4]],
    [n4, [n1, n2, n5]],
  ] as const) {
    const solo = holding(joint, id);
    solo.lead(...voters);
    assert.equal(solo.core.status().role, "leader", id);
  }
});

test("Raft §6: an election needs separate majorities of both configurations", () => {
  const solo = holding(joint);
  for (const type of ["pre-vote-response", "vote-response"] as const) {
    if (type === "pre-vote-response") {
      const campaignEffects = solo.campaign();
      for (const to of allNodes) assert.equal(messagesOf(campaignEffects, "pre-vote-request", to).length, 1);
    }
    const role = solo.core.status().role;
    for (const voter of [n4, n5]) solo.receive(voter, { type, term: term(2), granted: true });
    assert.equal(solo.core.status().role, role, `${type}: all new voters, but one of three old voters`);
    solo.receive(n3, { type, term: term(2), granted: true });
    assert.notEqual(solo.core.status().role, role);
  }
  assert.equal(solo.core.status().role, "leader");
});

test("Raft §6: a commit needs separate majorities of both configurations", () => {
  for (const [first, second] of [
    [[n2, n3], n5],
    [[n4, n5], n2],
  ] as const) {
    const solo = holding(joint);
    solo.lead(n2, n3, n4, n5);
    for (const follower of first) solo.match(follower, 2);
    assert.equal(solo.core.status().commitIndex, 0);
    solo.match(second, 2);
    assert.equal(solo.core.status().commitIndex, 2);
  }
});

test("Raft §6: the leader appends the new configuration only once the joint configuration is committed", () => {
  const solo = leading(n4, n5);
  change(solo, [n1, n4, n5]);
  const before = [solo.match(n4, 2), solo.match(n5, 2), solo.propose("a")];
  assert.deepEqual(
    before.flatMap(({ append }) => configurationsIn(append)),
    [],
  );
  const { append } = solo.match(n2, 2);
  assert.deepEqual(configurationsIn(append), [others]);
  assert.deepEqual(solo.core.status().configuration, others);
});

test("Raft §6: a later leader that has the joint configuration appends the new configuration", () => {
  const solo = holding(joint, n4);
  solo.lead(n1, n2);
  assert.deepEqual(solo.core.status().configuration, joint);
  solo.match(n1, 2);
  const { append } = solo.match(n2, 2);
  assert.deepEqual(configurationsIn(append), [others]);
});

test("Raft §6: the new configuration is committed under its own rules: the old servers are irrelevant", () => {
  const solo = leading(n4, n5);
  change(solo, [n1, n4, n5]);
  for (const follower of [n4, n2]) solo.match(follower, 2);
  for (const follower of [n2, n3]) solo.match(follower, 3);
  assert.equal(solo.core.status().commitIndex, 2);
  solo.match(n5, 3);
  assert.equal(solo.core.status().commitIndex, 3);
});

test("Raft §6: a joint configuration that did not reach a majority of the old servers may be lost when the leader fails", () => {
  const group = groupWithLeader({ configuration: configurationOf({ voters: [n1, n2, n3], learners: [n4, n5] }) });
  group.cut(n1, n2, n3);
  group.change(n1, [n1, n4, n5]);
  group.run(heartbeatMs);
  assert.deepEqual(group.at(n4).alive.status().configuration, joint);
  group.crash(n1);
  group.heal();
  group.nowMs = Math.max(group.nowMs + electionTimeoutMs, group.at(n2).alive.deadlineMs);
  group.step(n2, { type: "tick" });
  group.settle();
  // n2 and n3 lack the entry, and as a majority of the old servers they need no vote from a node that has it.
  assert.equal(group.at(n2).alive.status().role, "leader");
  group.run(electionTimeoutMs);
  for (const id of allNodes) assert.deepEqual(group.at(id).alive.status().configuration.voters, [n1, n2, n3], id);
});

test("Raft §6: new servers join as non-voting members first, and vote once they have caught up", () => {
  const solo = new SingleCore();
  solo.lead(n2);
  solo.match(n2, 1);
  assert.equal(change(solo, [n1, n2, n3, n4]).refusedMembership, "learner-behind");
  const joined = change(solo, [n1, n2, n3], [n4]);
  assert.deepEqual(configurationsIn(joined.append), [{ ...three, learners: [n4] }]);
  solo.match(n2, 2);
  assert.equal(change(solo, [n1, n2, n3, n4]).refusedMembership, "learner-behind");
  solo.match(n4, 2);
  assert.equal(change(solo, [n1, n2, n3, n4]).refusedMembership, undefined);
});

test("Raft §6: a leader that removes itself replicates the change without counting itself, and steps down once it commits", () => {
  const solo = leading();
  change(solo, [n2, n3]);
  solo.match(n2, 2);
  assert.equal(solo.core.status().commitIndex, 1, "one of the two new voters");
  solo.match(n3, 2);
  solo.match(n2, 3);
  assert.deepEqual([solo.core.status().commitIndex, solo.core.status().role], [2, "leader"]);
  assert.equal(solo.propose("a").refusedProposals, undefined);
  const ended = solo.match(n3, 3);
  assert.deepEqual([solo.core.status().commitIndex, solo.core.status().role], [3, "follower"]);
  assert.equal(messagesOf(ended, "timeout-now").length, 1, "leadership is transferred without an election timeout");
});

test("Raft §6: no change starts until the previous configuration is committed", () => {
  const solo = leading(n4, n5);
  const next = () => change(solo, [n1, n2, n3, n4], [n5]).refusedMembership;
  change(solo, [n1, n4, n5]);
  assert.equal(next(), "change-under-way", "joint");
  for (const follower of [n2, n4]) solo.match(follower, 2);
  assert.equal(next(), "change-under-way", "the new configuration is not committed");
  solo.match(n4, 3);
  assert.equal(next(), "learner-behind", "n2 and n3 are not even learners now");
});

test("Raft §6: no change starts until the leader has committed an entry from its own term (dissertation §4.1)", () => {
  const solo = new SingleCore({ terms: [1] });
  solo.lead(n2);
  assert.equal(change(solo, [n1, n2, n3], [n4]).refusedMembership, "too-early");
  solo.match(n2, 2);
  assert.equal(change(solo, [n1, n2, n3], [n4]).refusedMembership, undefined);
});

test("Raft §6: within an election timeout of hearing from a leader, a server neither grants a vote nor adopts the candidate's term", () => {
  const solo = new SingleCore({ terms: [1] });
  solo.receive(n2, heartbeat({ term: 1 }));
  solo.advance(electionTimeoutMs - 1);
  const ignored = solo.receive(n3, voteRequest({ term: 2, last: at(1, 1) }));
  assert.deepEqual([messagesOf(ignored, "vote-response"), ignored.hardState, solo.term], [[], undefined, 1]);
  solo.advance(1);
  const later = solo.receive(n3, voteRequest({ term: 2, last: at(1, 1) }));
  assert.equal(only(messagesOf(later, "vote-response")).granted, true);
});

test("Raft §6: a leader with a quorum does not adopt the term of a vote request", () => {
  const solo = leading();
  solo.receive(n4, voteRequest({ term: 50, last: at(99, 99) }));
  assert.deepEqual([solo.core.status().role, solo.term], ["leader", 1]);
});

test("Raft §6: a server that is unaware of its removal cannot disrupt the others", () => {
  const group = groupWithLeader({ voters: 4 });
  group.cut(n4);
  assert.equal(group.change(n1, [n1, n2, n3]), undefined);
  group.run(2 * heartbeatMs);
  group.heal();
  group.run(10 * electionTimeoutMs);
  // Skips the pre-vote, as another Raft implementation might.
  for (const to of [n1, n2, n3]) group.send({ from: n4, to, message: voteRequest({ term: 50, last: at(99, 99) }) });
  group.run(electionTimeoutMs);
  assert.deepEqual(
    [n1, n2, n3].map((id) => [group.at(id).alive.status().term, group.at(id).alive.status().leader]),
    [
      [1, n1],
      [1, n1],
      [1, n1],
    ],
  );
});
