import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, type NodeId, term } from "../../node/base/ids.ts";
import { createMetrics, type Metrics } from "../../node/base/telemetry/metrics.ts";
import { createReplicationMetrics } from "../../node/consensus/metrics.ts";
import type { RaftStatus, Role } from "../../node/raft/types.ts";
import { simulate } from "../simulator/scripted-world.ts";
import { metricValue } from "../support/metric-value.ts";
import { registerClient } from "./support/node-disk.ts";

const [n1, n2, n3] = ["n1", "n2", "n3"] as [NodeId, NodeId, NodeId];
const status: RaftStatus = {
  role: "leader",
  term: term(3),
  leader: n1,
  commitIndex: logIndex(90),
  applied: logIndex(80),
  last: { index: logIndex(100), term: term(3) },
  configuration: { voters: [n1, n2, n3], outgoing: [], learners: [], learnersNext: [] },
  lostAcks: false,
  progress: new Map([
    [n2, { matchIndex: logIndex(95), state: "replicate" as const, isActive: true, isCaughtUp: true }],
    [n3, { matchIndex: logIndex(7), state: "snapshot" as const, isActive: true, isCaughtUp: false }],
  ]),
};

function counting(raft: () => RaftStatus = () => status) {
  const registry = createMetrics();
  const metrics = createReplicationMetrics(registry, {
    raft,
    log: () => ({ entries: 11, sizeBytes: 1200 }),
    proposals: () => ({ count: 2, sizeBytes: 300 }),
    waitingReads: () => 4,
    unwritten: () => ({ count: 5, sizeBytes: 600 }),
    unapplied: () => ({ count: 7, sizeBytes: 800 }),
    snapshotsServed: () => 2,
    isInstalling: () => true,
  });
  return { registry, metrics };
}

async function valueOf(registry: Metrics, line: string): Promise<number | undefined> {
  return metricValue(await registry.metrics(), line);
}

test("Metrics: only the leader reports the progress of each follower", async () => {
  let now = status;
  const { registry } = counting(() => now);
  assert.equal(await valueOf(registry, 'deposito_raft_peer_match_index{peer="n2"}'), 95);
  assert.equal(await valueOf(registry, 'deposito_raft_peer_lag_entries{peer="n3"}'), 93);
  assert.equal(await valueOf(registry, 'deposito_raft_peer_state{peer="n3",state="snapshot"}'), 1);
  assert.equal(await valueOf(registry, 'deposito_raft_peer_state{peer="n3",state="probe"}'), 0);
  assert.equal(await valueOf(registry, "deposito_raft_is_leader"), 1);
  now = { ...status, role: "follower", leader: n2, lostAcks: true, progress: new Map() };
  const text = await registry.metrics();
  assert.doesNotMatch(text, /^deposito_raft_peer_\w+\{/m);
  assert.match(text, /^deposito_raft_role\{role="follower"\} 1$/m);
  assert.match(text, /^deposito_raft_is_leader 0$/m);
  assert.match(text, /^deposito_raft_lost_promises 1$/m);
});

test("Metrics: queues report their current length and size in bytes", async () => {
  const { registry } = counting();
  const names = ["proposals_pending", "log_unwritten_entries", "log_unwritten_bytes", "apply_queue_entries"];
  const values = await Promise.all(names.map((name) => valueOf(registry, `deposito_${name}`)));
  assert.deepEqual(values, [2, 5, 600, 7]);
  assert.equal(await valueOf(registry, "deposito_proposals_pending_bytes"), 300);
  assert.equal(await valueOf(registry, "deposito_reads_waiting"), 4);
  assert.equal(await valueOf(registry, "deposito_apply_queue_bytes"), 800);
});

test("Metrics: the log size and the snapshot transfers in flight in both directions are reported", async () => {
  const { registry } = counting();
  assert.equal(await valueOf(registry, "deposito_log_entries"), 11);
  assert.equal(await valueOf(registry, "deposito_log_bytes"), 1200);
  assert.equal(await valueOf(registry, "deposito_snapshots_serving"), 2);
  assert.equal(await valueOf(registry, "deposito_snapshot_installing"), 1);
});

test("Metrics: a cluster reports term, role, commit, applied, log, followers, elections, queues and syncs", () =>
  simulate({}, async (world) => {
    const [leader, ...followers] = world.roles;
    for (let count = 0; count < 5; count++) await leader.replicated.propose(registerClient());
    const { term: ofTerm, last } = leader.replicated.raft();
    await world.caughtUp(leader);
    const wanted: readonly (readonly [string, number])[] = [
      ["deposito_raft_term", ofTerm],
      ["deposito_raft_is_leader", 1],
      ["deposito_raft_commit_index", last.index],
      ["deposito_raft_applied_index", last.index],
      ["deposito_log_entries", last.index - 1],
      ["deposito_raft_elections_won_total", 1],
      ["deposito_proposals_pending", 0],
      ["deposito_apply_queue_entries", 0],
      ["deposito_snapshots_serving", 0],
      ["deposito_snapshot_installing", 0],
    ];
    const text = await leader.metrics.metrics();
    assert.deepEqual(
      wanted.map(([name]) => [name, metricValue(text, name)]),
      wanted,
    );
    assert.ok((metricValue(text, "deposito_log_bytes") ?? 0) > 5 * 49);
    assert.ok((metricValue(text, "deposito_log_sync_seconds_sum") ?? 0) > 0);
    const report = leader.replicated.consensus();
    assert.deepEqual([report.role, report.commitIndex, report.elections.won], ["leader", last.index, 1]);
    assert.deepEqual(new Set(report.followers.map(({ node }) => node)), new Set(followers.map(({ id }) => id)));
    assert.ok(report.syncs.longestMs >= report.syncs.meanMs && report.syncs.meanMs > 0);
    assert.equal(followers[0].replicated.consensus().role, "follower");
    for (const { id } of followers)
      assert.equal(metricValue(text, `deposito_raft_peer_match_index{peer="${id}"}`), last.index);
  }));

test("Consensus report: it contains the gauge values and the duration of the last 64 log writes", () => {
  const { metrics } = counting();
  assert.deepEqual(metrics.report().syncs, { meanMs: 0, longestMs: 0 });
  metrics.logSynced(900, 1);
  for (let count = 0; count < 63; count++) metrics.logSynced(2, 1);
  metrics.logSynced(6, 1); // evicts the first sample
  metrics.leadershipChanged({ role: "leader", term: term(3), leader: n1 });
  assert.deepEqual(metrics.report(), {
    role: "leader",
    commitIndex: 90,
    log: { entries: 11, sizeBytes: 1200 },
    syncs: { meanMs: 2.06, longestMs: 6 },
    elections: { started: 1, won: 1 },
    snapshots: { serving: 2, installing: true },
    queues: { proposals: 2, reads: 4, unwritten: 5, unapplied: 7 },
    followers: [
      { node: n2, matchIndex: 95, state: "replicate", isActive: true },
      { node: n3, matchIndex: 7, state: "snapshot", isActive: true },
    ],
  });
});

test("Metrics: each election is counted once, whichever of its steps are observed", async () => {
  const { registry, metrics } = counting();
  const changes: readonly (readonly [Role, number, NodeId | undefined])[] = [
    ["follower", 1, n2],
    ["pre-candidate", 1, undefined], // a pre-vote is not an election
    ["candidate", 2, undefined],
    ["candidate", 3, undefined],
    ["leader", 3, n1],
    ["follower", 3, undefined],
    ["leader", 4, n1], // won within one step: the same leader again
    ["follower", 5, n3],
  ];
  for (const [role, ofTerm, leader] of changes) metrics.leadershipChanged({ role, term: term(ofTerm), leader });
  assert.equal(await valueOf(registry, "deposito_raft_elections_started_total"), 3);
  assert.equal(await valueOf(registry, "deposito_raft_elections_won_total"), 2);
  assert.equal(await valueOf(registry, "deposito_raft_leader_changes_total"), 3);
});

test("Metrics: snapshots are counted on both sides, including failed transfers", async () => {
  const { registry, metrics } = counting();
  const rows = [{ key: Buffer.alloc(10), value: Buffer.alloc(90) }];
  const chunk = { session: "s", applied: logIndex(1), term: term(1), rows };
  metrics.snapshotChunkSent({ ...chunk, last: false });
  metrics.snapshotChunkSent({ ...chunk, last: true });
  metrics.snapshotReceived({ result: "failed", sizeBytes: 50, durationMs: 100 });
  metrics.snapshotReceived({ result: "complete", sizeBytes: 200, durationMs: 2000 });
  metrics.snapshotInstalled();
  assert.equal(await valueOf(registry, "deposito_snapshots_sent_total"), 1);
  assert.equal(await valueOf(registry, "deposito_snapshot_sent_bytes_total"), 200);
  assert.equal(await valueOf(registry, 'deposito_snapshots_received_total{result="failed"}'), 1);
  assert.equal(await valueOf(registry, "deposito_snapshot_received_bytes_total"), 250);
  assert.equal(await valueOf(registry, "deposito_snapshot_receive_seconds_sum"), 2);
  assert.equal(await valueOf(registry, "deposito_snapshots_installed_total"), 1);
});

test("Metrics: log and catalog writes are measured in seconds and in entries", async () => {
  const { registry, metrics } = counting();
  metrics.logSynced(4, 3);
  metrics.applied(8, 5);
  assert.equal(await valueOf(registry, "deposito_log_sync_seconds_sum"), 0.004);
  assert.equal(await valueOf(registry, "deposito_log_sync_entries_sum"), 3);
  assert.equal(await valueOf(registry, "deposito_apply_seconds_sum"), 0.008);
  assert.equal(await valueOf(registry, "deposito_apply_entries_sum"), 5);
});
