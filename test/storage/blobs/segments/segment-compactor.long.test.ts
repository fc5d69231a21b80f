import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import type { Throttle } from "../../../../node/base/flow/background-throttle.ts";
import { crcScheme, digestOf, sha256Scheme } from "../../../../node/base/hash/blob-digest.ts";
import type { BlobId, WriteSequence } from "../../../../node/base/ids.ts";
import { fileBytes, headerBytes } from "../../../../node/storage/blobs/blob-format.ts";
import { syncAncestors } from "../../../../node/storage/disk/directories.ts";
import type { StorageDisk } from "../../../../node/storage/disk/storage-disk.ts";
import { systemDisk } from "../../../../node/storage/system/system-disk.ts";
import type { BlobStore } from "../../../../node/storage/types.ts";
import { seeded } from "../../../raft/support/fixtures.ts";
import { AutoAdvancingClock } from "../../../simulator/disk/auto-advancing-clock.ts";
import { SimulatedDisk } from "../../../simulator/disk/simulated-disk.ts";
import { until } from "../../../support/until.ts";
import { spyDisk, systemError } from "../../spy-disk.ts";
import { type BlobHarness, blobHarness, tinySegments } from "../blob-harness.ts";
import { blobOf, readBack, type TestBlob } from "../builders.ts";

const sizeBytes = 10_000;
const stored = 120;

/** The total size of the segment files. */
async function segmentBytes({ dataDir }: BlobHarness): Promise<number> {
  const folder = join(dataDir, "segments");
  const sizes = (await systemDisk.names(folder)).map((name) => systemDisk.sizeAt(join(folder, name)));
  return (await Promise.all(sizes)).reduce<number>((sum, size) => sum + (size ?? 0), 0);
}

/** Stores the blobs in small batches, so that they fill several segments. Returns their sequence numbers. */
async function storeAll(store: BlobStore, blobs: readonly TestBlob[]): Promise<readonly WriteSequence[]> {
  const writeSequence: WriteSequence[] = [];
  for (let at = 0; at < blobs.length; at += 5)
    for (const result of await store.store(blobs.slice(at, at + 5)))
      if ("writeSequence" in result) writeSequence.push(result.writeSequence);
  return writeSequence;
}

test("Segments: compaction reclaims the space of removed blobs and leaves the others unchanged, also after a restart", async () => {
  const harness = await blobHarness({ segments: tinySegments });
  const { store } = harness;
  await harness.counted();
  const blobs = Array.from({ length: stored }, () => blobOf(sizeBytes));
  const writeSequence = new Set(await storeAll(store, blobs));
  const before = await segmentBytes(harness);
  assert.ok(before > stored * sizeBytes);
  const kept = blobs.filter((_, at) => at % 10 === 0);
  await store.remove(blobs.filter((_, at) => at % 10 !== 0).map(({ info }) => info.blobId));
  const limit = before / 4;
  await until("the space is reclaimed", async () => (await segmentBytes(harness)) < limit);
  const check = async (currentStore: BlobStore) => {
    for (const { info, bytes } of kept) assert.ok((await readBack(currentStore, info.blobId)).equals(bytes));
    const listed = await currentStore.list(undefined, 1000);
    assert.equal(listed.length, kept.length);
    for (const blob of listed) assert.ok(writeSequence.has(blob.writeSequence));
  };
  await check(store);
  await check(await harness.reopen());
  await harness.close();
});

test("Segments: a blob with a damaged payload is still detected as damaged after compaction", async () => {
  const harness = await blobHarness({ segments: tinySegments });
  const { store } = harness;
  await harness.counted();
  const blobs = Array.from({ length: stored }, () => blobOf(sizeBytes));
  await storeAll(store, blobs);
  const [damaged, ...others] = blobs;
  assert.ok(damaged !== undefined);
  const { blobId } = damaged.info;
  await harness.damage(blobId, "bytes");
  const first = join(harness.dataDir, "segments", "00000001");
  await store.remove(others.map(({ info }) => info.blobId));
  await until("the first segment is removed", async () => (await systemDisk.sizeAt(first)) === undefined);
  await assert.rejects(readBack(store, blobId), { code: "blob-damaged" });
  await harness.close();
});

test("Segments: a transient misread during compaction does not corrupt the record", async () => {
  const readBefore = new Set<number>();
  let isMisreading = false;
  const disk: StorageDisk = {
    ...systemDisk,
    async read(fd, into, at) {
      const got = await systemDisk.read(fd, into, at);
      // Only the compactor reads whole records of this size.
      if (isMisreading && into.length === fileBytes(sizeBytes) && !readBefore.has(at)) {
        readBefore.add(at);
        into[headerBytes + 5]! ^= 1;
      }
      return got;
    },
  };
  const harness = await blobHarness({ segments: tinySegments, disk });
  const { store } = harness;
  await harness.counted();
  const blobs = Array.from({ length: stored }, () => blobOf(sizeBytes));
  await storeAll(store, blobs);
  const [kept, ...others] = blobs;
  isMisreading = true;
  await store.remove(others.map(({ info }) => info.blobId));
  const first = join(harness.dataDir, "segments", "00000001");
  await until("the first segment is removed", async () => (await systemDisk.sizeAt(first)) === undefined);
  isMisreading = false;
  assert.ok(readBefore.size > 0);
  assert.ok((await readBack(store, kept!.info.blobId)).equals(kept!.bytes));
  await harness.close();
});

test("Segments: a transient misread of an index row during the count loses no blob", async () => {
  const disk = spyDisk();
  const harness = await blobHarness({ segments: tinySegments, disk });
  const blobs = Array.from({ length: 20 }, () => blobOf(sizeBytes));
  for (const blob of blobs) await harness.store.store([blob]);
  const [kept, ...others] = blobs as [TestBlob, ...TestBlob[]];
  const id = Buffer.from(kept.info.blobId.replaceAll("-", ""), "hex");
  let hasMisread = false;
  disk.snapshots = (level) => ({
    first: async (range, limit) =>
      (await level.first(range, limit)).map(({ key, value }) => {
        if (hasMisread || !id.equals(key.subarray(1))) return { key, value };
        hasMisread = true;
        return { key, value: value.map((byte, at) => (at === 40 ? byte ^ 1 : byte)) };
      }),
  });
  const store = await harness.reopen();
  await store.counted;
  assert.ok(hasMisread);
  await store.remove(others.map(({ info }) => info.blobId));
  const first = join(harness.dataDir, "segments", "00000001");
  await until("the first segment is removed", async () => (await systemDisk.sizeAt(first)) === undefined);
  assert.ok((await readBack(store, kept.info.blobId)).equals(kept.bytes));
  await harness.close();
});

for (const [kind, schemeFor] of [
  ["a SHA-256", () => sha256Scheme],
  ["a CRC", crcScheme],
] as const)
  test(`Segments: compaction repairs a blob with ${kind} if only its header is damaged`, async () => {
    const harness = await blobHarness({ segments: tinySegments });
    const { store } = harness;
    await harness.counted();
    const blobs = Array.from({ length: stored }, () => {
      const { info, bytes } = blobOf(sizeBytes);
      return { info: { ...info, sha256: digestOf(bytes, schemeFor(info.blobId)) }, bytes };
    });
    const [writeSequence] = await storeAll(store, blobs);
    const [damaged, ...others] = blobs;
    assert.ok(damaged !== undefined);
    const { blobId } = damaged.info;
    await harness.damage(blobId, "header");
    await assert.rejects(readBack(store, blobId), { code: "blob-damaged" });
    const first = join(harness.dataDir, "segments", "00000001");
    await store.remove(others.map(({ info }) => info.blobId));
    await until("the first segment is removed", async () => (await systemDisk.sizeAt(first)) === undefined);
    assert.ok((await readBack(store, blobId)).equals(damaged.bytes));
    assert.deepEqual(
      (await store.list(undefined, 10)).map((blob) => blob.writeSequence),
      [writeSequence],
    );
    await harness.close();
  });

test("Segments: if the newer of a blob's two records is damaged, compaction keeps the older one and reclaims its segment", async () => {
  const harness = await blobHarness({ segments: tinySegments });
  const { store } = harness;
  await harness.counted();
  const twice = blobOf(sizeBytes);
  const others: TestBlob[] = [];
  for (let round = 0; round < 2; round++) {
    const filling = Array.from({ length: 14 }, () => blobOf(sizeBytes));
    for (const blob of [twice, ...filling]) await store.store([blob]);
    others.push(...filling);
  }
  await store.store([blobOf(sizeBytes)]);
  const { blobId } = twice.info;
  await harness.damage(blobId, "bytes");
  await store.remove(others.map((other) => other.info.blobId));
  const first = join(harness.dataDir, "segments", "00000001");
  await until("the first segment is removed", async () => (await systemDisk.sizeAt(first)) === undefined);
  assert.ok((await readBack(store, blobId)).equals(twice.bytes));
  assert.ok((await readBack(await harness.reopen(), blobId)).equals(twice.bytes));
  await harness.close();
});

test("Segments: a removed blob that reappears is kept after ensureDurable, despite its earlier removal", async () => {
  const harness = await blobHarness({ segments: tinySegments });
  const { store } = harness;
  await harness.counted();
  const twice = blobOf(sizeBytes);
  const { blobId } = twice.info;
  const others: BlobId[][] = [];
  // Three segments: the blob is stored in the first two, and each time it is removed while the next one is open.
  for (const isStored of [true, true, false]) {
    const filling = Array.from({ length: isStored ? 14 : 15 }, () => blobOf(sizeBytes));
    await store.store(filling.slice(0, 1));
    await store.remove([blobId]);
    if (isStored) await store.store([twice]);
    for (const blob of filling.slice(1)) await store.store([blob]);
    others.push(filling.map((blob) => blob.info.blobId));
  }
  await store.store([blobOf(sizeBytes)]);
  const isGone = async (segment: string) =>
    (await systemDisk.sizeAt(join(harness.dataDir, "segments", segment))) === undefined;
  const [first = [], second = [], third = []] = others;
  await store.remove(first);
  await until("the segment is removed", () => isGone("00000001"));
  await store.remove(second.slice(0, 8));
  await until(
    "the blob is listed",
    async () => (await store.list(undefined, 100)).some((blob) => blob.blobId === blobId),
    { rethrows: true },
  );
  await store.ensureDurable(blobId);
  await store.remove(third.slice(0, 8));
  await until("the segment is removed", () => isGone("00000003"));
  assert.ok((await readBack(store, blobId)).equals(twice.bytes));
  assert.ok((await readBack(await harness.reopen(), blobId)).equals(twice.bytes));
  await harness.close();
});

test("Segments: a full disk prevents copying blobs, but segments without live blobs are still deleted", async () => {
  const disk = { ...systemDisk, space: async () => ({ freeBytes: 0, totalBytes: 1 }) };
  const harness = await blobHarness({ segments: { ...tinySegments, compactionReserveBytes: 1 }, disk });
  const { store } = harness;
  await harness.counted();
  const blobs = Array.from({ length: stored }, () => blobOf(sizeBytes));
  await storeAll(store, blobs);
  const before = await segmentBytes(harness);
  await store.remove(blobs.slice(1).map(({ info }) => info.blobId));
  await until("the space is reclaimed", async () => (await segmentBytes(harness)) < before / 2);
  assert.ok((await systemDisk.names(join(harness.dataDir, "segments"))).includes("00000001"));
  assert.equal(await store.eraseRemoved(), false);
  assert.equal(store.reclaimableBytes(), 0, "eviction must not wait for space that cannot be reclaimed");
  await harness.close();
});

test("Segments: when space is low, mostly live segments are compacted too, and no blob is lost", async () => {
  const harness = await blobHarness({ segments: tinySegments });
  const { store } = harness;
  await harness.counted();
  const blobs = Array.from({ length: stored }, () => blobOf(sizeBytes));
  await storeAll(store, blobs);
  const before = await segmentBytes(harness);
  const isKept = (_: TestBlob, at: number) => at % 4 !== 0;
  await store.remove(blobs.filter((blob, at) => !isKept(blob, at)).map(({ info }) => info.blobId));
  const limit = 0.85 * before;
  assert.ok((await segmentBytes(harness)) > limit, "normally these segments are not worth compacting");
  store.reclaimSpace(Number.MAX_SAFE_INTEGER);
  await until("the space is reclaimed", async () => (await segmentBytes(harness)) < limit);
  const check = async (currentStore: BlobStore) => {
    for (const { info, bytes } of blobs.filter(isKept))
      assert.ok((await readBack(currentStore, info.blobId)).equals(bytes));
  };
  await check(store);
  await check(await harness.reopen());
  await harness.close();
});

test("Segments: erasing leaves no byte of a removed blob, in a sealed segment or in the open one", async () => {
  const harness = await blobHarness({ segments: tinySegments });
  const { store } = harness;
  await harness.counted();
  const blobs = Array.from({ length: stored }, () => blobOf(sizeBytes));
  await storeAll(store, blobs);
  const removed = [...blobs.splice(0, 1), ...blobs.splice(-1)];
  await store.remove(removed.map(({ info }) => info.blobId));
  const countOnDisk = async () => {
    const folder = join(harness.dataDir, "segments");
    const names = (await systemDisk.names(folder)).filter((name) => name !== "mounted");
    const files = await Promise.all(names.map((name) => readFile(join(folder, name))));
    return removed.filter(({ bytes }) => files.some((file) => file.includes(bytes))).length;
  };
  assert.equal(await countOnDisk(), 2);
  assert.ok(store.reclaimableBytes() >= sizeBytes);
  assert.equal(await store.eraseRemoved(), true);
  assert.equal(await countOnDisk(), 0);
  assert.equal(store.reclaimableBytes(), 0);
  for (const { info, bytes } of blobs) assert.ok((await readBack(store, info.blobId)).equals(bytes));
  await harness.close();
});

test("Segments: on a separate volume, compaction goes by the free space of that volume", async () => {
  const disk = {
    ...systemDisk,
    space: async (path: string) => {
      const totalBytes = Number.MAX_SAFE_INTEGER;
      return { freeBytes: path.endsWith("/segments") ? 500_000 : totalBytes, totalBytes };
    },
  };
  const harness = await blobHarness({ segments: tinySegments, disk });
  const { store } = harness;
  await harness.counted();
  const blobs = Array.from({ length: stored }, () => blobOf(sizeBytes));
  await storeAll(store, blobs);
  const before = await segmentBytes(harness);
  await store.remove(blobs.filter((_, at) => at % 4 === 0).map(({ info }) => info.blobId));
  store.reclaimSpace(1_000_000);
  await until("the space is reclaimed", async () => (await segmentBytes(harness)) < 0.85 * before);
  await harness.close();
});

test("Segments: if the free space cannot be read, reclaiming is skipped and the store keeps working", async () => {
  const disk = { ...systemDisk };
  const harness = await blobHarness({ segments: tinySegments, disk });
  const { store } = harness;
  await harness.counted();
  const spaceRequested = Promise.withResolvers<void>();
  disk.space = async () => {
    spaceRequested.resolve();
    throw systemError("EIO");
  };
  store.reclaimSpace(Number.MAX_SAFE_INTEGER);
  await spaceRequested.promise;
  const blob = blobOf(sizeBytes);
  await store.store([blob]);
  assert.ok((await readBack(store, blob.info.blobId)).equals(blob.bytes));
  await harness.close();
});

test("Segments: blobs removed while space is being reclaimed are compacted too, without another trigger", async () => {
  const disk = { ...systemDisk };
  const harness = await blobHarness({ segments: tinySegments, disk });
  const { store } = harness;
  await harness.counted();
  const blobs = Array.from({ length: stored }, () => blobOf(sizeBytes));
  await storeAll(store, blobs);
  const before = await segmentBytes(harness);
  const [spaceRequested, spaceReleased] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  disk.space = async () => {
    spaceRequested.resolve();
    await spaceReleased.promise;
    return { freeBytes: Number.MAX_SAFE_INTEGER, totalBytes: Number.MAX_SAFE_INTEGER };
  };
  store.reclaimSpace(1);
  await spaceRequested.promise;
  await store.remove(blobs.map(({ info }) => info.blobId));
  spaceReleased.resolve();
  await until("the space is reclaimed", async () => (await segmentBytes(harness)) < before / 2);
  await harness.close();
});

test("Segments: a segment that is being created when the startup count finishes is not deleted as empty", async () => {
  const disk = spyDisk();
  const counting = Promise.withResolvers<void>();
  const throttle: Throttle = { run: (_, work) => counting.promise.then(work) };
  const harness = await blobHarness({ segments: tinySegments, disk, throttle });
  const blob = blobOf(sizeBytes);
  disk.before = async ({ operation, path }) => {
    if (operation !== "level-sync" || !path.endsWith("segment-index")) return;
    counting.resolve();
    await harness.counted();
    // Wait for more disk operations than deleting an empty segment takes.
    for (let poll = 0; poll < 20; poll++) await segmentBytes(harness);
  };
  await harness.store.store([blob]);

  assert.ok((await readBack(harness.store, blob.info.blobId)).equals(blob.bytes));
  await harness.close();
});

test("Segments: removed blobs stay removed after a power cut, even if the segment that was open at the time is deleted", async () => {
  for (let seed = 1; seed <= 40; seed += 1) {
    const machine = new SimulatedDisk({ clock: new AutoAdvancingClock(), random: seeded(seed) });
    const openHarness = async () => {
      const disk = machine.boot();
      await disk.makeDirectory("/data");
      await syncAncestors(disk, "/data");
      return await blobHarness({ segments: tinySegments, disk, dataDir: "/data" });
    };
    const { store, counted } = await openHarness();
    await counted();
    const [full, shortLived] = [15, 5].map((count) => Array.from({ length: count }, () => blobOf(sizeBytes)));
    await storeAll(store, full!);
    await storeAll(store, shortLived!);
    const removed = [full![0]!, ...shortLived!].map(({ info }) => info.blobId);
    await store.remove(removed);
    await until("one segment is left", async () => machine.filesIn("/data/segments").length === 1);
    machine.crash("power-cut");
    const after = await openHarness();
    const left = (await after.store.list(undefined, 100)).map(({ blobId }) => blobId);
    assert.deepEqual([seed, left.length, removed.filter((blobId) => left.includes(blobId))], [seed, 14, []]);
    machine.crash("kill");
  }
});

test("Segments: a write that fails while the compactor seals a sparse segment is reported as fatal once", async (t) => {
  const disk = spyDisk();
  const fatal: unknown[] = [];
  const { store, close } = await blobHarness({ disk, segments: tinySegments, onFatal: (error) => fatal.push(error) });
  t.after(close);
  await store.counted;
  const blob = blobOf(30_000);
  await store.store([blob]);
  disk.before = ({ operation }) => {
    if (operation === "write") throw systemError("EIO");
  };

  await store.remove([blob.info.blobId]);

  await until("the error is reported", async () => fatal.length > 0);
  await new Promise(setImmediate); // lets the failure reach the compactor's job
  assert.deepEqual(fatal.map(String), ["DepositoError: sealing a segment: EIO: injected"]);
});

test("Segments: space is reclaimed during an erasure, because eviction waits for it", async (t) => {
  let onWork = () => Promise.resolve();
  const throttle: Throttle = { run: (_, work) => onWork().then(work) };
  const harness = await blobHarness({ segments: tinySegments, throttle });
  t.after(() => harness.close());
  const { store } = harness;
  await harness.counted();
  const blobs = Array.from({ length: stored }, () => blobOf(sizeBytes));
  await storeAll(store, blobs);
  await store.eraseRemoved();
  const first = blobs.slice(0, 15).map(({ info }) => info.blobId);
  const reclaimable: number[] = [];
  onWork = async () => {
    // The erasure has passed the first segment by now.
    if (reclaimable.length === 5) await store.remove(first);
    reclaimable.push(store.reclaimableBytes());
  };

  assert.ok(await store.eraseRemoved());

  assert.ok(Math.max(...reclaimable) > 0);
  assert.equal(reclaimable.at(-1), 0);
});

test("Segments: nothing counts as reclaimable while the blobs cannot be counted", async (t) => {
  let isFailing = false;
  const throttle: Throttle = { run: (_, work) => (isFailing ? Promise.reject(systemError("EIO")) : work()) };
  const harness = await blobHarness({ segments: tinySegments, throttle });
  t.after(() => harness.close());
  await harness.store.store([blobOf(sizeBytes)]);
  isFailing = true;
  const store = await harness.reopen();
  await harness.counted();
  assert.deepEqual([store.isCounted, store.reclaimableBytes()], [false, 0]);
});
