import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { systemDisk } from "../../../../node/storage/system/system-disk.ts";
import { ManualClock } from "../../../support/manual-clock.ts";
import { spyDisk } from "../../spy-disk.ts";
import { blobHarness } from "../blob-harness.ts";
import { blobOf } from "../builders.ts";

test("Small blobs: under concurrent load, writes from several event loop ticks share one sync", async () => {
  const disk = spyDisk();
  const harness = await blobHarness({ disk, clock: new ManualClock() });
  await harness.counted();
  await harness.store.store([blobOf(10), blobOf(10)]); // the first write after a start needs extra syncs
  disk.done.length = 0;
  const stored: Promise<unknown>[] = [];
  for (let count = 0; count < 4; count += 1) {
    stored.push(harness.store.store([blobOf(10)]));
    await new Promise(setImmediate);
  }
  await Promise.all(stored);
  const syncs = disk.done.filter(({ operation }) => operation === "sync-file");
  assert.equal(syncs.length, 1);
  await harness.close();
});

test("Small blobs: batches of a megabyte are written without preallocating zeros", async () => {
  const harness = await blobHarness();
  for (let round = 0; round < 3; round += 1)
    await harness.store.store(Array.from({ length: 100 }, () => blobOf(10_000)));
  const writtenBytes = (await systemDisk.sizeAt(join(harness.dataDir, "segments", "00000001"))) ?? 0;
  assert.ok(writtenBytes > 3_000_000 && writtenBytes < 3_100_000, `${writtenBytes} bytes`);
  await harness.close();
});
