import { globSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { run } from "node:test";
import { spec, type TestEvent } from "node:test/reporters";
import { fileURLToPath } from "node:url";
import { exitWithUsage, integerOption, readOptions } from "./options.ts";
import { useTemporaryHome } from "./own-home.ts";

// Runs tests, all of which need nothing but Node, three processes at a time, since each of them waits now and then. All of them end in one
// summary.

const usage = `npm test [-- [--all | --rest] [--name PATTERN] [--parallel N] FILE|FOLDER|GLOB …]

  --all            every test, in its long form
  --rest           only what takes long: tests that are left out without it, and the long forms of others
  --name PATTERN   only tests whose title matches the regular expression
  --parallel N     so many processes at a time; 3 if left out
`;

/** What `npm test` leaves to `npm run test:all`: most tests on real clusters, and those that take long. */
const slowTests = /^test\/cluster\/|\.long\.test\.ts$/;
/** What `npm test` plays in a short form, and `npm run test:all` in a long one. */
const hasLongForm = /from ".*support\/long-form\.ts"/;
/**
 * Tests that take more than one process, and those that stand for a browser's page, which has its process to itself. All others share one
 * with those of their folder, which loads what they import once.
 */
const isolatedTests = /^test\/(cluster|console|promises)\/|\.long\.test\.ts$/;
const filesPerProcess = 12;
const slowestTests = /^test\/(cluster|promises|simulator)\//;
/** A process in which nothing has happened for so long hangs, even on a slow machine, and is ended. */
const idleTimeoutMs = 600_000;

const root = fileURLToPath(new URL("..", import.meta.url));
const fixedSeed = new URL("../test/support/fixed-seed.ts", import.meta.url).href;
const spreadGuard = new URL("../test/support/spread-guard.ts", import.meta.url).href;
// Many processes load the same files, those of clusters too: the first of them compiles for all.
process.env["NODE_COMPILE_CACHE"] ??= join(root, "node_modules", ".cache", "compile");

useTemporaryHome();
const { values, positionals } = readOptions(usage, {
  options: {
    all: { type: "boolean", default: false },
    rest: { type: "boolean", default: false },
    name: { type: "string", multiple: true, default: [] },
    parallel: { type: "string" },
  },
  allowPositionals: true,
});

if (values.all || values.rest) process.env["DEPOSITO_TEST_LONG"] = "1";

const parallel = integerOption(usage, "parallel", values.parallel, { from: 1 }) ?? 3;
type Counts = Record<"tests" | "suites" | "passed" | "failed" | "cancelled" | "skipped" | "todo", number>;

const totals: Counts = { tests: 0, suites: 0, passed: 0, failed: 0, cancelled: 0, skipped: 0, todo: 0 };
let hasFailed = false;
const secondsOf = new Map<string, number>();

/** Runs files in one process; hands each event on as it comes. */
async function runProcess(files: readonly string[], report: (event: TestEvent) => void): Promise<void> {
  const idleAbort = new AbortController();
  let last = files.join(", ");
  const timer = setTimeout(() => {
    idleAbort.abort(new Error(`ended, as nothing has happened for ${idleTimeoutMs / 60_000} minutes since: ${last}`));
  }, idleTimeoutMs);
  const [file = "", ...others] = files;
  const stream = run({
    cwd: root,
    testNamePatterns: values.name,
    // A suite of which no test is chosen does not run its `after`, so what it has started would keep the process alive.
    forceExit: values.name.length > 0,
    signal: idleAbort.signal,
    execArgv: ["--import", fixedSeed, "--import", spreadGuard],
    ...(others.length === 0 ? { files: [file] } : { files: ["scripts/test-files.ts"], argv: [...files] }),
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
    if (event.type === "test:complete" && event.data.nesting === 0) recordDuration(event.data);
  }
  clearTimeout(timer);
  if (!succeeded || idleAbort.signal.aborted) hasFailed = true;
}

function recordDuration({ name, file = "", details }: Extract<TestEvent, { type: "test:complete" }>["data"]): void {
  // Of several files in one process each is a suite with its name.
  const testFile = name.startsWith("test/") ? name : file;
  if (!testFile.startsWith("test/")) return;
  secondsOf.set(testFile, (secondsOf.get(testFile) ?? 0) + details.duration_ms / 1000);
}

/** `tests 5`, `pass 5` and so on of one process; the sums follow at the end. */
function isClosingLine(event: TestEvent): boolean {
  if (event.type === "test:plan") return event.data.nesting === 0 && event.data.file === undefined;
  return event.type === "test:diagnostic" && event.data.nesting === 0 && event.data.file === undefined;
}

/** Runs the processes a few at a time; with more than one, a process's lines appear together once it has ended. */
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

/** The layer, or whatever else it is that the folder's tests are of. */
function folderOf(file: string): string {
  return /^test\/(.+?)\//.exec(file)?.[1] ?? "";
}

/** Which files run in which process, those that take longest first: others fill the time beside them. */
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
  if (values.all) return allFiles;
  if (!values.rest) return allFiles.filter((file) => !slowTests.test(file));
  return allFiles.filter((file) => slowTests.test(file) || hasLongForm.test(readFileSync(join(root, file), "utf8")));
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
  const files = chooseFiles();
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
