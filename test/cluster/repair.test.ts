import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { request } from "undici";
import type { ApiClient, RecordBody } from "../support/api-client.ts";
import { type Cluster, startCluster } from "../support/cluster.ts";
import { preloading } from "../support/preloads.ts";

const files = 20;
const replicas = 2;
const zones: Readonly<Record<string, string>> = { n1: "a", n2: "a", n3: "b", n4: "b", n5: "c" };

async function fiveNodes(t: Parameters<typeof startCluster>[0]) {
  const cluster = await startCluster(t, {
    nodes: 5,
    mapNodes: (nodes) => nodes.map((node) => ({ ...node, zone: zones[node.id] ?? "d" })),
    config: { repair: { graceMs: 5000 } },
    environment: preloading("no-late-calls"),
  });
  await cluster.waitConnected();
  const client = await cluster.registerClient();
  const digests = new Map<string, string>();
  for (let at = 0; at < files; at++) {
    const bytes = randomBytes(at === 0 ? 3_000_000 : 100 + at * 500);
    const reply = await client.deposit(`n${1 + (at % 5)}`, `file/${at}`, bytes, { replicas });
    assert.equal(reply.status, 201);
    digests.set(`file/${at}`, createHash("sha256").update(bytes).digest("hex"));
  }
  await cluster.waitFullyReplicated();
  return { cluster, client, digests };
}

async function recordsAt(client: ApiClient, node: string): Promise<readonly RecordBody[]> {
  return Promise.all(Array.from({ length: files }, async (_, at) => (await client.record(node, `file/${at}`)).record));
}

/** Waits until every responsive node reports that `id` holds no replicas and that none is missing. */
async function waitEmptied(cluster: Cluster, id: string): Promise<void> {
  const last = new Map<string, unknown>();
  const isEmpty = async () => {
    for (const member of cluster.members.filter(({ isResponsive }) => isResponsive)) {
      const status = await cluster.statusOf(member);
      const node = status?.nodes.find((each) => each.id === id);
      last.set(member.id, { of: node?.replicas, all: status?.replicas });
      if (status === undefined || node === undefined) return undefined;
      if (node.replicas.present + node.replicas.missing + status.replicas.missing > 0) return undefined;
    }
    return true;
  };
  await cluster.eventually(`${id} holds no replicas, and none is missing`, isEmpty, () => JSON.stringify([...last]));
}

/** How many replicas a node has copied from other nodes since it started. */
async function madeBy(cluster: Cluster, node: string): Promise<number> {
  const text = await (await request(`${cluster.node(node).api}/metrics`)).body.text();
  return [...text.matchAll(/^deposito_pull_made_total\{.*\} (\d+)$/gm)].reduce((sum, [, n]) => sum + Number(n), 0);
}

test("Repair: replicas of a node that is down beyond the grace period are re-created across zones, and the surplus is deleted when it returns", async (t) => {
  const { cluster, client, digests } = await fiveNodes(t);
  const had = (await recordsAt(client, "n1")).filter(({ placement }) => placement.some(({ node }) => node === "n4"));
  assert.ok(had.length > 0, "n4 held replicas");
  await cluster.node("n4").kill();
  await waitEmptied(cluster, "n4");
  let made = 0;
  for (const node of ["n1", "n2", "n3", "n5"]) made += await madeBy(cluster, node);
  assert.ok(made >= had.length, `only ${made} of ${had.length} replicas were re-created`);
  for (const { name, placement } of await recordsAt(client, "n1")) {
    assert.deepEqual(
      placement.map(({ state }) => state),
      Array(replicas).fill("present"),
      name,
    );
    const nodes = placement.map(({ node }) => node).toSorted();
    assert.ok(!nodes.includes("n4"), name);
    assert.equal(new Set(nodes.map((node) => zones[node])).size, replicas, `${name} on ${nodes.join(" and ")}`);
    const onDisk = (await cluster.replicasOnDisk(digests.get(name) ?? "")).filter((node) => node !== "n4");
    assert.deepEqual(onDisk, nodes, `${name}: the disks match the record`);
  }

  cluster.node("n4").start();
  await cluster.waitReady();
  // Records and disks are compared in the same poll, because a node that is starved of CPU for the grace period also
  // has its replicas re-created elsewhere.
  let surplus: readonly string[] = [];
  const isSettled = async () => {
    const records = await recordsAt(client, "n4");
    const recorded = records.flatMap(({ sha256, placement }) => placement.map(({ node }) => `${sha256} on ${node}`));
    const onDisks = [...(await cluster.allReplicasOnDisk())].flatMap(([node, nodeReplicas]) =>
      nodeReplicas.map(({ sha256, intact }) => `${sha256} on ${node}${intact ? "" : ", damaged"}`),
    );
    surplus = onDisks.filter((replica) => !recorded.includes(replica));
    const isFullyReplicated = records.every(({ placement }) => placement.length === replicas);
    return (isFullyReplicated && isDeepStrictEqual(onDisks.toSorted(), recorded.toSorted())) || undefined;
  };
  await cluster.eventually("the disks hold exactly the replicas in the records", isSettled, () => surplus.join(", "));
});
