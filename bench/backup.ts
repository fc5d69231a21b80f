/**
 * `node bench/backup.ts`: measures a backup beside restic: the metadata that a small change sends, the space of a
 * history, the time to find a name in it, the memory for a large store, the cost of a mirror, and the time of an
 * export. It exits with 1 if a figure is above its limit. Linux only.
 */

import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { integerOption, readOptions } from "../scripts/options.ts";
import { type Cost, measureChanges, measureResticChanges } from "./backup/changes.ts";
import { measureHistoryCheck } from "./backup/check-history.ts";
import { largeFiles, measureExport, smallFiles } from "./backup/export.ts";
import { measureHistory, measureResticHistory, measureSearch } from "./backup/history.ts";
import { measureMemory, measureResticMemory } from "./backup/memory.ts";
import { measureMirror } from "./backup/mirror.ts";
import { sum } from "./usage.ts";

const usage = `node bench/backup.ts [OPTIONS]: needs minio and restic on the path

  --only PART     changes, history, check, search, memory, mirror or export (default: all)
  --files COUNT   the stored files (default: 10000 and 100000 for changes, 1000000 for memory and mirror,
                  100000 for the others)
  --mib SIZE      the total size of the large files of export (default: 4096)
  --days COUNT    the simulated days of the history (default: 40)
  --keep DIR      keeps what the parts memory and export have set up there, and uses it again
`;
const text = { type: "string" } as const;
const { values } = readOptions(usage, { options: { only: text, files: text, mib: text, days: text, keep: text } });
const files = integerOption(usage, "files", values.files, { from: 10 });
const mib = integerOption(usage, "mib", values.mib, { from: 1 }) ?? 4096;
const days = integerOption(usage, "days", values.days, { from: 1 }) ?? 40;
const limits = { sentBytes: 100_000, timesFileSize: 70, memoryBytes: 256 << 20, timesRestic: 1.5, searchMs: 5000 };
const parts = {
  changes: printChanges,
  history: printHistory,
  check: printCheck,
  search: printSearch,
  memory: printMemory,
  mirror: printMirror,
  export: printExport,
};
if (values.only !== undefined && !Object.hasOwn(parts, values.only))
  fail("--only must be changes, history, check, search, memory, mirror or export");
for (const program of ["minio", "restic"])
  if (spawnSync(program, ["--help"]).error !== undefined) fail(`${program} is not on the path`);

const workDir = mkdtempSync(join(tmpdir(), "deposito-backup-"));
process.on("exit", () => rmSync(workDir, { recursive: true, force: true, maxRetries: 20 }));
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
for (const [name, printPart] of Object.entries(parts)) if ((values.only ?? name) === name) await printPart();
process.exit();

async function printChanges(): Promise<void> {
  printHead(["files", "backups from base to base", "a base", "mean metadata sent", "mean processor time"]);
  const mean = (costs: readonly Cost[], of: keyof Cost) => sum(costs.map((cost) => cost[of])) / costs.length;
  for (const count of files === undefined ? [10_000, 100_000] : [files]) {
    const ours = await measureChanges(count);
    const both = [ours, await measureResticChanges(workDir, count)];
    printRow([
      count.toLocaleString("en-US"),
      ours.length.toLocaleString("en-US"),
      `${((ours.at(-1)?.sentBytes ?? 0) / 1e6).toFixed(1)} MB`,
      `${both.map((costs) => Math.round(mean(costs, "sentBytes") / 1000)).join(" / ")} kB`,
      `${both.map((costs) => Math.round(mean(costs, "cpuMs"))).join(" / ")} ms`,
    ]);
    if (mean(ours, "sentBytes") > limits.sentBytes) process.exitCode = 1;
  }
}

async function printHistory(): Promise<void> {
  printHead(["", "points", "contents", "metadata", `all within ${limits.timesFileSize} × for a file of at least`]);
  const ours = await measureHistory(days);
  const print = (title: string, { points, times, metadataBytes }: typeof ours) =>
    printRow([
      title,
      String(points),
      `${times.toFixed(1)} ×`,
      ...[metadataBytes, metadataBytes / Math.max(0, limits.timesFileSize - times)].map(
        (bytes) => `${(bytes / 1e6).toFixed(2)} MB`,
      ),
    ]);
  print("deposito", ours);
  print("restic", await measureResticHistory(workDir, ours.points));
  if (ours.times > limits.timesFileSize) process.exitCode = 1;
}

async function printCheck(): Promise<void> {
  printHead(["files", "points", "files that only points have", "`remote verify`", "peak of anonymous memory"]);
  const [count, points] = [files ?? 100_000, 54];
  const { historyFiles, wallMs, peakBytes } = await measureHistoryCheck(workDir, count, points);
  printRow([
    ...[count, points, historyFiles].map((each) => each.toLocaleString("en-US")),
    `${(wallMs / 1000).toFixed(1)} s`,
    `${Math.round(peakBytes / 2 ** 20)} MiB`,
  ]);
  if (peakBytes > limits.memoryBytes) process.exitCode = 1;
}

async function printSearch(): Promise<void> {
  printHead(["search", "points", "time", "processor time"]);
  for await (const { title, points, wallMs, cpuMs } of measureSearch(workDir, files ?? 100_000)) {
    printRow([title, String(points), ...[wallMs, cpuMs].map((ms) => `${(ms / 1000).toFixed(2)} s`)]);
    if (wallMs > limits.searchMs) process.exitCode = 1;
  }
}

async function printMemory(): Promise<void> {
  printHead(["", "peak of anonymous memory"]);
  const [folder, count] = [resolve(values.keep ?? workDir), files ?? 1_000_000];
  mkdirSync(folder, { recursive: true });
  const print = (title: string, peakBytes: number) => printRow([title, `${Math.round(peakBytes / 2 ** 20)} MiB`]);
  for await (const [title, peakBytes] of measureMemory(folder, count)) {
    print(title, peakBytes);
    if (peakBytes > limits.memoryBytes) process.exitCode = 1;
  }
  for await (const [title, peakBytes] of measureResticMemory(workDir, count)) print(title, peakBytes);
}

async function printMirror(): Promise<void> {
  printHead(["", "requests to the mirror", "sent", "received", "peak of anonymous memory"]);
  for await (const step of measureMirror(workDir, files ?? 1_000_000)) {
    printRow([
      step.title,
      step.requests.toLocaleString("en-US"),
      ...[step.sentBytes, step.receivedBytes].map((bytes) => `${Math.round(bytes / 1000).toLocaleString("en-US")} kB`),
      `${Math.round(step.peakBytes / 2 ** 20)} MiB`,
    ]);
    if (step.peakBytes > limits.memoryBytes) process.exitCode = 1;
  }
}

async function printExport(): Promise<void> {
  printHead(["deposito export / restic restore", "time", "ratio", "processor time", "peak of anonymous memory"]);
  for (const load of [smallFiles(files ?? 100_000), largeFiles(mib)]) {
    const { ours, theirs } = await measureExport(resolve(values.keep ?? workDir), load);
    const both = (of: keyof typeof ours, unit: number, digits: number) =>
      [ours, theirs].map((cost) => (cost[of] / unit).toFixed(digits)).join(" / ");
    const ratio = ours.wallMs / theirs.wallMs;
    printRow([
      load.title,
      `${both("wallMs", 1000, 1)} s`,
      ratio.toFixed(2),
      `${both("cpuMs", 1000, 1)} s`,
      `${both("peakBytes", 2 ** 20, 0)} MiB`,
    ]);
    if (ratio > limits.timesRestic || ours.peakBytes > limits.memoryBytes) process.exitCode = 1;
  }
}

function printHead(cells: readonly string[]): void {
  process.stdout.write("\n");
  printRow(cells);
  printRow(cells.map(() => "---"));
}

function printRow(cells: readonly string[]): void {
  process.stdout.write(`| ${cells.join(" | ")} |\n`);
}

function fail(message: string): never {
  process.stderr.write(`${message}\n`);
  process.exit(1);
}
