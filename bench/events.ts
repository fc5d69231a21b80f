/**
 * `node bench/events.ts`: measures what a subscription costs small writes through S3, whether delivery to a local
 * receiver keeps up with them, and how memory depends on the backlog. Linux only.
 */

import { randomBytes, randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { OperatorClient } from "../client/index.ts";
import { exitWithUsage, integerOption, readOptions } from "../scripts/options.ts";
import { freePorts } from "../test/support/free-ports.ts";
import { subscribeBucket } from "../test/support/subscribe-bucket.ts";
import { type Load, type Outcome, percentile, run } from "./load/run.ts";
import { startNodes } from "./systems/deposito.ts";
import { Processes } from "./systems/processes.ts";
import { s3Requests } from "./systems/s3.ts";
import { fetchWhenReady } from "./systems/system.ts";
import { type Round, tableOf } from "./table.ts";
import { measureUsage } from "./usage.ts";

const usage = `node bench/events.ts [--only rate|backlog] [--nodes COUNT] [--rounds COUNT] [--seconds S] [--events COUNT]

  --only PART      only the writes with a working receiver, or only the backlog
  --nodes COUNT    the cluster's size; each node has a replica of every file (default: 1)
  --rounds COUNT   number of rounds of writes (default: 5)
  --seconds S      the duration of each load in a round (default: 2)
  --events COUNT   the size of the backlog (default: 100000)
`;
const text = { type: "string" } as const;
const { values } = readOptions(usage, {
  options: { only: text, nodes: text, rounds: text, seconds: text, events: text },
});
if (![undefined, "rate", "backlog"].includes(values.only)) exitWithUsage(usage, "--only must be rate or backlog.");
const nodeCount = integerOption(usage, "nodes", values.nodes, { from: 1 }) ?? 1;
const roundCount = integerOption(usage, "rounds", values.rounds, { from: 1 }) ?? 5;
const seconds = integerOption(usage, "seconds", values.seconds, { from: 1 }) ?? 2;
const backlog = integerOption(usage, "events", values.events, { from: 256, to: 100_000 }) ?? 100_000;
const buckets = { subscribed: "subscribed", plain: "new" } as const;
const backlogSteps = 4;
/** The pause between loads, so that background work from one load does not count towards the next. */
const pauseMs = 400;
const pollMs = 10;
const deliveryTimeoutMs = 600_000;

const folder = mkdtempSync(join(tmpdir(), "deposito-events-"));
const started: Processes[] = [];
process.on("exit", () => {
  for (const processes of started) processes.kill();
  rmSync(folder, { recursive: true, force: true, maxRetries: 20 }); // a killed process may write for a moment
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

if (values.only !== "backlog") await measureRates();
if (values.only !== "rate") await measureBacklog();
process.exit();

/** Starts a cluster with one webhook, to which one bucket subscribes, and that webhook's receiver. */
async function startStore() {
  const [processes, receiverProcess] = [newProcesses(), newProcesses()];
  const [receiverPort] = await freePorts(1);
  const url = `http://127.0.0.1:${receiverPort}/`;
  receiverProcess.start(process.execPath, [join(import.meta.dirname, "events-child.ts"), `${receiverPort}`], {});
  await fetchWhenReady(url);
  const shape = { nodeCount, replicas: nodeCount, throughS3: true };
  const nodes = await startNodes(join(import.meta.dirname, ".."), processes, shape);
  const { clientId, secret, adminToken, api, s3 } = nodes;
  const { urls, deposit } = await s3Requests(nodes);
  const { webhooks } = new OperatorClient({ endpoints: api, adminToken });
  const { arn } = await webhooks.set("bench", { url, token: randomUUID(), clientId });
  await subscribeBucket({ clientId, secret, port: Number(new URL(s3[0] ?? "").port) }, buckets.subscribed, arn);
  let [files, events] = [0, 0];
  const waiting = async () => events - Number(await fetchWhenReady(url));
  return {
    processes,
    /** The number of acknowledged changes whose events the receiver has not accepted. */
    waiting,
    setReceiver: (state: "up" | "down") => fetchWhenReady(url + state, { method: "PUT" }),
    /** Deposits files of 1 KiB under new names. @throws if a deposit fails, because its event is then uncertain. */
    async write(bucket: string, load: Pick<Load, "clients" | "seconds" | "maxRequests">): Promise<Outcome> {
      const request = () => deposit(`${bucket}/${String(files++).padStart(8, "0")}`, randomBytes(1024));
      const outcome = await run({ ...load, urls, request });
      if (outcome.failures[0] !== undefined) throw new Error(`a deposit failed: ${outcome.failures[0].reason}`);
      if (bucket === buckets.subscribed) events += outcome.requests;
      return outcome;
    },
    /** Returns the milliseconds until the receiver has every event. */
    async drain(): Promise<number> {
      const startMs = performance.now();
      while ((await waiting()) > 0) {
        if (performance.now() - startMs > deliveryTimeoutMs) throw new Error(`${await waiting()} events never arrived`);
        await delay(pollMs);
      }
      return performance.now() - startMs;
    },
  };
}

async function measureRates(): Promise<void> {
  const store = await startStore();
  const measure = async (bucket: string, clients: number) => {
    await delay(pauseMs);
    const stopMeasuring = measureUsage(store.processes.pids);
    const outcome = await store.write(bucket, { clients, seconds });
    const [waiting, lagMs] = [await store.waiting(), await store.drain()];
    const { cpuMs, peakBytes } = stopMeasuring();
    const round: Round = { ...outcome, cpuMs: cpuMs / outcome.requests, peakBytes };
    return { ...round, written: outcome.requests, waiting, lagMs };
  };
  // A node compiles its code during its first several thousand writes.
  for (const bucket of Object.values(buckets))
    await store.write(bucket, { clients: 64, seconds: 60, maxRequests: 5000 });
  await store.drain();
  const results = [];
  const lags = ["| | events | waiting at the last write | the last one arrives after |", "| --- | --- | --- | --- |"];
  for (const clients of [1, 64]) {
    const title = `deposit 1 KiB, ${clients} ${clients === 1 ? "client" : "clients"}`;
    const subscribed: Awaited<ReturnType<typeof measure>>[] = [];
    const plain: Round[] = [];
    const loads = [
      async () => subscribed.push(await measure(buckets.subscribed, clients)),
      async () => plain.push(await measure(buckets.plain, clients)),
    ];
    for (let round = 0; round < roundCount; round++)
      for (const load of round % 2 === 0 ? loads : loads.toReversed()) await load();
    results.push(
      { title, system: { name: "with a subscription" }, rounds: subscribed },
      { title, system: { name: "without" }, rounds: plain },
    );
    const median = (field: "written" | "waiting" | "lagMs") =>
      Math.round(percentile(Float64Array.from(subscribed, (round) => round[field]).sort(), 0.5));
    lags.push(`| ${title} | ${median("written")} | ${median("waiting")} | ${median("lagMs")} ms |`);
  }
  process.stdout.write(`${tableOf(results)}\n\n${lags.join("\n")}\n\n`);
  store.processes.kill();
}

/** Memory also grows with the number of files, so a second cluster stores as many without a subscription. */
async function measureBacklog(): Promise<void> {
  const stepFiles = Math.floor(backlog / backlogSteps);
  const fill = async (bucket: string) => {
    const store = await startStore();
    const peakDuring = async (work: () => Promise<unknown>) => {
      const stopMeasuring = measureUsage(store.processes.pids);
      await work();
      return `${Math.round(stopMeasuring().peakBytes / 2 ** 20)} MiB`;
    };
    await store.setReceiver("down");
    const peaks: string[] = [];
    const load = { clients: 64, seconds: Infinity, maxRequests: stepFiles };
    while (peaks.length < backlogSteps) peaks.push(await peakDuring(() => store.write(bucket, load)));
    await store.setReceiver("up");
    let drainMs = 0;
    const drainPeak = await peakDuring(async () => (drainMs = await store.drain()));
    store.processes.kill();
    return { peaks, drainPeak, drainMs };
  };
  const [subscribed, plain] = [await fill(buckets.subscribed), await fill(buckets.plain)];
  const lines = [
    "| files | peak memory while their events wait | without a subscription |",
    "| --- | --- | --- |",
    ...subscribed.peaks.map((peak, at) => `| ${(at + 1) * stepFiles} | ${peak} | ${plain.peaks[at]} |`),
    `| the receiver returns, and has all after ${(subscribed.drainMs / 1000).toFixed(1)} s | ${subscribed.drainPeak} | |`,
  ];
  process.stdout.write(`${lines.join("\n")}\n`);
}

function newProcesses(): Processes {
  const processes = new Processes(join(folder, `${started.length}`));
  started.push(processes);
  return processes;
}
