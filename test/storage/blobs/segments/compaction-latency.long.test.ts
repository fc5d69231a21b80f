import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { systemClock } from "../../../../node/base/clock.ts";
import { BackgroundThrottle } from "../../../../node/base/flow/background-throttle.ts";
import { systemDisk } from "../../../../node/storage/system/system-disk.ts";
import { findEventLoopStalls } from "../../../support/event-loop-stalls.ts";
import { until } from "../../../support/until.ts";
import { blobHarness } from "../blob-harness.ts";
import { blobOf } from "../builders.ts";

/** Far above the time of one compaction batch on a slow machine, far below that of all batches on a fast one. */
const limitMs = 100;

test("Segments: compacting thousands of blobs does not stall the event loop", async () => {
  const throttle = new BackgroundThrottle({ clock: systemClock, isIdle: () => true, busyPauseFactor: 3 });
  const harness = await blobHarness({ segments: {}, clock: systemClock, throttle });
  const { store, dataDir } = harness;
  await harness.counted();
  const blobs = Array.from({ length: 20_000 }, () => blobOf(100));
  for (let at = 0; at < blobs.length; at += 256) await store.store(blobs.slice(at, at + 256));
  const removedIds = blobs.filter((_, at) => at % 10 < 7).map(({ info }) => info.blobId);
  const first = join(dataDir, "segments", "00000001");
  const stalls = await findEventLoopStalls(limitMs, async () => {
    for (let at = 0; at < removedIds.length; at += 256) await store.remove(removedIds.slice(at, at + 256));
    await until("the first segment is removed", async () => (await systemDisk.sizeAt(first)) === undefined, {
      rethrows: true,
    });
  });
  assert.deepEqual(stalls, []);
  await harness.close();
});
