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

/** What a killed process left, and which part of it a power cut may not take. */
export interface WorkloadResult {
  /** Turns in the catalog, and of them those up to its last synced write. */
  readonly taken: number;
  readonly turn: number;
  /** How much of each file of the catalog's write-ahead log was synced with that. */
  readonly walBytes: Readonly<Record<string, number>>;
  /** Turns in the log, all synced. */
  readonly logged: number;
}

/** Lets another process take turns in the blank data directory until it is killed. */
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

/** What the process held LevelDB's tables back with. */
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

/** What a disk or page cache loses at once. */
export const pageBytes = 4096;

/**
 * Cuts the power: of the catalog's write-ahead log, any page that was not synced may not have reached the disk, in any
 * order; a file may be shorter, and a new one not there at all. Returns how many bytes were lost.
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

/** The turn at which the catalog stands, after checking that it is the state after exactly that group of turns. */
export async function appliedStepOf({ catalog }: OpenDirectory): Promise<number> {
  assert.ok(catalog !== undefined, "no catalog");
  const rows = await rowsOf(catalog);
  const step = JSON.parse(rows.get("applied") ?? "").index - 1;
  let ends = 0;
  while (ends < step) ends = lastStepOfGroup(ends + 1);
  assert.equal(ends, step, "a group of turns was torn");
  assert.deepEqual(rows, rowsAfter(step));
  return step;
}

/** Replays the log behind the catalog, after checking that it holds all that is not in the catalog. */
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
