/**
 * `npm run bench`: three nodes of deposito on this machine, beside etcd and SeaweedFS where they are installed, or beside another checkout
 * of deposito. Machines drift within minutes, so each workload goes to one system right after the other, round by round.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { readOptions } from "../scripts/options.ts";
import { cpuSecondsOf } from "../test/support/process-facts.ts";
import { run } from "./load/run.ts";
import { startDeposito, startDepositoS3 } from "./systems/deposito.ts";
import { startEtcd } from "./systems/etcd.ts";
import { Processes } from "./systems/processes.ts";
import { startSeaweedfs } from "./systems/seaweedfs.ts";
import type { System } from "./systems/system.ts";
import { type Round, tableOf } from "./table.ts";
import { type Clients, clientsOf, type Operations, operationsOf, titleOf, workloads } from "./workloads.ts";

type Start = (processes: Processes) => Promise<System>;

const usage = `npm run bench [-- --against DIR] [--s3] [--only REGEXP] [--quick]

  --against DIR   beside the deposito of another checkout, instead of etcd and SeaweedFS
  --s3            beside itself, asked by S3; with --against, both are asked by S3
  --only REGEXP   the workloads whose names match
  --quick         one round of a second each
`;
const { values } = readOptions(usage, {
  options: {
    against: { type: "string" },
    s3: { type: "boolean" },
    only: { type: "string" },
    quick: { type: "boolean" },
  },
});
const [rounds, seconds] = values.quick === true ? [1, 1] : [5, 3];
/** The pause after a load, so that its rest does not count for the next one. */
const restMs = 500;

const folder = mkdtempSync(join(tmpdir(), "deposito-bench-"));
const started: Processes[] = [];
process.on("exit", () => {
  for (const processes of started) processes.kill();
  rmSync(folder, { recursive: true, force: true, maxRetries: 20 }); // a killed process may write for a moment
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

const systems = await Promise.all(chosenSystems().map((start) => prepare(start)));
const idle = await Promise.all(systems.map(([system]) => measureIdle(system)));
const chosen = workloads.filter((workload) => new RegExp(values.only ?? "").test(titleOf(workload)));
const results = chosen.flatMap((workload) =>
  systems.flatMap(([system, operations]) => {
    const clients = clientsOf(workload, operations);
    return clients.length < workload.length ? [] : [{ workload, system, clients, rounds: [] as Round[] }];
  }),
);
for (let round = 1; round <= rounds; round++) {
  say(`round ${round} of ${rounds}`);
  for (const { system, clients, rounds: reached } of results) reached.push(await measure(system, clients));
}
process.stdout.write(`${tableOf(results)}\n\nProcessor time a second without requests: ${idle.join(", ")}\n`);
process.exit();

function chosenSystems(): readonly Start[] {
  const { against, s3 } = values;
  const here = join(import.meta.dirname, "..");
  const own: Start = (processes) => startDeposito("deposito", here, processes);
  if (against !== undefined) {
    const start = s3 === true ? startDepositoS3 : startDeposito;
    return [
      (processes) => start("deposito", here, processes),
      (processes) => start(against, resolve(against), processes),
    ];
  }
  if (s3 === true) return [own, (processes) => startDepositoS3("deposito", here, processes)];
  const isInstalled = (command: string) => spawnSync(command, ["version"]).error === undefined;
  return [own, ...(isInstalled("etcd") ? [startEtcd] : []), ...(isInstalled("weed") ? [startSeaweedfs] : [])];
}

async function prepare(start: Start): Promise<readonly [System, Operations]> {
  const processes = new Processes(join(folder, `${started.length}`));
  started.push(processes);
  const system = await start(processes);
  const operations = await operationsOf(system);
  say(`${system.name} is up, and has files`);
  return [system, operations];
}

function cpuMsOf({ pids }: System): number {
  return 1000 * pids.reduce((sum, pid) => sum + cpuSecondsOf(pid), 0);
}

/** For as long as all rounds of a workload last. */
async function measureIdle(system: System): Promise<string> {
  const idleSeconds = rounds * seconds;
  await delay(1000 * seconds);
  const before = cpuMsOf(system);
  await delay(1000 * idleSeconds);
  return `${system.name} ${Math.round((cpuMsOf(system) - before) / idleSeconds)} ms`;
}

async function measure(system: System, clients: readonly Clients[]): Promise<Round> {
  const { urls } = system;
  await delay(restMs);
  const before = cpuMsOf(system);
  const outcomes = await Promise.all(clients.map((each) => run({ urls, seconds, ...each })));
  const cpuMs = cpuMsOf(system) - before;
  const [first] = outcomes;
  if (first === undefined) throw new Error("a workload without clients");
  return { ...first, cpuMsPerRequest: cpuMs / outcomes.reduce((sum, { requests }) => sum + requests, 0) };
}

function say(text: string): void {
  process.stderr.write(`${text}\n`);
}
