import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, term } from "../../node/base/ids.ts";
import { groupWithLeader } from "./support/checked-group.ts";
import {
  appendRequest,
  at,
  bytes,
  configurationOf,
  electionTimeoutMs,
  entriesOf,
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
} from "./support/fixtures.ts";
import type { RaftGroup } from "./support/raft-group.ts";

function leaderOf(terms: readonly number[], setup: ConstructorParameters<typeof SingleCore>[0] = {}): SingleCore {
  const solo = new SingleCore({ terms, ...setup });
  solo.lead(n2, ...(setup?.configuration?.voters.length === 5 ? [n3] : []));
  return solo;
}

test("Raft: a batch of proposals makes one append and one message per follower, sent before the leader's sync", () => {
  const solo = leaderOf([]);
  for (const follower of [n2, n3]) solo.match(follower, 1);
  const effects = solo.propose("a", "b", "c");
  assert.deepEqual(
    effects.append.map(({ index }) => index),
    [2, 3, 4],
  );
  for (const to of [n2, n3]) assert.equal(only(messagesOf(effects, "append-request", to)).entries.length, 3);
  assert.ok(effects.messages.length === 2 && effects.messagesAfterSync.length === 0);
});

test("Raft: committed entries are delivered only once they are synced locally", () => {
  const solo = new SingleCore({ configuration: configurationOf({ voters: [n1, n2, n3] }) });
  solo.sync = false;
  const appended = solo.receive(n2, appendRequest({ term: 1, entries: entriesOf([1, 1]), commit: 2 }));
  assert.equal(solo.core.status().commitIndex, 2);
  assert.equal(appended.committed.length, 0);
  const synced = solo.step({ type: "log-persisted", last: at(2, 1) });
  assert.deepEqual(
    synced.committed.map(({ index }) => index),
    [1, 2],
  );
});

test("Raft: an append that conflicts with a committed entry is neither stored nor acknowledged", () => {
  const [inPlace, before] = [
    appendRequest({ term: 2, previous: at(1, 1), entries: entriesOf([2], 2), commit: 2 }),
    appendRequest({ term: 2, previous: at(2, 2), entries: [], commit: 2 }),
  ];
  for (const request of [inPlace, before]) {
    const learned = new SingleCore();
    learned.receive(n2, appendRequest({ term: 1, entries: entriesOf([1, 1, 1]), commit: 3 }));
    const restarted = new SingleCore({ terms: [1, 1, 1], commitIndex: logIndex(3) });
    for (const solo of [learned, restarted]) {
      const { committedConflict, append, messages, messagesAfterSync } = solo.receive(n3, request);
      assert.deepEqual(committedConflict, at(2, 1));
      assert.deepEqual([...append, ...messages, ...messagesAfterSync], []);
    }
  }
});

test("Raft: the commit index never decreases", () => {
  const solo = new SingleCore();
  solo.receive(n2, appendRequest({ term: 1, entries: entriesOf([1, 1, 1]), commit: 3 }));
  solo.receive(n2, appendRequest({ term: 1, entries: entriesOf([1]), commit: 1 }));
  solo.receive(n2, heartbeat({ term: 1, commit: 2 }));
  assert.equal(solo.core.status().commitIndex, 3);
});

test("Raft: an append that starts before the commit index is acknowledged up to the commit index", () => {
  const solo = new SingleCore({
    terms: [1, 1, 1],
    applied: logIndex(3),
    entries: [],
    termRuns: [at(1, 1)],
    lastIndex: logIndex(3),
    term: 1,
  });
  const response = solo.receive(n2, appendRequest({ term: 1, previous: at(0, 0), entries: entriesOf([1, 1]) }));
  assert.deepEqual(only(messagesOf(response, "append-response")).result, { type: "matched", matchIndex: 3 });
});

test("Raft: a sync of entries that have since been rewritten is ignored", () => {
  const solo = new SingleCore();
  solo.sync = false;
  solo.receive(n2, appendRequest({ term: 1, entries: entriesOf([1]) }));
  solo.receive(n3, appendRequest({ term: 2, entries: entriesOf([2]) }));
  // A third leader sends the first entry again. The first sync belongs to the earlier write of that entry.
  solo.receive(n2, appendRequest({ term: 3, entries: entriesOf([1]), commit: 1 }));
  assert.equal(solo.step({ type: "log-persisted", last: at(1, 1) }).committed.length, 0);
  assert.equal(solo.step({ type: "log-persisted", last: at(1, 2) }).committed.length, 0);
  assert.equal(solo.step({ type: "log-persisted", last: at(1, 1) }).committed.length, 1);
});

test("Raft: duplicate, late or reordered acknowledgements do not lower the match or commit index", () => {
  const solo = leaderOf([]);
  solo.propose("a", "b");
  for (const index of [3, 1, 3, 2]) solo.match(n2, index);
  assert.equal(solo.core.status().progress.get(n2)?.matchIndex, 3);
  assert.equal(solo.core.status().commitIndex, 3);
});

test("Raft: an acknowledgement from an older term or a non-member is ignored", () => {
  const solo = leaderOf([1], { term: 1 });
  const result = { type: "matched", matchIndex: logIndex(2) } as const;
  solo.receive(n2, { type: "append-response", term: term(1), result });
  solo.receive(n5, { type: "append-response", term: term(2), result });
  assert.equal(solo.core.status().commitIndex, 0);
});

test("Raft: while probing, one append is in flight at a time; a match opens the window (flow control)", () => {
  const solo = leaderOf([]);
  assert.equal(messagesOf(solo.propose("a"), "append-request", n2).length, 0);
  const matched = solo.match(n2, 1);
  assert.equal(solo.core.status().progress.get(n2)?.state, "replicate");
  assert.equal(only(messagesOf(matched, "append-request", n2)).entries.length, 1);
});

test("Raft: at most maxInflightAppends are in flight per follower; a response frees a slot (flow control)", () => {
  const solo = leaderOf([], { maxInflightAppends: 3 });
  solo.match(n2, 1);
  let sent = 0;
  for (let count = 0; count < 10; count += 1) sent += messagesOf(solo.propose("a"), "append-request", n2).length;
  assert.equal(sent, 3);
  const more = messagesOf(solo.match(n2, 2), "append-request", n2);
  assert.ok(only(more).entries.length === 7);
});

test("Raft: an append carries at most maxAppendBytes, but at least one entry (flow control)", () => {
  const solo = leaderOf([], { maxAppendBytes: 300 });
  solo.match(n2, 1);
  const requests = messagesOf(solo.propose(...Array.from({ length: 6 }, () => "x".repeat(100))), "append-request", n2);
  assert.deepEqual(
    requests.map(({ entries }) => entries.length),
    [2, 2, 2],
  );
  assert.equal(only(messagesOf(solo.propose("y".repeat(1000)), "append-request", n2)).entries.length, 1);
});

test("Raft: proposals beyond the uncommitted limit are refused until something commits; one always fits (flow control)", () => {
  const solo = leaderOf([], { maxUncommittedBytes: 1000 });
  solo.match(n2, 1);
  assert.equal(solo.propose("x".repeat(5000)).refusedProposals, undefined);
  const refused = solo.propose("y");
  assert.deepEqual([refused.refusedProposals, refused.append.length], ["too-many-uncommitted", 0]);
  solo.match(n2, 2);
  assert.equal(solo.propose("y").refusedProposals, undefined);
});

test("Raft: a node that is not the leader refuses proposals", () => {
  const solo = new SingleCore({ terms: [1] });
  assert.equal(solo.propose("a").refusedProposals, "not-leader");
  solo.receive(n2, heartbeat({ term: 1 }));
  assert.equal(solo.propose("a").refusedProposals, "not-leader");
  assert.equal(solo.propose().refusedProposals, undefined);
});

test("Raft: a lost append is detected from the next heartbeat response and resent", () => {
  const group = groupWithLeader();
  group.filter = ({ to, message }) => !(to === n3 && message.type === "append-request");
  for (let count = 0; count < 20; count += 1) group.propose(n1, `p${count}`);
  group.settle();
  group.filter = () => true;
  group.run(4 * heartbeatMs);
  assert.deepEqual(group.logOf(n3), group.logOf(n1));
});

test("Raft: only the response to a later heartbeat marks an append as possibly lost, and the leader probes before resending", () => {
  const solo = leaderOf([1, 1]);
  const hasMessages = ({ messages }: { readonly messages: readonly unknown[] }) => messages.length > 0;
  const response = (round: number) => solo.receive(n2, { type: "heartbeat-response", term: solo.term, round });
  // Both the probe with the leader's no-op and the heartbeats have a high latency.
  solo.advance(heartbeatMs);
  const [after] = messagesOf(solo.tick(), "heartbeat-request", n2);
  solo.advance(heartbeatMs);
  assert.equal(hasMessages(response(0)), false, "the response to an earlier heartbeat");
  const requested = only(messagesOf(response(after?.round ?? 0), "append-request", n2));
  assert.deepEqual([requested.previous, requested.entries], [at(2, 1), []]);
  const again = only(messagesOf(solo.match(n2, 2), "append-request", n2));
  assert.deepEqual([again.previous, again.entries.length], [at(2, 1), 1], "the lost entry is resent");
});

const appliedIn = (group: RaftGroup): number[] => group.running.map(({ alive }) => alive.status().applied);

test("Raft: the proposer learns of a commit immediately and other followers within a heartbeat, even after an idle period", () => {
  const group = groupWithLeader();
  group.run(20 * heartbeatMs);
  group.proposeFor(n2, n1, "a");
  group.settle();
  assert.deepEqual(appliedIn(group), [2, 2, 1]);
  group.run(heartbeatMs);
  assert.deepEqual(appliedIn(group), [2, 2, 2]);
});

test("Raft: a follower that reads learns immediately of the commits up to its read index", () => {
  const group = groupWithLeader();
  group.propose(n1, "a");
  group.settle();
  group.read(n3);
  group.settle();
  assert.deepEqual(appliedIn(group), [2, 1, 2]);
});

test("Raft: a follower that proposes or reads while its disk is behind is notified as soon as it has the entry", () => {
  const group = groupWithLeader({ configuration: configurationOf({ voters: [n1, n2, n3, n4, n5] }) });
  for (const slow of [n2, n3]) group.stalledDisks.add(slow);
  group.proposeFor(n2, n1, "a");
  group.settle();
  group.read(n3);
  group.settle();
  group.stalledDisks.clear();
  group.settle();
  assert.deepEqual(appliedIn(group).slice(0, 3), [2, 2, 2]);
});

test("Raft: a follower responds to a commit notice only if it lacks the entry", () => {
  const solo = new SingleCore();
  const notify = (index: number) =>
    solo.receive(n2, { type: "commit-notice", term: term(1), commitIndex: logIndex(index), commitTerm: term(1) });
  solo.receive(n2, appendRequest({ term: 1, entries: entriesOf([1, 1]) }));
  const notified = notify(2);
  assert.deepEqual([notified.committed.length, notified.messages, notified.messagesAfterSync], [2, [], []]);
  const ahead = notify(3);
  const { result } = only(messagesOf(ahead, "append-response", n2));
  assert.deepEqual(result, { type: "rejected", previousIndex: 3, hint: at(2, 1) });
  assert.equal(solo.core.status().commitIndex, 2);
  solo.receive(n2, appendRequest({ term: 1, previous: at(2, 1), entries: entriesOf([1, 1, 1], 3), commit: 5 }));
  solo.step({ type: "trimmed", through: logIndex(5) });
  const late = notify(3);
  assert.deepEqual([late.messages, late.messagesAfterSync], [[], []], "the entry is committed and already trimmed");
});

test("Raft: no commit notice is sent if a heartbeat or an append already carries the commit index", () => {
  const solo = leaderOf([]);
  solo.step({ type: "read", position: 1 });
  const read = solo.match(n2, 1);
  assert.equal(only(messagesOf(read, "heartbeat-request", n2)).commitIndex, 1);
  assert.equal(messagesOf(read, "commit-notice").length, 0);
  for (const follower of [n2, n3]) solo.match(follower, 1);
  solo.propose("a");
  solo.match(n2, 2);
  solo.propose("b");
  assert.equal(messagesOf(solo.match(n3, 2), "commit-notice").length, 0);
});

test("Raft: entries that a follower needs are loaded from disk, one load at a time, and sent", () => {
  const terms = [1, 1, 1, 1];
  const solo = leaderOf(terms, {
    applied: logIndex(4),
    entries: [],
    termRuns: [at(1, 1)],
    lastIndex: logIndex(4),
    term: 1,
  });
  const hint = at(1, 1);
  const rejected = { type: "rejected", previousIndex: logIndex(4), hint } as const;
  const requested = solo.receive(n2, { type: "append-response", term: term(2), result: rejected });
  assert.deepEqual(only(requested.loads), { to: n2, from: 2, maxBytes: 1 << 16 });
  assert.equal(solo.propose("a").loads.length, 0);
  const stale = solo.step({ type: "entries-loaded", to: n2, entries: entriesOf([1, 1], 3) });
  const foreign = solo.step({ type: "entries-loaded", to: n2, entries: [entry(2, 9)] });
  assert.equal(stale.messages.length + foreign.messages.length, 0);
  const loaded = solo.step({ type: "entries-loaded", to: n2, entries: entriesOf([1, 1, 1], 2) });
  const request = only(messagesOf(loaded, "append-request", n2));
  assert.deepEqual([request.previous, request.entries.length], [at(1, 1), 3]);
});

test("Raft: a load from disk that does not finish within an election timeout is retried", () => {
  const solo = leaderOf([1, 1], {
    applied: logIndex(2),
    entries: [],
    termRuns: [at(1, 1)],
    lastIndex: logIndex(2),
    term: 1,
  });
  assert.equal(solo.match(n2, 1).loads.length, 1);
  const response = () => solo.receive(n2, { type: "heartbeat-response", term: term(2), round: 0 });
  solo.advance(electionTimeoutMs - 1);
  assert.equal(response().loads.length, 0);
  solo.advance(1);
  assert.deepEqual(only(response().loads), { to: n2, from: 2, maxBytes: 1 << 16 });
});

test("Raft: a node ignores messages from itself and syncs of entries it never appended", () => {
  const solo = leaderOf([]);
  const before = solo.core.status();
  solo.receive(n1, appendRequest({ term: 9, entries: entriesOf([9]) }));
  solo.step({ type: "log-persisted", last: at(7, 1) });
  assert.deepEqual(solo.core.status(), before);
});

test("Raft: applied entries beyond maxCachedBytes are evicted, and loaded when needed", () => {
  const solo = leaderOf([], { maxCachedBytes: 200 });
  solo.match(n2, 1);
  for (let count = 0; count < 10; count += 1) solo.propose("x".repeat(68));
  solo.match(n2, 11);
  const applied = solo.step({ type: "applied", index: logIndex(11) });
  assert.equal(applied.loads.length, 0);
  const requested = solo.match(n3, 1);
  assert.deepEqual(only(requested.loads), { to: n3, from: 2, maxBytes: 1 << 16 });
});

test("Raft: unapplied entries stay in memory regardless of their size", () => {
  const solo = leaderOf([], { maxCachedBytes: 200 });
  solo.match(n2, 1);
  for (let count = 0; count < 10; count += 1) solo.propose("x".repeat(68));
  solo.match(n2, 11);
  const sent = solo.match(n3, 1);
  assert.equal(sent.loads.length, 0);
  assert.equal(messagesOf(sent, "append-request", n3).flatMap(({ entries }) => entries).length, 10);
});

test("Raft: after a broken connection, the leader probes from the last known match", () => {
  const solo = leaderOf([]);
  solo.match(n2, 1);
  solo.propose("a");
  const probed = solo.step({ type: "peer-refused", peer: n2 });
  assert.equal(solo.core.status().progress.get(n2)?.state, "probe");
  assert.deepEqual(only(messagesOf(probed, "append-request", n2)).previous, at(1, 1));
});

test("Raft: an idle node's only deadline is its next heartbeat or election timeout", () => {
  const leader = leaderOf([]);
  leader.match(n2, 1);
  assert.ok(leader.core.deadlineMs - leader.nowMs <= heartbeatMs);
  const follower = new SingleCore();
  follower.receive(n2, heartbeat({ term: 1 }));
  assert.ok(follower.core.deadlineMs - follower.nowMs >= electionTimeoutMs);
  const alone = new SingleCore({ configuration: configurationOf({ voters: [n1] }) });
  assert.equal(alone.core.deadlineMs, Number.POSITIVE_INFINITY);
});

test("Raft: two leaders in one term violate an invariant", () => {
  const solo = new SingleCore();
  solo.receive(n2, heartbeat({ term: 1 }));
  assert.throws(() => solo.receive(n3, heartbeat({ term: 1 })), { name: "InvariantError" });
});

test("Raft: entries keep the bytes and the kind they were proposed with", () => {
  const solo = leaderOf([]);
  const [proposed] = solo.propose("héllo").append;
  assert.deepEqual([proposed?.kind, proposed?.data], ["command", bytes("héllo")]);
});
