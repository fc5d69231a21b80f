import assert from "node:assert/strict";
import { cp, mkdir, mkdtemp, readdir, rename, rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { blobHarness, tinySegments } from "./blob-harness.ts";
import { blobOf, readBack, rejectsWith, temporaryFolder } from "./builders.ts";

for (const [folder, isEmptied] of [
  ["segments", false],
  ["segments", true],
  ["blobs", false],
  ["blobs", true],
] as const)
  test(`Blobs: a store with ${isEmptied ? "an empty" : "a missing"} ${folder}/ refuses to open until the folder is restored or declared lost`, async () => {
    const harness = await blobHarness({ segments: tinySegments, createsMissingFolders: false });
    const blobs = [blobOf(10_000), blobOf(300_000)];
    await harness.store.store(blobs);
    const path = join(harness.dataDir, folder);
    await harness.store.close();
    await rename(path, `${path}.away`);
    if (isEmptied) await mkdir(path);

    await assert.rejects(harness.reopen(), {
      code: "storage-failed",
      message: new RegExp(`${path} is missing or empty`),
    });

    await rm(path, { recursive: true, force: true });
    await rename(`${path}.away`, path);
    const store = await harness.reopen();
    for (const { info, bytes } of blobs) assert.ok((await readBack(store, info.blobId)).equals(bytes));
    await store.close();
    await rm(path, { recursive: true });
    await rm(join(harness.dataDir, "segment-index"), { recursive: true });
    await harness.reopen();
    await harness.close();
  });

test("Blobs: the last blobs acknowledged before a kill survive a start that fails on an empty segments/", async () => {
  const killed = await blobHarness({ segments: tinySegments });
  const blobs = [blobOf(10_000), blobOf(10_000)];
  for (const blob of blobs) {
    await killed.store.list(undefined, 10); // the first blob's index row is on disk, the second's only in memory
    await killed.store.store([blob]);
  }
  const { path: dataDir, remove } = await temporaryFolder();
  await cp(killed.dataDir, dataDir, { recursive: true });
  await killed.close();
  const path = join(dataDir, "segments");
  await rename(path, `${path}.away`);
  await mkdir(path);
  const start = () => blobHarness({ dataDir, segments: tinySegments, createsMissingFolders: false });
  await assert.rejects(start(), { code: "storage-failed" });
  await rm(path, { recursive: true });
  await rename(`${path}.away`, path);

  const harness = await start();
  for (const { info, bytes } of blobs) assert.ok((await readBack(harness.store, info.blobId)).equals(bytes));
  await harness.close();
  await remove();
});

for (const [folder, sizeBytes] of [
  ["segments", 10_000],
  ["blobs", 300_000],
] as const)
  test(`Blobs: if ${folder}/ is unmounted at run time, its blobs are unreadable rather than missing, and nothing is written to the mount point`, async () => {
    const fatal: unknown[] = [];
    const harness = await blobHarness({ segments: tinySegments, onFatal: (error) => fatal.push(error) });
    const { store, dataDir } = harness;
    const blob = blobOf(sizeBytes);
    await store.store([blob]);
    const path = join(dataDir, folder);
    const unmount = async () => {
      await rename(path, `${path}.away`);
      await mkdir(path);
    };
    const list = async () => {
      for await (const _ of store.blobIds());
    };
    await unmount();
    await rejectsWith("storage-unreadable", list());
    await rejectsWith("storage-unreadable", store.readUnverified(blob.info.blobId, 0, 1));
    await rejectsWith("storage-unreadable", store.open(blob.info.blobId));

    await rm(path, { recursive: true });
    await rename(`${path}.away`, path);
    await list();
    assert.ok((await readBack(store, blob.info.blobId)).equals(blob.bytes));
    await unmount();
    const fillSegment = async () => {
      for (let stored = 0; stored < 20; stored += 1) await store.store([blobOf(sizeBytes)]);
    };
    await rejectsWith("storage-failed", fillSegment());
    assert.equal(fatal.length, 1);
    const names = await readdir(path, { recursive: true, withFileTypes: true });
    assert.ok(!names.some((name) => name.isFile()));
    await harness.close();
  });

test("Blobs: blobs/ may be on a different file system from the rest of the data directory", async (t) => {
  const other = await mkdtemp("/dev/shm/deposito-").catch(() => undefined);
  if (other === undefined) return t.skip("NOT RUN: /dev/shm is not available");
  const { path: dataDir, remove } = await temporaryFolder();
  await symlink(other, join(dataDir, "blobs"));
  const fatal: unknown[] = [];
  const harness = await blobHarness({ dataDir, createsMissingFolders: false, onFatal: (error) => fatal.push(error) });
  const blob = blobOf(300_000);
  await harness.store.store([blob]);
  assert.ok((await readBack(await harness.reopen(), blob.info.blobId)).equals(blob.bytes));
  assert.deepEqual(fatal, []);
  await harness.close();
  await rm(other, { recursive: true });
  await remove();
});

test("Blobs: a store starts even if all its segment files were deleted by hand", async () => {
  const harness = await blobHarness({ segments: tinySegments, createsMissingFolders: false });
  const blob = blobOf(10_000);
  await harness.store.store([blob]);
  await harness.store.close();
  const folder = join(harness.dataDir, "segments");
  for (const name of await readdir(folder)) if (/^[0-9]+$/.test(name)) await rm(join(folder, name));
  const store = await harness.reopen();
  await rejectsWith("blob-not-found", store.open(blob.info.blobId));
  await harness.close();
});

test("Blobs: an earlier release's store without its empty folders opens if it has blobs, or else after the advised step", async () => {
  const harness = await blobHarness({ segments: tinySegments, createsMissingFolders: false });
  const [small, large] = [blobOf(10_000), blobOf(300_000)];
  await harness.store.store([small, large]);
  const remove = async (...paths: readonly string[]) => {
    await harness.store.close();
    for (const path of paths) await rm(join(harness.dataDir, path), { recursive: true });
  };
  await remove("blobs/mounted", "blobs/stage", "segments/mounted");
  assert.ok((await readBack(await harness.reopen(), large.info.blobId)).equals(large.bytes));

  await remove("blobs");
  await mkdir(join(harness.dataDir, "blobs", "ab"), { recursive: true });
  const marker = join(harness.dataDir, "blobs", "mounted");
  await assert.rejects(harness.reopen(), { message: new RegExp(`run mkdir -p ${marker}\\.`) });
  await mkdir(marker);
  assert.ok((await readBack(await harness.reopen(), small.info.blobId)).equals(small.bytes));
  await harness.close();
});
