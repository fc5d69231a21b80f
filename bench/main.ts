/**
 * `npm run bench`: benchmarks deposito on this machine against MinIO, SeaweedFS and etcd, if installed, or against
 * another checkout of deposito. A machine's speed drifts within minutes, so in every round each workload runs on all
 * systems back to back.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { exitWithUsage, integerOption, readOptions } from "../scripts/options.ts";
import { runOnHardDisk } from "./hard-disk/run-on-hard-disk.ts";
import { describeMachine } from "./machine.ts";
import { defaultFileCount, measureReplicaJobs } from "./replica-jobs.ts";
import { measureStall, type StallRound, stalls, stallTableOf } from "./slow-node.ts";
import { makeCertificates } from "./systems/certificates.ts";
import { type ClusterShape, startDeposito, startServer, threeReplicas } from "./systems/deposito.ts";
import { startEtcd } from "./systems/etcd.ts";
import { ensureMinioAddress, startMinio } from "./systems/minio.ts";
import { isInstalled, Processes } from "./systems/processes.ts";
import { startSeaweedfs } from "./systems/seaweedfs.ts";
import type { ServerSettings, System } from "./systems/system.ts";
import { type Result, type Round, tableOf } from "./table.ts";
import { type MemoryKind, measureIdleUsage, measureUsage, sum } from "./usage.ts";
import { firstWorkloads, type Measurement, type Peer, storeSmallFiles, type Workload, workloads } from "./workloads.ts";

type Start = (processes: Processes) => Promise<System>;

/** Systems that run at the same time and share a table. The first is this checkout. */
interface Comparison {
  readonly title: string;
  readonly peer?: Peer;
  readonly memory?: MemoryKind;
  /** Whether to stall a node instead of running the workloads. These systems run one after the other. */
  readonly hasSlowNode?: boolean;
  readonly starts: readonly Start[];
}

const usage = `npm run bench [-- [--against DIR] [--s3] [--hard-disk] [--beside REGEXP] [--only REGEXP] [--rounds COUNT] [--quick]]

  --against DIR    compares with another checkout of deposito, instead of MinIO, SeaweedFS and etcd;
                   with --beside, adds that checkout to their tables. Run npm run build in it first
  --s3             compares the HTTP API with S3; with --against, uses S3 for both checkouts
  --hard-disk      compares writes with MinIO on a modelled hard disk; needs root, FUSE and loop devices
  --beside REGEXP  only the tables whose titles match, such as 'MinIO, three' or 'slow node'
  --only REGEXP    only the workloads whose names match, such as 'parts|idle'
  --rounds COUNT   number of rounds (default: 5)
  --quick          shorter measurements and warm-ups, and one round unless --rounds is given
`;
const { values } = readOptions(usage, {
  options: {
    against: { type: "string" },
    s3: { type: "boolean" },
    "hard-disk": { type: "boolean" },
    beside: { type: "string" },
    only: { type: "string" },
    rounds: { type: "string" },
    quick: { type: "boolean" },
  },
});
const roundCount = integerOption(usage, "rounds", values.rounds, { from: 1 }) ?? (values.quick === true ? 1 : 5);
const seconds = values.quick === true ? 1 : 2;
/** Compilers, heaps and the page cache make a system's first requests of each kind dearer than the later ones. */
const warmUpSeconds = values.quick === true ? 1 : 3;
/** The length of the healthy period, and of the one with a slow node. */
const stallSeconds = values.quick === true ? 4 : 10;
/** The pause between loads, so that background work from one load does not count towards the next. */
const pauseMs = 400;
/** Systems finish their startup work within this time. */
const settleMs = 2500 * seconds;
const freshTitle = "idle after the start, for a second";
const idleTitle = "idle after 2,000 deposits, for a second";
const emptyRound: Round = { perSecond: NaN, p50Ms: NaN, p99Ms: NaN, cpuMs: NaN, peakBytes: NaN, failures: [] };
const twoReplicas: ClusterShape = { nodeCount: 3, replicas: 2, throughS3: true };
const here = join(import.meta.dirname, "..");
const only = new RegExp(values.only ?? "");

const selectedStalls = stalls.filter(({ title }) => only.test(title));
const selected = comparisons().filter(
  ({ title, peer, hasSlowNode }) =>
    new RegExp(values.beside ?? "").test(title) &&
    (hasSlowNode === true ? selectedStalls.length > 0 : hasWarmRows(peer) || select(firstWorkloads, peer).length > 0),
);
const jobsTitle = "Jobs on small files";
const hasJobs =
  new RegExp(values.beside ?? "").test(jobsTitle) && only.test(jobsTitle) && !values["hard-disk"] && !values.s3;
if (selected.length === 0 && !hasJobs)
  exitWithUsage(usage, "Nothing to measure: no workload of an installed system matches.");
if (selected.some(({ peer }) => peer === "MinIO")) ensureMinioAddress();
const parentFolder = values["hard-disk"] === true ? await runOnHardDisk() : tmpdir();

const folder = mkdtempSync(join(parentFolder, "deposito-bench-"));
const started: Processes[] = [];
let madeCertsDir: string | undefined;
process.on("exit", () => {
  for (const processes of started) processes.kill();
  rmSync(folder, { recursive: true, force: true, maxRetries: 20 }); // a killed process may write for a moment
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

process.stdout.write(`${describeMachine()}\n\n`);
for (const comparison of selected) {
  log(comparison.title);
  const table =
    comparison.hasSlowNode === true
      ? stallTableOf(await compareStalls(comparison))
      : tableOf([...(await compareFirstRequests(comparison)), ...(await compare(comparison))]);
  process.stdout.write(`### ${comparison.title}\n\n${table}\n\n`);
  for (const processes of started) processes.kill();
}
if (hasJobs) {
  log(jobsTitle);
  const fileCount = values.quick === true ? 2000 : defaultFileCount;
  const table = await measureReplicaJobs({ checkouts: listCheckouts(), fileCount, newProcesses });
  process.stdout.write(`### ${jobsTitle}\n\n${table}\n\n`);
}
process.exit();

function listCheckouts(): readonly { readonly name: string; readonly path: string }[] {
  const { against } = values;
  return [
    { name: "deposito", path: here },
    ...(against === undefined ? [] : [{ name: against, path: resolve(against) }]),
  ];
}

function comparisons(): readonly Comparison[] {
  const { against, s3 } = values;
  const checkouts = listCheckouts();
  const clusters = (shape: ClusterShape, settings?: () => ServerSettings): readonly Start[] =>
    checkouts.map(
      ({ name, path }) =>
        (processes) =>
          startDeposito(name, path, { ...shape, ...settings?.() }, processes),
    );
  const servers = (settings?: () => ServerSettings): readonly Start[] =>
    checkouts.map(
      ({ name, path }) =>
        (processes) =>
          startServer(name, path, processes, settings?.()),
    );
  if (values["hard-disk"] === true) {
    const starts: readonly Start[] = [...servers(), (processes) => startMinio(1, processes)];
    return [{ title: "MinIO, one node, on a hard disk", peer: "MinIO on a hard disk", starts }];
  }
  const shape = { ...threeReplicas, throughS3: s3 === true };
  if (against !== undefined && values.beside === undefined)
    return [{ title: "Another checkout", starts: clusters(shape) }];
  if (against === undefined && s3 === true) {
    const throughS3: Start = (processes) => startDeposito("through S3", here, shape, processes);
    return [{ title: "The HTTP API and S3", starts: [...clusters(threeReplicas), throughS3] }];
  }

  const minio = (title: string, nodeCount: number, starts: readonly Start[]): Comparison => ({
    title,
    peer: "MinIO",
    starts: [...starts, (processes) => startMinio(nodeCount, processes)],
  });
  const others = [
    { name: "SeaweedFS", command: "weed", start: startSeaweedfs },
    { name: "etcd", command: "etcd", start: startEtcd },
  ].filter(({ command }) => isInstalled(command));
  const threeCopies: Comparison = {
    title: [...others.map(({ name }) => name), "three copies"].join(", "),
    ...(others.length > 0 ? { peer: "SeaweedFS" } : {}),
    starts: [...clusters(shape), ...others.map(({ start }) => start)],
  };
  if (!isInstalled("minio"))
    return [{ title: "A slow node", hasSlowNode: true, starts: clusters(twoReplicas) }, threeCopies];
  return [
    minio("MinIO, one node", 1, servers()),
    {
      title: "MinIO, one node, TLS",
      peer: "MinIO with TLS",
      starts: [...servers(withTls), (processes) => startMinio(1, processes, withTls())],
    },
    {
      title: "MinIO, one node, with a key",
      peer: "MinIO with a key",
      starts: [...servers(withKey), (processes) => startMinio(1, processes, withKey())],
    },
    {
      title: "MinIO, one node, within 256 MiB (anonymous memory)",
      peer: "MinIO",
      memory: "anonymous",
      starts: [...servers(withMemoryLimit), (processes) => startMinio(1, processes, withMemoryLimit())],
    },
    minio("MinIO, three nodes, unencrypted", 3, clusters(twoReplicas)),
    {
      title: "MinIO, three nodes, TLS",
      peer: "MinIO",
      starts: [...clusters(twoReplicas, withTls), (processes) => startMinio(3, processes, withTls())],
    },
    { ...minio("MinIO, a slow node", 3, clusters(twoReplicas)), hasSlowNode: true },
    threeCopies,
  ];
}

function withTls(): ServerSettings {
  return { certsDir: (madeCertsDir ??= makeCertificates(folder)) };
}

function withKey(): ServerSettings {
  return { hasKey: true };
}

function withMemoryLimit(): ServerSettings {
  return { memoryLimit: "256MiB" };
}

function select(candidates: readonly Workload[], peer: Peer | undefined): readonly Workload[] {
  return candidates.filter(({ title, peers }) => only.test(title) && (peer === undefined || peers.includes(peer)));
}

function hasWarmRows(peer: Peer | undefined): boolean {
  return only.test(freshTitle) || only.test(idleTitle) || select(workloads, peer).length > 0;
}

/** In each round, starts each system anew and alone, and discards it after `use`. */
async function withNewSystems(
  starts: readonly Start[],
  use: (system: System, isOwn: boolean) => Promise<void>,
): Promise<void> {
  for (let round = 1; round <= roundCount; round++)
    for (const start of round % 2 === 1 ? starts : starts.toReversed()) {
      const processes = newProcesses();
      await use(await start(processes), start === starts[0]);
      await processes.discard();
    }
}

async function compareStalls({ starts }: Comparison): Promise<readonly StallRound[]> {
  const rounds: StallRound[] = [];
  for (const stall of selectedStalls)
    await withNewSystems(starts, async (system, isOwn) => {
      log(`${stall.title}: ${system.name}`);
      const measured = await measureStall(system, stall, stallSeconds);
      if (isOwn) checkFailures(measured.flatMap(({ healthy, slow }) => [healthy, slow]));
      rounds.push(...measured);
    });
  return rounds;
}

async function compareFirstRequests({ peer, starts, memory = "resident" }: Comparison): Promise<readonly Result[]> {
  const chosen = select(firstWorkloads, peer).map((workload) => ({ ...workload, byName: new Map<string, Round[]>() }));
  if (chosen.length === 0) return [];
  await withNewSystems(starts, async (system, isOwn) => {
    log(`the first requests: ${system.name}`);
    for (const { prepare, byName } of chosen) {
      const measurement = await prepare(system, folder);
      if (measurement === undefined) continue;
      const round = await measure(system, measurement, memory);
      if (isOwn) checkFailures([round]);
      byName.getOrInsert(system.name, []).push(round);
    }
  });
  return chosen.flatMap(({ title, byName }) =>
    [...byName].map(([name, rounds]) => ({ title, system: { name }, rounds })),
  );
}

/** Another system's failures only appear in the table. Those of this checkout also fail the benchmark. */
function checkFailures(ownRounds: readonly Pick<Round, "failures">[]): void {
  if (ownRounds.some(({ failures }) => failures.length > 0)) process.exitCode = 1;
}

async function compare({ peer, starts, memory = "resident" }: Comparison): Promise<readonly Result[]> {
  if (!hasWarmRows(peer)) return [];
  const systems = await Promise.all(starts.map((start) => start(newProcesses())));
  const idleRows = async (title: string) =>
    only.test(title) ? await Promise.all(systems.map((system) => measureIdle(title, system, memory))) : [];
  const fresh = await idleRows(freshTitle);
  await Promise.all(systems.map((system) => storeSmallFiles(system)));
  log("the systems are running and have their test files");
  const idle = [...fresh, ...(await idleRows(idleTitle))];
  const byWorkload: (Result & { system: System; rounds: Round[]; measurement: Measurement })[][] = [];
  for (const workload of select(workloads, peer)) {
    const row = [];
    for (const system of systems) {
      const measurement = await workload.prepare(system, folder);
      if (measurement !== undefined) row.push({ title: workload.title, system, rounds: [], measurement });
      else if (system === systems[0]) break; // the other systems would have nothing to be compared with
    }
    byWorkload.push(row);
  }
  const results = byWorkload.flat();
  log("warming up");
  // Of the warm-up, only the failures are reported.
  for (const { rounds, measurement } of results)
    rounds.push({ ...emptyRound, failures: (await measurement(warmUpSeconds)).flatMap(({ failures }) => failures) });
  for (let round = 1; round <= roundCount; round++) {
    log(`round ${round} of ${roundCount}`);
    // Alternate the order, because one system's background work after its load slows down the next system.
    for (const row of byWorkload)
      for (const { system, rounds, measurement } of round % 2 === 1 ? row : row.toReversed())
        rounds.push(await measure(system, measurement, memory));
  }
  checkFailures(results.filter(({ system }) => system === systems[0]).flatMap(({ rounds }) => rounds));
  const peaks = byWorkload.length > 1 ? systems.map((system) => peakOf(system, results)) : [];
  return [...results, ...idle, ...peaks];
}

function newProcesses(): Processes {
  const processes = new Processes(join(folder, `${started.length}`));
  started.push(processes);
  return processes;
}

async function measureIdle(title: string, system: System, memory: MemoryKind): Promise<Result> {
  const rounds: Round[] = [];
  await delay(settleMs);
  while (rounds.length < roundCount) {
    const stopMeasuring = measureIdleUsage(system.pids, memory);
    await delay(1000 * seconds);
    const { cpuMs, peakBytes } = stopMeasuring();
    rounds.push({ ...emptyRound, cpuMs: cpuMs / seconds, peakBytes });
  }
  return { title, system, rounds };
}

async function measure(system: System, measurement: Measurement, memory: MemoryKind): Promise<Round> {
  await delay(pauseMs);
  const stopMeasuring = measureUsage(system.pids, memory);
  const outcomes = await measurement(seconds);
  const { cpuMs, peakBytes } = stopMeasuring();
  return {
    ...emptyRound,
    ...outcomes[0],
    cpuMs: (outcomes[0]?.commandCpuMs ?? cpuMs) / sum(outcomes.map(({ requests }) => requests)),
    peakBytes,
    failures: outcomes.flatMap(({ failures }) => failures),
  };
}

function peakOf(system: System, results: readonly Result[]): Result {
  const ownResults = results.filter((result) => result.system === system);
  const rounds = Array.from({ length: roundCount }, (_, at) => ({
    ...emptyRound,
    peakBytes: Math.max(...ownResults.map((result) => result.rounds.at(at - roundCount)?.peakBytes ?? 0)),
  }));
  return { title: "the highest of all workloads", system, rounds };
}

function log(text: string): void {
  process.stderr.write(`${text}\n`);
}
