/**
 * `npm test`: runs the tests that need only Node, and prints one summary. It runs three processes at a time by default,
 * because tests spend part of their time waiting.
 */

import { globSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { run } from "node:test";
import { spec, type TestEvent } from "node:test/reporters";
import { fileURLToPath } from "node:url";
import { exitWithUsage, integerOption, readOptions } from "./options.ts";
import { useTemporaryHome } from "./temporary-home.ts";

const usage = `npm test [-- [--slow | --long-forms] [--except GLOB] [--name PATTERN] [--parallel N] [--stalling-disk] FILE|FOLDER|GLOB …]

  --slow           only the tests with real programs and clusters, and other slow ones
  --long-forms     only the tests that have a long form, in that form
  --except GLOB    leaves out this file, folder or glob; can be repeated
  --name PATTERN   only tests whose title matches the regular expression
  --parallel N     number of processes at a time (default: 3)
  --stalling-disk  delays file operations at random, to expose tests that need a quick disk
`;

/** Tests that only CI runs: most tests on real clusters, and other slow ones. */
const slowTests = /^test\/cluster\/|\.long\.test\.ts$/;
/** Matches the source of tests that `npm run soak` runs with more examples. */
const hasLongForm = /from ".*support\/long-form\.ts"/;
/**
 * Test files that get a process of their own: those that spawn processes, and those that emulate a browser page. Other
 * files share a process with files of the same folder, so that their imports load only once.
 */
const isolatedTests = /^test\/(cluster|console|promises)\/|\.long\.test\.ts$/;
const filesPerProcess = 60;
const slowestTests = /^test\/(cluster|promises|simulator)\//;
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

useTemporaryHome();
const { values, positionals } = readOptions(usage, {
  options: {
    slow: { type: "boolean", default: false },
    "long-forms": { type: "boolean", default: false },
    except: { type: "string", multiple: true, default: [] },
    name: { type: "string", multiple: true, default: [] },
    parallel: { type: "string" },
    "stalling-disk": { type: "boolean", default: false },
  },
  allowPositionals: true,
});

if (values.slow && values["long-forms"]) exitWithUsage(usage, "Give only one of --slow and --long-forms.");
if (values["long-forms"]) process.env["DEPOSITO_TEST_LONG"] = "1";

const parallel = integerOption(usage, "parallel", values.parallel, { from: 1 }) ?? 3;
const preloads = [fixedSeed, spreadGuard, ...(values["stalling-disk"] ? [stallingDisk] : [])];
type Counts = Record<"tests" | "suites" | "passed" | "failed" | "cancelled" | "skipped" | "todo", number>;

const totals: Counts = { tests: 0, suites: 0, passed: 0, failed: 0, cancelled: 0, skipped: 0, todo: 0 };
let hasFailed = false;
const secondsOf = new Map<string, number>();

/** Runs files in one process, and passes each event to `report` as it arrives. */
async function runProcess(files: readonly string[], report: (event: TestEvent) => void): Promise<void> {
  const idleAbort = new AbortController();
  let last = files.join(", ");
  const timer = setTimeout(() => {
    idleAbort.abort(new Error(`killed after ${idleTimeoutMs / 60_000} minutes without progress; last test: ${last}`));
  }, idleTimeoutMs);
  const [file = "", ...others] = files;
  const stream = run({
    cwd: root,
    testNamePatterns: values.name,
    // A suite with no selected test skips its `after` hook, so whatever it started would keep the process alive.
    forceExit: values.name.length > 0,
    signal: idleAbort.signal,
    execArgv: preloads.flatMap((url) => ["--import", url]),
    // On its own, a file with a top-level `await` would be ended before it has declared its later tests.
    ...(others.length === 0 && values.name.length === 0
      ? { files: [file] }
      : { files: ["scripts/test-files.ts"], argv: [...files] }),
  });
  let succeeded = false;
  for await (const event of stream as AsyncIterable<TestEvent>) {
    timer.refresh();
    if (event.type === "test:dequeue") last = event.data.name;
    if (event.type === "test:summary" && event.data.file === undefined) {
      succeeded = event.data.success;
      const counts = event.data.counts as unknown as Counts; // its published type lacks `failed`
      for (const key of Object.keys(totals) as (keyof Counts)[]) totals[key] += counts[key];
    } else if (!isClosingLine(event)) report(event);
    if (event.type !== "test:complete" || event.data.nesting !== 0) continue;
    recordDuration(event.data);
    if (others.length > 0 && !/^(test|scripts)\//.test(event.data.name)) {
      console.error(`✖ "${event.data.name}" ran outside its file's suite, so its hooks applied to other files`);
      hasFailed = true;
    }
  }
  clearTimeout(timer);
  if (!succeeded || idleAbort.signal.aborted) hasFailed = true;
}

function recordDuration({ name, file = "", details }: Extract<TestEvent, { type: "test:complete" }>["data"]): void {
  // When files share a process, each is a suite named after its path.
  const testFile = name.startsWith("test/") ? name : file;
  if (!testFile.startsWith("test/")) return;
  secondsOf.set(testFile, (secondsOf.get(testFile) ?? 0) + details.duration_ms / 1000);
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
  const worker = async () => {
    for (let files = queue.shift(); files !== undefined; files = queue.shift()) {
      const buffered: TestEvent[] = [];
      await runProcess(files, (event) => (processes.length === 1 ? reporter.write(event) : buffered.push(event)));
      for (const event of buffered) reporter.write(event);
    }
  };
  await Promise.all(Array.from({ length: concurrency }, worker));
}

/** The file's top-level folder under test/. */
function folderOf(file: string): string {
  return /^test\/(.+?)\//.exec(file)?.[1] ?? "";
}

/** Assigns files to processes. The slowest come first, so that the short ones fill the remaining time. */
function groupByProcess(files: readonly string[]): readonly (readonly string[])[] {
  const isolated = files.filter((file) => isolatedTests.test(file));
  const others = files.filter((file) => !isolatedTests.test(file));
  const shared = Object.values(Object.groupBy(others, folderOf)).flatMap((folderFiles = []) => {
    const count = Math.ceil(folderFiles.length / filesPerProcess);
    return Array.from({ length: count }, (_, at) => folderFiles.filter((_file, fileIndex) => fileIndex % count === at));
  });
  const isShort = ([file = ""]: readonly string[]) => Number(!slowestTests.test(file));
  return [...isolated.map((file) => [file]), ...shared].sort((one, other) => isShort(one) - isShort(other));
}

function chooseFiles(): string[] {
  if (positionals.length > 0) return [...new Set(positionals.flatMap(filesOf))].sort();
  const allFiles = globSync("test/**/*.test.ts", { cwd: root }).sort();
  if (values["long-forms"]) return allFiles.filter((file) => hasLongForm.test(readFileSync(join(root, file), "utf8")));
  return allFiles.filter((file) => slowTests.test(file) === values.slow);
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

async function main(): Promise<number> {
  const leftOut = new Set(values.except.flatMap(filesOf));
  const files = chooseFiles().filter((file) => !leftOut.has(file));
  if (files.length === 0) exitWithUsage(usage, "--except leaves no test file to run.");
  const startedAt = performance.now();
  const reporter = new PassThrough({ objectMode: true });
  const printed = new Promise((resolve) =>
    reporter.pipe(spec()).on("end", resolve).pipe(process.stdout, { end: false }),
  );
  await runAll(groupByProcess(files), parallel, reporter);

  const { passed, failed, ...others } = totals;
  const lines = { ...others, pass: passed, fail: failed, duration_ms: Math.round(performance.now() - startedAt) };
  for (const key of ["tests", "suites", "pass", "fail", "cancelled", "skipped", "todo", "duration_ms"] as const) {
    reporter.write({ type: "test:diagnostic", data: { nesting: 0, message: `${key} ${lines[key]}`, level: "info" } });
  }
  const slowest = [...secondsOf].sort(([, one], [, other]) => other - one).slice(0, 10);
  const message = `slowest files: ${slowest.map(([file, seconds]) => `${file.replace(root, "")} ${seconds.toFixed(0)} s`).join(", ")}`;
  if (files.length > 10) reporter.write({ type: "test:diagnostic", data: { nesting: 0, message, level: "info" } });
  reporter.end();
  await printed;
  return hasFailed ? 1 : 0;
}

process.exitCode = await main();
