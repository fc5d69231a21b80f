/** `deposito bench`: measures the throughput and latency of uploads and downloads from this machine. */

import { randomBytes } from "node:crypto";
import type { Command } from "commander";
import { sizeText } from "../../../client/display/sizes.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { integerParser, parseByteSize } from "../../options/common-options.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { inParallel } from "../../transfer/in-parallel.ts";

interface BenchOptions extends CommonOptions {
  readonly seconds: number;
  readonly parallel: number;
  readonly size: number;
  readonly replicas?: number;
}

/** The measurements for one operation. */
interface BenchResult {
  readonly operation: "put" | "get";
  readonly count: number;
  readonly failures: number;
  readonly perSecond: number;
  readonly bytesPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly longestMs: number;
}

export function addBench(program: Command): void {
  clusterCommand(
    program
      .command("bench")
      .summary("measure upload and download performance from this machine")
      .description(
        "Deposits files of random bytes for a fixed time, retrieves them for the same time, then removes them. Reports throughput and p50, p99 and " +
          "maximum latency. The results also depend on this machine, the network and the load from other programs.",
      )
      .option("-s, --seconds <seconds>", "the duration of each phase", integerParser(1, 600), 5)
      .option("--parallel <count>", "the number of concurrent requests", integerParser(1, 1024), 16)
      .option("--size <bytes>", "the size of each file, such as 4KiB or 10MiB", parseByteSize, 4096)
      .option("-r, --replicas <count>", "the number of replicas of each file", integerParser(1)),
    { "--seconds": "always", "--parallel": "always", "--size": "always", "--replicas": "always" },
  ).run(bench);
}

async function bench(session: Session, options: BenchOptions): Promise<void> {
  const { output, signal } = session;
  const { texts } = output;
  const client = session.client();
  const folder = `deposito-bench/${randomBytes(6).toString("hex")}/`;
  const deposited: string[] = [];
  const results: BenchResult[] = [];
  let next = 0;
  output.note(texts.benchStarted(options.parallel, sizeText(options.size, texts.locale), options.seconds));
  try {
    const put = async () => {
      const name = `${folder}${next++}`;
      // No abort signal: an aborted upload may still be stored, and the cleanup would miss it.
      await client.put(name, randomBytes(options.size), { replicas: options.replicas });
      deposited.push(name);
    };
    results.push(await measure("put", put, options, signal));
    const get = async () => {
      const name = deposited[next++ % deposited.length] ?? "";
      await (await client.get(name, { signal })).bytes();
    };
    if (deposited.length > 0) results.push(await measure("get", get, options, signal));
  } finally {
    await inParallel(deposited, options.parallel, (name) => client.remove(name));
  }
  await printResults(session, results);
}

async function measure(
  operation: BenchResult["operation"],
  action: () => Promise<void>,
  { seconds, parallel, size }: BenchOptions,
  signal: AbortSignal,
): Promise<BenchResult> {
  const latenciesMs: number[] = [];
  let failures = 0;
  const startMs = performance.now();
  let deadlineMs = startMs + 1000 * seconds;
  const worker = async () => {
    for (let requestStartMs = performance.now(); requestStartMs < deadlineMs; requestStartMs = performance.now()) {
      signal.throwIfAborted();
      try {
        await action();
        latenciesMs.push(performance.now() - requestStartMs);
      } catch (error) {
        signal.throwIfAborted();
        failures += 1;
        if (latenciesMs.length > 0) continue;
        deadlineMs = 0;
        throw error; // no request has succeeded, so report the error instead of figures
      }
    }
  };
  await inParallel(Array.from({ length: parallel }), parallel, worker);
  const perSecond = (1000 * latenciesMs.length) / (performance.now() - startMs);
  latenciesMs.sort((one, other) => one - other);
  const percentile = (fraction: number) =>
    round(latenciesMs[Math.min(latenciesMs.length - 1, Math.floor(fraction * latenciesMs.length))] ?? 0);
  return {
    operation,
    count: latenciesMs.length,
    failures,
    perSecond: round(perSecond),
    bytesPerSecond: Math.round(perSecond * size),
    p50Ms: percentile(0.5),
    p99Ms: percentile(0.99),
    longestMs: percentile(1),
  };
}

async function printResults({ output }: Session, results: readonly BenchResult[]): Promise<void> {
  if (output.isJson) {
    for (const result of results) output.result(result, "");
    return;
  }
  const { columns, locale } = output.texts;
  const head = [
    columns.operation,
    columns.count,
    columns.failures,
    columns.perSecond,
    columns.rate,
    "p50",
    "p99",
    "max",
  ];
  const ms = (value: number) => `${value.toLocaleString(locale)} ms`;
  const rows = results.map(({ operation, count, failures, perSecond, bytesPerSecond, p50Ms, p99Ms, longestMs }) => [
    operation,
    count,
    failures,
    Math.round(perSecond),
    `${sizeText(bytesPerSecond, locale)}/s`,
    ms(p50Ms),
    ms(p99Ms),
    ms(longestMs),
  ]);
  output.result({}, await output.table(head, rows));
}

function round(value: number): number {
  return Math.round(value * 100) / 100;
}
