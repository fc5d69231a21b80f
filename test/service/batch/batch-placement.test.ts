import assert from "node:assert/strict";
import { test } from "node:test";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { InProcessCluster, noPreconditions } from "../../support/in-process-cluster.ts";

test("Batch operations: the files of one batch share their nodes, and many batches spread over all nodes", async () => {
  const cluster = await InProcessCluster.start({ nodes: 5 });
  const used = new Set<string>();
  for (let batch = 0; used.size < 5; batch++) {
    const files = [0, 1, 2, 3].map((at) => ({
      name: parseFileName(`${batch}/${at}`),
      bytes: Buffer.alloc(at * 1000, batch),
      metadata: { replicas: 2 },
      preconditions: noPreconditions,
    }));
    const results = await cluster.node(0).service.depositBatch({ grant: cluster.grant }, files);
    const holders = results.map((result) =>
      "value" in result ? result.value.record.holders.map(({ node }) => node) : [],
    );
    assert.equal(holders[0]?.length, 2);
    for (const each of holders) assert.deepEqual(each, holders[0]);
    for (const node of holders[0] ?? []) used.add(node);
  }
});
