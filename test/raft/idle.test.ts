import assert from "node:assert/strict";
import { test } from "node:test";
import { groupWithLeader } from "./support/checked-group.ts";
import { electionTimeoutMs, heartbeatMs, messagesOf, n1, n2, n3, n4, n5, SingleCore } from "./support/fixtures.ts";
import type { RaftGroup } from "./support/raft-group.ts";

function idleGroup(setup: Parameters<typeof groupWithLeader>[0] = {}): RaftGroup {
  const group = groupWithLeader(setup);
  group.run(10 * heartbeatMs);
  return group;
}

function messagesDuring(group: RaftGroup, ms: number): number {
  const before = group.sent.length;
  group.run(ms);
  return group.sent.length - before;
}

test("Idle: an idle group of three sends ten messages per second", () => {
  const group = idleGroup();
  const perSecond = messagesDuring(group, 60_000) / 60;
  assert.equal(perSecond, 10);
  assert.deepEqual([group.leader?.id, group.leader?.alive.status().term], [n1, 1]);
});

test("Idle: a follower that is unresponsive, behind, or unaware of a commit gets every heartbeat", () => {
  for (const fault of ["silent", "behind", "untold"] as const) {
    const group = idleGroup();
    if (fault === "silent") group.cutOneWay(n2, n1);
    if (fault === "behind") group.stalledDisks.add(n2);
    if (fault === "untold") group.filter = ({ to, message }) => to !== n2 || message.type === "append-request";
    if (fault !== "silent") group.propose(n1, "a");
    group.run(2 * electionTimeoutMs);
    const before = group.sent.length;
    group.run(8 * heartbeatMs);
    const beats = group.sent
      .slice(before)
      .filter(({ to, message }) => to === n2 && message.type === "heartbeat-request");
    assert.equal(beats.length, 8, fault);
  }
});

test("Idle: followers hear from the leader at least every five heartbeat intervals", () => {
  const group = idleGroup();
  let heardMs = group.nowMs;
  let longestMs = 0;
  for (let iteration = 0; iteration < 800; iteration += 1) {
    // Commits at irregular times trigger additional heartbeats.
    if (iteration % 29 === 0) group.propose(n1, `p${iteration}`);
    const before = group.sent.length;
    group.run(13);
    const heard = group.sent.slice(before).some(({ from, to }) => from === n1 && to === n3);
    if (heard) heardMs = group.nowMs;
    longestMs = Math.max(longestMs, group.nowMs - heardMs);
  }
  assert.ok(longestMs <= 5 * heartbeatMs + 13, `${longestMs} ms`);
});

test("Idle: a read does not wait for the next heartbeat", () => {
  const group = idleGroup();
  group.run(heartbeatMs / 2);
  const position = group.read(n2);
  group.settle();
  assert.deepEqual(
    group.at(n2).confirmedReads.map((read) => read.position),
    [position],
  );
});

test("Idle: with a short election timeout, no heartbeat is skipped", () => {
  const group = idleGroup({ settings: { electionTimeoutMs: 3 * heartbeatMs } });
  const before = group.sent.length;
  group.run(20 * heartbeatMs);
  assert.equal(group.sent.slice(before).filter(({ to }) => to === n2).length, 20);
});

test("Idle: an isolated leader steps down within three election timeouts, or within one if a request is pending", () => {
  for (const hasRequest of [false, true]) {
    const group = idleGroup();
    group.cut(n1);
    if (hasRequest) group.read(n1);
    group.run((hasRequest ? 1 : 3) * electionTimeoutMs + heartbeatMs);
    assert.notEqual(group.at(n1).alive.status().role, "leader");
  }
});

test("Idle: a leader is replaced within two election timeouts if it is isolated, and within three if it only cannot receive", () => {
  for (const fault of ["silent", "deaf"] as const)
    for (let seed = 1; seed <= 20; seed += 1) {
      const group = idleGroup({ seed });
      group.run(seed * 53);
      if (fault === "silent") group.cut(n1);
      else for (const follower of [n2, n3]) group.cutOneWay(follower, n1);
      const limitMs = (fault === "silent" ? 2 : 3) * electionTimeoutMs + heartbeatMs;
      group.runUntil(() => group.leader !== undefined && group.leader.id !== n1, limitMs);
    }
});

test("Idle: a leader that steps down does not trigger an election by a follower in the same minority", () => {
  const group = idleGroup({ voters: 5 });
  for (const near of [n1, n2])
    for (const far of [n3, n4, n5]) {
      group.cutOneWay(near, far);
      group.cutOneWay(far, near);
    }
  group.run(10 * electionTimeoutMs);
  assert.deepEqual(
    [n1, n2].map((id) => group.at(id).alive.status().term),
    [1, 1],
  );
});

test("Idle: after an idle period, followers get a full election timeout to respond", () => {
  for (let offsetMs = 0; offsetMs < 2 * electionTimeoutMs; offsetMs += 40) {
    const group = idleGroup();
    group.run(offsetMs);
    group.cut(n1);
    group.propose(n1, "a");
    group.run(electionTimeoutMs - 1);
    assert.equal(group.at(n1).alive.status().role, "leader", `${offsetMs} ms into the idle period`);
  }
});

test("Idle: a leader that was itself paused contacts its followers before stepping down", () => {
  const solo = new SingleCore();
  solo.lead(n2);
  for (const follower of [n2, n3]) solo.match(follower, 1);
  solo.nowMs += electionTimeoutMs + heartbeatMs;
  solo.tick();
  assert.equal(solo.core.status().role, "leader");
});

test("Idle: a follower with uncommitted entries gets every heartbeat", () => {
  const group = idleGroup();
  group.stalledDisks.add(n1);
  group.cut(n3);
  group.propose(n1, "n2 alone has it synced");
  group.run(2 * heartbeatMs);
  assert.equal(group.at(n1).alive.status().progress.get(n2)?.matchIndex, 2);
  const before = group.sent.length;
  group.run(6 * heartbeatMs);
  const beats = group.sent.slice(before).filter(({ to, message }) => to === n2 && message.type === "heartbeat-request");
  assert.equal(beats.length, 6);
});

test("Idle: while a read is pending, even a follower that sent other messages gets every heartbeat", () => {
  const solo = new SingleCore();
  solo.lead(n2);
  for (const follower of [n2, n3]) solo.match(follower, 1);
  solo.advance(heartbeatMs / 2);
  solo.step({ type: "read", position: 1 });
  solo.advance(1);
  // The heartbeat responses are lost. A late duplicate of an append response does not replace them.
  for (const follower of [n2, n3]) solo.match(follower, 1);
  assert.deepEqual(
    messagesOf(solo.tick(), "heartbeat-request").map(({ round }) => round),
    [1, 1],
  );
});
