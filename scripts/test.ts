/** `npm test` and `npm run test:console`: choose test files, run them, and print one summary. */

import { globSync, statSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { affectedFiles } from "../test/affected.ts";
import { recordTimes } from "../test/recorded-times.ts";
import { filesOfTiers, filesWithLongForm, type Tier } from "../test/tiers.ts";
import { changedFiles } from "./changed-files.ts";
import { exitWithUsage, integerOption, readOptions } from "./options.ts";
import { useTemporaryHome } from "./temporary-home.ts";
import { groupByProcess } from "./test-processes.ts";
import { TestRunner } from "./test-runner.ts";
import { processesOfShard, shardOption } from "./test-shards.ts";
import { type FileTime, loading, readTimes, timesVariable } from "./test-times.ts";

const usage = `npm test [-- [--gate | --nightly | --slow | --since COMMIT | --long-forms] [OPTION …] FILE|FOLDER|GLOB …]

  --gate           only the slow tests that run for every merge
  --nightly        only the other slow tests
  --slow           both: the tests with real programs and clusters, and other slow ones
  --since COMMIT   only the slow tests that the changes since COMMIT can affect, also those in Chromium
  --long-forms     only the tests that have a long form, in that form; or the given ones
  --console        the console's tests in Chromium instead; \`npm run test:console\` passes this option
  --except GLOB    leaves out this file, folder or glob; can be repeated
  --list           prints the files instead of running them
  --name PATTERN   only tests whose title matches the regular expression
  --parallel N     number of processes at a time (default: 4, or 2 with Chromium)
  --shard I/N      divides the files into N shards that take equally long, and runs shard I
  --stalling-disk  delays file operations at random, to expose tests that need a quick disk
  --times          prints the processor time and the elapsed time of every file
  --record-times   saves these times in test/recorded-times.tsv, if the run passes
`;

/** If more files than this fail, the cause is hardly chance, and none is repeated. */
const maxRepeatedFiles = 5;

const root = fileURLToPath(new URL("..", import.meta.url));
// The stores of the tests are on this machine, whatever proxy it has.
process.env["no_proxy"] = process.env["NO_PROXY"] = "127.0.0.1,localhost,::1";
// Test processes and cluster nodes load the same files, so let them share a compile cache.
process.env["NODE_COMPILE_CACHE"] ??= join(root, "node_modules", ".cache", "compile");

const timesFile = join(useTemporaryHome(), "times");
process.env[timesVariable] = timesFile;
const { values, positionals } = readOptions(usage, {
  options: {
    gate: { type: "boolean" },
    nightly: { type: "boolean" },
    slow: { type: "boolean" },
    since: { type: "string" },
    "long-forms": { type: "boolean" },
    console: { type: "boolean", default: false },
    except: { type: "string", multiple: true, default: [] },
    list: { type: "boolean", default: false },
    name: { type: "string", multiple: true, default: [] },
    parallel: { type: "string" },
    shard: { type: "string" },
    "stalling-disk": { type: "boolean", default: false },
    times: { type: "boolean", default: false },
    "record-times": { type: "boolean", default: false },
  },
  allowPositionals: true,
});

const selections = (["gate", "nightly", "slow", "since", "long-forms"] as const).filter((option) => option in values);
if (selections.length > 1) exitWithUsage(usage, `Give only one of --${selections.join(" and --")}.`);
if (values["long-forms"]) process.env["DEPOSITO_TEST_LONG"] = "1";
if (values["record-times"] && (values.name.length > 0 || values["long-forms"] || values["stalling-disk"]))
  exitWithUsage(usage, "--record-times needs whole files in their usual form.");

const parallel = integerOption(usage, "parallel", values.parallel, { from: 1 });
const kind = values.console ? "browser" : "test";

function chooseFiles(): readonly string[] {
  if (values.since !== undefined) {
    const affected = affectedFiles(changedFiles(usage, root, values.since)).filter(
      (file) => !values.console || needsBrowser(file),
    );
    if (positionals.length === 0) return affected;
    const named = new Set(positionals.flatMap(filesOf));
    return affected.filter((file) => named.has(file));
  }
  if (positionals.length > 0) return [...new Set(positionals.flatMap(filesOf))].sort();
  if (values["long-forms"]) return filesWithLongForm();
  return filesOfTiers(chooseTiers(), kind);
}

function chooseTiers(): readonly Tier[] {
  if (values.gate) return ["gate"];
  if (values.nightly) return ["nightly"];
  return values.slow || values.console ? ["gate", "nightly"] : ["quick"];
}

function filesOf(argument: string): string[] {
  const isFolder = statSync(new URL(argument, `file://${root}`), { throwIfNoEntry: false })?.isDirectory() === true;
  const kinds = values.since === undefined ? kind : "{test,browser}";
  const files = globSync(isFolder ? `${argument.replace(/\/$/, "")}/**/*.${kinds}.ts` : argument, { cwd: root });
  if (files.length === 0) exitWithUsage(usage, `No test file matches ${argument}.`);
  return files;
}

function needsBrowser(file: string): boolean {
  return file.endsWith(".browser.ts");
}

function timeLines(times: readonly FileTime[]): readonly string[] {
  const ofFiles = times.filter(({ file }) => file !== loading);
  const shown = values.times ? ofFiles : ofFiles.filter(({ processorSeconds }) => processorSeconds >= 10).slice(0, 10);
  const total = (some: readonly FileTime[]) => some.reduce((sum, { processorSeconds }) => sum + processorSeconds, 0);
  const column = (seconds: number) => `${seconds.toFixed(1).padStart(6)} s`;
  return [
    `processor time ${total(times).toFixed(0)} s, of which ${(total(times) - total(ofFiles)).toFixed(0)} s load modules`,
    ...shown.map((time) => `${column(time.processorSeconds)} in ${column(time.elapsedSeconds)}  ${time.file}`),
  ];
}

/** Tells a test that fails by itself from one that fails by chance, or only beside its neighbours. */
async function repeatFailedFiles(runner: TestRunner): Promise<void> {
  if (runner.failedFiles.length > maxRepeatedFiles) return;
  for (const file of runner.failedFiles) {
    const outcome = (await runner.passesAlone(file)) ? "passes, so it is flaky or needs a neighbour" : "fails again";
    process.stdout.write(`✖ repeated alone, ${file} ${outcome}\n`);
  }
}

async function runFiles(processes: readonly (readonly string[])[]): Promise<number> {
  const { plain = [], browser = [] } = Object.groupBy(processes, (files) =>
    values.console || files.some(needsBrowser) ? "browser" : "plain",
  );
  if (browser.length > 0) await (await import("./test-browser.ts")).prepareBrowserTests();
  const preloads = ["fixed-seed", "spread-guard", ...(values["stalling-disk"] ? ["stalling-disk"] : [])];
  const runner = new TestRunner({
    root,
    preloads: preloads.map((name) => new URL(`../test/support/${name}.ts`, import.meta.url).href),
    titles: values.name,
  });
  // Tests spend part of their time waiting, so more processes than cores end sooner. A browser keeps a core busy.
  await runner.run(plain, parallel ?? 4);
  await runner.run(browser, parallel ?? 2);

  const times = readTimes(timesFile);
  await runner.printSummary(timeLines(times));
  if (runner.hasPassed && values["record-times"]) recordTimes(times.filter(({ file }) => file !== loading));
  if (processes.flat().length > 1) await repeatFailedFiles(runner);
  return runner.hasPassed ? 0 : 1;
}

async function main(): Promise<number> {
  const chosen = chooseFiles();
  if (chosen.length === 0 && values.since !== undefined) {
    process.stderr.write(
      `No change since ${values.since} affects a slow test${positionals.length > 0 ? " among those named" : ""}.\n`,
    );
    return 0;
  }
  const leftOut = new Set(values.except.flatMap(filesOf));
  const files = chosen.filter((file) => !leftOut.has(file));
  if (files.length === 0) exitWithUsage(usage, "--except leaves no test file to run.");
  // A shard has whole processes, so that a file has the same neighbours as in an undivided run.
  const processes = processesOfShard(groupByProcess(files), shardOption(usage, values.shard));
  if (processes.length === 0) exitWithUsage(usage, "--shard leaves no test file to run.");
  if (!values.list) return await runFiles(processes);
  process.stdout.write(`${processes.flat().join("\n")}\n`);
  return 0;
}

process.exitCode = await main();
