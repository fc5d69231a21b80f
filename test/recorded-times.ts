/**
 * What each test file cost when `npm test -- --record-times` last ran it. The times choose the costly files, balance
 * the shards, and start the longest process first. They are committed, so that all machines divide the tests alike.
 */

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { FileTime } from "../scripts/test-times.ts";

const root = join(import.meta.dirname, "..");
const path = join(import.meta.dirname, "recorded-times.tsv");
const header = "file\tprocessor seconds\telapsed seconds";
/** Most files take less than this. They are left out, so that a new record changes fewer lines. */
const negligibleSeconds = 0.5;

export const recordedTimes: ReadonlyMap<string, FileTime> = new Map(
  readFileSync(path, "utf8")
    .trimEnd()
    .split("\n")
    .slice(1)
    .map((line) => {
      const [file = "", processor, elapsed] = line.split("\t");
      return [file, { file, processorSeconds: Number(processor), elapsedSeconds: Number(elapsed) }];
    }),
);

/** Replaces the records of these files, and drops those of files that are gone. */
export function recordTimes(times: readonly FileTime[]): void {
  const all = new Map([...recordedTimes, ...times.map((time) => [time.file, time] as const)]);
  const lines = [...all.values()]
    .filter(({ file }) => existsSync(join(root, file)))
    .filter((time) => Math.max(time.processorSeconds, time.elapsedSeconds) >= negligibleSeconds)
    .map((time) => [time.file, time.processorSeconds.toFixed(1), time.elapsedSeconds.toFixed(1)].join("\t"));
  writeFileSync(path, `${[header, ...lines.sort()].join("\n")}\n`);
}
