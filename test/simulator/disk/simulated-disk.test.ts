import assert from "node:assert/strict";
import { test } from "node:test";
import type { StorageDisk } from "../../../node/storage/disk/storage-disk.ts";
import { seeded } from "../../raft/support/fixtures.ts";
import { bytesOf } from "../../storage/test-disks.ts";
import { AutoAdvancingClock } from "./auto-advancing-clock.ts";
import { SimulatedDisk } from "./simulated-disk.ts";

const memory = { writeBufferBytes: 0, cacheBytes: 0 };
const seeds = Array.from({ length: 40 }, (_, index) => index + 1);
const [oldPage, newPage] = [Buffer.alloc(4096, 1), Buffer.alloc(4096, 2)];

function newDisk(seed = 1): { readonly clock: AutoAdvancingClock; readonly disk: SimulatedDisk } {
  const clock = new AutoAdvancingClock();
  return { clock, disk: new SimulatedDisk({ clock, random: seeded(seed) }) };
}

async function syncNames(disk: StorageDisk): Promise<void> {
  const root = await disk.open("/", "read");
  await disk.syncDirectory(root);
}

/** Creates a fully synced file that holds `oldPage`, and returns its descriptor. */
async function syncedFile(disk: StorageDisk): Promise<number> {
  const fd = await disk.create("/file");
  await disk.write(fd, [oldPage], 0);
  await disk.syncFile(fd);
  await syncNames(disk);
  return fd;
}

/** Runs `work` and cuts the power for many seeds. Returns the states in which the file's page was found. */
async function afterPowerCuts(
  work: (disk: StorageDisk, machine: SimulatedDisk) => Promise<void>,
): Promise<Set<string>> {
  const found = new Set<string>();
  for (const seed of seeds) {
    const { disk } = newDisk(seed);
    await work(disk.boot(), disk);
    disk.crash("power-cut");
    const bytes = await bytesOf(disk.boot(), "/file", 4096);
    found.add(bytes.equals(oldPage) ? "old" : bytes.equals(newPage) ? "young" : "torn");
  }
  return found;
}

test("simulated disk: after a power cut, an unsynced page is old, new or torn, and a synced page is new", async () => {
  const unsynced = await afterPowerCuts(async (disk) => {
    await disk.write(await syncedFile(disk), [newPage], 0);
  });
  assert.deepEqual([...unsynced].sort(), ["old", "torn", "young"]);
  const synced = await afterPowerCuts(async (disk) => {
    const fd = await syncedFile(disk);
    await disk.write(fd, [newPage], 0);
    await disk.syncFile(fd);
  });
  assert.deepEqual([...synced], ["young"]);
});

test("simulated disk: after a failed sync, a page can be lost despite later successful syncs, until it is rewritten", async () => {
  const failing = async (disk: StorageDisk, machine: SimulatedDisk): Promise<number> => {
    const fd = await syncedFile(disk);
    await disk.write(fd, [newPage], 0);
    machine.failNextSync("/file");
    await assert.rejects(disk.syncFile(fd), { code: "EIO" });
    await disk.syncFile(fd);
    return fd;
  };
  assert.ok((await afterPowerCuts(async (disk, machine) => void (await failing(disk, machine)))).has("old"));
  const rewritten = await afterPowerCuts(async (disk, machine) => {
    const fd = await failing(disk, machine);
    await disk.write(fd, [newPage], 0);
    await disk.syncFile(fd);
  });
  assert.deepEqual([...rewritten], ["young"]);
});

test("simulated disk: a sync covers only the writes made before it started", async () => {
  const found = await afterPowerCuts(async (disk) => {
    const fd = await syncedFile(disk);
    const syncing = disk.syncFile(fd);
    await disk.write(fd, [newPage], 0);
    await syncing;
  });
  assert.ok(found.has("old"));
});

test("simulated disk: an unsynced directory entry may be lost in a power cut, but survives a kill", async () => {
  const found = new Set<boolean>();
  for (const seed of seeds) {
    for (const how of ["power-cut", "kill"] as const) {
      const { disk } = newDisk(seed);
      await disk.boot().create("/file");
      disk.crash(how);
      const exists = (await disk.boot().names("/")).includes("file");
      if (how === "kill") assert.ok(exists);
      else found.add(exists);
    }
  }
  assert.equal(found.size, 2);
});

test("simulated disk: calls from a crashed process never complete and have no effect", async () => {
  const { disk } = newDisk();
  const before = disk.boot();
  const db = await before.createLevelDb("/level", memory);
  await before.lock("/lock");
  const ended: string[] = [];
  const pending = before.create("/pending").then(() => ended.push("pending"));
  disk.crash("kill");
  const after = disk.boot();
  void pending;
  void before.create("/late").then(() => ended.push("create"));
  void before.removeTree("/level").then(() => ended.push("remove"));
  void db.write([{ key: Buffer.of(1), value: Buffer.of(1) }], { sync: true }).then(() => ended.push("write"));
  const rebooted = await after.openLevelDb("/level", memory);
  assert.equal(rebooted.get(Buffer.of(1)), undefined);
  await after.lock("/lock");
  assert.equal((await after.names("/")).includes("late"), false);
  assert.deepEqual(ended, []);
});

test("simulated disk: a power cut can leave gaps among unsynced batches, and repair keeps the prefix before the first gap", async () => {
  let holes = 0;
  for (const seed of seeds) {
    const { disk } = newDisk(seed);
    const db = await disk.boot().createLevelDb("/level", memory);
    for (let number = 0; number < 20; number += 1) {
      await db.write([{ key: Buffer.of(number), value: Buffer.of(number) }], { sync: number === 4 });
    }
    disk.crash("power-cut");
    const rebooted = disk.boot();
    const isCut = (await rebooted.repairLevelDb("/level")) !== undefined;
    if (isCut) holes += 1;
    const rows = await (await rebooted.openLevelDb("/level", memory)).first(
      { from: Buffer.of(0), before: Buffer.of(99) },
      99,
    );
    assert.ok(rows.length >= 5);
    assert.deepEqual(
      rows.map(({ key }) => key[0]),
      Array.from(rows, (_, index) => index),
    );
  }
  assert.ok(holes > 3, `${holes} holes`);
});

test("simulated disk: after a failed write, a LevelDB accepts further writes but persists none", async () => {
  const { disk } = newDisk();
  const db = await disk.boot().createLevelDb("/level", memory);
  const put = (key: number) => db.write([{ key: Buffer.of(key), value: Buffer.of(key) }], { sync: true });
  await put(1);
  disk.fill(0);
  await assert.rejects(put(2), /No space left/);
  disk.capacityBytes = Number.POSITIVE_INFINITY;
  await put(3);
  assert.notEqual(db.get(Buffer.of(3)), undefined);
  disk.crash("kill");
  const rebooted = await disk.boot().openLevelDb("/level", memory);
  assert.notEqual(rebooted.get(Buffer.of(1)), undefined);
  assert.equal(rebooted.get(Buffer.of(3)), undefined);
});

test("simulated disk: a full disk writes what fits, allows overwrites, and regains space when a file is deleted", async () => {
  const { disk } = newDisk();
  const booted = disk.boot();
  const fd = await syncedFile(booted);
  disk.fill(1000);
  await assert.rejects(booted.write(fd, [newPage], 4096), { code: "ENOSPC" });
  assert.equal(booted.sizeOf(fd), 5096);
  await booted.write(fd, [newPage], 0);
  await assert.rejects(booted.create("/other"), { code: "ENOSPC" });
  assert.equal((await booted.space("/")).freeBytes, 0);
  await booted.unlink("/file");
  assert.equal((await booted.space("/")).freeBytes, 5096);
});

test("simulated disk: slowDown multiplies all latencies by its factor", async () => {
  const measureDuration = async (times: number): Promise<number> => {
    const { clock, disk } = newDisk();
    disk.slowDown(times);
    await syncedFile(disk.boot());
    return clock.monotonicMs();
  };
  const [normal, slow] = [await measureDuration(1), await measureDuration(10)];
  assert.ok(Math.abs(slow / normal - 10) < 1e-6);
});

test("simulated disk: a power cut does not bring back the end of a truncated file", async () => {
  for (const seed of seeds) {
    const { disk } = newDisk(seed);
    const booted = disk.boot();
    await booted.write(await syncedFile(booted), [oldPage, newPage], 0);
    disk.truncate("/file", 100);
    disk.crash("power-cut");
    assert.deepEqual(disk.visibleFile("/file"), oldPage.subarray(0, 100));
  }
});

test("simulated disk: a truncated write-ahead log loses synced batches without a sign, and a truncated table fails", async () => {
  const { disk } = newDisk();
  const db = await disk.boot().createLevelDb("/level", memory);
  for (const key of [0, 1, 2]) await db.write([{ key: Buffer.of(key), value: Buffer.of(key) }], { sync: true });
  disk.crash("kill");
  disk.truncate("/level", 1);
  const rebooted = disk.boot();
  assert.equal(await rebooted.repairLevelDb("/level"), undefined);
  await rebooted.openLevelDb("/level", memory);
  assert.deepEqual(disk.rowsOf("/level"), [{ key: Buffer.of(0), value: Buffer.of(0) }]);
  disk.crash("kill");
  disk.truncate("/level", 0);
  await assert.rejects(disk.boot().openLevelDb("/level", memory), /truncated/);
});
