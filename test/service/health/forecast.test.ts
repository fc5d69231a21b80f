import assert from "node:assert/strict";
import { test } from "node:test";
import { hasCode } from "../../../node/base/errors.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { FileKey } from "../../../node/encryption/file-key.ts";
import { OperatorKey } from "../../../node/encryption/operator-key.ts";
import { forecast } from "../../../node/service/health/forecast.ts";
import { InProcessCluster, someBytes } from "../../support/in-process-cluster.ts";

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
  const { id, service, replication } = cluster.node(0);
  const bytes = Buffer.alloc(32, 1);
  const key = new OperatorKey({ name: "a-key", bytes });
  const keys = [{ id: new FileKey(bytes).id, wraps: [key.wrap(bytes, systemRandom)] }];
  await replication.propose({ type: "set-cluster-keys", revision: 1, keys });
  cluster.statusOverrides.set(id, { encryptionKeys: [key] });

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
