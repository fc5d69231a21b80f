import assert from "node:assert/strict";
import fs, { readdirSync } from "node:fs";
import { appendFile, cp, open, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { basename } from "node:path";
import { test } from "node:test";
import { readLevelDbLog } from "../../node/storage/system/leveldb-log-records.ts";
import { repairWal } from "../../node/storage/system/leveldb-wal.ts";
import { examples, isLongForm } from "../support/long-form.ts";
import { lacksLinux } from "../support/needs.ts";
import { filesOf, flipBit } from "./damage.ts";
import {
  appliedStepOf,
  cutPower,
  pageBytes,
  randomFrom,
  replay,
  runWorkload,
  type WorkloadResult,
} from "./power-cut.ts";
import { layout, temporaryDirectory, withStores } from "./support.ts";
import { lastStepOfGroup, rowsOf, writesOf } from "./workload.ts";

const seeds = examples(4, 16);

/** Created outside any test, so that it exists until the last test has finished. */
const sharedFolder = await temporaryDirectory();
type When = Parameters<typeof runWorkload>[1];
const workloadRuns = new Map<When, Promise<{ readonly path: string; readonly taken: WorkloadResult }>>();

/** Returns a copy of what a killed process left after 100 groups of steps. The process runs once for each `when`. */
async function workloadCopy(when: When): Promise<{ readonly path: string; readonly taken: WorkloadResult }> {
  const take = async () => {
    const path = `${sharedFolder}-${when}`;
    return { path, taken: await runWorkload(path, when, 100) };
  };
  const first = workloadRuns.get(when) ?? take();
  workloadRuns.set(when, first);
  const { path, taken } = await first;
  return { path: await copyOf(path), taken };
}

for (const when of ["one-file", "two-files", "two-synced"] as const) {
  test(`power cut (${when}): whichever pages are lost, the catalog recovers to the last synced write or a later one, and the log has the rest`, async (t) => {
    const { path, taken } = await workloadCopy(when);
    const files = await filesOf(layout(path).catalog(1), ".log");
    assert.equal(files.length, when === "one-file" ? 1 : 2);
    let earlier = 0;
    const ends = new Set<number>();
    for (let seed = 1; seed <= seeds; seed += 1) {
      const copy = await copyOf(path);
      await t.test(`seed ${seed}`, async () => {
        const lost = await cutPower(copy, taken, randomFrom(seed));
        await withStores(copy, async (stores) => {
          const step = await appliedStepOf(stores);
          assert.ok(step >= taken.turn, `recovered step ${step}, but step ${taken.turn} was synced`);
          if (lost === 0) assert.equal(step, taken.taken);
          if (step < taken.taken) earlier += 1;
          ends.add(step);
          await replay(stores, taken, step);
        });
        await withStores(copy, async ({ catalog, log }) => {
          const rows = catalog === undefined ? undefined : await rowsOf(catalog);
          assert.match(rows?.get("applied") ?? "", new RegExp(`"index":${log.recovered.lastIndex},`));
        });
      });
      await rm(copy, { recursive: true });
    }
    t.diagnostic(`${earlier} of ${seeds} cuts lost writes; ${ends.size} different states`);
    assert.ok(earlier > seeds / 4 && ends.size > examples(0, 2), `${earlier} cuts, ${ends.size} states`);
  });
}

test("power cut: even if all three nodes have a hole in their catalog, each recovers every acknowledged entry from its log", async () => {
  const nodes = await Promise.all(
    (["one-file", "two-files", "two-files"] as const).map(async (when, at) => {
      if (!isLongForm) return workloadCopy(when);
      const path = await temporaryDirectory();
      return { path, taken: await runWorkload(path, when, 100 + 7 * at) };
    }),
  );
  for (const { path, taken } of nodes) {
    await loseOnePage(path, taken);
    await withStores(path, async (stores) => {
      const step = await appliedStepOf(stores);
      assert.ok(
        step >= taken.turn && step < taken.taken,
        `recovered step ${step}, expected ${taken.turn} to ${taken.taken}`,
      );
      await replay(stores, taken, step);
    });
  }
});

/** Zeros one unsynced page, and keeps the pages after it. */
async function loseOnePage(path: string, taken: WorkloadResult): Promise<void> {
  for (const { path: file, sizeBytes } of await filesOf(layout(path).catalog(1), ".log")) {
    const page = Math.ceil((taken.walBytes[basename(file)] ?? 0) / pageBytes) * pageBytes;
    if (page + 2 * pageBytes > sizeBytes) continue;
    const handle = await open(file, "r+");
    await handle.write(Buffer.alloc(pageBytes), 0, pageBytes, page);
    await handle.close();
    return;
  }
  assert.fail("no data would follow the hole");
}

test("power cut: a flipped bit, even in synced data, yields an earlier state or no catalog, never a mixed state or one that the log cannot replay from", async (t) => {
  const { path, taken } = await workloadCopy("one-file");
  const [wal] = await filesOf(layout(path).catalog(1), ".log");
  assert.ok(wal !== undefined);
  const count = { none: 0, earlier: 0 };
  for (let offset = 100; offset < wal.sizeBytes; offset += Math.floor(wal.sizeBytes / examples(12, 24))) {
    const copy = await copyOf(path);
    await flipBit(wal.path.replace(path, copy), offset, offset % 8);
    await withStores(copy, async (stores) => {
      assert.equal(stores.log.recovered.lostAcks, false);
      count[stores.catalog === undefined ? "none" : "earlier"] += 1;
      if (stores.catalog === undefined) return;
      const step = await appliedStepOf(stores);
      assert.ok(step < taken.taken);
      await replay(stores, taken, step);
    });
    await rm(copy, { recursive: true });
  }
  t.diagnostic(JSON.stringify(count));
  assert.ok(count.none > 2 && count.earlier > 2, JSON.stringify(count));
});

test("power cut: if the older write-ahead log file is empty, the newer one is ignored", async () => {
  const { path } = await workloadCopy("two-files");
  const [older] = await filesOf(layout(path).catalog(1), ".log");
  await truncate(older?.path ?? assert.fail());
  await withStores(path, async ({ catalog, log }) => {
    // The log was trimmed on the strength of the writes in that file.
    assert.ok(log.recovered.base.index > 1);
    assert.equal(catalog, undefined);
  });
});

test("power cut: an interrupted write-ahead log repair, with the newer file deleted and the older still damaged, is redone", async () => {
  const { path, taken } = await workloadCopy("two-files");
  const [older, newer] = await filesOf(layout(path).catalog(1), ".log");
  assert.ok(older !== undefined && newer !== undefined);
  await flipBit(older.path, older.sizeBytes - 100, 0);
  const copy = await copyOf(path);
  await rm(newer.path.replace(path, copy));
  const steps = [];
  for (const directory of [path, copy]) steps.push(await withStores(directory, appliedStepOf));
  assert.ok(steps[0] === steps[1] && (steps[0] ?? 0) >= taken.turn, `${steps.join(", ")} of ${taken.turn}`);
});

/**
 * Creates a catalog whose write-ahead log has a few batches in one block. Returns each batch's end offset and last
 * step.
 */
async function someWrites() {
  const path = await temporaryDirectory();
  const steps: number[] = [];
  await withStores(path, async ({ catalog }) => {
    for (let step = 1; step <= 9; step = (steps.at(-1) ?? 0) + 1) {
      const last = lastStepOfGroup(step);
      const group = Array.from({ length: last - step + 1 }, (_, offset) => writesOf(step + offset));
      await catalog?.write(group.flat(), { sync: false });
      steps.push(last);
    }
  });
  const [wal] = await filesOf(layout(path).catalog(1), ".log");
  assert.ok(wal !== undefined && wal.sizeBytes < 32_768);
  const file = await readFile(wal.path);
  const { records } = readLevelDbLog(file);
  assert.equal(records.length, steps.length);
  return { path, wal: wal.path, file, ends: records.map(({ end }) => end), steps };
}

test("power cut: recovery stops at a missing write, even if all remaining checksums are valid", async () => {
  const { path, wal, file, ends, steps } = await someWrites();
  await writeFile(wal, Buffer.concat([file.subarray(0, ends[2]), file.subarray(ends[3])]));
  assert.equal(await withStores(path, appliedStepOf), steps[2]);
});

test("power cut: stale batches from a previous file after the last batch are not replayed", async () => {
  const { path, wal, file, ends, steps } = await someWrites();
  await appendFile(wal, file.subarray(ends[0], ends[1]));
  assert.match((await repairWal(layout(path).catalog(1)))?.finding ?? "", /expected sequence number/);
  assert.equal(await withStores(path, appliedStepOf), steps.at(-1));
});

test("power cut: zeros after the last batch lose nothing, and a zeroed batch keeps the batches before it", async () => {
  const { path, wal, file, ends, steps } = await someWrites();
  const copy = await copyOf(path);
  await appendFile(wal, Buffer.alloc(100_000));
  assert.equal((await repairWal(layout(path).catalog(1)))?.finding, "zeros");
  assert.deepEqual(await readFile(wal), file);
  await writeFile(wal.replace(path, copy), Buffer.from(file).fill(0, ends[1], ends[2]));
  assert.equal(await withStores(copy, appliedStepOf), steps[1]);
});

test("power cut: an intact write-ahead log is not truncated", async () => {
  const { path } = await workloadCopy("two-files");
  assert.equal(await repairWal(layout(path).catalog(1)), undefined);
});

test("catalog: a synced write syncs every live write-ahead log file and the folder", {
  skip: lacksLinux("the path of a descriptor"),
}, async (t) => {
  const path = await temporaryDirectory();
  const synced = new Set<string>();
  const note = (sync: typeof fs.fsync) => (fd: number, done: fs.NoParamCallback) => {
    synced.add(basename(fs.readlinkSync(`/proc/self/fd/${fd}`)));
    sync(fd, done);
  };
  t.mock.method(fs, "fdatasync", note(fs.fdatasync));
  t.mock.method(fs, "fsync", note(fs.fsync));
  await withStores({ path, tuning: { catalogWriteBufferBytes: 16 << 20 } }, async ({ catalog }) => {
    const walNames = () => readdirSync(layout(path).catalog(1)).filter((name) => name.endsWith(".log"));
    for (let step = 1; step < 1000; step += 1) {
      const write = { key: Buffer.from(`k${step % 30}`), value: Buffer.alloc(1 << 19, step) };
      await catalog?.write([write], { sync: false });
      if (walNames().length < 2) continue;
      synced.clear();
      await catalog?.write([write], { sync: true });
      const liveFiles = walNames();
      assert.deepEqual(
        ["catalog-1", ...liveFiles].filter((name) => !synced.has(name)),
        [],
      );
      // Otherwise the older file was flushed to a table in the meantime.
      if (liveFiles.length === 2) return;
    }
    assert.fail("there were never two files");
  });
});

let copies = 0;
async function copyOf(path: string): Promise<string> {
  const copy = `${path}-copy-${(copies += 1)}`;
  await cp(path, copy, { recursive: true });
  return copy;
}
