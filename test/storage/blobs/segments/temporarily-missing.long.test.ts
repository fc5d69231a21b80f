import assert from "node:assert/strict";
import { cp, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import type { BlobId } from "../../../../node/base/ids.ts";
import type { BlobStoreOnDisk } from "../../../../node/storage/blobs/blob-store.ts";
import { systemDisk } from "../../../../node/storage/system/system-disk.ts";
import type { BlobStore } from "../../../../node/storage/types.ts";
import { ManualClock } from "../../../support/manual-clock.ts";
import { type SpyDisk, spyDisk, systemError } from "../../spy-disk.ts";
import { type BlobHarness, blobHarness, tinySegments } from "../blob-harness.ts";
import { blobOf, readBack, rejectsWith, type TestBlob, temporaryFolder } from "../builders.ts";

// Files that are missing or unreadable at one start of a store, and come back later.

/** Waits longer than it takes to delete every segment without live blobs. */
async function settled({ dataDir }: BlobHarness): Promise<void> {
  for (let poll = 0; poll < 200; poll += 1) await systemDisk.names(join(dataDir, "segments"));
}

async function storeBlobs(harness: BlobHarness, sizeBytes: number): Promise<readonly TestBlob[]> {
  const blobs = Array.from({ length: 20 }, () => blobOf(sizeBytes));
  for (const blob of blobs) await harness.store.store([blob]);
  return blobs;
}

async function countIntact(store: BlobStore, blobs: readonly TestBlob[]): Promise<number> {
  let intact = 0;
  for (const { info, bytes } of blobs)
    if (
      await readBack(store, info.blobId).then(
        (read) => read.equals(bytes),
        () => false,
      )
    )
      intact += 1;
  return intact;
}

async function listed(store: BlobStore): Promise<ReadonlySet<BlobId>> {
  const all = new Set<BlobId>();
  for await (const blobIds of store.blobIds()) for (const blobId of blobIds) all.add(blobId);
  return all;
}

for (const [folder, sizeBytes] of [
  ["segments", 10_000],
  ["blobs", 300_000],
] as const)
  test(`Blobs: if ${folder}/ is missing for one start and then restored, both old and new blobs are intact`, async () => {
    const harness = await blobHarness({ segments: tinySegments });
    const blobs = await storeBlobs(harness, sizeBytes);
    await harness.store.close();
    const path = join(harness.dataDir, folder);
    await rename(path, `${path}.away`);
    let store = await harness.reopen();
    await store.counted;
    assert.equal((await listed(store)).size, 0);
    const storedLater = blobOf(sizeBytes);
    await store.store([storedLater]);
    await settled(harness);
    await store.close();
    for (const name of await systemDisk.names(path))
      await rename(join(path, name), join(`${path}.away`, name)).catch(() => undefined);
    await rm(path, { recursive: true });
    await rename(`${path}.away`, path);

    for (let start = 1; start <= 2; start += 1) {
      store = await harness.reopen();
      await store.counted;
      await listed(store);
      await settled(harness);
      assert.equal(await countIntact(store, blobs), blobs.length);
    }
    if (folder === "segments") assert.equal(await countIntact(store, [storedLater]), 1);
    await harness.close();
  });

test("Segments: a segment that is restored while the store is open becomes readable again", async () => {
  const harness = await blobHarness({ segments: tinySegments });
  const blobs = await storeBlobs(harness, 10_000);
  const path = join(harness.dataDir, "segments", "00000001");
  await rename(path, join(harness.dataDir, "away"));
  const left = (await listed(harness.store)).size;
  assert.ok(left < blobs.length);
  await rename(join(harness.dataDir, "away"), path);
  assert.equal((await listed(harness.store)).size, blobs.length);
  assert.equal(await countIntact(harness.store, blobs), blobs.length);
  await harness.close();
});

test("Segments: an unindexed segment that is briefly missing during reconciliation is not deleted", async () => {
  const disk = spyDisk();
  const harness = await blobHarness({ disk, segments: tinySegments });
  const blobs = await storeBlobs(harness, 10_000);
  const [path, away] = [join(harness.dataDir, "segments", "00000001"), join(harness.dataDir, "away")];
  await harness.store.close();
  await rename(path, away);
  await rm(join(harness.dataDir, "segment-index"), { recursive: true });
  await (await harness.reopen()).close();
  await rename(away, path);
  const missed = Promise.withResolvers<void>();
  disk.before = (call) => {
    if (call.operation !== "open" || call.path !== path) return;
    disk.before = () => undefined;
    missed.resolve();
    throw systemError("ENOENT");
  };
  const store = await harness.reopen();
  await missed.promise;
  await settled(harness);
  assert.ok((await systemDisk.sizeAt(path)) !== undefined);
  while ((await listed(store)).size < blobs.length) await settled(harness);
  assert.equal(await countIntact(store, blobs), blobs.length);
  await harness.close();
});

test("Segments: the numbers of the newest segments are not reused if those were missing during an index rebuild", async () => {
  const harness = await blobHarness({ segments: tinySegments });
  const blobs = await storeBlobs(harness, 10_000);
  await harness.store.close();
  const folder = join(harness.dataDir, "segments");
  const newest = (await systemDisk.names(folder))
    .filter((name) => /^[0-9]+$/.test(name))
    .sort()
    .slice(-2);
  for (const name of newest) await rename(join(folder, name), join(harness.dataDir, name));
  await rm(join(harness.dataDir, "segment-index"), { recursive: true });
  let store = await harness.reopen();
  const storedLater = Array.from({ length: 20 }, () => blobOf(10_000));
  for (const blob of storedLater) await store.store([blob]);
  await store.close();
  const names = await systemDisk.names(folder);
  assert.deepEqual(
    newest.filter((name) => names.includes(name)),
    [],
  );
  for (const name of newest) await rename(join(harness.dataDir, name), join(folder, name));
  store = await harness.reopen();
  while ((await listed(store)).size < blobs.length + storedLater.length) await settled(harness);
  assert.equal(await countIntact(store, [...blobs, ...storedLater]), blobs.length + storedLater.length);
  await harness.close();
});

/** Reopens the store without its index while all segment reads fail, so that the rebuild finds nothing. */
async function reopenWithUnreadableSegments(harness: BlobHarness, disk: SpyDisk): Promise<BlobStoreOnDisk> {
  await harness.store.close();
  await rm(join(harness.dataDir, "segment-index"), { recursive: true });
  disk.before = ({ operation, path }) => {
    if (operation === "read" && path.includes("/segments/")) throw systemError("ETIMEDOUT");
  };
  return await harness.reopen();
}

/** Makes the segments readable again and waits until all are indexed. */
async function readAgain(harness: BlobHarness, disk: SpyDisk, store: BlobStoreOnDisk): Promise<void> {
  disk.before = () => undefined;
  while (store.hasUnknownBlobs) {
    store.reclaimSpace(1);
    await settled(harness);
  }
}

test("Segments: blobs that cannot be read during an index rebuild are unreadable rather than missing, and come back", async () => {
  const disk = spyDisk();
  const harness = await blobHarness({ disk, segments: tinySegments });
  const blobs = await storeBlobs(harness, 10_000);
  const store = await reopenWithUnreadableSegments(harness, disk);
  await store.counted;
  for (const { info } of blobs) await rejectsWith("storage-unreadable", store.open(info.blobId));
  disk.before = () => undefined;
  await settled(harness);

  while ((await listed(store)).size < blobs.length) await settled(harness);
  assert.equal(await countIntact(store, blobs), blobs.length);
  assert.equal(await countIntact(await harness.reopen(), blobs), blobs.length);
  await harness.close();
});

test("Segments: if a recovered segment has two records of a blob and the first is damaged, the second is used", async () => {
  const disk = spyDisk();
  const harness = await blobHarness({ disk, segments: tinySegments });
  const blobs = Array.from({ length: 9 }, () => blobOf(10_000));
  for (const blob of blobs) await harness.store.store([blob]);
  const [twice] = blobs as [TestBlob];
  await harness.damage(twice.info.blobId, "bytes");
  await harness.store.store([twice]);
  const store = await reopenWithUnreadableSegments(harness, disk);
  await store.counted;
  await settled(harness);
  await readAgain(harness, disk, store);
  assert.equal(await countIntact(store, blobs), blobs.length);
  await harness.close();
});

test("Segments: blobs recovered from a previously unreadable segment survive an immediate kill", async () => {
  const disk = spyDisk();
  const harness = await blobHarness({ disk, segments: tinySegments });
  const blobs = Array.from({ length: 9 }, () => blobOf(10_000));
  for (const blob of blobs) await harness.store.store([blob]);
  const store = await reopenWithUnreadableSegments(harness, disk);
  await readAgain(harness, disk, store);
  assert.equal(await countIntact(store, blobs), blobs.length);
  const { path: dataDir, remove } = await temporaryFolder();
  await cp(harness.dataDir, dataDir, { recursive: true });
  await harness.close();

  const next = await blobHarness({ dataDir, segments: tinySegments });
  assert.equal(await countIntact(next.store, blobs), blobs.length);
  await next.close();
  await remove();
});

test("Segments: a segment that is read late is synced before its blobs count, as a killed process may not have", async () => {
  const disk = spyDisk();
  const harness = await blobHarness({ disk, segments: tinySegments });
  const blob = blobOf(10_000);
  await harness.store.store([blob]);
  const store = await reopenWithUnreadableSegments(harness, disk);
  await store.counted;
  const filesAtSync: number[] = [];
  disk.before = ({ operation, path }) => {
    if (operation === "sync-file" && path.endsWith("/segments/00000001")) filesAtSync.push(store.usage().files);
  };
  while (!(await listed(store)).has(blob.info.blobId)) await settled(harness);

  assert.equal(filesAtSync[0], 0);
  await harness.close();
});

test("Segments: a segment that was missing during an index rebuild is read once it is back, without a restart", async () => {
  const disk = spyDisk();
  const harness = await blobHarness({ disk, segments: tinySegments });
  const blobs = await storeBlobs(harness, 10_000);
  await harness.store.close();
  await rm(join(harness.dataDir, "segment-index"), { recursive: true });
  disk.before = ({ operation, path }) => {
    if (operation === "open" && path.endsWith("/00000001")) throw systemError("ENOENT");
  };
  const store = await harness.reopen();
  await store.counted;
  await settled(harness);
  disk.before = () => undefined;
  for (let poll = 0; poll < 100 && (await listed(store)).size < blobs.length; poll += 1) await settled(harness);
  assert.equal(await countIntact(store, blobs), blobs.length);
  await harness.close();
});

test("Segments: an index table that cannot be opened during the count loses no blobs", async () => {
  const disk = spyDisk();
  const clock = new ManualClock();
  const harness = await blobHarness({ disk, segments: tinySegments, clock });
  const blobs = await storeBlobs(harness, 1000);
  // LevelDB skips the rows of such a table and reports the error only at the end of the iteration.
  let unopened: Error | undefined = systemError("EMFILE");
  disk.snapshots = (level) => ({
    async *rows(range, groupBytes) {
      for await (const rows of level.rows(range, groupBytes)) yield unopened === undefined ? rows : rows.slice(5);
      if (unopened !== undefined) throw unopened;
    },
    first: (range, limit) => (unopened === undefined ? level.first(range, limit) : Promise.reject(unopened)),
  });
  const store = await harness.reopen();
  await store.counted;
  assert.ok(!store.isCounted);
  unopened = undefined;
  clock.advance(60_000);
  await store.counted;
  assert.deepEqual([store.isCounted, store.usage().files], [true, blobs.length]);
  assert.equal(await countIntact(store, blobs), blobs.length);
  await harness.close();
});

test("Segments: a flipped bit in an index row loses no blob", async () => {
  const disk = spyDisk();
  const harness = await blobHarness({ disk, segments: tinySegments });
  const blobs = await storeBlobs(harness, 10_000);
  const [first, ...others] = blobs as [TestBlob, ...TestBlob[]];
  await harness.store.close();
  const memory = { writeBufferBytes: 1 << 20, cacheBytes: 1 << 20 };
  const level = await systemDisk.openLevelDb(join(harness.dataDir, "segment-index"), memory);
  const key = Buffer.from(`62${first.info.blobId.replaceAll("-", "")}`, "hex");
  const value = Buffer.from(level.get(key) ?? assert.fail("no row"));
  value.writeUInt8(value.readUInt8(40) ^ 1, 40);
  await level.write([{ key, value }], { sync: true });
  await level.close();

  const store = await harness.reopen();
  const readGate = Promise.withResolvers<void>();
  disk.before = ({ operation, path }) =>
    operation === "read" && path.includes("/segments/") ? readGate.promise : undefined;
  await store.counted;
  const { files } = store.usage();
  assert.deepEqual(
    [files, store.hasUnknownBlobs],
    [others.length, true],
    "a node that is being removed must not appear empty yet",
  );
  readGate.resolve();
  await store.remove(others.map(({ info }) => info.blobId));
  while (!(await listed(store)).has(first.info.blobId)) await settled(harness);
  await settled(harness);
  assert.equal(await countIntact(store, [first]), 1);
  assert.deepEqual([store.usage().files, store.hasUnknownBlobs], [1, false]);
  await harness.close();
});

test("Segments: a folder whose first segment is created during a listing is not mistaken for unmounted", async () => {
  const disk = spyDisk();
  const harness = await blobHarness({ disk, segments: tinySegments });
  await harness.store.counted;
  const blob = blobOf(10_000);
  disk.names = async (path) => {
    const names = await systemDisk.names(path);
    if (path !== join(harness.dataDir, "segments")) return names;
    disk.names = systemDisk.names;
    await harness.store.store([blob]);
    return names;
  };
  assert.deepEqual([...(await listed(harness.store))], [blob.info.blobId]);
  await harness.close();
});
