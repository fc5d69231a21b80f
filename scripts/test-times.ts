/** Records how much time each test file takes, in one file that all test processes append to. */

import { appendFileSync, existsSync, readFileSync } from "node:fs";

export interface FileTime {
  readonly file: string;
  readonly processorSeconds: number;
  readonly elapsedSeconds: number;
}

/** Stands for a file while it loads. Otherwise the first file of a process would seem costly for loading the product. */
export const loading = "(loading)";

/** Names the file to append to. */
export const timesVariable = "DEPOSITO_TEST_TIMES";

/** The unit of times in /proc, on every architecture that Node supports. */
const ticksPerSecond = 100;
// Tests may replace the global with a fake.
const now = performance.now.bind(performance);

/** The totals when the previous record was written. */
let previous = { processorSeconds: 0, elapsedSeconds: 0 };

/** Records what this process has used since its previous record. */
export function recordTime(file: string): void {
  const path = process.env[timesVariable];
  if (path === undefined) return;
  const totals = { processorSeconds: processorSeconds(), elapsedSeconds: now() / 1000 };
  const time: FileTime = {
    file,
    processorSeconds: totals.processorSeconds - previous.processorSeconds,
    elapsedSeconds: totals.elapsedSeconds - previous.elapsedSeconds,
  };
  previous = totals;
  appendFileSync(path, `${JSON.stringify(time)}\n`);
}

/** The recorded times, with the most processor time first. */
export function readTimes(path: string): FileTime[] {
  const lines = existsSync(path) ? readFileSync(path, "utf8").trimEnd().split("\n") : [];
  return lines
    .map((line) => JSON.parse(line) as FileTime)
    .sort((one, other) => other.processorSeconds - one.processorSeconds);
}

/** On Linux, this includes the child processes that have exited. */
function processorSeconds(): number {
  const { user, system } = process.cpuUsage();
  const own = (user + system) / 1e6;
  if (process.platform !== "linux") return own;
  // proc_pid_stat(5): after the name in parentheses comes field 3, and fields 16 and 17 are the children's times.
  const stat = readFileSync("/proc/self/stat", "utf8");
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return own + (Number(fields[13]) + Number(fields[14])) / ticksPerSecond;
}
