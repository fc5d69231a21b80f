import assert from "node:assert/strict";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { type Throttle, unthrottled } from "../../node/base/flow/background-throttle.ts";
import { newIncarnation } from "../../node/base/ids.ts";
import { systemRandom } from "../../node/base/random-source.ts";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { type BlobStoreOnDisk, openBlobStore } from "../../node/storage/blobs/blob-store.ts";
import { openSavedCounts } from "../../node/storage/saved-counts.ts";
import { tinySegments } from "./blobs/blob-harness.ts";
import { blobOf, readBack, stream, temporaryFolder } from "./blobs/builders.ts";
import { spyDisk, systemError } from "./spy-disk.ts";

const [small, other, large] = [blobOf(1000), blobOf(2000), blobOf(200_000)];
/** Compaction never finds the space to run, because it would read and start segments at any moment. */
const segments = { ...tinySegments, compactionReserveBytes: Number.POSITIVE_INFINITY };
const all = { files: 3, bytes: 203_000 };

/** A store with three blobs that was closed cleanly. `run` opens it, and reports what the opening and the count read. */
async function stopped(t: TestContext) {
  const { path: dataDir, remove } = await temporaryFolder();
  t.after(remove);
  await mkdir(join(dataDir, "lock"));
  const disk = spyDisk();
  const first = newIncarnation(systemRandom);
  const sizeAt = t.mock.method(disk, "sizeAt");
  let boots = 0;
  const run = async (
    work: (store: BlobStoreOnDisk) => Promise<unknown> = async () => undefined,
    { saves = true, incarnation = first } = {},
  ) => {
    let indexPages = 0;
    const throttle: Throttle = {
      run: (signal, step) => {
        indexPages += 1;
        return unthrottled.run(signal, step);
      },
    };
    const options = { incarnation, dataDir, boots: ++boots, disk, logger: silentLogger };
    const counts = await openSavedCounts(options);
    disk.done.length = 0;
    sizeAt.mock.resetCalls();
    const onFatal = () => undefined;
    const store = await openBlobStore({
      ...options,
      counts,
      throttle,
      segments,
      metrics: undefined,
      onFatal,
    });
    const isReplayed = disk.done.some(({ operation, path }) => operation === "read" && path.includes("segments"));
    await store.counted;
    const countsLarge = sizeAt.mock.calls.some(({ arguments: [path] }) => path.endsWith(large.info.blobId));
    const found = { ...store.usage(), countsSmall: indexPages > 0, countsLarge };
    await work(store);
    await store.close();
    if (saves) await counts.save();
    return { ...found, isReplayed };
  };
  await run(async (store) => {
    for (const blob of [small, other, large]) await stream(store, blob);
  });
  return { dataDir, disk, run };
}

const fromSaved = { countsSmall: false, countsLarge: false, isReplayed: false };
const counted = { countsSmall: true, countsLarge: true, isReplayed: false };

test("Saved counts: after a clean stop, a start replays no segment and counts no blob", async (t) => {
  const { run } = await stopped(t);
  const remove = async (store: BlobStoreOnDisk) => {
    assert.deepEqual(await readBack(store, other.info.blobId), other.bytes);
    await store.remove([small.info.blobId]);
  };
  assert.deepEqual(await run(remove), { ...all, ...fromSaved });
  assert.deepEqual(await run(), { files: 2, bytes: 202_000, ...fromSaved });
});

test("Saved counts: they are not used after a run that saved none, such as a crash or an earlier release", async (t) => {
  const { run } = await stopped(t);
  await run((store) => store.remove([small.info.blobId]), { saves: false });
  assert.deepEqual(await run(), { files: 2, bytes: 202_000, ...counted });
});

test("Saved counts: they are not used after a restore, whose count of openings may start over", async (t) => {
  const { run } = await stopped(t);
  assert.deepEqual(await run(undefined, { incarnation: newIncarnation(systemRandom) }), { ...all, ...counted });
});

test("Saved counts: a file that was deleted while the node was stopped is not counted", async (t) => {
  const { dataDir, run } = await stopped(t);
  await rm(join(dataDir, "blobs", large.info.blobId.slice(0, 2), large.info.blobId));
  assert.deepEqual(await run(), { files: 2, bytes: 3000, ...fromSaved });
});

test("Saved counts: a damaged file or a rebuilt index means counting again", async (t) => {
  const { dataDir, run } = await stopped(t);
  await writeFile(join(dataDir, "lock", "counts"), "00000000 {}");
  assert.deepEqual(await run(), { ...all, ...counted });
  await rm(join(dataDir, "segment-index"), { recursive: true });
  assert.deepEqual(await run(), { ...all, countsSmall: true, countsLarge: false, isReplayed: true });
});

test("Saved counts: a store whose disk has failed saves none", async (t) => {
  const { disk, run } = await stopped(t);
  await run(async (store) => {
    disk.before = ({ operation }) => {
      if (operation === "unlink") throw systemError("EIO");
    };
    await assert.rejects(store.remove([large.info.blobId]), { code: "storage-failed" });
    disk.before = () => undefined;
  });
  assert.deepEqual(await run(), { ...all, ...counted });
});
