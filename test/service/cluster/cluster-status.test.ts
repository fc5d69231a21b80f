import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../../node/base/ids.ts";
import { logIndex } from "../../../node/base/ids.ts";
import { createMetrics } from "../../../node/base/telemetry/metrics.ts";
import { registerStatusMetrics } from "../../../node/service/cluster/status-metrics.ts";
import { HttpClient } from "../../api/s3/support/http-client.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { metricValue } from "../../support/metric-value.ts";
import { idleFollower } from "../../support/node-status.ts";
import { nextPosition } from "../../support/report-positions.ts";

test("Cluster status: reports node states and wanted, present and missing replicas, even without a quorum", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3 });
  cluster.takeDown(2);
  await cluster.deposit(0, "file", someBytes(100), { replicas: 3 });
  cluster.node(0).replication.isPartitioned = true;
  const status = await cluster.node(0).service.clusterStatus();
  assert.equal(status.cluster, "depot-tests");
  assert.deepEqual(
    status.nodes.map(({ member, state }) => [member.id, state]),
    [
      ["n1", "up"],
      ["n2", "up"],
      ["n3", "down"],
    ],
  );
  const { nodes, ...files } = status.totals;
  const expected = {
    files: 1,
    bytes: 100,
    wanted: 3,
    present: 2,
    missing: 1,
    damaged: 0,
    unplaced: 0,
    short: 1,
    single: 0,
    none: 0,
    surplus: 0,
  };
  assert.deepEqual(files, expected);
  assert.deepEqual(nodes.get("n3" as NodeId), {
    present: 0,
    missing: 1,
    pendingDeletion: 0,
    bytes: 0,
    missingBytes: 100,
  });
});

test("Cluster status: replicas on away nodes are counted separately in placements, node conditions and gauges", async () => {
  const cluster = await InProcessCluster.start({ nodes: 4 });
  const { service, replication } = cluster.node(0);
  const { record } = await cluster.deposit(0, "f", someBytes(100), { replicas: 3 });
  const [first, second, third] = record.holders.map(({ node }) => node) as [NodeId, NodeId, NodeId];
  const fourth = cluster.ids.find((id) => ![first, second, third].includes(id)) ?? assert.fail();
  const membershipEpoch = logIndex(1);
  await replication.propose({ type: "note-away", node: second, membershipEpoch, away: true });
  const lost = { type: "lost", blobId: record.blob.blobId } as const;
  await replication.propose({
    type: "report-replicas",
    node: third,
    membershipEpoch,
    position: nextPosition(),
    reports: [lost],
  });
  await replication.propose({ type: "drain-member", node: fourth, membershipEpoch, cancel: false });
  const { placement: placed, state } = service.health(await cluster.record(0, "f"));
  assert.equal(state, "at-risk");
  assert.deepEqual(
    placed.filter(({ node }) => node !== fourth).map(({ node, state }) => ({ node, state })),
    [
      { node: first, state: "present" },
      { node: second, state: "away" },
      { node: third, state: "damaged" },
    ],
  );
  while (!(await service.clusterStatus()).risk.isExact);
  const status = await service.clusterStatus();
  assert.deepEqual(status.replicas, { wanted: 3, present: 1, missing: 1, damaged: 1, away: 1, unplaced: 0 });
  const conditionOf = (id: NodeId) => status.nodes.find(({ member }) => member.id === id)?.condition;
  assert.deepEqual([first, second, third, fourth].map(conditionOf), ["up", "away", "up", "draining"]);
  const metrics = createMetrics();
  registerStatusMetrics(metrics, () => status);
  const text = await metrics.metrics();
  for (const line of [
    'deposito_cluster_replicas{state="away"} 1',
    'deposito_cluster_replicas{state="damaged"} 1',
    'deposito_cluster_files{state="short"} 1',
    'deposito_cluster_files{state="at-risk"} 1',
    `deposito_node_replicas{node="${third}",state="missing"} 1`,
    `deposito_node_condition{node="${fourth}",condition="draining"} 1`,
  ])
    assert.ok(text.includes(`${line}\n`), `${line} in ${text}`);
});

test("Cluster status: every node reports the leader's view of follower progress, and gauges show which nodes accept data", async () => {
  const cluster = await InProcessCluster.start({ nodes: 3 });
  const [leader, behind, upToDate] = cluster.ids as [NodeId, NodeId, NodeId];
  for (const { replication } of cluster.nodes) replication.setLeader(leader);
  cluster.statusOverrides.set(leader, {
    match: logIndex(40),
    consensus: {
      ...idleFollower,
      role: "leader",
      followers: [
        { node: behind, matchIndex: logIndex(7), state: "snapshot", isActive: false },
        { node: upToDate, matchIndex: logIndex(40), state: "replicate", isActive: true },
      ],
    },
  });
  cluster.freeBytes.set(behind, 0);
  for (const { service } of cluster.nodes) {
    const { nodes } = await service.clusterStatus();
    const progressOf = (id: NodeId) => nodes.find(({ member }) => member.id === id)?.progress;
    assert.deepEqual(progressOf(behind), {
      matchIndex: logIndex(7),
      lagEntries: 33,
      state: "snapshot",
      isActive: false,
    });
    assert.deepEqual([progressOf(upToDate)?.lagEntries, progressOf(leader)], [0, undefined]);
  }
  const metrics = createMetrics();
  const status = await cluster.node(0).service.clusterStatus();
  registerStatusMetrics(metrics, () => status);
  const text = await metrics.metrics();
  assert.equal(metricValue(text, `deposito_node_takes_bytes{node="${behind}"}`), 0);
  assert.equal(metricValue(text, `deposito_node_takes_bytes{node="${upToDate}"}`), 1);
});

test("Cluster status: every node exports a node's problem, and only that node calls it its own", async () => {
  const cluster = await InProcessCluster.start({ nodes: 2 });
  const [full] = cluster.ids as [NodeId];
  cluster.freeBytes.set(full, 0);
  for (const [index, { metrics }] of cluster.nodes.entries()) {
    const own = (await metrics.metrics()).match(/(?<=^deposito_problems\{code="disk-full".*own=")\w+/gm);
    assert.deepEqual(own, [String(index === 0)]);
  }
});

test("Cluster status: noncurrent versions are counted separately from files in the totals, accounts and gauges", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1 });
  const api = await HttpClient.open(cluster, 0);
  const { service, metrics } = cluster.node(0);
  await service.rules.set(cluster.grant, "", { restorableMs: 86_400_000 });
  for (const sizeBytes of [100, 30, 5]) await cluster.deposit(0, "a", someBytes(sizeBytes));
  const authorization = `Basic ${btoa(`${cluster.client}:${cluster.secret}`)}`;
  const read = async (path: string) => {
    const response = await fetch(`http://127.0.0.1:${api.port}${path}`, { headers: { authorization } });
    return (await response.json()) as {
      readonly files: unknown;
      readonly bytes: unknown;
      readonly formerVersions: unknown;
    };
  };
  const [status, account] = [await read("/v1/cluster"), await read("/v1/clients/me")];
  assert.equal((status.files as { readonly total: number }).total, 1);
  assert.deepEqual([account.files, account.bytes], [1, 5]);
  assert.deepEqual(account.formerVersions, { count: 2, bytes: 130 });
  assert.deepEqual(status.formerVersions, { count: 2, bytes: 0 }, "the sum over all clients is rounded");
  const text = await metrics.metrics();
  assert.match(text, /^deposito_cluster_files\{state="total"\} 1$/m);
  assert.match(text, /^deposito_cluster_files\{state="former"\} 2$/m);
});
