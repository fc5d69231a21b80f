import assert from "node:assert/strict";
import { copyFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import type { BlobId } from "../../../node/base/ids.ts";
import { failAt, spyDisk, systemError } from "../spy-disk.ts";
import { blobHarness, onlyFiles } from "./blob-harness.ts";
import { blobOf, readBack, rejectsWith } from "./builders.ts";

// An unreadable file must not affect anything else in the store.

for (const code of ["EIO", "EUCLEAN", "EACCES"])
  for (const [what, sizeBytes] of [
    ["blob file", 300_000],
    ["segment", 20_000],
  ] as const)
    test(`Blobs: a ${what} whose inode fails with ${code} is not fatal, however often the store restarts`, async () => {
      const disk = spyDisk();
      const fatal: unknown[] = [];
      const harness = await blobHarness({ disk, onFatal: (error) => fatal.push(error) });
      const bad = blobOf(sizeBytes);
      await harness.store.store([bad]);
      const { path: badPath } = await harness.locate(bad.info.blobId);
      const { sizeAt } = disk;
      disk.sizeAt = (path) => (path === badPath ? Promise.reject(systemError(code)) : sizeAt(path));
      disk.before = ({ operation, path }) => {
        if (operation === "open" && path === badPath) throw systemError(code);
      };
      for (let start = 1; start <= 2; start += 1) {
        const store = await harness.reopen();
        await store.counted;
        const other = blobOf(sizeBytes);
        await store.store([other]);
        assert.ok((await readBack(store, other.info.blobId)).equals(other.bytes));
        await assert.rejects(store.open(bad.info.blobId), { code: "storage-unreadable" });
      }
      disk.sizeAt = sizeAt;
      disk.before = () => undefined;
      assert.ok((await readBack(await harness.reopen(), bad.info.blobId)).equals(bad.bytes));
      assert.deepEqual(fatal, []);
      await harness.close();
    });

test("Blobs: writes and removals do not wait for a shard to be counted, and the count is correct", async () => {
  const disk = spyDisk();
  const harness = await blobHarness({ disk, segments: onlyFiles });
  const inSameShard = (sizeBytes: number) => {
    const blob = blobOf(sizeBytes);
    return { ...blob, info: { ...blob.info, blobId: `ab${blob.info.blobId.slice(2)}` as BlobId } };
  };
  const blobs = [10, 20, 30, 40, 50].map(inSameShard);
  await harness.store.store(blobs);
  const [countReached, countReleased] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const { sizeAt } = disk;
  let isCounting = true;
  disk.sizeAt = async (path) => {
    const size = await sizeAt(path);
    if (isCounting && path.includes("/ab/")) {
      countReached.resolve();
      await countReleased.promise;
    }
    return size;
  };
  const store = await harness.reopen();
  await countReached.promise;
  isCounting = false;
  await store.remove(blobs.slice(0, 2).map(({ info }) => info.blobId));
  await store.store([inSameShard(1000), blobs[4]!]);
  assert.equal(store.isCounted, false);
  countReleased.resolve();
  await store.counted;
  assert.deepEqual(store.usage(), { files: 4, bytes: 1120 });
  await harness.close();
});

test("Blobs: a folder that cannot be listed fails the listing or the start, and is not taken for empty", async (t) => {
  const disk = spyDisk();
  const harness = await blobHarness({ disk, createsMissingFolders: false });
  t.after(() => harness.close());
  await harness.store.store([blobOf(10)]);
  const heal = failAt(disk, "names", join(harness.dataDir, "segments"));
  await rejectsWith("storage-unreadable", harness.store.list(undefined, 10));
  heal();
  assert.equal((await harness.store.list(undefined, 10)).length, 1);

  failAt(disk, "names", join(harness.dataDir, "blobs"));
  await assert.rejects(harness.reopen(), { code: "storage-failed", message: /blobs cannot be read now/ });
});

test("Blobs: a recount that meets an unreadable file does not fail the listing, and the next listing repeats it", async (t) => {
  const disk = spyDisk();
  const { store, pathOf, close } = await blobHarness({ disk, segments: onlyFiles });
  t.after(close);
  const blob = blobOf(10);
  await store.store([blob]);
  await store.counted;
  const addedByHand = pathOf(`${blob.info.blobId.slice(0, 2)}${blobOf(0).info.blobId.slice(2)}` as BlobId);
  await copyFile(pathOf(blob.info.blobId), addedByHand);
  const listedAndCounted = async () => [(await Array.fromAsync(store.blobIds())).flat().length, store.usage().files];

  const heal = failAt(disk, "sizeAt", addedByHand);
  assert.deepEqual(await listedAndCounted(), [2, 1]);
  heal();
  assert.deepEqual(await listedAndCounted(), [2, 2]);
});
