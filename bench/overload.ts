/**
 * `node bench/overload.ts [--nodes 3] [--only KIND] [--mixed] [--seconds 600] [--memory-limit SIZE]`: measures a node's
 * memory and health-check latency under as many requests as it admits. It sends one kind of request at a time, or all
 * kinds at once with `--mixed`. The requests come from several addresses and clients, because a single one gets only
 * half of the admission slots.
 *
 * `--seconds` is how long clients wait for a response. Exits with 1 if a node uses more than 512 MiB of anonymous
 * memory, or answers a health check so late that a supervisor would restart it.
 */
import { connect } from "node:net";
import { parseArgs } from "node:util";
import { Worker } from "node:worker_threads";
import { Cluster } from "../test/support/cluster.ts";
import type { ClusterMember } from "../test/support/cluster-member.ts";
import { fillMembers, newOwner } from "../test/support/fill-nodes.ts";
import { freePorts } from "../test/support/free-ports.ts";
import { anonymousMemoryBytes } from "../test/support/process-stats.ts";
import type { OverloadJob } from "./overload-child.ts";
import {
  createUpload,
  type Owner,
  type Ports,
  type RequestKind,
  readBytes,
  readName,
  requestKinds,
} from "./overload-requests.ts";
import { limitEnvironment } from "./systems/memory-limit.ts";

const { values } = parseArgs({
  options: {
    nodes: { type: "string", default: "3" },
    only: { type: "string", default: "" },
    mixed: { type: "boolean", default: false },
    seconds: { type: "string", default: "600" },
    "memory-limit": { type: "string" },
  },
});
const ownerCount = 8;
/** Each owner's share of the 2,000 admission slots when there are eight owners. */
const requestsPerOwner = 222;
const maxAnonMiB = 512;
const maxProbeMs = 10_000;
const holdMs = 8000;
const timeoutMs = 1000 * Number(values.seconds);
const probeEveryMs = 250;

const selected = requestKinds.filter(({ name }) => name.includes(values.only));
for (const phase of values.mixed ? [selected] : selected.map((kind) => [kind])) await runOnFreshCluster(phase);

/** Uses fresh nodes for each phase, because a process seldom returns memory to the system. */
async function runOnFreshCluster(phase: readonly RequestKind[]): Promise<void> {
  const s3Ports = await freePorts(Number(values.nodes));
  const limit = values["memory-limit"];
  const cluster = await Cluster.create({
    nodes: s3Ports.length,
    mapNodes: (nodes) => nodes.map((node, at) => ({ ...node, s3: { host: "127.0.0.1", port: s3Ports[at] ?? 0 } })),
    config: { raft: {}, limits: {}, repair: {} },
    environment: { DEPOSITO_LOG_LEVEL: "error", ...(limit !== undefined && limitEnvironment(limit)) },
  });
  try {
    const lister = newOwner();
    await fillMembers(cluster.members, { owner: lister, files: 1000, replicas: 1 });
    await cluster.start();
    const ports = { api: Number(new URL(cluster.node(0).api).port), s3: s3Ports[0] ?? 0 };
    const others = await Promise.all(Array.from({ length: ownerCount - 1 }, () => cluster.registerClient()));
    const owners: Owner[] = [];
    for (const credentials of [lister, ...others.map((client) => client.credentials)]) {
      // Half of the owners read a file stored on the loaded node, and half a file stored on another node.
      const holder = cluster.node(owners.length % 2 === 0 ? 0 : s3Ports.length - 1).id;
      await cluster.clientOf(credentials).deposit(holder, readName, Buffer.alloc(readBytes), { replicas: 1 });
      owners.push({ credentials, uploadId: await createUpload(credentials, ports.s3) });
    }
    await runPhase(cluster, phase, owners, ports);
  } finally {
    await cluster.close();
  }
}

async function runPhase(
  cluster: Cluster,
  phase: readonly RequestKind[],
  owners: readonly Owner[],
  ports: Ports,
): Promise<void> {
  const requests = owners.flatMap((owner, at) =>
    Array.from({ length: requestsPerOwner }, (_, number) => {
      const body = number % phase.length;
      const { protocol, head, stalls } = phase[body] as RequestKind;
      return { port: ports[protocol], from: `127.0.0.${at + 1}`, head: head(owner, ports, number), body, stalls };
    }),
  );
  const workerData: OverloadJob = { requests, bodies: phase.map(({ body }) => body), holdMs, timeoutMs };
  const startMs = performance.now();
  const finished = new Promise<Record<string, number>>((resolve, reject) => {
    new Worker(new URL("overload-child.ts", import.meta.url), { workerData })
      .on("message", resolve)
      .on("error", reject);
  });
  let isDone = false;
  const outcomes = finished.finally(() => (isDone = true));
  outcomes.catch(() => undefined); // awaited below
  const peakMiB = new Map<string, number>();
  const probes: Promise<number>[] = [];
  while (!isDone) {
    for (const member of cluster.members)
      peakMiB.set(member.id, Math.max(peakMiB.get(member.id) ?? 0, anonymousMemoryBytes(member.pid ?? 0) / 2 ** 20));
    probes.push(probeLivenessMs(cluster.node(0)));
    await new Promise((resolve) => setTimeout(resolve, probeEveryMs));
  }
  const slowestProbeMs = Math.max(...(await Promise.all(probes)));
  const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
  const memory = [...peakMiB].map(([id, peak]) => `${id} ${peak.toFixed(0)}`).join(", ");
  const outcomeTexts = Object.entries(await outcomes).map(([outcome, times]) => `${times} × ${outcome}`);
  const name = phase.length === 1 ? phase[0]?.name : `${phase.length} kinds at once`;
  process.stdout.write(
    `${name?.padEnd(34)} ${seconds.padStart(6)} s   MiB: ${memory}   /livez after ${slowestProbeMs.toFixed(0)} ms at most   ${outcomeTexts.join(", ")}\n`,
  );
  if (Math.max(...peakMiB.values()) > maxAnonMiB || slowestProbeMs > maxProbeMs) process.exitCode = 1;
}

/** Times a `/livez` request on a new connection, as a supervisor would send it. */
function probeLivenessMs({ api }: ClusterMember): Promise<number> {
  const startMs = performance.now();
  return new Promise((resolve, reject) => {
    // A supervisor has its own address. The load's addresses may have used up their shares of the connections.
    const socket = connect({ port: Number(new URL(api).port), host: "127.0.0.1", localAddress: "127.0.0.99" });
    socket.write("GET /livez HTTP/1.1\r\nHost: n1\r\nConnection: close\r\n\r\n");
    socket.on("error", reject);
    socket.once("data", () => {
      resolve(performance.now() - startMs);
      socket.destroy();
    });
  });
}
