import assert from "node:assert/strict";
import { test } from "node:test";
import type { Throttle } from "../../node/base/flow/background-throttle.ts";
import type { LevelDbReader } from "../../node/storage/disk/storage-disk.ts";
import { examples } from "../support/long-form.ts";
import { blobHarness, tinySegments } from "./blobs/blob-harness.ts";
import { blobOf } from "./blobs/builders.ts";
import { requireCatalog, rows } from "./catalog/catalog-rows.ts";
import { type SpyDisk, spyDisk } from "./spy-disk.ts";
import { openStores, temporaryDirectory } from "./support.ts";

/** Counts the rows read from any LevelDB. */
function countReads(disk: SpyDisk): { rows: number } {
  const read = { rows: 0 };
  disk.reads = (_, level): LevelDbReader => ({
    get: (key) => {
      read.rows += 1;
      return level.get(key);
    },
    first: async (range, limit) => {
      const found = await level.first(range, limit);
      read.rows += found.length;
      return found;
    },
    async *rows(range, groupBytes) {
      for await (const group of level.rows(range, groupBytes)) {
        read.rows += group.length;
        yield group;
      }
    },
  });
  return read;
}

/** A throttle that never runs its work, because background work is not part of the startup cost. */
const never: Throttle = {
  run: (signal) =>
    new Promise((_, reject) => {
      signal.addEventListener("abort", () => reject(signal.reason), { once: true });
    }),
};

test("Storage: the number of rows read at startup does not grow with the number of versions or removed blobs", async (t) => {
  const disk = spyDisk();
  const read = countReads(disk);
  const path = await temporaryDirectory();
  const harness = await blobHarness({ disk, segments: tinySegments, throttle: never });
  t.after(() => harness.close());

  /** The number of rows read at startup by a node that has stored one blob since its previous start. */
  const startCost = async () => {
    await (await harness.reopen()).store([blobOf(100)]);
    const before = read.rows;
    await harness.reopen();
    const { directory } = await openStores({ path, disk });
    const cost = read.rows - before;
    await directory.close();
    return cost;
  };
  await startCost();
  const first = await startCost();
  const { directory, catalog } = await openStores({ path, disk });
  await requireCatalog(catalog).write(rows(1, examples(2000, 100_000)), { sync: true });
  await directory.close();
  const store = await harness.reopen();
  for (let round = 0; round < examples(10, 500); round++) {
    const blobs = Array.from({ length: 200 }, () => blobOf(100));
    await store.store(blobs);
    await store.remove(blobs.slice(50).map(({ info }) => info.blobId));
  }
  // A segment that was being compacted has one extra row.
  const last = await startCost();
  assert.ok(last <= first + 1, `${last} rows, not ${first}`);
});
