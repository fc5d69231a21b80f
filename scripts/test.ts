/** `npm test`: runs the test files of one tier, or the given ones, and prints one summary. */

import { globSync, statSync } from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { run } from "node:test";
import { spec, type TestEvent } from "node:test/reporters";
import { fileURLToPath } from "node:url";
import { filesOfTiers, filesWithLongForm } from "../test/tiers.ts";
import { exitWithUsage, integerOption, readOptions } from "./options.ts";
import { useTemporaryHome } from "./temporary-home.ts";
import { groupByProcess } from "./test-processes.ts";
import { itemsOfShard, shardOption } from "./test-shards.ts";
import { type FileTime, readTimes, timesVariable } from "./test-times.ts";

const usage = `npm test [-- [--gate | --nightly | --slow | --long-forms] [OPTION …] FILE|FOLDER|GLOB …]

  --gate           only the slow tests that run for every merge
  --nightly        only the other slow tests
  --slow           both: the tests with real programs and clusters, and other slow ones
  --long-forms     only the tests that have a long form, in that form; or the given ones
  --except GLOB    leaves out this file, folder or glob; can be repeated
  --list           prints the files instead of running them
  --name PATTERN   only tests whose title matches the regular expression
  --parallel N     number of processes at a time (default: 4, because tests spend part of their time waiting)
  --shard I/N      divides the files into N shards, and runs shard I
  --stalling-disk  delays file operations at random, to expose tests that need a quick disk
  --times          prints the processor time and the elapsed time of every file
`;

/** A process without any test event for this long is hung, even on a slow machine, and is killed. */
const idleTimeoutMs = 600_000;

const root = fileURLToPath(new URL("..", import.meta.url));
const fixedSeed = new URL("../test/support/fixed-seed.ts", import.meta.url).href;
const spreadGuard = new URL("../test/support/spread-guard.ts", import.meta.url).href;
const stallingDisk = new URL("../test/support/stalling-disk.ts", import.meta.url).href;
// The stores of the tests are on this machine, whatever proxy it has.
process.env["no_proxy"] = process.env["NO_PROXY"] = "127.0.0.1,localhost,::1";
// Test processes and cluster nodes load the same files, so let them share a compile cache.
process.env["NODE_COMPILE_CACHE"] ??= join(root, "node_modules", ".cache", "compile");

const timesFile = join(useTemporaryHome(), "times");
process.env[timesVariable] = timesFile;
const { values, positionals } = readOptions(usage, {
  options: {
    gate: { type: "boolean", default: false },
    nightly: { type: "boolean", default: false },
    slow: { type: "boolean", default: false },
    "long-forms": { type: "boolean", default: false },
    except: { type: "string", multiple: true, default: [] },
    list: { type: "boolean", default: false },
    name: { type: "string", multiple: true, default: [] },
    parallel: { type: "string" },
    shard: { type: "string" },
    "stalling-disk": { type: "boolean", default: false },
    times: { type: "boolean", default: false },
  },
  allowPositionals: true,
});

const selections = (["gate", "nightly", "slow", "long-forms"] as const).filter((option) => values[option]);
if (selections.length > 1) exitWithUsage(usage, `Give only one of --${selections.join(" and --")}.`);
if (values["long-forms"]) process.env["DEPOSITO_TEST_LONG"] = "1";

const parallel = integerOption(usage, "parallel", values.parallel, { from: 1 }) ?? 4;
const preloads = [fixedSeed, spreadGuard, ...(values["stalling-disk"] ? [stallingDisk] : [])];
type Counts = Record<"tests" | "suites" | "passed" | "failed" | "cancelled" | "skipped" | "todo", number>;

const totals: Counts = { tests: 0, suites: 0, passed: 0, failed: 0, cancelled: 0, skipped: 0, todo: 0 };
let hasFailed = false;

/** Runs files in one process, and passes each event to `report` as it arrives. */
async function runProcess(files: readonly string[], report: (event: TestEvent) => void): Promise<void> {
  const idleAbort = new AbortController();
  let last = files.join(", ");
  const timer = setTimeout(() => {
    idleAbort.abort(new Error(`killed after ${idleTimeoutMs / 60_000} minutes without progress; last test: ${last}`));
  }, idleTimeoutMs);
  const stream = run({
    cwd: root,
    testNamePatterns: values.name,
    // A suite with no selected test skips its `after` hook, so whatever it started would keep the process alive.
    forceExit: values.name.length > 0,
    signal: idleAbort.signal,
    execArgv: preloads.flatMap((url) => ["--import", url]),
    files: ["scripts/test-files.ts"],
    argv: [...files],
  });
  let succeeded = false;
  // A file without a selected test reports nothing.
  const unfinished = new Set(values.name.length > 0 ? [] : files);
  for await (const event of stream as AsyncIterable<TestEvent>) {
    if (event.type !== "test:stderr") timer.refresh();
    if (event.type === "test:dequeue") last = event.data.name;
    if (event.type === "test:summary" && event.data.file === undefined) {
      succeeded = event.data.success;
      const counts = event.data.counts as unknown as Counts; // its published type lacks `failed`
      for (const key of Object.keys(totals) as (keyof Counts)[]) totals[key] += counts[key];
    } else if (!isClosingLine(event)) report(event);
    if (event.type !== "test:complete" || event.data.nesting !== 0) continue;
    unfinished.delete(event.data.name);
    if (files.length > 1 && !/^(test|scripts)\//.test(event.data.name)) {
      console.error(`✖ "${event.data.name}" ran outside its file's suite, so its hooks applied to other files`);
      hasFailed = true;
    }
  }
  clearTimeout(timer);
  // Node's runner takes an exit with code 0 for success, even in the middle of a test.
  if (unfinished.size > 0)
    console.error(`✖ the process exited before these files finished: ${[...unfinished].join(", ")}`);
  if (!succeeded || idleAbort.signal.aborted || unfinished.size > 0) hasFailed = true;
}

/** Whether the event is a summary line of one process, such as `tests 5`. These are replaced by totals at the end. */
function isClosingLine(event: TestEvent): boolean {
  if (event.type === "test:plan") return event.data.nesting === 0 && event.data.file === undefined;
  return event.type === "test:diagnostic" && event.data.nesting === 0 && event.data.file === undefined;
}

/** Runs `concurrency` processes at a time. If there are several, each one's output is buffered until it exits. */
async function runAll(
  processes: readonly (readonly string[])[],
  concurrency: number,
  reporter: PassThrough,
): Promise<void> {
  const queue = [...processes];
  const isAlone = processes.length === 1 || concurrency === 1;
  const worker = async () => {
    for (let files = queue.shift(); files !== undefined; files = queue.shift()) {
      const buffered: TestEvent[] = [];
      await runProcess(files, (event) => (isAlone ? reporter.write(event) : buffered.push(event)));
      for (const event of buffered) reporter.write(event);
    }
  };
  await Promise.all(Array.from({ length: concurrency }, worker));
}

function chooseFiles(): string[] {
  if (positionals.length > 0) return [...new Set(positionals.flatMap(filesOf))].sort();
  if (values["long-forms"]) return filesWithLongForm();
  if (values.slow) return filesOfTiers(["gate", "nightly"], "test");
  if (values.gate) return filesOfTiers(["gate"], "test");
  return filesOfTiers([values.nightly ? "nightly" : "quick"], "test");
}

function filesOf(argument: string): string[] {
  const files = globSync(toPattern(argument), { cwd: root });
  if (files.length === 0) exitWithUsage(usage, `No test file matches ${argument}.`);
  return files;
}

function toPattern(argument: string): string {
  const isFolder = statSync(new URL(argument, `file://${root}`), { throwIfNoEntry: false })?.isDirectory() === true;
  return isFolder ? `${argument.replace(/\/$/, "")}/**/*.test.ts` : argument;
}

function timeLines(times: readonly FileTime[]): readonly string[] {
  const shown = values.times ? times : times.filter(({ processorSeconds }) => processorSeconds >= 10).slice(0, 10);
  const total = times.reduce((sum, { processorSeconds }) => sum + processorSeconds, 0);
  const column = (seconds: number) => `${seconds.toFixed(1).padStart(6)} s`;
  return [
    `processor time ${total.toFixed(0)} s`,
    ...shown.map((time) => `${column(time.processorSeconds)} in ${column(time.elapsedSeconds)}  ${time.file}`),
  ];
}

async function main(): Promise<number> {
  const leftOut = new Set(values.except.flatMap(filesOf));
  const files = chooseFiles().filter((file) => !leftOut.has(file));
  if (files.length === 0) exitWithUsage(usage, "--except leaves no test file to run.");
  // A shard has whole processes, so that a file has the same neighbours as in an undivided run.
  const processes = itemsOfShard(groupByProcess(files), shardOption(usage, values.shard));
  if (processes.length === 0) exitWithUsage(usage, "--shard leaves no test file to run.");
  if (values.list) {
    process.stdout.write(`${processes.flat().join("\n")}\n`);
    return 0;
  }
  const startedAt = performance.now();
  const reporter = new PassThrough({ objectMode: true });
  const printed = new Promise((resolve) =>
    reporter.pipe(spec()).on("end", resolve).pipe(process.stdout, { end: false }),
  );
  await runAll(processes, parallel, reporter);

  const { passed, failed, ...others } = totals;
  const lines = { ...others, pass: passed, fail: failed, duration_ms: Math.round(performance.now() - startedAt) };
  for (const key of ["tests", "suites", "pass", "fail", "cancelled", "skipped", "todo", "duration_ms"] as const) {
    reporter.write({ type: "test:diagnostic", data: { nesting: 0, message: `${key} ${lines[key]}`, level: "info" } });
  }
  for (const message of timeLines(readTimes(timesFile)))
    reporter.write({ type: "test:diagnostic", data: { nesting: 0, message, level: "info" } });
  reporter.end();
  await printed;
  return hasFailed ? 1 : 0;
}

process.exitCode = await main();
