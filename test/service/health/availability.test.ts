import assert from "node:assert/strict";
import { test } from "node:test";
import { hasCode } from "../../../node/base/errors.ts";
import { availabilityOf } from "../../../node/service/health/availability.ts";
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
  test(`Availability: forecast, status and deposit agree when one of ${nodes} nodes fails, another is ${other}, and the default count is ${defaultReplicas}`, async (t) => {
    const cluster = await InProcessCluster.start({ nodes, defaultReplicas }, t);
    const { service } = cluster.node(0);
    const [otherId, failing] = [cluster.node(nodes - 2).id, cluster.node(nodes - 1).id];
    if (other === "full") cluster.freeBytes.set(otherId, 0);
    if (other === "draining") await service.drainMember(otherId, { cancel: false });
    const forecast = await service.whatIf({ grant: undefined, nodes: [failing], isAborted: () => false });
    const cost = (await service.clusterStatus()).failureCost.disks.find(({ name }) => name === failing);
    cluster.takeDown(nodes - 1);
    const now = availabilityOf((await service.clusterStatus()).quorums);
    const isStored = await cluster.deposit(0, "file", someBytes(100)).then(
      () => true,
      (error: unknown) => {
        if (hasCode(error, "not-enough-nodes") || hasCode(error, "not-enough-space")) return false;
        throw error;
      },
    );
    assert.deepEqual(
      [forecast.acceptsWrites, cost?.stopsWrites !== true, now.acceptsWrites, isStored],
      Array(4).fill(acceptsWrites),
    );
  });
