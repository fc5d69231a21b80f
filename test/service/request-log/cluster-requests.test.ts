import assert from "node:assert/strict";
import { test } from "node:test";
import { InProcessCluster } from "../../support/in-process-cluster.ts";
import { requestRecord } from "../../support/request-record.ts";

test("ClusterRequests: nodes that hang or are down are named, and any node continues the cursor", async (t) => {
  const cluster = await InProcessCluster.start({ nodes: 3 }, t);
  const on = (at: number) => cluster.node(at).service.requests;
  const { cursor } = await on(0).live(undefined, {});
  for (const at of [0, 1, 2])
    on(at).local.add(requestRecord({ requestId: `r${at}`, at: new Date(9 - at).toISOString() }));
  const { requests: respond } = cluster;
  cluster.requests = () => new Promise(() => undefined);
  cluster.takeDown(2);
  const partial = await cluster.advanceUntilSettled(on(0).live(undefined, {}, cursor));
  assert.deepEqual([partial.requests.length, partial.silentNodes], [1, cluster.ids.slice(1)]);

  cluster.requests = respond;
  cluster.bringUp(2);
  const rest = await on(1).live(undefined, {}, partial.cursor);
  assert.deepEqual([rest.requests.map(({ requestId }) => requestId), rest.silentNodes], [["r2", "r1"], []]);
  const { failures } = await on(1).failures(undefined, {});
  assert.deepEqual(
    failures.map(({ requestId }) => requestId),
    ["r0", "r1", "r2"],
  );
});
