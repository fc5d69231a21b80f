/**
 * A child process that writes as a node does (the log synced, the catalog mostly not), prints a `WorkloadResult` as one
 * line of JSON, and kills itself.
 *
 *   argv: data directory, when, minimum number of groups to write
 *   when: "one-file"    the catalog's write-ahead log is one file
 *         "two-files"   it is two files, and the last synced write is in the older one or earlier
 *         "two-synced"  it is two files, and the last synced write is in the newer one
 */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, statSync, writeSync } from "node:fs";
import { join } from "node:path";
import { layout, openStores, position } from "./support.ts";
import { entryOf, lastStepOfGroup, writesOf } from "./workload.ts";

const [path = "", when = "one-file", groups = "0"] = process.argv.slice(2);
const stepsPerPersist = 100;
const groupsPerSync = 60;
const catalogWriteBufferBytes = when === "one-file" ? 64 << 20 : 2 << 20;
const { log, catalog } = await openStores({ path, tuning: { catalogWriteBufferBytes } });
assert.ok(catalog !== undefined);

let logged = 0;
let step = 0;
let synced = { turn: 0, walBytes: walBytes() };

for (let group = 1; group < Number(groups); group += 1) await writeGroup(group % groupsPerSync === 0);
if (when !== "one-file") await enterSecondFile();
writeSync(1, `${JSON.stringify({ ...synced, taken: step, logged })}\n`);
process.kill(process.pid, "SIGKILL");

async function writeGroup(sync: boolean): Promise<void> {
  assert.ok(step < 20_000, "the workload never reached the requested state");
  const last = lastStepOfGroup(step + 1);
  while (logged < last) {
    const append = Array.from({ length: stepsPerPersist }, (_, offset) => entryOf(logged + 1 + offset));
    await log.persist({ hardState: undefined, append });
    logged += stepsPerPersist;
  }
  const writes = [];
  while (step < last) writes.push(...writesOf((step += 1)));
  await catalog?.write(writes, { sync });
  if (!sync) return;
  synced = { turn: step, walBytes: walBytes() };
  if (step > 30) await log.trim(position(step - 30, 1));
}

/** Writes until the write-ahead log is pinned at two files, with some writes in the newer one. */
async function enterSecondFile(): Promise<void> {
  while (walNames().length < 2) {
    blockTableWrites();
    await writeGroup(false);
  }
  if (when === "two-synced") await writeGroup(true);
  for (let more = 0; more < 4; more += 1) await writeGroup(false);
  assert.equal(walNames().length, 2);
}

/**
 * Blocks LevelDB's next table write forever, so that it keeps the older log file: opening a named pipe for writing
 * waits for a reader. The table's number is not known in advance, so the next 40 names all become pipes.
 */
function blockTableWrites(): void {
  const newest = Math.max(...walNames().map((name) => Number.parseInt(name, 10)));
  const pipes = Array.from({ length: 40 }, (_, offset) => tableName(newest + 1 + offset));
  const missing = pipes.map((name) => join(layout(path).catalog(1), name)).filter((pipe) => !existsSync(pipe));
  if (missing.length > 0) execFileSync("mkfifo", missing);
}

function tableName(number: number): string {
  return `${String(number).padStart(6, "0")}.ldb`;
}

function walBytes(): Record<string, number> {
  const sizes: Record<string, number> = {};
  for (const name of walNames()) {
    const size = statSync(join(layout(path).catalog(1), name), { throwIfNoEntry: false })?.size;
    if (size !== undefined) sizes[name] = size;
  }
  return sizes;
}

function walNames(): string[] {
  return readdirSync(layout(path).catalog(1)).filter((name) => name.endsWith(".log"));
}
