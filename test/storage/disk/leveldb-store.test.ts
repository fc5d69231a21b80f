import assert from "node:assert/strict";
import { mkdir, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { FailStop } from "../../../node/storage/disk/fail-stop.ts";
import {
  createLevelDb,
  type LevelDbOptions,
  type LevelDbStore,
  openLevelDb,
} from "../../../node/storage/disk/leveldb-store.ts";
import { LevelDbDamagedError } from "../../../node/storage/disk/storage-disk.ts";
import { readLevelDbLog } from "../../../node/storage/system/leveldb-log-records.ts";
import { findTableDamage } from "../../../node/storage/system/leveldb-tables.ts";
import { systemDisk } from "../../../node/storage/system/system-disk.ts";
import { temporaryDirectory } from "../support.ts";

function optionsFor(path: string): LevelDbOptions {
  return {
    path,
    memory: { writeBufferBytes: 64 * 1024, cacheBytes: 64 * 1024 },
    disk: systemDisk,
    failStop: new FailStop(),
    openDatabases: new Set<LevelDbStore>(),
  };
}

test("LevelDB: a missing CURRENT or folder fails the open, is not reported as damage, and is not recreated", async () => {
  const path = await temporaryDirectory();
  const level = await createLevelDb(optionsFor(path));
  await level.write([{ key: Buffer.of(1), value: Buffer.of(2) }], { sync: true });
  await level.close();
  await rm(join(path, "CURRENT"));
  const refusal = { code: "storage-failed", message: /ENOENT.*CURRENT/ };
  await assert.rejects(openLevelDb(optionsFor(path)), refusal);
  assert.equal((await readdir(path)).includes("CURRENT"), false);
  await rm(path, { recursive: true });
  await assert.rejects(openLevelDb(optionsFor(path)), refusal);
});

test("LevelDB: creating a database over existing files is refused", async () => {
  const path = await temporaryDirectory();
  await mkdir(path);
  await writeFile(join(path, "CURRENT"), "");
  await assert.rejects(createLevelDb(optionsFor(path)), { code: "storage-failed" });
});

test("LevelDB: opening a database twice fails, but is not reported as damage", async () => {
  const path = await temporaryDirectory();
  const level = await createLevelDb(optionsFor(path));
  await assert.rejects(openLevelDb(optionsFor(path)), { code: "storage-failed" });
  await level.close();
});

test("LevelDB: half-written tables that a compaction left behind do not count as damage", async () => {
  const path = await temporaryDirectory();
  const level = await createLevelDb(optionsFor(path));
  await level.write([{ key: Buffer.of(1), value: Buffer.alloc(100_000) }], { sync: true });
  await level.close();
  await writeFile(join(path, "009999.ldb"), "half a table");
  const again = await openLevelDb(optionsFor(path));
  assert.equal(again.get(Buffer.of(1))?.byteLength, 100_000);
  await again.close();
});

test("LevelDB: a page read fails if a table cannot be opened, instead of skipping the table's rows", async () => {
  const path = await temporaryDirectory();
  await (await createLevelDb(optionsFor(path))).close();
  const key = (number: number) => Buffer.of(1, number);
  for (const odd of [0, 1]) {
    const level = await openLevelDb(optionsFor(path)); // flushes the previous writes to a table
    const writes = Array.from({ length: 100 }, (_, at) => ({ key: key(2 * at + odd), value: Buffer.alloc(10) }));
    await level.write(writes, { sync: true });
    await level.close();
  }
  const level = await openLevelDb(optionsFor(path));
  const [oldest = assert.fail("no table")] = (await readdir(path)).filter((name) => name.endsWith(".ldb")).sort();
  await rename(join(path, oldest), `${path}-away`);
  const range = { from: key(0), before: Buffer.of(2) };
  await assert.rejects(level.first(range, 10), /IO error/);
  await rename(`${path}-away`, join(path, oldest));
  for (const [limit, found] of [
    [10, 10],
    [200, 200],
    [300, 200],
  ] as const)
    assert.equal((await level.first(range, limit)).length, found);
  await level.close();
});

test("LevelDB: reading a page of a snapshot is not slowed down by later writes beyond its range", async () => {
  const path = await temporaryDirectory();
  const level = await createLevelDb({
    ...optionsFor(path),
    memory: { writeBufferBytes: 32 << 20, cacheBytes: 1 << 20 },
  });
  const value = Buffer.alloc(4);
  const write = async (first: number, count: number) =>
    await level.write(
      Array.from({ length: count }, (_, number) => ({
        key: Buffer.of(first, number >> 16, number >> 8, number),
        value,
      })),
      { sync: false },
    );
  await write(1, 1000);
  const snapshot = level.snapshot();
  await write(2, 100_000);
  const range = { from: Buffer.of(1), before: Buffer.of(2) };
  await snapshot.first(range, 10);
  const before = process.cpuUsage();
  for (let page = 0; page < 10; page++) assert.equal((await snapshot.first(range, 10)).length, 10);
  const { user, system } = process.cpuUsage(before);
  assert.ok(user + system < 500_000, `10 pages took ${user + system} µs of processor time`);
  await snapshot.close();
  await level.close();
});

test("LevelDB: a hole in the manifest is damage, but a partial edit or zeros at its end are not", async () => {
  const path = await temporaryDirectory();
  const level = await createLevelDb(optionsFor(path));
  for (let batch = 1; batch <= 10; batch += 1) {
    await level.write([{ key: Buffer.of(batch), value: Buffer.alloc(40_000) }], { sync: true });
  }
  await level.close();
  const manifest = join(path, (await readFile(join(path, "CURRENT"), "latin1")).trim());
  const intact = await readFile(manifest);
  const { records } = readLevelDbLog(intact);
  assert.ok(records.length >= 3);
  for (const tail of [Buffer.alloc(5000), intact.subarray(0, 20)]) {
    await writeFile(manifest, Buffer.concat([intact, tail]));
    assert.equal(await findTableDamage(path), undefined);
  }
  // LevelDB would skip what follows, and open an older state.
  await writeFile(manifest, Buffer.from(intact).fill(0, records.at(-3)?.end, records.at(-2)?.end));
  await assert.rejects(openLevelDb(optionsFor(path)), LevelDbDamagedError);
});
