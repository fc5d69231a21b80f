/**
 * `node bench/replica-jobs.ts`: measures the jobs that move the replicas of many small files, beside their deposit. A
 * job lasts until no node has a replica left to create or delete. `npm run bench` includes the table.
 */
import { execFile } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { type ClusterNodeJson, OperatorClient } from "../client/index.ts";
import { integerOption, readOptions } from "../scripts/options.ts";
import { cpuSecondsOf } from "../test/support/process-stats.ts";
import { makeSmallFiles } from "./small-files.ts";
import { builtCommand } from "./systems/build.ts";
import { startNodes } from "./systems/deposito.ts";
import { Processes } from "./systems/processes.ts";
import { digits } from "./table.ts";
import { sum } from "./usage.ts";

interface Checkout {
  readonly name: string;
  readonly path: string;
}

interface ReplicaJobsOptions {
  /** The first is compared with the others. */
  readonly checkouts: readonly Checkout[];
  readonly fileCount: number;
  /** Returns an empty set of processes, which the caller kills at its exit. */
  readonly newProcesses: () => Processes;
}

interface JobResult {
  readonly title: string;
  readonly replicaCount: number;
  readonly seconds: number;
  readonly cpuSeconds: number;
}

export const defaultFileCount = 20_000;
const replicas = 2;
const pollMs = 500;
const maxJobMs = 3_600_000;

/** Runs each job once for each checkout, and returns a Markdown table. */
export async function measureReplicaJobs({ checkouts, fileCount, newProcesses }: ReplicaJobsOptions): Promise<string> {
  const source = join(newProcesses().folder, "files");
  makeSmallFiles(source, fileCount);
  const results = checkouts.map((): JobResult[] => []);
  for (const [nodeCount, jobs] of [[3, fileJobs] as const, [5, nodeJobs] as const])
    for (const [at, { path }] of checkouts.entries()) {
      const processes = newProcesses();
      results[at]?.push(...(await jobs(await startCluster(path, processes, nodeCount), source, fileCount)));
      await processes.discard();
    }
  rmSync(source, { recursive: true });
  return tableOf(checkouts, results);
}

type Cluster = Awaited<ReturnType<typeof startCluster>>;

async function fileJobs({ measure, deposito }: Cluster, source: string, fileCount: number): Promise<JobResult[]> {
  const copyCount = replicas * fileCount;
  return [
    await measure("deposit", copyCount, () => deposito("put", source)),
    await measure("count from 2 to 3", fileCount, () => deposito("replicas", "files/", "3")),
    await measure("count from 3 to 2", fileCount, () => deposito("replicas", "files/", "2")),
    await measure("`cp`", copyCount, () => deposito("cp", "files/", "copies/")),
  ];
}

async function nodeJobs(cluster: Cluster, source: string): Promise<JobResult[]> {
  const { measure, deposito, operator, api } = cluster;
  // A node keeps a replica of each file that it receives, so all nodes receive equally many.
  const folders = readdirSync(source).map((name) => join(source, name));
  for (const [node, share] of Map.groupBy(folders, (_, at) => at % api.length))
    await deposito("put", ...share, `--endpoint=${api[node]}`);
  const empty = async (title: string, begin: (id: string) => Promise<unknown>) => {
    const { leader, nodes } = await operator.cluster();
    // Not the leader, whose loss would add an election, nor the first node, which this benchmark asks.
    const chosen = nodes.findLast(({ id, replicas }) => id !== leader && replicas.present > 0) as ClusterNodeJson;
    const { id, replicas } = chosen;
    const isEmpty = (node: ClusterNodeJson) => node.id !== id || node.replicas.present === 0;
    return await measure(title, replicas.present, () => begin(id), isEmpty);
  };
  return [
    await empty("drain of one node of five", (id) => operator.drain(id)),
    await empty("repair after the loss of a node", cluster.loseNode),
  ];
}

async function startCluster(checkout: string, processes: Processes, nodeCount: number) {
  const shape = { nodeCount, replicas, throughS3: false };
  const { api, adminToken, clientId, secret } = await startNodes(checkout, processes, shape);
  const operator = new OperatorClient({ endpoints: api.slice(0, 1), adminToken, confirm: () => "all" });
  const pids = new Map(processes.pids.map((pid, at) => [`n${at + 1}`, pid]));
  const env = {
    ...process.env,
    DEPOSITO_ENDPOINTS: api.join(","),
    DEPOSITO_CLIENT_ID: clientId,
    DEPOSITO_CLIENT_SECRET: secret,
  };

  async function deposito(...args: readonly string[]): Promise<void> {
    const command = [builtCommand(checkout), ...args, "--quiet"];
    await promisify(execFile)(process.execPath, command, { env, maxBuffer: 2 ** 30 });
  }

  /** Gives up the node's replicas at once, as the cluster does by itself after the grace period. */
  async function loseNode(id: string): Promise<void> {
    process.kill(pids.get(id) as number, "SIGKILL");
    pids.delete(id);
    await waitUntil(async () => (await operator.cluster()).nodes.some((node) => node.id === id && node.state !== "up"));
    await operator.removeNode(id, { acceptDataLoss: true });
  }

  async function measure(
    title: string,
    replicaCount: number,
    begin: () => Promise<unknown>,
    isDone: (node: ClusterNodeJson) => boolean = () => true,
  ): Promise<JobResult> {
    const before = new Map(pids.values().map((pid) => [pid, cpuSecondsOf(pid)]));
    const startedMs = performance.now();
    await begin();
    await waitUntil(async () => {
      const { nodes, replicas: all } = await operator.cluster();
      const isIdle = ({ id, replicas }: ClusterNodeJson) => !pids.has(id) || replicas.missing + replicas.doomed === 0;
      return all.unplaced === 0 && nodes.every((node) => isIdle(node) && isDone(node));
    });
    const cpuSeconds = sum([...pids.values()].map((pid) => cpuSecondsOf(pid) - (before.get(pid) ?? 0)));
    return { title, replicaCount, seconds: (performance.now() - startedMs) / 1000, cpuSeconds };
  }

  return { api, operator, deposito, loseNode, measure };
}

async function waitUntil(isDone: () => Promise<boolean>): Promise<void> {
  const deadlineMs = performance.now() + maxJobMs;
  while (!(await isDone())) {
    if (performance.now() > deadlineMs) throw new Error("a job has not ended within an hour");
    await delay(pollMs);
  }
}

/** A ratio is the first checkout's processor time for a replica, divided by this checkout's. */
function tableOf(checkouts: readonly Checkout[], results: readonly (readonly JobResult[])[]): string {
  const head = "| | system | replicas | time | processor time | over the deposit | for a replica | ratio |";
  const msForReplica = ({ cpuSeconds, replicaCount }: JobResult) => (1000 * cpuSeconds) / replicaCount;
  const lines = (results[0] ?? []).flatMap((first, row) =>
    results.map((jobs, at) => {
      const [deposit, job] = [jobs[0], jobs[row]] as [JobResult, JobResult];
      const cells = [
        at === 0 ? job.title : "",
        checkouts[at]?.name,
        job.replicaCount.toLocaleString("en-US"),
        `${digits(job.seconds)} s`,
        `${digits(job.cpuSeconds)} s`,
        (job.cpuSeconds / deposit.cpuSeconds).toFixed(2),
        `${digits(msForReplica(job))} ms`,
        at === 0 ? "" : (msForReplica(first) / msForReplica(job)).toFixed(2),
      ];
      return `| ${cells.join(" | ")} |`;
    }),
  );
  return [head, head.replaceAll(/[^|]+/g, " --- "), ...lines].join("\n");
}

if (import.meta.main) {
  const usage = `node bench/replica-jobs.ts [--files COUNT] [--against DIR]

  --files COUNT  number of files, of 1 to 20 KiB each (default: ${defaultFileCount})
  --against DIR  compares with another checkout of deposito. Run npm run build in it first
`;
  const { values } = readOptions(usage, { options: { files: { type: "string" }, against: { type: "string" } } });
  const fileCount = integerOption(usage, "files", values.files, { from: 500 }) ?? defaultFileCount;
  const checkouts = [{ name: "deposito", path: join(import.meta.dirname, "..") }];
  if (values.against !== undefined) checkouts.push({ name: values.against, path: resolve(values.against) });
  const folder = mkdtempSync(join(tmpdir(), "deposito-replica-jobs-"));
  const started: Processes[] = [];
  process.on("exit", () => {
    for (const processes of started) processes.kill();
    rmSync(folder, { recursive: true, force: true, maxRetries: 20 }); // a killed process may write for a moment
  });
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
  const newProcesses = () => {
    const processes = new Processes(join(folder, `${started.length}`));
    started.push(processes);
    return processes;
  };
  process.stdout.write(`${await measureReplicaJobs({ checkouts, fileCount, newProcesses })}\n`);
  process.exit();
}
