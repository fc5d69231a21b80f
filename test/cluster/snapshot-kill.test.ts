import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { type Cluster, startCluster } from "../support/cluster.ts";
import type { ClusterMember } from "../support/cluster-member.ts";
import { DepositLoad } from "../support/deposit-load.ts";
import { filledName, fillMembers, newOwner } from "../support/fill-nodes.ts";
import { addNode, waitForJoinHint, waitForMembership } from "../support/membership.ts";
import { metricValue } from "../support/metric-value.ts";

const files = 10_000;
/** Each catalog chunk takes at least twice this long, so that the receiver can be killed mid-transfer. */
const delayMs = 150;
/** A dead node refuses connections immediately, so polling it without a pause would starve the other tasks. */
const pollIntervalMs = 10;

test("A node that is killed while receiving a snapshot starts over, completes it, and never serves a partial catalog", async (t) => {
  const owner = newOwner();
  const cluster = await startCluster(t, { proxied: true, spareNodes: 1 }, ({ members }) =>
    fillMembers(members, { owner, files, replicas: 3 }),
  );
  const founders = [...cluster.members];
  const client = await cluster.registerClient();
  const nodes = founders.map(({ id }) => id);
  const load = new DepositLoad({ client, nodes, writers: 2, replicas: 2, sizeBytes: 1000 });
  t.after(() => load.stop());
  const newcomer = await cluster.createSpareNode("n4");
  const slow = founders.map(({ id }) => cluster.network.delay(id, newcomer.id, delayMs));
  newcomer.start();
  await waitForJoinHint(cluster, newcomer);
  assert.equal((await addNode(cluster, "n1", newcomer)).status, 202);

  const served = watchOwner(cluster, owner, newcomer);
  t.after(() => served.stop());
  await cluster.eventually("some chunks have arrived", async () =>
    (await sumOver(founders, cluster, "deposito_snapshot_sent_bytes_total")) > 1.5 * 2 ** 20 ? true : undefined,
  );
  await newcomer.kill();
  assert.equal(
    await sumOver(founders, cluster, "deposito_snapshots_sent_total"),
    0,
    "the node was not killed mid-transfer",
  );
  assert.equal(catalogsOf(newcomer).length, 1, "a partial catalog is on disk");
  newcomer.start();
  for (const heal of slow) heal();
  await waitForMembership(cluster, newcomer.id, "voter");
  await cluster.waitReady();
  const before = load.acknowledged.size;
  await cluster.eventually("deposits continue", async () => (load.acknowledged.size > before + 5 ? true : undefined));
  await load.stop();
  const responses = await served.stop();
  t.diagnostic(
    `${load.acknowledged.size} deposits acknowledged; responses during the transfer: ${JSON.stringify(responses)}`,
  );
  assert.deepEqual(responses.wrong, []);
  assert.ok(responses.right > 0 && responses.refused > 0, JSON.stringify(responses));
  assert.equal(catalogsOf(newcomer).length, 1);
  assert.deepEqual(await load.lostFrom(newcomer.id), []);
});

/** Polls a node for data that was in the catalog before it joined. It must return complete data or refuse. */
function watchOwner(cluster: Cluster, owner: ReturnType<typeof newOwner>, { id }: ClusterMember) {
  const client = cluster.clientOf(owner);
  const responses = { right: 0, refused: 0, wrong: [] as string[] };
  let isStopped = false;
  const poll = async (number: number): Promise<void> => {
    const replies = await Promise.all([
      client.send(id, "GET", "/v1/clients/me"),
      client.record(id, filledName(number)),
    ]).catch(() => undefined);
    for (const reply of replies ?? []) {
      if (reply.status === 503) responses.refused++;
      else if (reply.status === 200 && isComplete(reply.json())) responses.right++;
      else responses.wrong.push(`${reply.status} ${reply.bytes.toString()}`);
    }
  };
  const running = (async () => {
    for (let number = 1; !isStopped; number = (number * 7) % files || 1) {
      await poll(number);
      await delay(pollIntervalMs);
    }
  })();
  return {
    async stop() {
      isStopped = true;
      await running;
      return responses;
    },
  };
}

function isComplete(body: unknown): boolean {
  const { files: counted } = body as { readonly files?: number };
  return counted === undefined || counted === files;
}

async function sumOver(members: readonly ClusterMember[], cluster: Cluster, name: string): Promise<number> {
  const values = await Promise.all(members.map(async ({ id }) => metricValue(await cluster.metricsOf(id), name) ?? 0));
  return values.reduce((sum, value) => sum + value, 0);
}

function catalogsOf({ dataDir }: ClusterMember): readonly string[] {
  return readdirSync(dataDir).filter((name) => name.startsWith("catalog-"));
}
