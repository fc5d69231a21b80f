import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, term } from "../../node/base/ids.ts";
import type { LogPosition } from "../../node/raft/types.ts";
import { groupWithLeader } from "./support/checked-group.ts";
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
} from "./support/fixtures.ts";
import type { RaftGroup } from "./support/raft-group.ts";

const configuration = configurationOf({ voters: [n1, n2, n3] });

/** The options of a core that starts from a snapshot, with an empty log. */
function startedOn(position: LogPosition, inTerm: number) {
  const { index } = position;
  return { term: inTerm, logBase: position, lastIndex: index, applied: index, commitIndex: index };
}

/** n1 leads; n3 was cut off while `count` entries were committed, applied and trimmed. */
function behindTheTrimmedLog(count = 10): RaftGroup {
  const group = groupWithLeader();
  group.cut(n3);
  for (let proposed = 0; proposed < count; proposed += 1) group.propose(n1, `p${proposed}`);
  group.run(heartbeatMs);
  for (const id of [n1, n2]) group.at(id).trim(logIndex(count));
  group.heal();
  return group;
}

test("Snapshot: a follower behind the trimmed log is asked to pull one, installs it, and resumes replication", () => {
  const group = behindTheTrimmedLog();
  group.run(4 * heartbeatMs);
  assert.deepEqual(group.at(n3).snapshotNeeded, { from: n1, position: at(10, 1) });
  assert.equal(group.at(n1).alive.status().progress.get(n3)?.state, "snapshot");
  group.at(n3).installSnapshotOf(group.at(n1));
  group.propose(n1, "after");
  group.run(electionTimeoutMs);
  assert.equal(group.at(n1).alive.status().progress.get(n3)?.state, "replicate");
  assert.deepEqual([group.at(n3).alive.status().applied, group.at(n3).disk.base], [12, at(11, 1)]);
});

test("Snapshot: a peer that is unreachable, or never installs its snapshot, does not block the others", () => {
  const group = behindTheTrimmedLog();
  group.run(4 * heartbeatMs);
  group.proposeFor(n2, n1, "a");
  group.settle();
  assert.equal(group.at(n2).alive.status().applied, 12);
});

test("Snapshot: the request is repeated once per election timeout, not with every heartbeat", () => {
  const group = behindTheTrimmedLog();
  group.run(10 * electionTimeoutMs);
  const requested = group.sent.filter(({ to, message }) => to === n3 && message.type === "install-snapshot-request");
  assert.ok(requested.length >= 8 && requested.length <= 11, `${requested.length} times`);
  assert.equal(group.leader?.id, n1, "the follower still gets heartbeats while it pulls");
});

test("Snapshot: a follower that crashes while receiving starts again", () => {
  const group = behindTheTrimmedLog();
  group.run(4 * heartbeatMs);
  group.crash(n3);
  group.restart(n3);
  group.run(2 * electionTimeoutMs);
  group.at(n3).installSnapshotOf(group.at(n1));
  group.run(heartbeatMs);
  assert.equal(group.at(n3).alive.status().applied, 11);
});

test("Snapshot: after a crash between the install and the log reset, the node starts from the snapshot", () => {
  const group = behindTheTrimmedLog();
  group.run(4 * heartbeatMs);
  group.at(n3).installSnapshotOf(group.at(n1));
  group.crash(n3);
  group.restart(n3);
  assert.deepEqual(group.at(n3).alive.status().last, at(11, 1));
  group.run(2 * electionTimeoutMs);
  group.proposeFor(n3, n1, "after");
  group.settle();
  assert.equal(group.at(n3).alive.status().applied, 12);
});

test("Snapshot: a second request before the first snapshot is installed wins, if the log no longer covers the first", () => {
  const group = behindTheTrimmedLog();
  group.run(4 * heartbeatMs);
  const older = { applied: at(11, 1), configuration, term: term(1) } as const;
  for (let proposed = 0; proposed < 5; proposed += 1) group.propose(n1, `q${proposed}`);
  group.run(heartbeatMs);
  group.at(n1).trim(logIndex(13));
  group.run(2 * electionTimeoutMs);
  assert.deepEqual(group.at(n3).snapshotNeeded?.position, at(13, 1));
  group.at(n3).install(older);
  group.run(2 * electionTimeoutMs);
  assert.deepEqual(group.at(n3).snapshotNeeded?.position, at(13, 1), "11 is trimmed at the leader");
  group.at(n3).installSnapshotOf(group.at(n1));
  group.run(heartbeatMs);
  assert.equal(group.at(n3).alive.status().applied, 16);
});

test("Snapshot: a request for a position that the log already has is acknowledged without a pull", () => {
  const solo = new SingleCore({ terms: [1, 1, 1] });
  const request = { type: "install-snapshot-request", term: term(1), snapshot: at(2, 1) } as const;
  const effects = solo.receive(n2, request);
  assert.equal(effects.snapshotNeeded, undefined);
  assert.deepEqual(only(messagesOf(effects, "append-response")).result, { type: "matched", matchIndex: 2 });
  assert.equal(solo.core.status().commitIndex, 2);
});

test("Snapshot: a request from an older term is refused", () => {
  const solo = new SingleCore({ term: 5 });
  const request = { type: "install-snapshot-request", term: term(4), snapshot: at(2, 1) } as const;
  assert.equal(solo.receive(n2, request).snapshotNeeded, undefined);
});

test("Snapshot: the terms of entries after the trimmed base are still known", () => {
  const solo = new SingleCore();
  solo.receive(n2, appendRequest({ term: 3, entries: entriesOf([1, 1, 2, 3]), commit: 4 }));
  solo.step({ type: "applied", index: logIndex(4) });
  solo.step({ type: "trimmed", through: logIndex(2) });
  const response = solo.receive(n2, appendRequest({ term: 3, previous: at(4, 3), entries: entriesOf([3], 5) }));
  assert.deepEqual(only(messagesOf(response, "append-response")).result, { type: "matched", matchIndex: 5 });
});

test("Snapshot: trimming to an index before the base changes nothing", () => {
  const solo = new SingleCore();
  solo.receive(n2, appendRequest({ term: 1, entries: entriesOf([1, 1, 1]), commit: 3 }));
  solo.step({ type: "applied", index: logIndex(3) });
  for (const through of [2, 1]) solo.step({ type: "trimmed", through: logIndex(through) });
  const response = solo.receive(n2, appendRequest({ term: 1, previous: at(3, 1), entries: entriesOf([1], 4) }));
  assert.deepEqual(only(messagesOf(response, "append-response")).result, { type: "matched", matchIndex: 4 });
});

test("Snapshot: a rejection's hint is never before the snapshot position", () => {
  const solo = new SingleCore(startedOn(at(5, 3), 3));
  const response = solo.receive(n2, appendRequest({ term: 4, previous: at(8, 2) }));
  const { result } = only(messagesOf(response, "append-response"));
  assert.deepEqual(result, { type: "rejected", previousIndex: 8, hint: at(5, 3) });
});

test("Snapshot: a follower with a later leader's snapshot rejects conflicting entries from the previous leader", () => {
  // Five nodes, partitioned two to three. n2 still leads term 2. n3 leads term 3 and committed 2@1, where n2 has 2@2.
  const solo = new SingleCore({
    ...startedOn(at(2, 1), 3),
    configuration: configurationOf({ voters: [n1, n2, n3, n4, n5] }),
  });
  const staleAppend = appendRequest({ term: 2, previous: at(1, 1), entries: entriesOf([2], 2), commit: 1 });
  const { term: responseTerm, result } = only(messagesOf(solo.receive(n2, staleAppend), "append-response"));
  assert.deepEqual([responseTerm, result.type], [3, "rejected"], "n2 learns of the later term");
});

test("Snapshot: a leader steps down if a follower installed a later leader's snapshot that extends beyond its log", () => {
  // n1 asks n4 to pull a snapshot, and n4 pulls it from a follower of the term 3 leader. Entry 9 is from term 1.
  const learner = new SingleCore({ id: n4, ...startedOn(at(9, 1), 2) });
  const requested = learner.receive(n1, { type: "install-snapshot-request", term: term(2), snapshot: at(3, 1) });
  const acknowledged = only(messagesOf(requested, "append-response", n1));
  const leader = new SingleCore({
    terms: [1, 1, 1],
    configuration: configurationOf({ ...configuration, learners: [n4] }),
  });
  leader.lead(n2);
  leader.receive(n4, acknowledged);
  const { role, term: after, last } = leader.core.status();
  assert.deepEqual([role, after, last], ["follower", 2, at(4, 2)]);
});

test("InstallSnapshot: a snapshot that conflicts with a committed entry is not acknowledged", () => {
  const solo = new SingleCore({ terms: [1, 1, 1], commitIndex: logIndex(3) });
  const request = { type: "install-snapshot-request", term: term(2), snapshot: at(2, 2) } as const;
  const { committedConflict, messagesAfterSync, snapshotNeeded } = solo.receive(n3, request);
  assert.deepEqual(committedConflict, at(2, 1));
  assert.deepEqual([...messagesAfterSync, snapshotNeeded], [undefined]);
});
