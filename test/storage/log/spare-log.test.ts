import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { logIndex } from "../../../node/base/ids.ts";
import { entryKey } from "../../../node/storage/log/entry-codec.ts";
import { decodeSpareLog, pageBytes } from "../../../node/storage/log/spare-log-format.ts";
import { seeded } from "../../raft/support/fixtures.ts";
import { AutoAdvancingClock } from "../../simulator/disk/auto-advancing-clock.ts";
import { SimulatedDisk } from "../../simulator/disk/simulated-disk.ts";
import { isChange, spyDisk, systemError } from "../spy-disk.ts";
import {
  appliedRow,
  contentOf,
  entries,
  entry,
  layout,
  lineOf,
  openStores,
  position,
  vote,
  withStores,
} from "../support.ts";
import { bytesOf, type DiskLocation, flipByte, onEachDisk, putFile } from "../test-disks.ts";

async function destroyLog({ path, disk }: DiskLocation) {
  await disk.removeTree(layout(path).log(1));
  await disk.makeDirectory(layout(path).log(1));
  await putFile(disk, join(layout(path).log(1), "CURRENT"), Buffer.alloc(0));
}

const logsIn = async ({ path, disk }: DiskLocation) =>
  (await disk.names(path)).filter((name) => name.startsWith("log-")).sort();

async function deleteEntries({ path, disk }: DiskLocation, lost: readonly { index: number }[]) {
  const level = await disk.openLevelDb(layout(path).log(1), { writeBufferBytes: 1 << 16, cacheBytes: 1 << 16 });
  await level.write(
    lost.map(({ index }) => ({ key: entryKey(index), value: undefined })),
    { sync: true },
  );
  await level.sync();
  await level.close();
}

async function spareBytes({ path, disk }: DiskLocation) {
  const { spareLog } = layout(path);
  return await bytesOf(disk, spareLog, (await disk.sizeAt(spareLog)) ?? 0);
}

const entriesInSpare = async (location: DiskLocation) =>
  decodeSpareLog(await spareBytes(location)).content?.entries.map(({ at }) => at.index);

onEachDisk((newLocation) => {
  async function filled() {
    const location = await newLocation();
    await withStores(location, async ({ log, catalog }) => {
      await log.persist({ hardState: vote(2), append: entries(2, 20, 2) });
      await catalog?.write([appliedRow(position(5, 2))], { sync: true });
      await log.renewSpare(logIndex(5));
      await log.persist({ hardState: vote(3), append: entries(10, 12, 3) });
    });
    return location;
  }

  test("spare log: it replaces a damaged log, without the entries that a later leader overwrote", async () => {
    const location = await filled();
    await destroyLog(location);
    await withStores(location, async ({ log }) => {
      assert.equal(log.recovered.lostAcks, false);
      assert.deepEqual(await contentOf(log, 6, 99), [...entries(6, 9, 2), ...entries(10, 12, 3)].map(lineOf));
    });
    assert.deepEqual(await logsIn(location), ["log-2"]);
  });

  test("spare log: if it is damaged too, the loss is reported, and the damaged log stays until that has ended", async () => {
    const location = await filled();
    await destroyLog(location);
    for (const at of [1000, pageBytes + 1000]) await flipByte(location.disk, layout(location.path).spareLog, at);
    for (const start of [2, 3]) {
      await withStores(location, async ({ log }) => assert.equal(log.recovered.lostAcks, true));
      assert.deepEqual(await logsIn(location), ["log-1", `log-${start}`]);
    }
    await withStores(location, ({ log }) => log.markAcksRestored());
    assert.deepEqual(await logsIn(location), ["log-4"]);
  });

  test("spare log: a log that is found damaged does not replace it", async () => {
    const { path, disk: inner } = await filled();
    const disk = spyDisk(inner);
    await withStores({ path, disk }, async ({ log }) => {
      disk.reads = () => ({ async *rows() {} });
      await assert.rejects(log.renewSpare(logIndex(5)), { code: "storage-failed" });
    });
    assert.equal((await entriesInSpare({ path, disk }))?.length, 7);
  });

  test("spare log: with a damaged hard state, it replaces a log that ends before the spare begins", async () => {
    const { path, disk } = await filled();
    await withStores({ path, disk }, async ({ log }) => {
      await log.persist({ hardState: undefined, append: entries(13, 20, 3) });
    });
    await withStores({ path, disk }, async ({ log, catalog }) => {
      await catalog?.write([appliedRow(position(16, 3))], { sync: true });
      await log.renewSpare(logIndex(16));
    });
    for (const offset of [100, 4196]) await flipByte(disk, layout(path).hardState, offset);
    await deleteEntries({ path, disk }, entries(14, 20, 3));
    await withStores({ path, disk }, async ({ log }) => assert.equal(log.recovered.lastIndex, 20));
  });

  test("spare log: a copy that reads back without its end fails the start, and the next start repairs", async () => {
    const { path, disk: inner } = await filled();
    const disk = spyDisk(inner);
    await withStores({ path, disk }, ({ log }) => log.persist({ hardState: undefined, append: entries(13, 20, 3) }));
    // The hard state falls back to a position before 13, so that position cannot show the loss.
    for (const offset of [100, 4196]) await flipByte(disk, layout(path).hardState, offset);
    await destroyLog({ path, disk });
    disk.reads = (at, level) =>
      at === layout(path).log(2)
        ? { rows: (range, bytes) => level.rows({ ...range, before: entryKey(18) }, bytes) }
        : {};
    await assert.rejects(
      withStores({ path, disk }, async () => undefined),
      { code: "storage-failed", message: /cannot be read back/ },
    );
    disk.reads = () => ({});
    await withStores({ path, disk }, async ({ log }) => assert.equal(log.recovered.lastIndex, 20));
  });

  test("spare log: it restores a lost end of the log that a damaged hard state cannot show", async () => {
    const { path, disk } = await filled();
    await withStores({ path, disk }, ({ log }) => log.persist({ hardState: undefined, append: entries(13, 14, 3) }));
    for (const offset of [100, 4196]) await flipByte(disk, layout(path).hardState, offset);
    await deleteEntries({ path, disk }, entries(14, 14, 3));
    await withStores({ path, disk }, async ({ log }) => assert.equal(log.recovered.lastIndex, 14));
  });

  test("spare log: a read that waits for replaced entries lets a slower write of the spare finish", async () => {
    const { path, disk: inner } = await filled();
    const disk = spyDisk(inner);
    await withStores({ path, disk }, async ({ log }) => {
      let reading: ReturnType<typeof contentOf> | undefined;
      disk.before = async (call) => {
        if (call.operation !== "write" || call.path !== layout(path).spareLog) return;
        await inner.sizeAt(call.path);
        reading = contentOf(log, 12, 12);
        for (let turn = 0; turn < 200; turn++) await inner.sizeAt(call.path);
      };
      await log.persist({ hardState: vote(4), append: entries(12, 12, 4) });
      assert.deepEqual(await reading, entries(12, 12, 4).map(lineOf));
    });
  });

  test("spare log: it keeps no entry that the log has trimmed", async () => {
    const { path, disk } = await filled();
    await withStores({ path, disk }, ({ log }) => log.trim(position(11, 3)));
    assert.deepEqual(await entriesInSpare({ path, disk }), [12]);
  });

  test("spare log: an append syncs nothing else, until a call without entries makes a full sync", async () => {
    const { path, disk: inner } = await filled();
    const disk = spyDisk(inner);
    const synced = () =>
      disk.done.splice(0).flatMap((call) => (isChange(call) && /sync/.test(call.operation) ? [call.path] : []));
    await withStores({ path, disk }, async ({ log }) => {
      synced();
      await log.persist({ hardState: undefined, append: entries(13, 14, 3), mayPutOffFullSync: true });
      assert.deepEqual(synced(), [layout(path).spareLog]);
      await log.persist({ hardState: undefined, append: [], commitIndex: logIndex(14) });
      assert.deepEqual(synced(), [layout(path).log(1), layout(path).hardState]);
    });
  });

  test("spare log: it reads the single copy that release 0.8 wrote", async () => {
    const location = await filled();
    const long = [entry(13, 3, "x".repeat(10_000)), entry(14, 3)];
    await withStores(location, ({ log }) => log.persist({ hardState: undefined, append: long }));
    const [single] = decodeSpareLog(await spareBytes(location)).copies;
    await putFile(location.disk, layout(location.path).spareLog, single!);
    await destroyLog(location);
    await withStores(location, async ({ log }) => assert.deepEqual(await contentOf(log, 13, 99), long.map(lineOf)));
  });

  test("spare log: a failure to write it removes it, and fails no entry", async () => {
    const { path, disk: inner } = await filled();
    const disk = spyDisk(inner);
    await withStores({ path, disk }, async ({ log }) => {
      disk.before = (call) => {
        if (call.operation === "write" && call.path === layout(path).spareLog) throw systemError("ENOSPC");
      };
      await log.persist({ hardState: undefined, append: entries(13, 14, 3), mayPutOffFullSync: true });
      assert.equal(disk.done.filter(({ operation }) => operation === "level-sync").length, 1);
    });
    assert.equal(await inner.sizeAt(layout(path).spareLog), undefined);
  });
});

const path = "/data";
const acknowledged = Array.from({ length: 8 }, (_, at) => entry(2 + at, 2, `${at}`.repeat(1500)));

/** A disk that lost power before a full sync. LevelDB lacks the entries in `lost`. */
async function afterPowerCut(lost = acknowledged) {
  const simulated = new SimulatedDisk({ clock: new AutoAdvancingClock(), random: seeded(1), walBytes: 1 << 20 });
  const { log } = await openStores({ path, disk: simulated.boot() });
  for (const each of acknowledged) await log.persist({ hardState: vote(2), append: [each], mayPutOffFullSync: true });
  simulated.crash("kill");
  await deleteEntries({ path, disk: simulated.boot() }, lost);
  simulated.crash("power-cut");
  return simulated;
}

const assertWhole = (location: DiskLocation) =>
  withStores(location, async ({ log }) => {
    assert.equal(log.recovered.lostAcks, false);
    assert.deepEqual(await contentOf(log, 2, 99), acknowledged.map(lineOf));
  });

test("spare log: after a power cut it supplies the end of the log, whichever one of its pages is bad", async () => {
  const { spareLog } = layout(path);
  const faults = {
    zeroed: (disk: SimulatedDisk, at: number) => disk.visibleFile(spareLog)!.fill(0, at, at + pageBytes),
    stale: (disk: SimulatedDisk, at: number) => disk.visibleFile(spareLog)!.fill(0, at + 1024, at + pageBytes),
    flipped: (disk: SimulatedDisk, at: number) => disk.flip(spareLog, at + 20, 3),
    unreadable: (disk: SimulatedDisk, at: number) => disk.breakSector(spareLog, at + 600),
  };
  for (const spoil of Object.values(faults))
    for (let page = 0; page < 8; page++) {
      const simulated = await afterPowerCut();
      spoil(simulated, page * pageBytes);
      const location = { path, disk: simulated.boot() };
      await assertWhole(location);
      assert.deepEqual(await logsIn(location), ["log-1"]);
    }
});

test("spare log: it fills a gap that a power cut has left in the log, which is no damage", async () => {
  const location = { path, disk: (await afterPowerCut(acknowledged.slice(2, 4))).boot() };
  await assertWhole(location);
  assert.deepEqual(await logsIn(location), ["log-1"]);
});

test("spare log: a power cut and a damaged log together lose nothing", async () => {
  const location = { path, disk: (await afterPowerCut()).boot() };
  await destroyLog(location);
  await assertWhole(location);
});

test("spare log: entries that it has but cannot supply still bind the node", async () => {
  const location = { path, disk: (await afterPowerCut()).boot() };
  await destroyLog(location);
  for (const at of [0, pageBytes]) await flipByte(location.disk, layout(path).spareLog, at);
  await withStores(location, async ({ log }) => {
    assert.equal(log.recovered.lostAcks, true);
    assert.equal(log.recovered.promised.index, 9);
  });
});

test("spare log: the start fails while both copies of a needed page are unreadable", async () => {
  const simulated = await afterPowerCut();
  const disk = spyDisk(simulated.boot());
  const { read } = disk;
  let isSpare = false;
  disk.before = (call) => void (isSpare = call.operation === "open" ? call.path === layout(path).spareLog : isSpare);
  disk.read = (fd, into, at) =>
    isSpare && at < 4 * pageBytes && at + into.length > 2 * pageBytes
      ? Promise.reject(systemError("EIO"))
      : read(fd, into, at);
  await assert.rejects(openStores({ path, disk }), { code: "storage-failed", message: /spare-log/ });
  simulated.crash("kill");
  await assertWhole({ path, disk: simulated.boot() });
});

test("spare log: a log that reads back without the end that the spare has supplied is replaced", async () => {
  const disk = spyDisk((await afterPowerCut()).boot());
  disk.reads = (at, level) =>
    at === layout(path).log(1) ? { rows: (range, bytes) => level.rows({ ...range, before: entryKey(7) }, bytes) } : {};
  await assertWhole({ path, disk });
});
