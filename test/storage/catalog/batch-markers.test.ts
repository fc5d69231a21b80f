import assert from "node:assert/strict";
import { test } from "node:test";
import { markerWrites } from "../../../node/storage/catalog/batch-markers.ts";
import type { LevelDbHandle } from "../../../node/storage/disk/storage-disk.ts";
import { layout, withStores } from "../support.ts";
import { simulatedLocation } from "../test-disks.ts";
import { key, put, requireCatalog } from "./catalog-rows.ts";

const memory = { writeBufferBytes: 1 << 16, cacheBytes: 1 << 16 };

/** The key of a batch marker (see batch-markers.ts). */
function markOf(number: number): Buffer {
  const mark = Buffer.of(0xff, 0, 0, 0, 0, 0, 0, 0, 0);
  mark.writeBigUInt64BE(BigInt(number), 1);
  return mark;
}

test("batch markers: only the latest 65,536 are kept, and a catalog that lacks the oldest of those is rejected", async () => {
  const { path, disk } = simulatedLocation();
  const folder = layout(path).catalog(1);
  const total = 66_000;
  await withStores({ path, disk }, async () => undefined);
  // Fake the markers of all but the last ten writes.
  const marks = Array.from({ length: total - 12 }, (_, at) => markerWrites(at + 2));
  await behind((level) => level.write(marks.flat(), { sync: true }));
  await withStores({ path, disk }, async ({ catalog }) => {
    for (let turn = total - 10; turn < total; turn += 1) await requireCatalog(catalog).write([], { sync: false });
    await requireCatalog(catalog).write([put("k", "last")], { sync: true });
  });
  const oldest = total - 65_536 + 1;
  await behind(async (level) => {
    assert.equal(level.get(markOf(oldest - 1)), undefined);
    assert.notEqual(level.get(markOf(oldest)), undefined);
    assert.notEqual(level.get(markOf(total)), undefined);
  });
  await withStores({ path, disk }, async ({ catalog }) =>
    assert.equal(requireCatalog(catalog).get(key("k"))?.toString(), "last"),
  );
  await behind((level) => level.write([{ key: markOf(oldest), value: undefined }], { sync: true }));
  await withStores({ path, disk }, async ({ catalog }) => assert.equal(catalog, undefined));

  async function behind(work: (level: LevelDbHandle) => Promise<void>): Promise<void> {
    const level = await disk.openLevelDb(folder, memory);
    await work(level);
    await level.close();
  }
});

test("batch markers: a marker that does not match its number or has the wrong length counts as missing", async () => {
  for (const [mark, value] of [
    [markOf(3), Buffer.of(1, 2, 3, 4)],
    [Buffer.concat([markOf(3), Buffer.of(0)]), Buffer.of(1, 2, 3, 4)],
  ] as const) {
    const { path, disk } = simulatedLocation();
    await withStores({ path, disk }, async ({ catalog }) => {
      for (let turn = 1; turn < 5; turn += 1)
        await requireCatalog(catalog).write([put("k", `${turn}`)], { sync: true });
    });
    const level = await disk.openLevelDb(layout(path).catalog(1), memory);
    await level.write([{ key: mark, value }], { sync: true });
    await level.close();
    await withStores({ path, disk }, async ({ catalog }) => assert.equal(catalog, undefined));
  }
});
