import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { clusterStatus, clusterTraffic } from "../../../../../client/wire.ts";
import { DepositoError } from "../../../../../node/base/errors.ts";
import { logIndex, type NodeId, newIncarnation, parseBlobId } from "../../../../../node/base/ids.ts";
import { currentLevel } from "../../../../../node/catalog/model/level.ts";
import { blankHello } from "../../../../../node/consensus/membership/founding.ts";
import type { InProcessCluster } from "../../../../support/in-process-cluster.ts";
import { metricValue } from "../../../../support/metric-value.ts";
import { idleFollower, nodeStatus } from "../../../../support/node-status.ts";
import { assertProblem } from "../../../support/problem-assertions.ts";
import { adminToken, otherAdminToken, startApi } from "../../../support/running-api.ts";

const operator = { Authorization: `Bearer ${adminToken}` };
const [n2, n4] = ["n2", "n4"] as NodeId[] as [NodeId, NodeId];

function stateOf(cluster: InProcessCluster, node: NodeId): string | undefined {
  const members = cluster.node(0).replication.members();
  return members.find(({ id }) => id === node)?.state;
}

describe("/v1/cluster", async () => {
  const api = await startApi();
  const { http, cluster, service } = api;
  const peer = { host: "10.0.0.4", port: 4104 };

  test("GET /v1/cluster reports the membership of each node", async () => {
    const { nodes } = clusterStatus.parse((await http.get("/v1/cluster").set(operator)).body);
    assert.deepEqual(new Set(nodes.map(({ membership }) => membership)), new Set(["voter"]));
  });

  test("POST /v1/cluster/nodes adds the node and returns 202 with its current membership", async () => {
    const { http, cluster } = await startApi();
    cluster.onHello = () =>
      blankHello({ id: n4, incarnation: newIncarnation(), role: "voter", zone: "d", api: peer, peer });
    const reply = await http.post("/v1/cluster/nodes").set(operator).send({ id: "n4", peer });
    assert.equal(reply.status, 202);
    assert.deepEqual(reply.body, { id: "n4", membership: "learner" });
    assert.deepEqual(cluster.node(0).replication.members().at(-1)?.peer, peer);
  });

  test("DELETE /v1/cluster/nodes/{id} removes the node, and gives up its data only with accept-data-loss", async () => {
    const { http, cluster } = await startApi();
    const reply = await http.delete("/v1/cluster/nodes/n2").set(operator);
    assert.deepEqual([reply.status, reply.body], [202, { id: "n2", membership: "leaving" }]);
    assert.equal(stateOf(cluster, n2), "leaving");
    await http.delete("/v1/cluster/nodes/n2?accept-data-loss").set(operator);
    assert.equal(stateOf(cluster, n2), "lost");
  });

  test("POST /v1/cluster/nodes/{id}/drain starts a drain, and DELETE cancels it", async () => {
    const reply = await http.post("/v1/cluster/nodes/n2/drain").set(operator);
    assert.deepEqual([reply.status, reply.body], [202, { id: "n2", membership: "voter" }]);
    assert.equal(stateOf(cluster, n2), "draining");
    assert.equal((await http.delete("/v1/cluster/nodes/n2/drain").set(operator)).status, 202);
    assert.equal(stateOf(cluster, n2), "member");
  });

  test("GET /v1/cluster reports exact byte counts to operators and rounded ones to clients", async () => {
    const { http, cluster, client } = await startApi();
    const { id } = cluster.node(0);
    cluster.freeBytes.set(id, 987_654_321_012);
    cluster.statusOverrides.set(id, { bytes: 123_456_789 });
    const seenBy = async (headers: Record<string, string>) => {
      const [seen] = clusterStatus.parse((await http.get("/v1/cluster").set(headers)).body).nodes;
      return [seen?.bytes, seen?.freeBytes];
    };
    assert.deepEqual(await seenBy(operator), [123_456_789, 987_654_321_012]);
    assert.deepEqual(await seenBy({ Authorization: client.basic }), [120_000_000, 980_000_000_000]);
    cluster.statusOverrides.set(id, { bytes: 4711 });
    assert.deepEqual(await seenBy({ Authorization: client.basic }), [0, 980_000_000_000]);
  });

  test("both admin tokens are valid during a token rotation", async () => {
    for (const token of [adminToken, otherAdminToken])
      assert.equal((await http.get("/v1/cluster").set("Authorization", `Bearer ${token}`)).status, 200);
    assertProblem(await http.get("/v1/cluster").set("Authorization", "Bearer an older one"), "unauthenticated");
  });

  test("GET /metrics is public unless the configuration restricts it to operators", async () => {
    assert.equal((await http.get("/metrics")).status, 200);
    const closed = await startApi({ metrics: "admin" });
    assertProblem(await closed.http.get("/metrics"), "unauthenticated");
    assertProblem(await closed.http.get("/metrics").set("Authorization", closed.client.basic), "forbidden");
    assert.equal((await closed.http.get("/metrics").set(operator)).status, 200);
  });

  test("GET /metrics shows exact byte counts and the buckets only to operators, and the rest to everyone", async () => {
    const { http, client } = await startApi();
    const bytes = Buffer.alloc(12_345_678);
    await http.put("/v1/files/films/first").set("Authorization", client.basic).send(bytes);
    const received = async (authorization = "") => {
      const { status, headers, text } = await http.get("/metrics").set("Authorization", authorization);
      assert.deepEqual([status, headers["www-authenticate"]], [200, undefined]);
      const names = [...text.matchAll(/^# TYPE (\w+)/gm)].map(([, name = ""]) => name);
      return {
        names: names.filter((name) => !name.startsWith("deposito_bucket_")),
        hasBucket: /^deposito_bucket_bytes\{.*"films",kind="current"\} /m.test(text),
        bytes: metricValue(text, 'deposito_http_file_bytes_total{direction="in"}'),
      };
    };
    const exact = await received(operator.Authorization);
    assert.deepEqual([exact.bytes, exact.hasBucket], [bytes.length, true]);
    for (const who of ["", client.basic, "Bearer a wrong guess"])
      assert.deepEqual(await received(who), { ...exact, hasBucket: false, bytes: 10_000_000 });
  });

  test("GET /v1/cluster reports file health, and the condition and replicas of each node", async () => {
    const { http, cluster } = await startApi();
    const deposit = async (name: string) => (await cluster.deposit(0, name, Buffer.from(name), { replicas: 3 })).record;
    await cluster.loseReplicas(await deposit("lost"));
    const { blob, holders } = await deposit("at risk");
    await cluster.loseReplicas({ blob, holders: holders.filter(({ node }) => node === n2) });
    for (const name of ["short", "short too"]) await deposit(name);
    cluster.takeDown(2);
    const getStatus = async () => clusterStatus.strict().parse((await http.get("/v1/cluster").set(operator)).body);
    let status = await getStatus();
    while (!status.files.isExact) status = await getStatus();
    assert.deepEqual(status.replicas, { wanted: 12, present: 5, missing: 4, damaged: 4, away: 3, unplaced: 0 });
    assert.deepEqual(status.files, {
      total: 4,
      short: 4,
      colocated: 0,
      atRisk: 1,
      unreadable: 1,
      lost: 1,
      isExact: true,
    });
    assert.deepEqual(
      status.nodes.map(({ condition, replicas }) => ({ condition, ...replicas })),
      [
        { condition: "up", present: 3, missing: 1, doomed: 0 },
        { condition: "up", present: 2, missing: 2, doomed: 0 },
        { condition: "down", present: 3, missing: 1, doomed: 0 },
      ],
    );
  });

  test("GET /v1/cluster reports each node's Raft state, replication progress and scrub, and whether it accepts new data", async () => {
    const { id } = cluster.node(0);
    const scrub = {
      roundStartedAt: Date.UTC(2026, 2, 8),
      cursor: parseBlobId("40000000-0000-4000-8000-000000000000"),
      previousRoundStartedAt: Date.UTC(2026, 2, 1),
    };
    const consensus = {
      ...idleFollower,
      log: { entries: 11, sizeBytes: 1200 },
      syncs: { meanMs: 1.5, longestMs: 9 },
      elections: { started: 3, won: 1 },
      snapshots: { serving: 1, installing: true },
      queues: { proposals: 1, reads: 2, unwritten: 3, unapplied: 4 },
    };
    const status = nodeStatus(id, { match: logIndex(9), applied: logIndex(8), takesBytes: false, scrub, consensus });
    const progress = { matchIndex: logIndex(7), lagEntries: 2, state: "probe", isActive: true } as const;
    service.statusScript = (real) => ({
      ...real,
      nodes: real.nodes.map((node, at) => (at === 0 ? { ...node, status, progress } : { ...node, status: undefined })),
    });
    const { body } = await http.get("/v1/cluster").set(operator);
    service.statusScript = undefined;
    const [reported, silent] = clusterStatus.strict().parse(body).nodes;
    assert.deepEqual(reported?.raft, {
      match: 9,
      applied: 8,
      role: "follower",
      commitIndex: 1,
      lostPromises: false,
      log: { entries: 11, bytes: 1200 },
      syncs: consensus.syncs,
      elections: consensus.elections,
      snapshots: consensus.snapshots,
      queues: consensus.queues,
    });
    assert.deepEqual(reported.progress, { match: 7, lag: 2, state: "probe", isActive: true });
    assert.deepEqual(reported.scrub, {
      roundStartedAt: "2026-03-08T00:00:00.000Z",
      done: 0.25,
      uncheckedSince: "2026-03-01T00:00:00.000Z",
    });
    assert.equal(reported.takesBytes, false);
    assert.deepEqual([silent?.raft, silent?.progress, silent?.scrub, silent?.takesBytes], [null, null, null, null]);
  });

  test("GET /v1/cluster/traffic returns the recent traffic samples, or only those after a given time", async () => {
    const idle = { count: 0, perSecond: 0, medianMs: undefined, p99Ms: undefined };
    const busy = { count: 25, perSecond: 12.3456, medianMs: 1.98765, p99Ms: 40 };
    const firstAt = Date.UTC(2026, 2, 1);
    api.traffic = [
      { at: firstAt, deposits: idle, retrievals: idle },
      { at: firstAt + 2000, deposits: busy, retrievals: idle },
    ];
    const { body } = await http.get("/v1/cluster/traffic").set(operator);
    const { everyMs, samples } = clusterTraffic.strict().parse(body);
    assert.deepEqual([everyMs, samples.length], [2000, 2]);
    assert.deepEqual(samples[1], {
      at: "2026-03-01T00:00:02.000Z",
      deposits: { count: 25, perSecond: 12.3, medianMs: 1.99, p99Ms: 40 },
      retrievals: { count: 0, perSecond: 0, medianMs: null, p99Ms: null },
    });
    const later = await http.get(`/v1/cluster/traffic?after=${samples[0]?.at}`).set(operator);
    assert.deepEqual(later.body.samples, [samples[1]]);
    assertProblem(await http.get("/v1/cluster/traffic?after=yesterday").set(operator), "invalid-query");
  });

  test("POST /v1/cluster/level raises the cluster's level and returns it", async () => {
    const reply = await http.post("/v1/cluster/level").set(operator);
    assert.deepEqual([reply.status, reply.body], [200, { level: currentLevel }]);
  });

  test("POST /v1/cluster/leader transfers leadership and returns 200 when the transfer is complete", async () => {
    const { http, cluster } = await startApi();
    const { replication } = cluster.node(0);
    replication.transferLeadership = (to) => void setImmediate(() => replication.setLeader(to));
    const reply = await http.post("/v1/cluster/leader").set(operator).send({ to: "n2" });
    assert.deepEqual([reply.status, reply.body], [200, { leader: "n2", term: 1 }]);
    assert.equal(replication.raft().leader, n2);
  });

  const bodies: readonly (readonly [string, unknown, RegExp])[] = [
    ["no peer", { id: "n4" }, /'peer'/],
    ["an id with an upper-case letter", { id: "N4", peer }, /'id'.*a-z/],
    ["a port out of range", { id: "n4", peer: { host: "h", port: 70_000 } }, /'peer.port'/],
    ["no host", { id: "n4", peer: { host: "", port: 1 } }, /'peer.host'/],
    ["an unknown key", { id: "n4", peer, role: "voter" }, /role/],
    ["a list", [], /object/],
  ];
  for (const [what, body, detail] of bodies) {
    test(`POST /v1/cluster/nodes with ${what} returns invalid-body`, async (t) => {
      const additions = t.mock.method(service, "addMember");
      const reply = await http
        .post("/v1/cluster/nodes")
        .set(operator)
        .send(body as object);
      assert.match(assertProblem(reply, "invalid-body"), detail);
      assert.equal(additions.mock.callCount(), 0);
    });
  }

  test("an invalid leader id, node id or query is refused", async () => {
    assertProblem(await http.post("/v1/cluster/leader").set(operator).send({ to: "N 1" }), "invalid-body");
    assertProblem(await http.post("/v1/cluster/leader").set(operator), "invalid-body");
    assertProblem(await http.delete("/v1/cluster/nodes/N%20A").set(operator), "node-not-found");
    assertProblem(await http.delete("/v1/cluster/nodes/n%zz").set(operator), "invalid-request");
    assertProblem(await http.post("/v1/cluster/nodes/N%20A/drain").set(operator), "node-not-found");
    assertProblem(await http.delete("/v1/cluster/nodes/n%zz/drain").set(operator), "invalid-request");
    assertProblem(await http.post("/v1/cluster/nodes/n1/drain?now").set(operator), "invalid-query");
    assertProblem(await http.delete("/v1/cluster/nodes/n1?force").set(operator), "invalid-query");
    assertProblem(await http.post("/v1/cluster/nodes?x").set(operator).send({ id: "n4", peer }), "invalid-query");
  });

  const add = () => http.post("/v1/cluster/nodes").send({ id: "n4", peer });
  const remove = () => http.delete("/v1/cluster/nodes/n1");
  for (const [code, change] of [
    ["node-not-found", remove],
    ["node-busy", remove],
    ["last-voter", remove],
    ["already-a-member", add],
    ["node-mismatch", add],
    ["node-unreachable", add],
  ] as const) {
    test(`a ${code} refusal passes on the service's detail`, async () => {
      service.failure = new DepositoError(code, "do this");
      assert.equal(assertProblem(await change().set(operator), code), "do this");
    });
  }
});
