/**
 * `node bench/tenants.ts`: measures how requests, lists and memory grow with the number of tenants, beside MinIO. Each
 * tenant has a bucket with versioning, a policy and a user. It exits with 1 if a figure is above its limit. Linux only.
 */

import { randomUUID } from "node:crypto";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { integerOption, readOptions } from "../scripts/options.ts";
import { percentile } from "./load/run.ts";
import { describeMachine } from "./machine.ts";
import { Processes } from "./systems/processes.ts";
import { digits } from "./table.ts";
import { type Server, startOurs, startTheirs } from "./tenants/servers.ts";
import { longestStallMs } from "./tenants/stalls.ts";
import { addTenants, getFiles, putFiles, type Shape } from "./tenants/workload.ts";
import { measureIdleUsage, measureUsage } from "./usage.ts";

const usage = `node bench/tenants.ts [OPTIONS]

  --tenants COUNTS    separated by commas (default: 10,1000,10000)
  --files COUNT       of all tenants together (default and minimum: the largest count of tenants)
  --bucket-policies   each bucket also has a policy that denies requests from outside 127.0.0.0/8
  --groups-and-keys   each user also has a group and a service account; otherwise those lists are empty
  --cheap-passwords   deposito hashes passwords with a trivial cost, which saves a tenth of a second for each tenant
  --no-limit          without the memory limit of 256 MiB
  --no-minio          without MinIO, which must otherwise be on the path
  --keep FOLDER       keeps the servers' data there, and skips each set-up that an earlier run has finished
  --node-flag=FLAG    for the Node that runs deposito, such as --node-flag=--cpu-prof; can be repeated
`;
const [text, flag] = [{ type: "string" }, { type: "boolean" }] as const;
const { values } = readOptions(usage, {
  options: {
    tenants: text,
    files: text,
    "bucket-policies": flag,
    "groups-and-keys": flag,
    "cheap-passwords": flag,
    "no-limit": flag,
    "no-minio": flag,
    keep: text,
    "node-flag": { ...text, multiple: true },
  },
});
const sizes = (values.tenants ?? "10,1000,10000")
  .split(",")
  .flatMap((count) => integerOption(usage, "tenants", count, { from: 1 }) ?? [])
  .toSorted((a, b) => a - b);
const files = integerOption(usage, "files", values.files, { from: Math.max(...sizes) }) ?? Math.max(...sizes);
const hasMemoryLimit = values["no-limit"] !== true;
/** A GET is compared with the fewest tenants. A list may grow `listGrowth` times as fast as the tenants. */
const limits = { getGrowth: 1.3, memoryMib: 256, stallMs: 100, listGrowth: 1.2 };
const rounds = 3;
/** The server exits through `execve` if it can, and Node would then write no profile. */
const nodeFlags = values["node-flag"]?.concat("--import=data:text/javascript,delete process.execve") ?? [];
if (values["cheap-passwords"]) nodeFlags.push(`--import=${import.meta.resolve("./tenants/cheap-passwords.ts")}`);

interface Cost {
  readonly ms: number;
  readonly cpuMs: number;
}

interface Result {
  readonly name: string;
  readonly tenants: number;
  /** Per tenant. Undefined if an earlier run did the set-up. */
  readonly setUpCpuMs: number | undefined;
  readonly getCpuMs: number;
  /** Before the lists. MinIO's encrypted admin calls add 64 MiB for Argon2. */
  readonly requestsPeakMib: number;
  readonly peakMib: number;
  readonly lists: ReadonlyMap<string, Cost>;
  /** The longest stall of each step. */
  readonly stallsMs: ReadonlyMap<string, number>;
}

const workDir = values.keep === undefined ? mkdtempSync(join(tmpdir(), "deposito-tenants-")) : resolve(values.keep);
const print = (line: string): void => void process.stdout.write(`${line}\n`);
let running: Processes | undefined;
process.on("exit", () => {
  running?.kill();
  if (values.keep === undefined) rmSync(workDir, { recursive: true, force: true, maxRetries: 20 });
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

print(`${describeMachine()}\n`);
const ours: Result[] = [];
for (const tenants of sizes) ours.push(await measure("deposito", startOurs, tenants));
const theirs: Result[] = [];
if (values["no-minio"] !== true) for (const tenants of sizes) theirs.push(await measure("MinIO", startTheirs, tenants));
printTable([...ours, ...theirs]);
const misses = ours.flatMap((result, at) => missesOf(result, ours[0], ours[at - 1]));
for (const miss of misses) print(miss);
process.exit(misses.length > 0 ? 1 : 0);

async function measure(name: string, start: typeof startOurs, tenants: number): Promise<Result> {
  const [hasBucketPolicies, hasGroupsAndKeys] = [
    values["bucket-policies"] === true,
    values["groups-and-keys"] === true,
  ];
  const shape: Shape = { tenants, files, hasBucketPolicies, hasGroupsAndKeys };
  const folder = join(workDir, [name, ...Object.values(shape)].join("-"));
  // Written last, so it also marks a finished set-up.
  const passwordFile = join(folder, "root-password");
  const isSetUp = existsSync(passwordFile);
  if (!isSetUp) rmSync(folder, { recursive: true, force: true });
  const rootPassword = isSetUp ? readFileSync(passwordFile, "utf8") : randomUUID();
  running = new Processes(folder);
  const settings = {
    rootPassword,
    nodeFlags,
    ...(hasMemoryLimit && { memoryLimit: `${limits.memoryMib}MiB` }),
  };
  const server: Server = await start(running, settings);
  const { pids } = running;
  const stopWatchingMemory = measureUsage(pids, "anonymous");
  const stopWatchingRequests = measureUsage(pids, "anonymous");
  const stallsMs = new Map<string, number>();
  const watch = async (step: string, task: () => Promise<unknown>, pauseMs = 0): Promise<void> => {
    process.stderr.write(`${name}, ${tenants} tenants: ${step}\n`);
    if (server.probeUrl === undefined) await task();
    else stallsMs.set(step, await longestStallMs({ pid: pids[0] ?? 0, url: server.probeUrl, pauseMs }, task));
  };
  // The probe's requests cost processor time, so only the warm-up pass has them.
  const warmUpAndMeasure = async (step: string, task: () => Promise<unknown>): Promise<Cost> => {
    await watch(step, task);
    return await medianCost(pids, task);
  };

  let setUpCpuMs: number | undefined;
  if (!isSetUp) {
    const stop = measureUsage(pids, "anonymous");
    await watch("set-up", () => addTenants(server, shape), 10);
    setUpCpuMs = stop().cpuMs / tenants;
    await watch("PUT", () => putFiles(server, shape), 10);
    writeFileSync(passwordFile, rootPassword, { mode: 0o600 });
  }
  const getCpuMs = (await warmUpAndMeasure("GET", () => getFiles(server, shape))).cpuMs / files;
  const requestsPeakMib = stopWatchingRequests().peakBytes / 2 ** 20;
  const lists = new Map<string, Cost>();
  for (const [list, read] of Object.entries(server.lists)) lists.set(list, await warmUpAndMeasure(list, read));
  const peakMib = stopWatchingMemory().peakBytes / 2 ** 20;
  await running.stop();
  return { name, tenants, setUpCpuMs, getCpuMs, requestsPeakMib, peakMib, lists, stallsMs };
}

async function medianCost(pids: readonly number[], task: () => Promise<unknown>): Promise<Cost> {
  const [ms, cpuMs] = [new Float64Array(rounds), new Float64Array(rounds)];
  for (let round = 0; round < rounds; round++) {
    const [stop, startMs] = [measureIdleUsage(pids, "anonymous"), performance.now()];
    await task();
    ms[round] = performance.now() - startMs;
    cpuMs[round] = stop().cpuMs;
  }
  return { ms: percentile(ms.sort(), 0.5), cpuMs: percentile(cpuMs.sort(), 0.5) };
}

function printTable(results: readonly Result[]): void {
  const printRow = (title: string, cell: (result: Result) => string | undefined) =>
    print(`| ${[title, ...results.map((result) => cell(result) ?? "")].join(" | ")} |`);
  const inMs = (ms: number | undefined) => (ms === undefined ? undefined : `${digits(ms)} ms`);
  printRow("", ({ name, tenants }) => `${name}, ${tenants.toLocaleString("en-US")} tenants`);
  printRow("---", () => "---");
  printRow("set-up, processor time per tenant", ({ setUpCpuMs }) => inMs(setUpCpuMs));
  printRow("GET, processor time", ({ getCpuMs }) => inMs(getCpuMs));
  printRow("peak anonymous memory, until then", ({ requestsPeakMib }) => `${digits(requestsPeakMib)} MiB`);
  printRow("peak anonymous memory, with the lists", ({ peakMib }) => `${digits(peakMib)} MiB`);
  for (const list of results[0]?.lists.keys() ?? [])
    printRow(`${list}, time (processor time)`, ({ lists }) => {
      const cost = lists.get(list);
      return cost && `${inMs(cost.ms)} (${inMs(cost.cpuMs)})`;
    });
  printRow("longest stall", ({ stallsMs }) => {
    const [longest] = [...stallsMs].sort(([, a], [, b]) => b - a);
    return longest && `${inMs(longest[1])} (${longest[0]})`;
  });
  print("");
}

/** Compares lists by their processor time, because their time also depends on what else the machine does. */
function missesOf(result: Result, smallest: Result | undefined, previous: Result | undefined): readonly string[] {
  const above = (what: string, value: number, limit: number): readonly string[] =>
    value > limit
      ? [`With ${result.tenants} tenants, ${what} is ${digits(value)}. The limit is ${digits(limit)}.`]
      : [];
  const listMisses = ({ tenants, lists }: Result) =>
    [...lists].flatMap(([list, { cpuMs }]) =>
      above(
        `the cost of ${list} relative to ${tenants} tenants`,
        (result.lists.get(list)?.cpuMs ?? 0) / cpuMs,
        (limits.listGrowth * result.tenants) / tenants,
      ),
    );
  const { tenants, getCpuMs } = smallest ?? result;
  return [
    ...above(`the cost of a GET relative to ${tenants} tenants`, result.getCpuMs / getCpuMs, limits.getGrowth),
    ...(hasMemoryLimit ? above("the peak memory in MiB", result.peakMib, limits.memoryMib) : []),
    ...[...result.stallsMs].flatMap(([step, ms]) => above(`the stall in ms during ${step}`, ms, limits.stallMs)),
    ...(previous === undefined ? [] : listMisses(previous)),
  ];
}
