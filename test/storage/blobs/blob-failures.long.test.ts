import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { type BlobId, newBlobId } from "../../../node/base/ids.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { createMetrics } from "../../../node/base/telemetry/metrics.ts";
import { createBlobMetrics } from "../../../node/storage/blobs/blob-metrics.ts";
import { openBlobStore } from "../../../node/storage/blobs/blob-store.ts";
import { Shard } from "../../../node/storage/blobs/shards/shard.ts";
import { FailStop } from "../../../node/storage/disk/fail-stop.ts";
import { LevelDbDamagedError } from "../../../node/storage/disk/storage-disk.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { type DiskCall, type SpyDisk, spyDisk, systemError } from "../spy-disk.ts";
import { onEachDisk } from "../test-disks.ts";
import { type BlobHarness, blobHarness, onlyFiles, tinySegments } from "./blob-harness.ts";
import { blobOf, readBack, rejectsWith, stream } from "./builders.ts";

// How the blob store handles disk errors.

const isShard = (path: string) => /\/blobs\/[0-9a-f]{2}$/.test(path);

onEachDisk((newLocation) => {
  async function opened(): Promise<BlobHarness & { readonly disk: SpyDisk }> {
    const { path, disk: innerDisk } = await newLocation();
    await innerDisk.makeDirectory(path);
    const disk = spyDisk(innerDisk);
    return { ...(await blobHarness({ dataDir: path, disk, segments: onlyFiles })), disk };
  }

  test("blob failure: a file that cannot be opened is unreadable, a short read is damage, and other blobs are still served", async () => {
    const { store, disk, close } = await opened();
    // Larger than the first read, which `open` performs.
    const [bad, good] = [blobOf(3_000_000), blobOf(300_000)];
    await stream(store, bad);
    await stream(store, good);
    const isBad = (path: string) => path.endsWith(bad.info.blobId);
    disk.before = ({ operation, path }) => {
      if (operation === "open" && isBad(path)) throw systemError("EIO");
    };
    await rejectsWith("storage-unreadable", store.open(bad.info.blobId));
    const { sizeOf } = disk;
    disk.sizeOf = () => {
      throw systemError("ESTALE");
    };
    await rejectsWith("storage-unreadable", store.open(good.info.blobId));
    disk.sizeOf = sizeOf;
    assert.ok((await readBack(store, good.info.blobId)).equals(good.bytes));
    disk.before = () => undefined;
    const reader = await store.open(bad.info.blobId);
    const { read } = disk;
    disk.read = async (fd, into, position) => (await read(fd, into, position)) - 1;
    const first = reader.read({ start: 0, end: 1_000_000 })[Symbol.asyncIterator]().next();
    await rejectsWith("blob-damaged", first);
    disk.read = read;
    await close();
  });

  test("blob failure: a listing that runs out of file descriptors fails instead of omitting blobs", async () => {
    const { store, disk, close } = await opened();
    await store.store([blobOf(10)]);
    disk.before = ({ operation }) => {
      if (operation === "open") throw systemError("EMFILE");
    };
    await rejectsWith("storage-unreadable", store.list(undefined, 10));
    disk.before = () => undefined;
    assert.equal((await store.list(undefined, 10)).length, 1);
    await close();
  });

  test("blob failure: blobs are served even if they cannot be counted", async () => {
    const harness = await opened();
    const blob = blobOf(10);
    await harness.store.store([blob]);
    const { names } = harness.disk;
    harness.disk.names = (path) => (isShard(path) ? Promise.reject(systemError("EMFILE")) : names(path));
    const store = await harness.reopen();
    await store.counted;
    harness.disk.names = names;
    assert.ok((await readBack(store, blob.info.blobId)).equals(blob.bytes));
    await store.store([blobOf(10)]);
    await harness.close();
  });

  test("blob failure: a blob whose size cannot be read is left out of the usage and sets hasUnknownBlobs", async () => {
    const harness = await opened();
    const [unsized, other] = [blobOf(10), blobOf(20)];
    await harness.store.store([unsized, other]);
    const { sizeAt } = harness.disk;
    const isUnsized = (path: string) => path.endsWith(unsized.info.blobId);
    harness.disk.sizeAt = (path) => (isUnsized(path) ? Promise.reject(systemError("EIO")) : sizeAt(path));
    const store = await harness.reopen();
    await store.counted;
    assert.deepEqual(
      { ...store.usage(), hasUnknownBlobs: store.hasUnknownBlobs },
      { files: 1, bytes: 20, hasUnknownBlobs: true },
    );
    harness.disk.sizeAt = sizeAt;
    assert.ok((await readBack(store, unsized.info.blobId)).equals(unsized.bytes));
    await store.remove([unsized.info.blobId]);
    assert.deepEqual(
      { ...store.usage(), hasUnknownBlobs: store.hasUnknownBlobs },
      { files: 1, bytes: 20, hasUnknownBlobs: false },
    );
    await harness.close();
  });

  test("blob failure: blobs that could not be counted are counted once the disk recovers", async () => {
    const { path, disk: innerDisk } = await newLocation();
    await innerDisk.makeDirectory(path);
    const disk = spyDisk(innerDisk);
    const clock = new ManualClock();
    const harness = await blobHarness({ dataDir: path, disk, segments: onlyFiles, clock });
    const [unlisted, unsized] = [blobOf(10), blobOf(20)];
    await harness.store.store([unlisted, unsized]);
    const { names, sizeAt } = disk;
    const isIn = (folder: string) => isShard(folder) && unlisted.info.blobId.startsWith(folder.slice(-2));
    disk.names = (folder) => (isIn(folder) ? Promise.reject(systemError("EMFILE")) : names(folder));
    disk.sizeAt = (file) => (file.endsWith(unsized.info.blobId) ? Promise.reject(systemError("EIO")) : sizeAt(file));
    const store = await harness.reopen();
    await store.counted;
    assert.ok(!store.isCounted && store.hasUnknownBlobs);
    Object.assign(disk, { names, sizeAt });
    clock.advance(60_000);
    await store.counted;
    assert.ok(store.isCounted && !store.hasUnknownBlobs);
    assert.deepEqual(store.usage(), { files: 2, bytes: 30 });
    await harness.close();
  });

  test("blob failure: small blobs are counted exactly once after the segment index becomes readable again", async () => {
    const { path, disk: innerDisk } = await newLocation();
    await innerDisk.makeDirectory(path);
    const disk = spyDisk(innerDisk);
    const clock = new ManualClock();
    const harness = await blobHarness({ dataDir: path, disk, segments: tinySegments, clock });
    // More than one page of the index.
    await harness.store.store(Array.from({ length: 600 }, (_, size) => blobOf(size + 1)));
    let pages = 0;
    disk.snapshots = (level) => ({
      async first(range, limit) {
        pages += 1;
        if (pages === 2) throw systemError("EIO");
        return await level.first(range, limit);
      },
    });
    const store = await harness.reopen();
    await store.counted;
    assert.ok(!store.isCounted, "otherwise a node that is being removed would appear empty");
    clock.advance(60_000);
    await store.counted;
    assert.ok(store.isCounted);
    assert.deepEqual(store.usage(), { files: 600, bytes: (600 * 601) / 2 });
    await harness.close();
  });

  test("blob failure: a damaged segment index is fatal, and the next start rebuilds it", async () => {
    const { path: dataDir, disk: innerDisk } = await newLocation();
    await innerDisk.makeDirectory(dataDir);
    const disk = spyDisk(innerDisk);
    const failed: unknown[] = [];
    const harness = await blobHarness({ dataDir, disk, onFatal: (error) => failed.push(error) });
    const blob = blobOf(10);
    await harness.store.store([blob]);
    await harness.store.list(undefined, 1); // flushes the index row to disk
    const damage = new LevelDbDamagedError("a table is damaged");
    disk.reads = () => ({
      get() {
        throw damage;
      },
    });
    await rejectsWith("storage-failed", harness.store.open(blob.info.blobId));
    assert.match(String(failed), /segment index is damaged.*restart this node/);
    disk.reads = () => ({});
    disk.before = ({ operation }) => {
      if (operation === "open-level") throw damage;
    };
    assert.ok((await readBack(await harness.reopen(), blob.info.blobId)).equals(blob.bytes));
    await harness.close();
  });

  test("blob failure: a publish that is batched with a failing count still succeeds and is synced", async () => {
    const { path, disk: innerDisk } = await newLocation();
    await innerDisk.makeDirectory(path);
    const disk = spyDisk(innerDisk);
    const parent = await innerDisk.open(path, "read");
    const shardPath = join(path, "ab");
    await disk.makeDirectory(shardPath);
    const dependencies = { disk, failStop: new FailStop(), metrics: createBlobMetrics(undefined) };
    const shard = new Shard({
      ...dependencies,
      path: shardPath,
      parent,
      stageDirectory: parent,
      maxSegmentBlobBytes: 0,
    });
    await shard.openExisting();
    const stagePath = join(path, "staged");
    innerDisk.close(await innerDisk.create(stagePath));
    disk.names = () => Promise.reject(systemError("EMFILE"));
    const published = shard.publish([{ blobId: newBlobId(), stagePath, sizeBytes: 0 }]);
    await rejectsWith(
      "storage-unreadable",
      shard.count(() => false),
    );
    await published;
    assert.equal(disk.done.at(-1)?.operation, "sync-directory");
    await shard.close();
    innerDisk.close(parent);
  });

  test("blob failure: if creating a segment runs out of file descriptors, the next write creates it", async () => {
    const { path, disk: innerDisk } = await newLocation();
    await innerDisk.makeDirectory(path);
    const disk = spyDisk(innerDisk);
    const { store, close } = await blobHarness({ dataDir: path, disk, segments: tinySegments });
    const blob = blobOf(10);
    disk.before = ({ operation, path: opened }) => {
      if (operation === "open" && opened.includes("/segments/")) throw systemError("EMFILE");
    };
    await rejectsWith("internal-error", store.store([blob]));
    disk.before = () => undefined;
    await store.store([blob]);
    assert.ok((await readBack(store, blob.info.blobId)).equals(blob.bytes));
    await close();
  });

  test("blob failure: after a failed write an upload keeps returning that error and leaves no staging file", async () => {
    const { store, disk, close, stagesOnDisk } = await opened();
    const blob = blobOf(1_200_000); // more than one buffer
    const writer = await store.stage(blob.info.blobId, undefined);
    disk.before = ({ operation }) => {
      if (operation === "write") throw systemError("ENOSPC");
    };
    await writer.write(blob.bytes.subarray(0, 150_000));
    await writer.write(blob.bytes.subarray(150_000)); // returns while the disk write is in flight
    await rejectsWith("not-enough-space", writer.write(blob.bytes));
    disk.before = () => undefined;
    await rejectsWith("not-enough-space", writer.write(blob.bytes));
    await rejectsWith("not-enough-space", writer.commit(blob.info));
    assert.equal(await stagesOnDisk(), 0);
    await close();
  });

  test("blob usage: the total is exact even if blobs are stored and removed during the count", async () => {
    const harness = await opened();
    const inLastShard = (size: number) => {
      const blob = blobOf(size);
      return { ...blob, info: { ...blob.info, blobId: `ff${blob.info.blobId.slice(2)}` as BlobId } };
    };
    const [kept, removed] = [inLastShard(100), inLastShard(1000)];
    await harness.store.store([kept, removed]);
    const gate = Promise.withResolvers<void>();
    const { names } = harness.disk;
    harness.disk.names = async (path) => {
      if (isShard(path)) await gate.promise;
      return await names(path);
    };
    // Shard ff is counted last; a blob in shard 00 blocks the count before that.
    const other = blobOf(7);
    const early = { ...other, info: { ...other.info, blobId: `00${other.info.blobId.slice(2)}` as BlobId } };
    await harness.store.store([early]);
    const store = await harness.reopen();
    await store.store([inLastShard(30), kept]);
    await store.remove([removed.info.blobId]);
    assert.deepEqual(store.usage(), { files: 0, bytes: 0 });
    assert.equal(store.isCounted, false);
    gate.resolve();
    await store.counted;
    assert.equal(store.isCounted, true);
    assert.deepEqual(store.usage(), { files: 3, bytes: 137 });
    await harness.close();
  });

  test("blob failure: a disk failure is reported once, and all later writes are rejected", async () => {
    const { path: dataDir, disk: innerDisk } = await newLocation();
    await innerDisk.makeDirectory(dataDir);
    const disk = spyDisk(innerDisk);
    const failed: unknown[] = [];
    const harness = await blobHarness({ dataDir, disk, onFatal: (error) => failed.push(error) });
    const { store } = harness;
    const blob = blobOf(10);
    await store.store([blob]);
    disk.before = ({ operation }) => {
      if (operation === "sync-file") throw systemError("EIO");
    };
    await Promise.all([1, 2, 3].map(() => rejectsWith("storage-failed", store.store([blobOf(1)]))));
    await rejectsWith("storage-failed", store.stage(blobOf(1).info.blobId, 1));
    await rejectsWith("storage-failed", store.remove([blob.info.blobId]));
    assert.equal(failed.length, 1);
    await harness.close();
  });

  for (const [what, fails] of [
    ["the segment index", ({ operation }) => operation === "level-write"],
    ["the segment compactor", ({ operation, path }) => operation === "unlink" && path.includes("segments")],
  ] as const satisfies readonly (readonly [string, (call: DiskCall) => boolean])[])
    test(`blob failure: a failed background write of ${what} is reported immediately`, async () => {
      const { path: dataDir, disk: innerDisk } = await newLocation();
      await innerDisk.makeDirectory(dataDir);
      const disk = spyDisk(innerDisk);
      const failed = Promise.withResolvers<unknown>();
      const harness = await blobHarness({ dataDir, disk, segments: tinySegments, onFatal: failed.resolve });
      await harness.counted();
      disk.before = (call) => {
        if (fails(call)) throw systemError("EIO");
      };
      const blobs = Array.from({ length: 40 }, () => blobOf(10_000));
      const storing = harness.store.store(blobs).then(() => harness.store.remove(blobs.map(({ info }) => info.blobId)));
      const [error] = await Promise.all([failed.promise, storing.catch(() => undefined)]);
      assert.match(String(error), /EIO/);
      await harness.close();
    });

  test("blob metrics: report the number of blobs, bytes, commits and syncs", async () => {
    const { path: dataDir, disk } = await newLocation();
    await disk.makeDirectory(dataDir);
    const metrics = createMetrics();
    const onFatal = (error: unknown) => assert.fail(String(error));
    const location = { dataDir, boots: 1, disk };
    const store = await openBlobStore({ ...location, logger: silentLogger, metrics, onFatal });
    await store.counted;
    await store.store([blobOf(10), blobOf(20)]);
    await store.store([blobOf(300_000)]);
    const exposition = await metrics.metrics();
    assert.match(exposition, /^deposito_blobs 3$/m);
    assert.match(exposition, /^deposito_blob_bytes 300030$/m);
    assert.match(exposition, /^deposito_blob_commits_total 3$/m);
    assert.match(exposition, /^deposito_blob_syncs_total\{of="file"\} 1$/m);
    assert.match(exposition, /^deposito_blob_syncs_total\{of="segment"\} 1$/m);
    await store.close();
  });
});
