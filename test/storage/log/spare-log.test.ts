import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { logIndex } from "../../../node/base/ids.ts";
import { entryKey } from "../../../node/storage/log/entry-codec.ts";
import { readSpareLog } from "../../../node/storage/log/spare-log.ts";
import { spyDisk, systemError } from "../spy-disk.ts";
import { appliedRow, contentOf, entries, layout, lineOf, position, vote, withStores } from "../support.ts";
import { type DiskLocation, flipByte, onEachDisk, putFile } from "../test-disks.ts";

async function destroyLog({ path, disk }: DiskLocation) {
  await disk.removeTree(layout(path).log(1));
  await disk.makeDirectory(layout(path).log(1));
  await putFile(disk, join(layout(path).log(1), "CURRENT"), Buffer.alloc(0));
}

const logsIn = async ({ path, disk }: DiskLocation) =>
  (await disk.names(path)).filter((name) => name.startsWith("log-")).sort();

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
    await flipByte(location.disk, layout(location.path).spareLog, 1000);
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
    assert.equal((await readSpareLog({ disk, layout: layout(path) }))?.entries.length, 7);
  });

  test("spare log: it restores a lost end of the log that a damaged hard state cannot show", async () => {
    const { path, disk } = await filled();
    await withStores({ path, disk }, ({ log }) => log.persist({ hardState: undefined, append: entries(13, 14, 3) }));
    for (const offset of [100, 4196]) await flipByte(disk, layout(path).hardState, offset);
    const level = await disk.openLevelDb(layout(path).log(1), { writeBufferBytes: 1 << 16, cacheBytes: 1 << 16 });
    await level.write([{ key: entryKey(14), value: undefined }], { sync: true });
    await level.close();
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
    const spare = await readSpareLog({ disk, layout: layout(path) });
    assert.deepEqual(
      spare?.entries.map(({ at }) => at.index),
      [12],
    );
  });

  test("spare log: a failure to write it removes it, and fails no entry", async () => {
    const { path, disk: inner } = await filled();
    const disk = spyDisk(inner);
    await withStores({ path, disk }, async ({ log }) => {
      disk.before = (call) => {
        if (call.operation === "write" && call.path === layout(path).spareLog) throw systemError("ENOSPC");
      };
      await log.persist({ hardState: undefined, append: entries(13, 14, 3) });
    });
    assert.equal(await inner.sizeAt(layout(path).spareLog), undefined);
  });
});
