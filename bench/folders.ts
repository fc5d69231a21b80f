/**
 * `node bench/folders.ts [--files 10000]`: measures how fast a folder of small files is uploaded, downloaded, uploaded
 * again unchanged, moved and deleted. It compares the deposito CLI, one request per file, and rclone and
 * `weed filer.copy` if installed. Three local nodes keep three synced replicas.
 */
import { type SpawnSyncReturns, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { keepVersionsDays } from "../cli/local/cluster-file.ts";
import { DepositoClient } from "../client/index.ts";
import { readOptions } from "../scripts/options.ts";
import { bundled } from "../test/support/node-bundle.ts";
import { cpuSecondsOf } from "../test/support/process-stats.ts";
import { makeSmallFiles } from "./small-files.ts";
import { startNodes } from "./systems/deposito.ts";
import { Processes } from "./systems/processes.ts";
import { startSeaweedfs } from "./systems/seaweedfs.ts";

const usage = `node bench/folders.ts [--files COUNT] [--commands] [--undo]

  --commands   only the commands of deposito
  --undo       with the undo history that deposito init and deposito dev set up
`;
const { values } = readOptions(usage, {
  options: { files: { type: "string" }, commands: { type: "boolean" }, undo: { type: "boolean" } },
});
const count = Number(values.files ?? 10_000);
/** The pause between steps, so that background work from one step does not count towards the next. */
const pauseMs = 2000;
const concurrency = 64;

const workDir = mkdtempSync(join(tmpdir(), "deposito-folders-"));
const started: Processes[] = [];
process.on("exit", () => {
  for (const processes of started) processes.kill();
  rmSync(workDir, { recursive: true, force: true, maxRetries: 20 }); // a killed process may write for a moment
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

type Step = "in" | "out" | "unchanged" | "moved" | "deleted" | "purged";
type Method = Partial<Record<Step, () => void | Promise<void>>>;
const steps: readonly Step[] = ["in", "out", "unchanged", "moved", "deleted", "purged"];

const source = join(workDir, "folder");
const names = makeSmallFiles(source, count);
const [head, rule] = [["", ...steps.flatMap((step) => [step, "processor time"])], ["---"]];
print([head, head.map(() => rule[0] ?? "")]);
for (const [name, { pids }, method] of await methods()) {
  const cells = [name];
  for (const step of steps) {
    const action = method[step];
    const results = action === undefined ? ["", ""] : await measure(pids, action);
    process.stderr.write(`${name}, ${step}: ${results.join(", ")}\n`);
    cells.push(...results);
  }
  print([cells]);
}
process.exit();

/** Returns files per second, and the CPU time per file summed over all nodes. */
async function measure(pids: readonly number[], action: () => void | Promise<void>): Promise<[string, string]> {
  const cpuSeconds = () => pids.reduce((sum, pid) => sum + cpuSecondsOf(pid), 0);
  await delay(pauseMs);
  const [before, startMs] = [cpuSeconds(), performance.now()];
  await action();
  const seconds = (performance.now() - startMs) / 1000;
  return [`${Math.round(count / seconds)}/s`, `${((1000 * (cpuSeconds() - before)) / count).toFixed(2)} ms`];
}

async function methods(): Promise<readonly (readonly [string, Processes, Method])[]> {
  const depositoProcesses = newProcesses();
  const { api, s3, clientId, secret } = await startNodes(join(import.meta.dirname, ".."), depositoProcesses);
  const environment = {
    DEPOSITO_ENDPOINTS: api.join(","),
    DEPOSITO_CLIENT_ID: clientId,
    DEPOSITO_CLIENT_SECRET: secret,
  };
  const main = bundled("main");
  const deposito = (...args: readonly string[]) =>
    run(process.execPath, [main, ...args, "--quiet"], environment, workDir);
  if (values.undo === true) deposito("rule", "set", "/", "--versions", `${keepVersionsDays}d`);
  const commands: Method = {
    in: () => deposito("put", "folder"),
    out: () => deposito("get", "folder/", "--output", join(workDir, "back")),
    unchanged: () => deposito("put", "folder"),
    moved: () => deposito("mv", "folder/", "moved/"),
    deleted: () => deposito("rm", "-rf", "moved/"),
    purged: () => deposito("rm", "-rf", "--forever", "moved/"),
  };
  if (values.commands === true) return [["deposito", depositoProcesses, commands]];
  const methodList: (readonly [string, Processes, Method])[] = [
    ["deposito", depositoProcesses, commands],
    ["single requests", depositoProcesses, bySingleRequests(new DepositoClient({ endpoints: api, clientId, secret }))],
  ];
  if (isInstalled("rclone"))
    methodList.push(["rclone by S3", depositoProcesses, byRclone(s3[0] ?? "", clientId, secret)]);
  if (isInstalled("weed")) {
    const processes = newProcesses();
    const { urls } = await startSeaweedfs(processes, { forFilerCopy: true });
    const copy = () => run("weed", ["filer.copy", "-c", "16", source, `${urls[0]}/`], {}, workDir);
    methodList.push(["weed filer.copy", processes, { in: copy }]);
  }
  return methodList;
}

function bySingleRequests(client: DepositoClient): Method {
  const forEachFile = async (action: (name: string) => Promise<unknown>) => {
    const queue = names.values();
    const worker = async () => {
      for (const name of queue) await action(name);
    };
    await Promise.all(Array.from({ length: concurrency }, worker));
  };
  return {
    in: () => forEachFile((name) => client.put(`single/${name}`, readFileSync(join(source, name)))),
    out: () => forEachFile(async (name) => (await client.get(`single/${name}`)).bytes()),
    unchanged: () => forEachFile((name) => client.put(`single/${name}`, readFileSync(join(source, name)))),
    deleted: () => forEachFile((name) => client.remove(`single/${name}`)),
  };
}

function byRclone(endpoint: string, clientId: string, secret: string): Method {
  const environment = {
    AWS_CA_BUNDLE: "", // rclone cannot read one
    RCLONE_CONFIG_DEPOT_TYPE: "s3",
    RCLONE_CONFIG_DEPOT_PROVIDER: "Minio",
    RCLONE_CONFIG_DEPOT_ENDPOINT: endpoint,
    RCLONE_CONFIG_DEPOT_ACCESS_KEY_ID: clientId,
    RCLONE_CONFIG_DEPOT_SECRET_ACCESS_KEY: secret,
  };
  const rclone = (...args: readonly string[]) =>
    run("rclone", [...args, "--transfers", "32", "--checkers", "32"], environment, workDir);
  return {
    in: () => rclone("copy", source, "depot:rclone"),
    out: () => rclone("copy", "depot:rclone", join(workDir, "rclone")),
    unchanged: () => rclone("copy", source, "depot:rclone"),
    deleted: () => rclone("delete", "depot:rclone"),
  };
}

function newProcesses(): Processes {
  const processes = new Processes(join(workDir, `${started.length}`));
  started.push(processes);
  return processes;
}

function isInstalled(command: string): boolean {
  return spawnSync(command, ["version"]).error === undefined;
}

/** @throws if the command fails */
function run(
  command: string,
  args: readonly string[],
  environment: Readonly<Record<string, string>>,
  cwd: string,
): void {
  const options = { env: { ...process.env, ...environment }, cwd, maxBuffer: 2 ** 28 };
  const { status, stderr }: SpawnSyncReturns<Buffer> = spawnSync(command, args, options);
  if (status !== 0) throw new Error(`${command} ${args[0]}: ${stderr.toString().slice(0, 1000)}`);
}

function print(rows: readonly (readonly string[])[]): void {
  for (const row of rows) process.stdout.write(`| ${row.join(" | ")} |\n`);
}
