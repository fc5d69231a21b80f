import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, type NodeId, term } from "../../../node/base/ids.ts";
import { groupWithLeader } from "../support/checked-group.ts";
import {
  at,
  configurationOf,
  electionTimeoutMs,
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
} from "../support/fixtures.ts";

function readyLeader(): SingleCore {
  const solo = new SingleCore();
  solo.lead(n2);
  solo.match(n2, 1);
  return solo;
}

/** A leader of five voters, so that the leader and one requesting follower are not a majority. */
function readyLeaderOfFive(): SingleCore {
  const solo = new SingleCore({ configuration: configurationOf({ voters: [n1, n2, n3, n4, n5] }) });
  solo.lead(n2, n4);
  for (const follower of [n2, n4]) solo.match(follower, 1);
  return solo;
}

function confirm(solo: SingleCore, from: typeof n2, round: number) {
  return solo.receive(from, { type: "heartbeat-response", term: solo.term, round });
}

test("ReadIndex §6.4: a read is confirmed at the commit index only once a quorum has responded", () => {
  const solo = readyLeader();
  const requests = solo.step({ type: "read", position: 7 });
  assert.equal(requests.confirmedReads.length, 0);
  const [request] = messagesOf(requests, "heartbeat-request", n2);
  assert.ok(request !== undefined);
  assert.deepEqual(confirm(solo, n2, request.round).confirmedReads, [{ position: 7, readIndex: 1 }]);
  assert.equal(confirm(solo, n3, request.round).confirmedReads.length, 0);
});

test("ReadIndex §6.4: a read waits until the leader has committed an entry from its own term", () => {
  const solo = new SingleCore({ terms: [1] });
  solo.lead(n2);
  assert.equal(messagesOf(solo.step({ type: "read", position: 1 }), "heartbeat-request").length, 0);
  confirm(solo, n2, 0);
  const committed = solo.match(n2, 2);
  const [request] = messagesOf(committed, "heartbeat-request", n2).filter(({ round }) => round === 1);
  assert.ok(request !== undefined);
  assert.deepEqual(confirm(solo, n2, 1).confirmedReads, [{ position: 1, readIndex: 2 }]);
});

test("ReadIndex §6.4: reads that arrive during a round share the next one", () => {
  const solo = readyLeader();
  solo.step({ type: "read", position: 1 });
  for (const position of [2, 3, 4])
    assert.equal(solo.step({ type: "read", position }).messages.length, 0, "no round of its own");
  const first = confirm(solo, n2, 1);
  assert.deepEqual(
    first.confirmedReads.map(({ position }) => position),
    [1],
  );
  assert.equal(only(messagesOf(first, "heartbeat-request", n2)).round, 2);
  assert.deepEqual(
    confirm(solo, n3, 2).confirmedReads.map(({ position }) => position),
    [2, 3, 4],
  );
});

test("ReadIndex §6.4: a late or duplicate response to an older round does not confirm a later read", () => {
  const solo = readyLeader();
  solo.step({ type: "read", position: 1 });
  confirm(solo, n2, 1);
  solo.step({ type: "read", position: 2 });
  for (let copy = 0; copy < 3; copy += 1) assert.equal(confirm(solo, n3, 1).confirmedReads.length, 0);
  assert.equal(confirm(solo, n3, 2).confirmedReads.length, 1);
});

test("ReadIndex §6.4: a response from an older term confirms nothing", () => {
  const solo = new SingleCore({ terms: [4], term: 4 });
  solo.lead(n2);
  solo.match(n2, 2);
  solo.step({ type: "read", position: 1 });
  assert.equal(solo.receive(n2, { type: "heartbeat-response", term: term(4), round: 1 }).confirmedReads.length, 0);
});

test("ReadIndex §6.4: learners do not confirm reads, and a joint configuration needs both majorities", () => {
  const configuration = configurationOf({ voters: [n1, n3], learners: [n2, n4, n5] });
  const solo = new SingleCore({ configuration });
  solo.lead(n3);
  for (const follower of [n2, n3]) solo.match(follower, 1);
  confirm(solo, n2, 0);
  solo.step({ type: "change-membership", voters: [n1, n2], learners: [n4, n5] });
  solo.step({ type: "read", position: 1 });
  for (const other of [n4, n5, n2]) assert.equal(confirm(solo, other, 1).confirmedReads.length, 0);
  assert.equal(confirm(solo, n3, 1).confirmedReads.length, 1);
});

test("ReadIndex §6.4: a single voter confirms reads immediately", () => {
  const solo = new SingleCore({ configuration: configurationOf({ voters: [n1] }) });
  assert.deepEqual(solo.step({ type: "read", position: 1 }).confirmedReads, [{ position: 1, readIndex: 1 }]);
});

test("ReadIndex §6.4: followers and learners read through the leader", () => {
  const group = groupWithLeader({ configuration: configurationOf({ voters: [n1, n2, n3], learners: [n4] }) });
  group.propose(n1, "a");
  group.settle();
  for (const reader of [n2, n4]) {
    const position = group.read(reader);
    group.settle();
    assert.deepEqual(group.at(reader).confirmedReads, [{ position, readIndex: 2 }]);
  }
});

test("ReadIndex §6.4: a response from before the local commit index reveals lost commits, and the read is refused", () => {
  const solo = new SingleCore({ terms: [1, 1, 1], commitIndex: logIndex(3) });
  solo.receive(n2, heartbeat({ term: 2 }));
  solo.step({ type: "read", position: 1 });
  const response = { type: "read-index-response", term: term(2), position: 1, lastIndex: logIndex(2) } as const;
  const { committedConflict, confirmedReads, refusedReads } = solo.receive(n2, { ...response, readIndex: logIndex(2) });
  assert.deepEqual([committedConflict, confirmedReads, refusedReads], [at(3, 1), [], [1]]);
});

test("ReadIndex §6.4: a voter's read request counts as its confirmation, which makes a majority of three with the leader", () => {
  const solo = readyLeader();
  const results = solo.receive(n3, { type: "read-index-request", term: solo.term, position: 5 });
  assert.deepEqual(only(results.messages).message, {
    type: "read-index-response",
    term: solo.term,
    position: 5,
    readIndex: 1,
    lastIndex: 1,
  });
});

test("ReadIndex §6.4: a read request does not confirm itself without a quorum, or before the leader commits in its term", () => {
  const led = (voters: NodeId[], learners: NodeId[]) => {
    const solo = new SingleCore({ configuration: configurationOf({ voters, learners }) });
    solo.lead(...voters.slice(1));
    for (const follower of [...voters.slice(1), ...learners]) solo.match(follower, 1);
    return solo;
  };
  const joint = led([n1, n3], [n2]);
  confirm(joint, n2, 0);
  joint.step({ type: "change-membership", voters: [n1, n2], learners: [] });
  const newest = new SingleCore();
  newest.lead(n2);
  for (const solo of [led([n1, n2, n3, n4, n5], []), led([n1, n2, n4], [n3]), joint, newest]) {
    const request = { type: "read-index-request", term: solo.term, position: 5 } as const;
    assert.equal(messagesOf(solo.receive(n3, request), "read-index-response").length, 0);
  }
});

test("ReadIndex §6.4: a read is refused immediately if no leader is known", () => {
  assert.deepEqual(new SingleCore().step({ type: "read", position: 5 }).refusedReads, [5]);
});

test("ReadIndex §6.4: a deposed leader refuses a forwarded read, and the coordinator reports the refusal", () => {
  const previousLeader = new SingleCore({ term: 1 });
  const response = only(
    messagesOf(
      previousLeader.receive(n2, { type: "read-index-request", term: term(1), position: 3 }),
      "read-index-response",
    ),
  );
  assert.equal(response.readIndex, undefined);
  const coordinator = new SingleCore({ id: n2, term: 1 });
  coordinator.receive(n1, heartbeat({ term: 1 }));
  coordinator.step({ type: "read", position: 3 });
  assert.deepEqual(coordinator.receive(n1, response).refusedReads, [3]);
});

test("ReadIndex §6.4: losing leadership refuses all pending reads, including forwarded ones", () => {
  const solo = readyLeaderOfFive();
  solo.step({ type: "read", position: 1 });
  solo.receive(n3, { type: "read-index-request", term: solo.term, position: 9 });
  const deposed = solo.receive(n2, heartbeat({ term: 5 }));
  assert.deepEqual(deposed.refusedReads, [1]);
  assert.deepEqual(only(messagesOf(deposed, "read-index-response", n3)).readIndex, undefined);
});

test("ReadIndex §6.4: a coordinator's reads are refused when the leader changes or its process dies", () => {
  const coordinator = new SingleCore();
  coordinator.receive(n2, heartbeat({ term: 1 }));
  coordinator.step({ type: "read", position: 1 });
  assert.deepEqual(coordinator.receive(n3, heartbeat({ term: 2 })).refusedReads, [1]);
  coordinator.step({ type: "read", position: 2 });
  assert.deepEqual(coordinator.step({ type: "peer-refused", peer: n3 }).refusedReads, [2]);
});

test("ReadIndex §6.4: a request without a response is retried, and the read is refused after three election timeouts", () => {
  const coordinator = new SingleCore();
  coordinator.receive(n2, heartbeat({ term: 1 }));
  coordinator.step({ type: "read", position: 1 });
  const refused: number[] = [];
  let requests = 0;
  for (let beats = 0; beats < 40 && refused.length === 0; beats += 1) {
    coordinator.receive(n2, heartbeat({ term: 1 }));
    const effects = coordinator.tick();
    requests += messagesOf(effects, "read-index-request", n2).length;
    refused.push(...effects.refusedReads);
  }
  assert.ok(requests >= 25, `retried ${requests} times`);
  assert.deepEqual(refused, [1]);
  assert.ok(coordinator.core.deadlineMs - coordinator.nowMs > heartbeatMs, "nothing is left to resend");
});

test("ReadIndex §6.4: a response that takes three round trips of 400 ms is still accepted", () => {
  const coordinator = new SingleCore();
  coordinator.receive(n2, heartbeat({ term: 1 }));
  coordinator.step({ type: "read", position: 1 });
  for (const requestedMs = coordinator.nowMs; coordinator.nowMs - requestedMs < 1200; coordinator.tick())
    coordinator.receive(n2, heartbeat({ term: 1 }));
  const response = { term: term(1), position: 1, readIndex: logIndex(0), lastIndex: logIndex(0) };
  const { confirmedReads } = coordinator.receive(n2, { type: "read-index-response", ...response });
  assert.deepEqual(confirmedReads, [{ position: 1, readIndex: 0 }]);
});

test("ReadIndex §6.4: a duplicate request gets one response per round, and a duplicate response is ignored", () => {
  const solo = readyLeaderOfFive();
  const request = { type: "read-index-request", term: solo.term, position: 4 } as const;
  solo.receive(n3, request);
  solo.receive(n3, request);
  confirm(solo, n2, 1);
  const confirmed = confirm(solo, n4, 1);
  const response = only(messagesOf(confirmed, "read-index-response", n3));
  assert.deepEqual([response.position, response.readIndex], [4, 1]);
  const coordinator = new SingleCore({ id: n3, term: 1 });
  coordinator.receive(n1, heartbeat({ term: 1 }));
  coordinator.step({ type: "read", position: 4 });
  assert.equal(coordinator.receive(n1, response).confirmedReads.length, 1);
  assert.equal(coordinator.receive(n1, response).confirmedReads.length, 0);
});

test("ReadIndex §6.4: a leader that was paused while another was elected confirms no read", () => {
  const group = groupWithLeader();
  group.cut(n1);
  for (const other of [n2, n3]) group.step(other, { type: "peer-refused", peer: n1 });
  group.runUntil(() => group.leader !== undefined && group.leader.id !== n1, electionTimeoutMs);
  group.propose(group.leader?.id ?? n1, "newer");
  group.settle();
  assert.equal(group.at(n1).alive.status().role, "leader", "n1 does not know yet that it was deposed");
  const position = group.read(n1);
  group.run(2 * electionTimeoutMs);
  assert.deepEqual([group.at(n1).confirmedReads, group.at(n1).refusedReads], [[], [position]]);
});

test("ReadIndex §6.4: every read during a leadership transfer is either confirmed or refused", () => {
  const group = groupWithLeader();
  const positions = [group.read(n1), group.read(n2), group.read(n3)];
  group.step(n1, { type: "transfer-leadership", to: n2 });
  group.run(2 * electionTimeoutMs);
  assert.equal(group.leader?.id, n2);
  const results = group.running.flatMap(({ confirmedReads, refusedReads }) => [
    ...confirmedReads.map(({ position }) => position),
    ...refusedReads,
  ]);
  assert.deepEqual(
    results.toSorted((a, b) => a - b),
    positions,
  );
});

test("ReadIndex §6.4: a read position that does not increase violates an invariant", () => {
  const solo = readyLeader();
  solo.step({ type: "read", position: 2 });
  assert.throws(() => solo.step({ type: "read", position: 2 }), { name: "InvariantError" });
});

test("ReadIndex §6.4: a follower adopts the commit index from a heartbeat", () => {
  const solo = new SingleCore({ terms: [1, 1] });
  solo.receive(n2, heartbeat({ term: 1, commit: 2 }));
  assert.equal(solo.core.status().commitIndex, logIndex(2));
});

test("ReadIndex §6.4: a leader refuses reads beyond its limit of pending reads", () => {
  const solo = new SingleCore();
  solo.lead(n2);
  for (let position = 1; position <= 65_536; position += 1) solo.step({ type: "read", position });
  assert.deepEqual(solo.step({ type: "read", position: 65_537 }).refusedReads, [65_537]);
  const request = { type: "read-index-request", term: term(1), position: 1 } as const;
  const response = only(messagesOf(solo.receive(n3, request), "read-index-response", n3));
  assert.equal(response.readIndex, undefined);
  solo.match(n2, 1);
  assert.equal(confirm(solo, n2, 1).confirmedReads.length, 65_536);
});
