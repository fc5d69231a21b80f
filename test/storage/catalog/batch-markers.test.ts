import assert from "node:assert/strict";
import { test } from "node:test";
import { markerWrites } from "../../../node/storage/catalog/batch-markers.ts";
import type { LevelDbHandle } from "../../../node/storage/disk/storage-disk.ts";
import { layout, withStores } from "../support.ts";
import { simulatedLocation } from "../test-disks.ts";
import { key, put, requireCatalog } from "./catalog-rows.ts";

const memory = { writeBufferBytes: 1 << 16, cacheBytes: 1 << 16 };

/** The key of a batch marker (see batch-markers.ts). */
function markerKey(number: number): Buffer {
  const marker = Buffer.of(0xff, 0, 0, 0, 0, 0, 0, 0, 0);
  marker.writeBigUInt64BE(BigInt(number), 1);
  return marker;
}

test("batch markers: only the latest 65,536 are kept, and a catalog that lacks the oldest of those is rejected", async () => {
  const { path, disk } = simulatedLocation();
  const folder = layout(path).catalog(1);
  const total = 66_000;
  await withStores({ path, disk }, async () => undefined);
  // Fake the markers of all but the last ten writes.
  const markers = Array.from({ length: total - 12 }, (_, at) => markerWrites(at + 2));
  await withRawLevelDb((level) => level.write(markers.flat(), { sync: true }));
  await withStores({ path, disk }, async ({ catalog }) => {
    for (let batch = total - 10; batch < total; batch += 1) await requireCatalog(catalog).write([], { sync: false });
    await requireCatalog(catalog).write([put("k", "last")], { sync: true });
  });
  const oldest = total - 65_536 + 1;
  await withRawLevelDb(async (level) => {
    assert.equal(level.get(markerKey(oldest - 1)), undefined);
    assert.notEqual(level.get(markerKey(oldest)), undefined);
    assert.notEqual(level.get(markerKey(total)), undefined);
  });
  await withStores({ path, disk }, async ({ catalog }) =>
    assert.equal(requireCatalog(catalog).get(key("k"))?.toString(), "last"),
  );
  await withRawLevelDb((level) => level.write([{ key: markerKey(oldest), value: undefined }], { sync: true }));
  await withStores({ path, disk }, async ({ catalog }) => assert.equal(catalog, undefined));

  async function withRawLevelDb(work: (level: LevelDbHandle) => Promise<void>): Promise<void> {
    const level = await disk.openLevelDb(folder, memory);
    await work(level);
    await level.close();
  }
});

test("batch markers: a marker that does not match its number or has the wrong length counts as missing", async () => {
  for (const [marker, value] of [
    [markerKey(3), Buffer.of(1, 2, 3, 4)],
    [Buffer.concat([markerKey(3), Buffer.of(0)]), Buffer.of(1, 2, 3, 4)],
  ] as const) {
    const { path, disk } = simulatedLocation();
    await withStores({ path, disk }, async ({ catalog }) => {
      for (let batch = 1; batch < 5; batch += 1)
        await requireCatalog(catalog).write([put("k", `${batch}`)], { sync: true });
    });
    const level = await disk.openLevelDb(layout(path).catalog(1), memory);
    await level.write([{ key: marker, value }], { sync: true });
    await level.close();
    await withStores({ path, disk }, async ({ catalog }) => assert.equal(catalog, undefined));
  }
});
