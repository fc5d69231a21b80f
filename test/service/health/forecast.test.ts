import assert from "node:assert/strict";
import { test } from "node:test";
import { formatSeries, seriesOfPath } from "../../../node/api/s3/scrape/minio-metrics.ts";
import { hasCode } from "../../../node/base/errors.ts";
import { forecast } from "../../../node/service/health/forecast.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";
import { announceKey } from "../../support/key-holders.ts";

/** The last node is the one that fails, and the one before it may be full or draining. The voters keep a majority. */
const cases = [
  { nodes: 3, defaultReplicas: 2, other: "fit", acceptsWrites: true },
  { nodes: 3, defaultReplicas: 2, other: "full", acceptsWrites: false },
  { nodes: 3, defaultReplicas: 2, other: "draining", acceptsWrites: false },
  { nodes: 3, defaultReplicas: 1, other: "full", acceptsWrites: true },
  { nodes: 3, defaultReplicas: 3, other: "fit", acceptsWrites: true },
  { nodes: 3, defaultReplicas: 5, other: "fit", acceptsWrites: true },
  { nodes: 4, defaultReplicas: 3, other: "full", acceptsWrites: true },
  { nodes: 4, defaultReplicas: 4, other: "full", acceptsWrites: false },
] as const;

for (const { nodes, defaultReplicas, other, acceptsWrites } of cases)
  test(`Forecast: what-if, status and deposit agree when one of ${nodes} nodes fails, another is ${other}, and the default count is ${defaultReplicas}`, async (t) => {
    const cluster = await InProcessCluster.start({ nodes, defaultReplicas }, t);
    const { service } = cluster.node(0);
    const [otherId, failing] = [cluster.node(nodes - 2).id, cluster.node(nodes - 1).id];
    if (other === "full") cluster.freeBytes.set(otherId, 0);
    if (other === "draining") await service.drainMember(otherId, { cancel: false });
    const whatIf = await service.whatIf({ grant: undefined, nodes: [failing], isAborted: () => false });
    const cost = (await service.clusterStatus()).failureCost.disks.find(({ name }) => name === failing);
    cluster.takeDown(nodes - 1);
    const now = forecast(await service.clusterStatus());
    const isStored = await cluster.deposit(0, "file", someBytes(100)).then(
      () => true,
      (error: unknown) => {
        if (hasCode(error, "not-enough-nodes") || hasCode(error, "not-enough-space")) return false;
        throw error;
      },
    );
    assert.deepEqual(
      [whatIf.acceptsWrites, cost?.stopsWrites !== true, now.acceptsWrites, isStored],
      Array(4).fill(acceptsWrites),
    );
  });

test("Forecast: the only node with the encryption key may not stop", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  const { id, service } = cluster.node(0);
  const key = await announceKey(cluster, [id]);

  const { servesReads, acceptsWrites } = await service.whatIf({
    grant: undefined,
    nodes: [id],
    isAborted: () => false,
  });
  assert.deepEqual([servesReads, acceptsWrites], [false, false]);
  const { failureCost, quorums } = await service.clusterStatus();
  assert.deepEqual(failureCost.disks, [
    { name: id, files: 0, bytes: 0, stopsCluster: true, stopsWrites: true, losesKey: true },
  ]);
  assert.deepEqual((await service.forecastStop()).reasons, [
    "without this server, no running node has the encryption key",
  ]);
  const configuration = { ...quorums.configuration, voters: cluster.ids.slice(1) };
  const asLearner = forecast({ quorums: { ...quorums, configuration } });
  assert.deepEqual([asLearner.acceptsWrites, asLearner.hasVoterWithKey], [true, false]);

  cluster.statusOverrides.set(cluster.node(1).id, { encryptionKeys: [key] });
  assert.deepEqual((await service.forecastStop()).reasons, []);
});

test("Forecast: what-if counts a node that fails while the files are being counted", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  const asked = cluster
    .node(0)
    .service.whatIf({ grant: undefined, nodes: [cluster.node(1).id], isAborted: () => false });
  cluster.takeDown(2);
  assert.equal((await asked).hasMajority, false);
});

test("Forecast: MinIO's metrics call every file readable only once the files are counted", async (t) => {
  const { id: self, service } = (await InProcessCluster.start({ nodes: 1 }, t)).node(0);
  const counted = await service.clusterStatus();
  const series = seriesOfPath("/minio/metrics/v3/cluster/erasure-set") ?? assert.fail();
  const space = { totalBytes: 1, freeBytes: 1 };
  const figures = {
    self,
    capacity: { raw: space, usable: space },
    buckets: [],
    webhooks: [],
    counters: new Map(),
    round: Number,
  };
  const readHealth = async (isExact: boolean, unreadable: number) => {
    const status = { ...counted, risk: { ...counted.risk, isExact, unreadable } };
    return /^minio\w+read_health\S* (\d)/m.exec(await formatSeries(series, { ...figures, status }))?.[1];
  };
  assert.deepEqual(
    [await readHealth(true, 0), await readHealth(false, 0), await readHealth(false, 1)],
    ["1", undefined, "0"],
  );
});
