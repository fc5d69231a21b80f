import assert from "node:assert/strict";
import { test } from "node:test";
import { usageOfBuckets } from "../../../node/api/bucket-listing.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import { bucketCount } from "../../../node/maintenance/leader/bucket-count.ts";
import { InProcessCluster } from "../../support/in-process-cluster.ts";

test("Bucket count: the totals are unknown until it ends, and the next leader goes on where the last one stopped", async () => {
  const cluster = await InProcessCluster.start({ nodes: 1, level: 5 });
  const { replication, service } = cluster.node(0);
  await Promise.all(Array.from({ length: 300 }, (_, at) => cluster.deposit(0, `old/${at}`, Buffer.from("xx"))));
  const known = async () => [
    service.bucketTotals(cluster.grant, "old/")?.current,
    (await usageOfBuckets(service))?.length,
  ];
  assert.deepEqual(await known(), [undefined, undefined]);
  await replication.propose({ type: "raise-level", level: 6 });
  const pages: number[] = [];
  const propose = (command: Command) => {
    if (command.type === "count-files") pages.push(command.files.length);
    return replication.propose(command);
  };
  const newLeader = () => bucketCount({ cluster: { catalog: replication.catalog, propose }, logger: silentLogger });
  await newLeader()();
  await cluster.deposit(0, "old/new", Buffer.from("x"));
  assert.deepEqual(await known(), [undefined, undefined]);
  for (const step = newLeader(); await step(); );
  assert.deepEqual(await known(), [{ files: 301, bytes: 601 }, 1]);
  assert.deepEqual(pages, [256, 44, 0]);
});
