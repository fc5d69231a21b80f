import assert from "node:assert/strict";
import { test } from "node:test";
import type { Cluster } from "./support/cluster.ts";
import { clusterWithLeader } from "./support/cluster-with-leader.ts";
import { electionTimeoutMs, heartbeatMs, messagesOf, n1, n2, n3, n4, n5, SingleCore } from "./support/fixtures.ts";

function idleCluster(setup: Parameters<typeof clusterWithLeader>[0] = {}): Cluster {
  const cluster = clusterWithLeader(setup);
  cluster.run(10 * heartbeatMs);
  return cluster;
}

function messagesDuring(cluster: Cluster, ms: number): number {
  const before = cluster.sent.length;
  cluster.run(ms);
  return cluster.sent.length - before;
}

test("Idle: an idle group of three sends ten messages per second", () => {
  const cluster = idleCluster();
  const perSecond = messagesDuring(cluster, 60_000) / 60;
  assert.equal(perSecond, 10);
  assert.deepEqual([cluster.leader?.id, cluster.leader?.alive.status().term], [n1, 1]);
});

test("Idle: a follower that is unresponsive, behind, or unaware of a commit gets every heartbeat", () => {
  for (const fault of ["silent", "behind", "untold"] as const) {
    const cluster = idleCluster();
    if (fault === "silent") cluster.cutOneWay(n2, n1);
    if (fault === "behind") cluster.stalledDisks.add(n2);
    if (fault === "untold") cluster.filter = ({ to, message }) => to !== n2 || message.type === "append-request";
    if (fault !== "silent") cluster.propose(n1, "a");
    cluster.run(2 * electionTimeoutMs);
    const before = cluster.sent.length;
    cluster.run(8 * heartbeatMs);
    const beats = cluster.sent
      .slice(before)
      .filter(({ to, message }) => to === n2 && message.type === "heartbeat-request");
    assert.equal(beats.length, 8, fault);
  }
});

test("Idle: followers hear from the leader at least every five heartbeat intervals", () => {
  const cluster = idleCluster();
  let heardMs = cluster.nowMs;
  let longestMs = 0;
  for (let iteration = 0; iteration < 800; iteration += 1) {
    // Commits at irregular times trigger additional heartbeats.
    if (iteration % 29 === 0) cluster.propose(n1, `p${iteration}`);
    const before = cluster.sent.length;
    cluster.run(13);
    const heard = cluster.sent.slice(before).some(({ from, to }) => from === n1 && to === n3);
    if (heard) heardMs = cluster.nowMs;
    longestMs = Math.max(longestMs, cluster.nowMs - heardMs);
  }
  assert.ok(longestMs <= 5 * heartbeatMs + 13, `${longestMs} ms`);
});

test("Idle: a read does not wait for the next heartbeat", () => {
  const cluster = idleCluster();
  cluster.run(heartbeatMs / 2);
  const position = cluster.read(n2);
  cluster.settle();
  assert.deepEqual(
    cluster.at(n2).confirmedReads.map((read) => read.position),
    [position],
  );
});

test("Idle: with a short election timeout, no heartbeat is skipped", () => {
  const cluster = idleCluster({ settings: { electionTimeoutMs: 3 * heartbeatMs } });
  const before = cluster.sent.length;
  cluster.run(20 * heartbeatMs);
  assert.equal(cluster.sent.slice(before).filter(({ to }) => to === n2).length, 20);
});

test("Idle: an isolated leader steps down within three election timeouts, or within one if a request is pending", () => {
  for (const hasRequest of [false, true]) {
    const cluster = idleCluster();
    cluster.cut(n1);
    if (hasRequest) cluster.read(n1);
    cluster.run((hasRequest ? 1 : 3) * electionTimeoutMs + heartbeatMs);
    assert.notEqual(cluster.at(n1).alive.status().role, "leader");
  }
});

test("Idle: a leader is replaced within two election timeouts if it is isolated, and within three if it only cannot receive", () => {
  for (const fault of ["silent", "deaf"] as const)
    for (let seed = 1; seed <= 20; seed += 1) {
      const cluster = idleCluster({ seed });
      cluster.run(seed * 53);
      if (fault === "silent") cluster.cut(n1);
      else for (const follower of [n2, n3]) cluster.cutOneWay(follower, n1);
      const limitMs = (fault === "silent" ? 2 : 3) * electionTimeoutMs + heartbeatMs;
      cluster.runUntil(() => cluster.leader !== undefined && cluster.leader.id !== n1, limitMs);
    }
});

test("Idle: a leader that steps down does not trigger an election by a follower in the same minority", () => {
  const cluster = idleCluster({ voters: 5 });
  for (const near of [n1, n2])
    for (const far of [n3, n4, n5]) {
      cluster.cutOneWay(near, far);
      cluster.cutOneWay(far, near);
    }
  cluster.run(10 * electionTimeoutMs);
  assert.deepEqual(
    [n1, n2].map((id) => cluster.at(id).alive.status().term),
    [1, 1],
  );
});

test("Idle: after an idle period, followers get a full election timeout to respond", () => {
  for (let offsetMs = 0; offsetMs < 2 * electionTimeoutMs; offsetMs += 40) {
    const cluster = idleCluster();
    cluster.run(offsetMs);
    cluster.cut(n1);
    cluster.propose(n1, "a");
    cluster.run(electionTimeoutMs - 1);
    assert.equal(cluster.at(n1).alive.status().role, "leader", `${offsetMs} ms into the idle period`);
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
  const cluster = idleCluster();
  cluster.stalledDisks.add(n1);
  cluster.cut(n3);
  cluster.propose(n1, "n2 alone has it synced");
  cluster.run(2 * heartbeatMs);
  assert.equal(cluster.at(n1).alive.status().progress.get(n2)?.matchIndex, 2);
  const before = cluster.sent.length;
  cluster.run(6 * heartbeatMs);
  const beats = cluster.sent
    .slice(before)
    .filter(({ to, message }) => to === n2 && message.type === "heartbeat-request");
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
