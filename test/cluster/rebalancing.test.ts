import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import type { RecordBody } from "../support/api-client.ts";
import { type Cluster, startCluster } from "../support/cluster.ts";
import { DepositLoad } from "../support/deposit-load.ts";
import { addNode, waitForJoinHint, waitForMembership } from "../support/membership.ts";
import { metricValue } from "../support/metric-value.ts";
import { preloading } from "../support/preloads.ts";
import { startReadLoad } from "../support/read-load.ts";

const founders = ["n1", "n2", "n3"];
const replicas = 2;
/** These fill each of three 16 MiB nodes to about 31 %, three times the tolerated difference between nodes. */
const files = 60;
const sizeBytes = 128 << 10;

/** How many replicas a node has created in a lane since it started. */
async function madeBy(cluster: Cluster, node: string, lane: "repair" | "rebalance"): Promise<number> {
  return metricValue(await cluster.metricsOf(node), `deposito_pull_made_total{lane="${lane}"}`) ?? 0;
}

test("Cluster: replicas move to an added node, while no file becomes under-replicated and no read fails", async (t) => {
  const cluster = await startCluster(t, { environment: preloading("small-capacity", "no-late-calls") });
  await cluster.waitConnected();
  const client = await cluster.registerClient();
  const digests = new Map<string, string>();
  for (let file = 0; file < files; file++) {
    const { record } = await client.deposit("n1", `even/${file}`, randomBytes(sizeBytes), { replicas });
    digests.set(record.name, record.sha256);
  }
  await cluster.waitFullyReplicated();
  const load = new DepositLoad({ client, nodes: founders, writers: 2, replicas, sizeBytes: 2000 });
  t.after(() => load.stop());
  const reads = startReadLoad(client, founders, digests);
  t.after(() => reads.stop());

  const newcomer = await cluster.createSpareNode("n4");
  newcomer.start();
  await waitForJoinHint(cluster, newcomer);
  assert.equal((await addNode(cluster, "n1", newcomer)).status, 202);
  await waitForMembership(cluster, "n4", "voter");
  let seen: readonly RecordBody[] = [];
  const minPresent = new Map<string, number>();
  await cluster.eventually(
    "n4 has its share of the replicas",
    async () => {
      const page = (await client.list("n1", { prefix: "even/", limit: files })).json() as { records: RecordBody[] };
      seen = page.records;
      for (const { name, placement } of seen) {
        const present = placement.filter(({ state }) => state === "present").length;
        minPresent.set(name, Math.min(present, minPresent.get(name) ?? present));
      }
      const onNew = seen.filter(({ placement }) => placement.some(({ node }) => node === "n4"));
      return onNew.length >= files / 5 ? true : undefined;
    },
    () => JSON.stringify(seen.map(({ placement }) => placement)),
  );
  const before = load.acknowledged.size;
  await cluster.eventually("deposits continue", async () => (load.acknowledged.size > before + 10 ? true : undefined));
  assert.deepEqual(await reads.stop(), []);
  await load.stop();
  assert.deepEqual([load.failed, load.lastFailure], [0, undefined]);
  assert.deepEqual(
    [...minPresent.values()],
    Array(files).fill(replicas),
    "the minimum number of present replicas of each file",
  );
  await cluster.waitFullyReplicated();
  const moved = await madeBy(cluster, "n4", "rebalance");
  assert.ok(moved >= files / 10, `only ${moved} replicas were moved to n4`);
  assert.equal(await madeBy(cluster, "n4", "repair"), 0, "no file was under-replicated");
  const deposited = new Set(digests.values());
  const onDisk = async () =>
    [...(await cluster.allReplicasOnDisk()).values()].flat().filter(({ sha256 }) => deposited.has(sha256));
  // Moves may continue, so a second scan could see a replica that is still being written.
  const left = await cluster.eventually("the source replicas of all moves are deleted", async () => {
    const all = await onDisk();
    return all.length === files * replicas ? all : undefined;
  });
  assert.ok(left.every(({ intact }) => intact));
});
