/**
 * `node bench/remote.ts`: measures a remote on a local MinIO. It transfers large files beside rclone, counts the
 * requests for many small files, and compares deposits in a folder with a remote to those in a folder without.
 */
import { execFile, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { appendFileSync, mkdtempSync, rmSync, utimesSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { DepositoClient, OperatorClient } from "../client/index.ts";
import { readOptions } from "../scripts/options.ts";
import { metricValue } from "../test/support/metric-value.ts";
import { bundled } from "../test/support/node-bundle.ts";
import { locateReplicas } from "../test/support/replicas-on-disk.ts";
import { run } from "./load/run.ts";
import { makeSmallFiles } from "./small-files.ts";
import { startNodes, systemOf } from "./systems/deposito.ts";
import { startMinioNodes } from "./systems/minio.ts";
import { Processes } from "./systems/processes.ts";
import type { S3Access } from "./systems/s3.ts";
import { fetchWhenReady } from "./systems/system.ts";
import { type Result, type Round, tableOf } from "./table.ts";
import { measureUsage } from "./usage.ts";

const usage = `node bench/remote.ts [OPTIONS]: needs minio and rclone on the path

  --only PART      small, large or deposits (default: all three)
  --mib SIZE       the larger file in MiB; the other is a quarter of it (default: 2048)
  --files COUNT    small files (default: 10000)
  --nodes COUNT    nodes, each of which holds a replica (default: 3)
  --rounds COUNT   rounds of deposits (default: 5)
  --seconds TIME   the length of a round (default: 4)
`;
const text = { type: "string" } as const;
const { values } = readOptions(usage, {
  options: { only: text, mib: text, files: text, nodes: text, rounds: text, seconds: text },
});
const largeMiB = countOf("mib", 2048);
const fileCount = countOf("files", 10_000);
const nodeCount = countOf("nodes", 3);
const roundCount = countOf("rounds", 5);
const seconds = countOf("seconds", 4);
const parts = { small: measureSmallFiles, large: measureLargeFiles, deposits: measureDeposits };
if (values.only !== undefined && !Object.hasOwn(parts, values.only)) fail("--only must be small, large or deposits");
for (const program of ["minio", "rclone"])
  if (spawnSync(program, ["--version"]).error !== undefined) fail(`${program} is not on the path`);

const remote = "offsite";
/** A step starts after the nodes were nearly idle for this long, so that it does not pay for the previous one. */
const quietMs = 3000;
const waitLimitMs = 600_000;

const workDir = mkdtempSync(join(tmpdir(), "deposito-remote-"));
const [storeProcesses, processes] = [new Processes(join(workDir, "store")), new Processes(join(workDir, "nodes"))];
process.on("exit", () => {
  for (const each of [storeProcesses, processes]) each.kill();
  rmSync(workDir, { recursive: true, force: true, maxRetries: 20 }); // a killed process may write for a moment
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

const checkout = join(import.meta.dirname, "..");
const store = await startMinioNodes(1, storeProcesses);
const nodes = await startNodes(checkout, processes, { nodeCount, replicas: nodeCount, throughS3: false });
const client = new DepositoClient({ endpoints: nodes.api, clientId: nodes.clientId, secret: nodes.secret });
const operator = new OperatorClient({ endpoints: nodes.api, adminToken: nodes.adminToken });
const main = bundled("main");
const environment = {
  ...process.env,
  DEPOSITO_ENDPOINTS: nodes.api.join(","),
  DEPOSITO_CLIENT_ID: nodes.clientId,
  DEPOSITO_CLIENT_SECRET: nodes.secret,
  AWS_CA_BUNDLE: "", // rclone cannot read one
  ...rcloneSettings("STORE", store),
  ...rcloneSettings("NODES", nodes),
};
const execute = (program: string, args: readonly string[]) =>
  promisify(execFile)(program, args, { env: environment, cwd: workDir, maxBuffer: 2 ** 28 });
const deposito = (...args: readonly string[]) => execute(process.execPath, [main, ...args, "--quiet"]);
const rclone = (...args: readonly string[]) => execute("rclone", args);

await rclone("mkdir", "store:bench");
const credentials = { accessKeyId: store.clientId, secretAccessKey: store.secret };
await operator.remotes.add({ name: remote, address: `${store.s3[0]}/bench/deposito`, credentials });

for (const [name, measurePart] of Object.entries(parts)) if ((values.only ?? name) === name) await measurePart();
process.exit();

/** The count includes the read-back, the checks of the owner, and any metadata backup that falls due. */
async function measureSmallFiles(): Promise<void> {
  makeSmallFiles(join(workDir, "files"), fileCount);
  await client.rules.set({ folder: "files/", remote });
  const before = await countRequests();
  const took = await measure(async () => {
    await deposito("put", "files");
    await untilUploaded(fileCount);
  });
  await untilQuiet();
  const requests = (await countRequests()) - before;
  process.stdout.write(
    `${fileCount} small files were on the remote after ${took.seconds.toFixed(1)} s and ${requests} requests.\n\n`,
  );
}

async function measureLargeFiles(): Promise<void> {
  printRow(["", "deposito", "rclone", "ratio", "processor time of the nodes", "peak memory of the nodes"]);
  printRow(Array<string>(6).fill("---"));
  for (const sizeMiB of [Math.floor(largeMiB / 4), largeMiB]) await measureLargeFile(sizeMiB);
}

/** deposito reads an upload back before it counts. rclone does not, so its upload is also shown with such a check. */
async function measureLargeFile(sizeMiB: number): Promise<void> {
  const folder = `large-${sizeMiB}/`;
  const [file, back] = [join(workDir, "file"), join(workDir, "back")];
  for (let at = 0; at < sizeMiB; at++) appendFileSync(file, randomBytes(2 ** 20));
  utimesSync(file, 0, 0); // the CLI reads recently modified files twice
  await deposito("put", file, "--prefix", folder);
  const stored = (await remoteTotals()).stored.files;

  const up = await measure(async () => {
    await client.rules.set({ folder, remote });
    await untilUploaded(stored + 1);
  });
  await client.edit(`${folder}file`, { replicas: 1 });
  // A node reads the remote's replica before it deletes its own, which must not overlap with the measured download.
  await until("only the remote has the file", async () => {
    const replicas = await Promise.all(nodes.dataDirs.map((dataDir) => locateReplicas(dataDir)));
    return replicas.flat().every(({ location }) => location.lengthBytes < 2 ** 20);
  });
  const download = async (action: () => Promise<unknown>) => {
    const took = await measure(action);
    await execute("cmp", [file, back]);
    rmSync(back);
    return took;
  };
  const get = await download(() => deposito("get", `${folder}file`, "--output", back));
  const down = await download(() => rclone("copyto", `nodes:${folder}file`, back));
  const rcloneUp = await measure(() => rclone("copy", file, "store:bench/rclone"));
  const rcloneCheck = await measure(() => rclone("check", "--download", file, "store:bench/rclone"));
  const rcloneDown = await download(() => rclone("copyto", "store:bench/rclone/file", back));
  await rclone("delete", "store:bench/rclone");
  rmSync(file);

  for (const [title, ours, rcloneSeconds] of [
    ["to the remote", up, rcloneUp.seconds],
    ["to the remote, if rclone also reads back", up, rcloneUp.seconds + rcloneCheck.seconds],
    ["from the remote, with rclone through a node", down, rcloneDown.seconds],
    ["from the remote, with `deposito get`, which also syncs the file", get, rcloneDown.seconds],
  ] as const)
    printRow([
      `${sizeMiB} MiB ${title}`,
      ...[ours.seconds, rcloneSeconds].map((took) => `${Math.round(sizeMiB / took)} MiB/s`),
      (rcloneSeconds / ours.seconds).toFixed(2),
      `${(ours.cpuMs / 1000).toFixed(1)} s`,
      `${Math.round(ours.peakBytes / 2 ** 20)} MiB`,
    ]);
}

/** The folders take turns. Uploads run beside the deposits that cause them, and end before the next round. */
async function measureDeposits(): Promise<void> {
  const { urls, deposit } = await systemOf("deposito", checkout, nodes, processes);
  await client.rules.set({ folder: "with/", remote });
  const bytes = randomBytes(4096);
  const results: Result[] = [];
  for (const clients of [1, 32]) {
    const rounds = { with: [] as Round[], without: [] as Round[] };
    for (let round = 0; round < roundCount; round++)
      for (const folder of round % 2 === 0 ? (["with", "without"] as const) : (["without", "with"] as const)) {
        await untilUploaded(0);
        await untilQuiet();
        const request = (number: number) => deposit(`${folder}/${clients}-${round}-${number}`, bytes);
        const stopMeasuring = measureUsage(processes.pids);
        const outcome = await run({ urls, clients, seconds, request });
        const { cpuMs, peakBytes } = stopMeasuring();
        rounds[folder].push({ ...outcome, cpuMs: cpuMs / outcome.requests, peakBytes });
      }
    const title = `deposits of 4 KiB, ${clients} at a time`;
    for (const folder of ["with", "without"] as const)
      results.push({ title, system: { name: `${folder} a remote` }, rounds: rounds[folder] });
  }
  process.stdout.write(`\n${tableOf(results)}\n`);
}

async function measure(action: () => Promise<unknown>) {
  await untilQuiet();
  const [stopMeasuring, startMs] = [measureUsage(processes.pids), performance.now()];
  await action();
  return { seconds: (performance.now() - startMs) / 1000, ...stopMeasuring() };
}

async function remoteTotals() {
  const [entry] = await operator.remotes.list();
  return entry ?? fail("the remote is gone");
}

/** Polls as an operator, because transfers slow down while the leader serves clients. */
function untilUploaded(minFiles: number): Promise<void> {
  return until("the remote has all files", async () => {
    const { stored, pending } = await remoteTotals();
    return stored.files >= minFiles && pending.files === 0;
  });
}

function untilQuiet(): Promise<void> {
  return until("the nodes are idle", async () => {
    const stopMeasuring = measureUsage(processes.pids);
    await delay(quietMs);
    return stopMeasuring().cpuMs < 0.03 * quietMs * nodeCount;
  });
}

async function until(what: string, condition: () => Promise<boolean>): Promise<void> {
  const deadline = AbortSignal.timeout(waitLimitMs);
  while (!(await condition())) {
    if (deadline.aborted) fail(`timed out waiting until ${what}`);
    await delay(100);
  }
}

async function countRequests(): Promise<number> {
  const headers = { authorization: `Bearer ${nodes.adminToken}` };
  const pages = await Promise.all(nodes.api.map((url) => fetchWhenReady(`${url}/metrics`, { headers })));
  const series = `deposito_remote_requests_total{remote="${remote}"}`;
  return pages.reduce((total, page) => total + (metricValue(page, series) ?? 0), 0);
}

function rcloneSettings(name: string, { s3, clientId, secret }: S3Access): Record<string, string | undefined> {
  return {
    [`RCLONE_CONFIG_${name}_TYPE`]: "s3",
    [`RCLONE_CONFIG_${name}_PROVIDER`]: "Minio",
    [`RCLONE_CONFIG_${name}_ENDPOINT`]: s3[0],
    [`RCLONE_CONFIG_${name}_ACCESS_KEY_ID`]: clientId,
    [`RCLONE_CONFIG_${name}_SECRET_ACCESS_KEY`]: secret,
  };
}

function countOf(option: keyof typeof values, fallback: number): number {
  const [value, min] = [Number(values[option] ?? fallback), option === "mib" ? 4 : 1];
  return Number.isInteger(value) && value >= min ? value : fail(`--${option} must be a whole number from ${min} up`);
}

function fail(message: string): never {
  process.stderr.write(`${message}\n`);
  process.exit(1);
}

function printRow(cells: readonly string[]): void {
  process.stdout.write(`| ${cells.join(" | ")} |\n`);
}
