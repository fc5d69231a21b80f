/** Runs groups of test files, each group in a process of its own, and prints one report. */

import { PassThrough } from "node:stream";
import { run } from "node:test";
import { spec, type TestEvent } from "node:test/reporters";

export interface RunnerOptions {
  readonly root: string;
  /** The URLs of the modules that each process imports first. */
  readonly preloads: readonly string[];
  /** Regular expressions. If there are any, only tests whose title matches one of them run. */
  readonly titles: readonly string[];
}

type Counts = Record<"tests" | "suites" | "passed" | "failed" | "cancelled" | "skipped" | "todo", number>;

interface ProcessResult {
  readonly hasPassed: boolean;
  /** Can be empty although the process failed, as after an error that no test caught. */
  readonly failedFiles: readonly string[];
  readonly counts: Counts | undefined;
}

/** A process without any test event for this long is hung, even on a slow machine, and is killed. */
const idleTimeoutMs = 600_000;

export class TestRunner {
  readonly #options: RunnerOptions;
  readonly #results: ProcessResult[] = [];
  readonly #startedAtMs = performance.now();
  readonly #reporter = new PassThrough({ objectMode: true });
  readonly #printed = new Promise((resolve) =>
    this.#reporter.pipe(spec()).on("end", resolve).pipe(process.stdout, { end: false }),
  );

  constructor(options: RunnerOptions) {
    this.#options = options;
  }

  get hasPassed(): boolean {
    return this.#results.every(({ hasPassed }) => hasPassed);
  }

  get failedFiles(): readonly string[] {
    return this.#results.flatMap(({ failedFiles }) => failedFiles).sort();
  }

  /** Runs `concurrency` processes at a time. If there are several, each one's output is buffered until it exits. */
  async run(processes: readonly (readonly string[])[], concurrency: number): Promise<void> {
    const queue = [...processes];
    const isAlone = processes.length === 1 || concurrency === 1;
    const worker = async (): Promise<void> => {
      for (let files = queue.shift(); files !== undefined; files = queue.shift()) {
        const buffered: TestEvent[] = [];
        const report = (event: TestEvent) => (isAlone ? this.#reporter.write(event) : buffered.push(event));
        this.#results.push(await runProcess(files, this.#options, report));
        for (const event of buffered) this.#reporter.write(event);
      }
    };
    await Promise.all(Array.from({ length: concurrency }, worker));
  }

  /** Prints the totals, then `notes`, then the failed tests. */
  async printSummary(notes: readonly string[]): Promise<void> {
    const total = (key: keyof Counts) => this.#results.reduce((sum, { counts }) => sum + (counts?.[key] ?? 0), 0);
    const totals = {
      tests: total("tests"),
      suites: total("suites"),
      pass: total("passed"),
      fail: total("failed"),
      cancelled: total("cancelled"),
      skipped: total("skipped"),
      todo: total("todo"),
      duration_ms: Math.round(performance.now() - this.#startedAtMs),
    };
    for (const message of [...Object.entries(totals).map(([name, count]) => `${name} ${count}`), ...notes])
      this.#reporter.write({ type: "test:diagnostic", data: { nesting: 0, message, level: "info" } });
    this.#reporter.end();
    await this.#printed;
  }

  /** Runs a file once more, with nothing beside it. Prints nothing, and does not change the result of the run. */
  async passesAlone(file: string): Promise<boolean> {
    return (await runProcess([file], this.#options, () => undefined)).hasPassed;
  }
}

/** Runs files in one process, and passes each event to `report` as it arrives. */
async function runProcess(
  files: readonly string[],
  { root, preloads, titles }: RunnerOptions,
  report: (event: TestEvent) => void,
): Promise<ProcessResult> {
  const idleAbort = new AbortController();
  let last = files.join(", ");
  const timer = setTimeout(() => {
    idleAbort.abort(new Error(`killed after ${idleTimeoutMs / 60_000} minutes without progress; last test: ${last}`));
  }, idleTimeoutMs);
  const stream = run({
    cwd: root,
    testNamePatterns: [...titles],
    // A suite with no selected test skips its `after` hook, so whatever it started would keep the process alive.
    forceExit: titles.length > 0,
    signal: idleAbort.signal,
    execArgv: preloads.flatMap((url) => ["--import", url]),
    files: ["scripts/test-files.ts"],
    argv: [...files],
  });
  const errors: string[] = [];
  const failedFiles: string[] = [];
  let summary: { readonly success: boolean; readonly counts: unknown } | undefined;
  // A file without a selected test reports nothing.
  const unfinished = new Set(titles.length > 0 ? [] : files);
  for await (const event of stream as AsyncIterable<TestEvent>) {
    if (event.type !== "test:stderr") timer.refresh();
    if (event.type === "test:dequeue") last = event.data.name;
    if (event.type === "test:summary" && event.data.file === undefined) summary = event.data;
    else if (!isClosingLine(event)) report(event);
    if (event.type !== "test:complete" || event.data.nesting !== 0) continue;
    const { name, details } = event.data;
    unfinished.delete(name);
    if (files.includes(name)) {
      if (!details.passed) failedFiles.push(name);
    } else if (files.length > 1 && !name.startsWith("scripts/"))
      errors.push(`"${name}" ran outside its file's suite, so its hooks applied to other files`);
  }
  clearTimeout(timer);
  // Node's runner takes an exit with code 0 for success, even in the middle of a test.
  if (unfinished.size > 0) errors.push(`the process exited before these files finished: ${[...unfinished].join(", ")}`);
  for (const error of errors) console.error(`✖ ${error}`);
  return {
    hasPassed: summary?.success === true && !idleAbort.signal.aborted && errors.length === 0,
    // The files after the first unfinished one never started.
    failedFiles: [...failedFiles, ...[...unfinished].slice(0, 1)],
    counts: summary?.counts as Counts | undefined, // its published type lacks `failed`
  };
}

/** Whether the event is a summary line of one process, such as `tests 5`. These are replaced by totals at the end. */
function isClosingLine(event: TestEvent): boolean {
  if (event.type === "test:plan") return event.data.nesting === 0 && event.data.file === undefined;
  return event.type === "test:diagnostic" && event.data.nesting === 0 && event.data.file === undefined;
}
