/** Simulates a power cut on the files of a killed process, and checks the catalog and log that are recovered. */

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { lstat, open, readdir, rm } from "node:fs/promises";
import { basename, join } from "node:path";
import { text } from "node:stream/consumers";
import { after } from "node:test";
import { filesOf } from "./damage.ts";
import { contentOf, layout, lineOf, type OpenDirectory } from "./support.ts";
import { entryOf, lastStepOfGroup, rowsAfter, rowsOf, writesOf } from "./workload.ts";

/** What a killed process wrote, and how much of it was synced and must survive a power cut. */
export interface WorkloadResult {
  /** The number of steps in the catalog (`taken`), and the last step that was synced (`turn`). */
  readonly taken: number;
  readonly turn: number;
  /** The size of each of the catalog's write-ahead log files at the last sync. */
  readonly walBytes: Readonly<Record<string, number>>;
  /** The number of steps in the log, all of them synced. */
  readonly logged: number;
}

/** Runs the workload in a blank data directory, in a child process that kills itself. */
export async function runWorkload(
  path: string,
  when: "one-file" | "two-files" | "two-synced",
  groups: number,
): Promise<WorkloadResult> {
  const child = spawn(process.execPath, [join(import.meta.dirname, "workload-child.ts"), path, when, String(groups)], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  after(() => child.kill("SIGKILL"));
  const [output] = await Promise.all([text(child.stdout), once(child, "exit")]);
  assert.equal(child.signalCode, "SIGKILL");
  await removePipes(layout(path).catalog(1));
  return JSON.parse(output);
}

/** Removes the named pipes with which the child blocked LevelDB's table writes. */
async function removePipes(folder: string): Promise<void> {
  for (const name of await readdir(folder)) {
    if ((await lstat(join(folder, name))).isFIFO()) await rm(join(folder, name));
  }
}

/** Numbers in [0, 1), the same for the same seed (mulberry32). */
export function randomFrom(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

/** The unit in which a disk or page cache loses data. */
export const pageBytes = 4096;

/**
 * Simulates a power cut on the catalog's write-ahead log: any unsynced page may be lost, a file may be truncated, and a
 * new file may be missing. Returns the number of bytes lost.
 */
export async function cutPower(path: string, result: WorkloadResult, random: () => number): Promise<number> {
  const lossRate = [0.02, 0.2, 0.6][Math.floor(random() * 3)] ?? 1;
  let lost = 0;
  for (const { path: file, sizeBytes } of await filesOf(layout(path).catalog(1), ".log")) {
    const synced = result.walBytes[basename(file)] ?? 0;
    if (synced === 0 && random() < 0.15) {
      await rm(file);
      lost += sizeBytes;
      continue;
    }
    const handle = await open(file, "r+");
    for (let page = Math.floor(synced / pageBytes) * pageBytes; page < sizeBytes; page += pageBytes) {
      if (random() >= lossRate) continue;
      const from = Math.max(page, synced);
      const length = Math.min(page + pageBytes, sizeBytes) - from;
      await handle.write(Buffer.alloc(length), 0, length, from);
      lost += length;
    }
    if (random() < 0.3) {
      const end = synced + Math.floor(random() * (sizeBytes - synced));
      lost += sizeBytes - end;
      await handle.truncate(end);
    }
    await handle.close();
  }
  return lost;
}

/** Returns the catalog's last step, after asserting that it ends a group and that the rows match it exactly. */
export async function appliedStepOf({ catalog }: OpenDirectory): Promise<number> {
  assert.ok(catalog !== undefined, "no catalog");
  const rows = await rowsOf(catalog);
  const step = JSON.parse(rows.get("applied") ?? "").index - 1;
  let ends = 0;
  while (ends < step) ends = lastStepOfGroup(ends + 1);
  assert.equal(ends, step, "a group of steps was torn");
  assert.deepEqual(rows, rowsAfter(step));
  return step;
}

/** Asserts that the log has every step that the catalog lacks, and replays those steps. */
export async function replay({ log, catalog }: OpenDirectory, result: WorkloadResult, step: number): Promise<void> {
  assert.equal(log.recovered.lostAcks, false);
  assert.ok(log.recovered.base.index <= step + 1, `the log starts at ${log.recovered.base.index}`);
  const missing = Array.from({ length: result.logged - step }, (_, offset) => step + 1 + offset);
  assert.deepEqual(
    await contentOf(log, step + 2, result.logged + 1),
    missing.map((missingStep) => lineOf(entryOf(missingStep))),
  );
  for (const missingStep of missing) await catalog?.write(writesOf(missingStep), { sync: false });
  assert.ok(catalog !== undefined);
  assert.deepEqual(await rowsOf(catalog), rowsAfter(result.logged));
}
