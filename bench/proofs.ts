/**
 * `node bench/proofs.ts [--files 10000] [--seconds 15] [--kib 4]`: before a node deletes a replica, it has another
 * replica verified. This measures the cost of that rule and its effect on client latency.
 *
 *   fill 4 nodes, 3 replicas ─► clients alone ─► clients while all counts drop to 2 ─► clients while a node drains
 *
 * To compare, run a build without that rule on the same machine, because machine speeds drift.
 */
import { randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { inParallel } from "../node/storage/blobs/in-parallel.ts";
import type { ApiClient } from "../test/support/api-client.ts";
import { Cluster } from "../test/support/cluster.ts";
import { cpuSecondsOf } from "../test/support/process-stats.ts";
import { PacedClients } from "./paced-clients.ts";

const { values } = parseArgs({
  options: {
    files: { type: "string", default: "10000" },
    seconds: { type: "string", default: "15" },
    kib: { type: "string", default: "4" },
  },
});
const fileIndexes = Array.from({ length: Number(values.files) }, (_, at) => at);
const concurrency = 8;
const timeoutMs = 30 * 60_000;

const cluster = await Cluster.create({ nodes: 4, environment: { DEPOSITO_LOG_LEVEL: "warn" } });
try {
  await cluster.start();
  await cluster.waitConnected();
  const client = await cluster.registerClient();
  const bytes = randomBytes(Number(values.kib) * 1024);
  await inParallel(fileIndexes, concurrency, async (at) => {
    bytes.writeUInt32LE(at, 0);
    expectStatus(
      201,
      (await client.deposit(coordinatorOf(at), `file/${at}`, Buffer.from(bytes), { replicas: 3 })).status,
    );
  });
  await measure(client);
} finally {
  await cluster.close();
}

async function measure(client: ApiClient): Promise<void> {
  const clients = new PacedClients({
    client,
    coordinators: cluster.members.map(({ id }) => id),
    readers: 4,
    writers: 2,
    pauseMs: 20,
    depositBytes: 16 * 1024,
    anyFile: () => `file/${Math.floor(Math.random() * fileIndexes.length)}`,
  });
  const measurePhase = async (title: string, work: () => Promise<void>) => {
    clients.takeLatencies();
    const [startMs, cpuBefore] = [performance.now(), cpuSeconds()];
    await work();
    const seconds = (performance.now() - startMs) / 1000;
    const { read, deposit } = clients.takeLatencies();
    process.stdout.write(
      `${title.padEnd(16)} ${seconds.toFixed(1).padStart(6)} s, ${(cpuSeconds() - cpuBefore).toFixed(1)} s of processors; ` +
        `read p50 ${read.p50Ms.toFixed(1)} p99 ${read.p99Ms.toFixed(1)} ms; deposit p50 ${deposit.p50Ms.toFixed(1)} p99 ${deposit.p99Ms.toFixed(1)} ms\n`,
    );
  };
  await measurePhase("clients alone", () => delay(Number(values.seconds) * 1000));
  await measurePhase("counts lowered", async () => {
    await inParallel(fileIndexes, concurrency, async (at) =>
      expectStatus(200, (await client.edit(coordinatorOf(at), `file/${at}`, { replicas: 2 })).status),
    );
    await waitSettled(() => true);
  });
  await measurePhase("a node drained", async () => {
    await cluster.adminRequest("n1", "POST", "/v1/cluster/nodes/n4/drain");
    await waitSettled((countsOf) => (countsOf("n4")?.present ?? 1) === 0);
  });
  await clients.stop();
}

type ReplicaCounts = { readonly present: number; readonly missing: number; readonly doomed: number };

/** Waits until no replicas remain to be created or deleted, apart from the few that the running clients cause. */
async function waitSettled(isDone: (countsOf: (id: string) => ReplicaCounts | undefined) => boolean): Promise<void> {
  const leader = await cluster.waitForLeader();
  const checkSettled = async () => {
    const nodes = (await cluster.statusOf(leader))?.nodes;
    const pending = nodes?.reduce((sum, { replicas }) => sum + replicas.missing + replicas.doomed, 0) ?? 1;
    return (pending < 10 && isDone((id) => nodes?.find((node) => node.id === id)?.replicas)) || undefined;
  };
  await cluster.eventually("replicas are where they belong", checkSettled, undefined, timeoutMs);
}

function coordinatorOf(at: number): string {
  return `n${1 + (at % 4)}`;
}

function cpuSeconds(): number {
  return cluster.members.reduce((sum, { pid }) => sum + (pid === undefined ? 0 : cpuSecondsOf(pid)), 0);
}

function expectStatus(expected: number, status: number): void {
  if (status !== expected) throw new Error(`expected status ${expected}, got ${status}`);
}
