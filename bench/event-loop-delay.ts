/**
 * `node bench/event-loop-delay.ts [--files 200000]`: measures the longest event-loop delay on any of three nodes,
 * during each benchmark workload and while many small files are deposited and deleted. A delay as long as the election
 * timeout would depose the leader.
 */
import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { DepositoClient } from "../client/index.ts";
import { integerOption, readOptions } from "../scripts/options.ts";
import type { EventLoopDelay } from "./event-loop-delay-child.ts";
import { startNodes, systemOf } from "./systems/deposito.ts";
import { Processes } from "./systems/processes.ts";
import { storeSmallFiles, workloads } from "./workloads.ts";

const usage = "node bench/event-loop-delay.ts [--files COUNT]\n";
const { values } = readOptions(usage, { options: { files: { type: "string" } } });
const count = integerOption(usage, "files", values.files, { from: 1 }) ?? 200_000;
const seconds = 5;
/** Within this time, nodes delete the replicas of removed files and reclaim their segments. */
const cleanupMs = 30_000;
const reportWaitMs = 1000;

const folder = mkdtempSync(join(tmpdir(), "deposito-turns-"));
const processes = new Processes(join(folder, "nodes"));
process.on("exit", () => {
  processes.kill();
  rmSync(folder, { recursive: true, force: true, maxRetries: 20 }); // a killed process may write for a moment
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

process.env["DEPOSITO_BENCH_TURNS"] = folder;
process.env["NODE_OPTIONS"] = `--import ${import.meta.resolve("./event-loop-delay-child.ts")}`;
const checkout = join(import.meta.dirname, "..");
const nodes = await startNodes(checkout, processes);
delete process.env["NODE_OPTIONS"]; // measure only the nodes, not CLI commands
const system = await systemOf("deposito", checkout, nodes, processes);
await storeSmallFiles(system);
await readMaxDelay(); // discard the delays during startup

process.stdout.write("| | processor time | by the clock |\n| --- | --- | --- |\n");
for (const { title, prepare } of workloads) {
  const measurement = await prepare(system, folder);
  await measure(title, async () => {
    const [failure] = (await measurement?.(seconds))?.flatMap(({ failures }) => failures) ?? [];
    if (failure !== undefined) throw new Error(`${title}: ${failure.reason}`);
  });
}
const client = new DepositoClient({ endpoints: nodes.api, clientId: nodes.clientId, secret: nodes.secret });
await measure(`${count} files are deposited`, () =>
  assertAllSucceed(client.putMany(files().map(({ name }) => ({ name, source: randomBytes(1024) })))),
);
await measure("they are deleted", async () => {
  await assertAllSucceed(client.removeMany(files()));
  await delay(cleanupMs);
});
process.exit();

function* files(): Generator<{ readonly name: string }> {
  for (let at = 0; at < count; at++) yield { name: `many/${Math.floor(at / 100)}/${at}` };
}

/** @throws the first failure */
async function assertAllSucceed(
  results: AsyncIterable<{ readonly name: string; readonly error?: unknown }>,
): Promise<void> {
  for await (const { name, error } of results) if (error !== undefined) throw new Error(name, { cause: error });
}

async function measure(title: string, work: () => Promise<unknown>): Promise<void> {
  await work();
  const { cpuMs, wallMs } = await readMaxDelay();
  process.stdout.write(`| ${title} | ${Math.round(cpuMs)} ms | ${Math.round(wallMs)} ms |\n`);
}

/** The longest delay on any node since the previous call. */
async function readMaxDelay(): Promise<EventLoopDelay> {
  for (const pid of processes.pids) process.kill(pid, "SIGUSR2");
  await delay(reportWaitMs);
  const delays = processes.pids.map((pid) => {
    const path = join(folder, `${pid}.json`);
    const nodeDelay = JSON.parse(readFileSync(path, "utf8")) as EventLoopDelay;
    rmSync(path);
    return nodeDelay;
  });
  const longest = (field: keyof EventLoopDelay) => Math.max(...delays.map((nodeDelay) => nodeDelay[field]));
  return { cpuMs: longest("cpuMs"), wallMs: longest("wallMs") };
}
