import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { hasCode } from "../../../../node/base/errors.ts";
import {
  BlockTable,
  blockBytes,
  checksumsOf,
  crcOffset,
  headerBytes,
} from "../../../../node/storage/blobs/blob-format.ts";
import { listDirectory } from "../../../../node/storage/disk/directories.ts";
import type { StorageDisk } from "../../../../node/storage/disk/storage-disk.ts";
import type { BlobStore } from "../../../../node/storage/types.ts";
import { seeded } from "../../../raft/support/fixtures.ts";
import { AutoAdvancingClock } from "../../../simulator/disk/auto-advancing-clock.ts";
import { SimulatedDisk } from "../../../simulator/disk/simulated-disk.ts";
import { failAt, isChange, type SpyDisk, spyDisk, systemError } from "../../spy-disk.ts";
import { flipByte, onEachDisk, putFile, simulatedLocation } from "../../test-disks.ts";
import { type BlobHarness, blobHarness, onlyFiles } from "../blob-harness.ts";
import { blobOf, openFilesBelow, readBack, rejectsWith, stream, type TestBlob } from "../builders.ts";

/** Part sizes that are not aligned to blocks or chunks; the last two parts are stored in a segment. */
const sizes = [1_200_001, 300_000, 0, 1000];

async function storeParts(store: BlobStore, partSizes: readonly number[] = sizes): Promise<readonly TestBlob[]> {
  const parts = partSizes.map((size) => blobOf(size));
  for (const part of parts) await stream(store, part);
  return parts;
}

function joined(parts: readonly TestBlob[]): TestBlob {
  return blobOf(Buffer.concat(parts.map(({ bytes }) => bytes)));
}

async function link(store: BlobStore, parts: readonly TestBlob[], whole = joined(parts)): Promise<TestBlob> {
  const infos = parts.map(({ info }) => info);
  const table = new BlockTable(whole.info.blobId);
  for (const info of infos) for await (const _ of store.readPart(info, table));
  const writer = await store.stageLinked(whole.info.blobId);
  await writer.join(infos, table.finish(), () => undefined);
  await writer.commit(whole.info, checksumsOf(whole.info.blobId, whole.bytes).tableCrc);
  return whole;
}

/** Creates a linked blob and removes its parts. */
async function linkAlone(store: BlobStore, partSizes?: readonly number[]): Promise<TestBlob> {
  const parts = await storeParts(store, partSizes);
  const whole = await link(store, parts);
  await store.remove(parts.map(({ info }) => info.blobId));
  return whole;
}

/** The names of a blob's file and folder that exist. */
async function namesOf(disk: StorageDisk, harness: BlobHarness, { info }: TestBlob): Promise<readonly string[]> {
  const names = await listDirectory(disk, dirname(harness.pathOf(info.blobId)));
  return names.filter((name) => name.startsWith(info.blobId));
}

const writtenBytes = ({ done }: SpyDisk) =>
  done.reduce((sum, { operation, bytes }) => sum + (operation === "write" ? bytes : 0), 0);

onEachDisk((newLocation) => {
  async function open(): Promise<{ readonly disk: SpyDisk; readonly harness: BlobHarness } & AsyncDisposable> {
    const location = await newLocation();
    const disk = spyDisk(location.disk);
    await disk.makeDirectory(location.path);
    const harness = await blobHarness({ disk, dataDir: location.path });
    await harness.counted();
    return { disk, harness, [Symbol.asyncDispose]: () => harness.close() };
  }

  test("Linked blob: a part's stored CRCs replace its full blocks, unless they are damaged", async () => {
    await using opened = await open();
    const { disk, harness } = opened;
    const part = blobOf(9 * blockBytes + 7);
    await stream(harness.store, part);
    const { blobId } = blobOf(0).info;
    const table = new BlockTable(blobId);
    const read = (into: BlockTable) => Array.fromAsync(harness.store.readPart(part.info, into, true));
    disk.done.length = 0;
    await read(table);
    assert.deepEqual(table.finish(), checksumsOf(blobId, part.bytes));
    const readBytes = disk.done.reduce((sum, { operation, bytes }) => sum + (operation === "read" ? bytes : 0), 0);
    assert.ok(readBytes > 0 && readBytes < 1000, `${readBytes} bytes were read`);

    await flipByte(disk, harness.pathOf(part.info.blobId), crcOffset(part.info.sizeBytes, 3));
    await rejectsWith("blob-damaged", read(new BlockTable(blobId)));
  });

  test("Linked blob: only parts in segments are copied, and any range is readable after the parts are removed", async () => {
    await using opened = await open();
    const { disk, harness } = opened;
    const parts = await storeParts(harness.store);
    disk.done.length = 0;
    const { info, bytes } = await link(harness.store, parts);
    assert.ok(writtenBytes(disk) < 2000, `${writtenBytes(disk)} bytes were written`);
    await harness.store.remove(parts.map((part) => part.info.blobId));
    const store = await harness.reopen();
    const edges = [0, 65_536, 1_200_000, 1_200_001, 1_200_002, 1_500_001, bytes.length];
    for (const start of edges)
      for (const end of edges.filter((edge) => edge >= start))
        assert.ok((await readBack(store, info.blobId, { start, end })).equals(bytes.subarray(start, end)));
    const [listed] = await store.list(undefined, 10);
    assert.deepEqual(listed, { ...info, writeSequence: listed?.writeSequence });
  });

  test("Linked blob: block-aligned parts get the same CRCs as if their bytes had been written", async () => {
    await using opened = await open();
    const { store } = opened.harness;
    const { info, bytes } = await linkAlone(store, [5 * 65_536, 17 * 65_536 + 1, 6 * 65_536 - 1, 5 * 65_536 + 7]);
    assert.ok((await readBack(store, info.blobId)).equals(bytes));
  });

  test("Linked blob: the usage counts its payload bytes, also after a restart, and garbage collection removes all its files", async () => {
    await using opened = await open();
    const { disk, harness } = opened;
    const whole = await linkAlone(harness.store);
    const usage = { files: 1, bytes: whole.bytes.length };
    assert.deepEqual(harness.store.usage(), usage);
    const store = await harness.reopen();
    await harness.counted();
    assert.deepEqual(store.usage(), usage);
    const collected = await store.collect([whole.info.blobId], store.lastWriteSequence);
    assert.deepEqual(collected, { ...usage, lowestRemaining: undefined });
    assert.deepEqual([store.usage(), await namesOf(disk, harness, whole)], [{ files: 0, bytes: 0 }, []]);
  });

  test("Linked blob: a folder that cannot be listed is unreadable, not damaged, and a later listing deletes it if unused", async () => {
    await using opened = await open();
    const { disk, harness } = opened;
    const { store } = harness;
    const whole = await linkAlone(store, [300_000]);
    const { blobId } = whole.info;
    const breakFolder = () => failAt(disk, "names", `${harness.pathOf(blobId)}.links`);
    let heal = breakFolder();
    await rejectsWith("storage-unreadable", store.readUnverified(blobId, 0, 1));
    heal();

    const reader = await store.open(blobId);
    await store.remove([blobId]);
    heal = breakFolder();
    await reader.close();
    assert.deepEqual(await store.list(undefined, 10), []);
    assert.deepEqual(await namesOf(disk, harness, whole), [`${blobId}.links`]);
    heal();
    await store.list(undefined, 10);
    assert.deepEqual(await namesOf(disk, harness, whole), []);
  });

  test("Linked blob: an open reader can finish after the blob is removed, and the link folder is deleted afterwards", async () => {
    await using opened = await open();
    const { disk, harness } = opened;
    const whole = await linkAlone(harness.store);
    const reader = await harness.store.open(whole.info.blobId);
    await harness.store.remove([whole.info.blobId]);
    await rejectsWith("blob-not-found", harness.store.open(whole.info.blobId));
    const chunks = await Array.fromAsync(reader.read({ start: 0, end: whole.bytes.length }));
    assert.ok(Buffer.concat(chunks).equals(whole.bytes));
    await harness.store.close();
    assert.deepEqual(await namesOf(disk, harness, whole), []);
  });

  test("Linked blob: a repair replaces it with a plain file and deletes the link folder", async () => {
    await using opened = await open();
    const { disk, harness } = opened;
    const whole = await linkAlone(harness.store);
    await stream(harness.store, whole);
    assert.deepEqual(await namesOf(disk, harness, whole), [whole.info.blobId]);
    assert.deepEqual(harness.store.usage(), { files: 1, bytes: whole.bytes.length });
    assert.ok((await readBack(harness.store, whole.info.blobId)).equals(whole.bytes));
  });

  test("Linked blob: damage to any byte of its file is detected, and the payload can still be salvaged", async () => {
    await using opened = await open();
    const { disk, harness } = opened;
    const { info, bytes } = await linkAlone(harness.store, [270_000, 10]);
    const path = harness.pathOf(info.blobId);
    for (let at = 0, length = (await disk.sizeAt(path)) ?? 0; at < length; at += 1) {
      await flipByte(disk, path, at);
      await rejectsWith("blob-damaged", readBack(harness.store, info.blobId));
      assert.ok(bytes.equals(await harness.store.readUnverified(info.blobId, 0, bytes.length)), `byte ${at}`);
      await flipByte(disk, path, at);
    }
  });

  test("Linked blob: a damaged or missing extent makes it damaged", async () => {
    await using opened = await open();
    const { disk, harness } = opened;
    const { info } = await linkAlone(harness.store);
    const second = `${harness.pathOf(info.blobId)}.links/1200001.128`;
    await flipByte(disk, second, headerBytes + 200_000);
    await rejectsWith("blob-damaged", readBack(harness.store, info.blobId));
    await disk.unlink(second);
    await rejectsWith("blob-damaged", readBack(harness.store, info.blobId));
  });

  test("Linked blob: nothing is stored if a part is damaged or missing, or the parts do not match the digest or size", async () => {
    await using opened = await open();
    const { disk, harness } = opened;
    const { store } = harness;
    const parts = await storeParts(store);
    const whole = joined(parts);
    await rejectsWith("digest-mismatch", link(store, parts.toReversed(), whole));
    await rejectsWith("size-mismatch", link(store, parts.slice(1), whole));
    await rejectsWith("blob-not-found", link(store, [...parts, blobOf(300_000)], whole));
    await harness.damage(parts[1]!.info.blobId, "bytes");
    await rejectsWith("blob-damaged", link(store, parts, whole));
    assert.deepEqual([await namesOf(disk, harness, whole), await harness.stagesOnDisk()], [[], 0]);
  });

  test("Linked blob: an existing id is rejected, and the existing blob is unchanged", async () => {
    await using opened = await open();
    const { store } = opened.harness;
    const { info, bytes } = await linkAlone(store);
    await rejectsWith("internal-error", store.stageLinked(info.blobId));
    assert.ok((await readBack(store, info.blobId)).equals(bytes));
  });

  test("Linked blob: parts are copied on a file system without hard links", async () => {
    await using opened = await open();
    const { disk, harness } = opened;
    disk.before = ({ operation }) => {
      if (operation === "link") throw systemError("EPERM");
    };
    const { info, bytes } = await linkAlone(harness.store);
    assert.ok((await readBack(harness.store, info.blobId)).equals(bytes));
  });

  test("Linked blob: a streamed write stores only the bytes after the linked extent", async () => {
    await using opened = await open();
    const { disk, harness } = opened;
    const { info, bytes } = blobOf(300_001);
    const path = join(harness.dataDir, "spool");
    await putFile(disk, path, Buffer.concat([randomBytes(100), bytes.subarray(0, -1), randomBytes(100)]));
    disk.done.length = 0;
    const writer = await harness.store.stageLinked(info.blobId);
    assert.ok(await writer.link({ path, offsetBytes: 100, sizeBytes: 300_000 }));
    for (const chunk of [bytes.subarray(0, 1000), bytes.subarray(1000)]) await writer.write(chunk);
    await writer.commit(info, checksumsOf(info.blobId, bytes).tableCrc);
    assert.ok(writtenBytes(disk) < 1000);
    await disk.unlink(path);
    assert.ok((await readBack(harness.store, info.blobId)).equals(bytes));
  });
});

test("Linked blob: writing and reading a blob with many parts keeps few files open", async (t) => {
  const disk = spyDisk();
  const harness = await blobHarness({ disk, segments: onlyFiles });
  t.after(() => harness.close());
  const [part] = await storeParts(harness.store, [700]);
  const before = openFilesBelow(harness.dataDir) ?? 0;
  let maxOpen = 0;
  disk.before = ({ operation }) => {
    if (operation === "open") maxOpen = Math.max(maxOpen, openFilesBelow(harness.dataDir) ?? 0);
  };
  const { info, bytes } = await link(
    harness.store,
    Array.from({ length: 200 }, () => part!),
  );
  assert.ok((await readBack(harness.store, info.blobId)).equals(bytes));
  assert.ok(maxOpen <= before + 3, `${maxOpen} files were open, ${before} before`);
});

test("Linked blob: closing the store removes an uncommitted blob", async () => {
  const { disk, path } = simulatedLocation();
  await disk.makeDirectory(path);
  const harness = await blobHarness({ disk, dataDir: path });
  const parts = await storeParts(harness.store);
  const whole = joined(parts);
  const writer = await harness.store.stageLinked(whole.info.blobId);
  await writer.join([parts[0]!.info], checksumsOf(whole.info.blobId, parts[0]!.bytes), () => undefined);
  await harness.close();
  assert.deepEqual(await namesOf(disk, harness, whole), []);
});

test("Linked blob: its folder is durable before it is acknowledged, and stays until the file's removal is durable", async (t) => {
  const clock = new AutoAdvancingClock();
  const disk = spyDisk(new SimulatedDisk({ clock, random: seeded(1) }).boot());
  const harness = await blobHarness({ disk, dataDir: "/", segments: onlyFiles });
  const parts = await storeParts(harness.store, [10, 10]);
  disk.done.length = 0;
  const { blobId } = (await link(harness.store, parts)).info;
  const file = harness.pathOf(blobId);
  const reader = await harness.store.open(blobId);
  // A folder that could not be listed is rechecked when its last reader closes: here, before the removal is synced.
  t.mock.method(disk, "names", () => Promise.reject(systemError("EIO")), { times: 1 });
  disk.before = async ({ operation }) => {
    if (operation !== "sync-directory") return;
    await reader.close();
    await new Promise<void>((resolve) => clock.after(60_000, resolve));
  };
  await harness.store.remove([blobId]);
  await harness.close();
  const labels = new Map([
    [dirname(file), "shard"],
    [file, "file"],
    [`${file}.links`, "folder"],
  ]);
  const steps = disk.done.filter((call) => isChange(call) && labels.has(call.path));
  const all = steps.map(({ operation, path }) => `${operation} ${labels.get(path)}`);
  assert.deepEqual(all.slice(all.indexOf("make-directory folder")), [
    "make-directory folder",
    "rename file",
    "sync-directory folder",
    "sync-directory shard",
    "unlink file",
    "sync-directory shard",
    "remove-tree folder",
  ]);
});

for (const ending of ["removed", "replaced"] as const)
  test(`Linked blob: a power cut at any step until it is ${ending} leaves it intact, absent or a torn orphan, and no stray folder`, async () => {
    for (let run = 0, isCut = true; isCut; run += 1) {
      const simulated = new SimulatedDisk({ clock: new AutoAdvancingClock(), random: seeded(run) });
      const disk = spyDisk(simulated.boot());
      const segments = { limitBytes: 100, preallocateBytes: 1000 };
      const { store } = await blobHarness({ disk, dataDir: "/", segments });
      const parts = await storeParts(store, [3000, 5000, 10]);
      const whole = joined(parts);
      const cut = Promise.withResolvers<true>();
      // Repeat each step, because what a power cut loses is random.
      let stepsLeft = Math.floor(run / 8);
      disk.before = async (call) => {
        if (!isChange(call) || stepsLeft-- > 0) return;
        cut.resolve(true);
        await new Promise(() => undefined);
      };
      let [mustExist, isAcknowledged] = [false, false];
      const work = async () => {
        await link(store, parts, whole);
        mustExist = isAcknowledged = true;
        await store.remove(parts.slice(0, 2).map(({ info }) => info.blobId));
        mustExist = ending === "replaced";
        await (ending === "removed" ? store.remove([whole.info.blobId]) : stream(store, whole));
        return false;
      };
      isCut = await Promise.race([cut.promise, work()]);
      await setImmediate();
      simulated.crash("power-cut");
      const again = simulated.boot();
      const harness = await blobHarness({ disk: again, dataDir: "/", segments });
      await harness.counted();
      const names = await namesOf(again, harness, whole);
      const exists = names.includes(whole.info.blobId);
      assert.ok(exists || !mustExist, `run ${run}: an acknowledged blob is gone`);
      const read = exists && (await readBack(harness.store, whole.info.blobId).catch((error: unknown) => error));
      if (!isAcknowledged && hasCode(read, "blob-damaged")) {
        await harness.store.collect([whole.info.blobId], harness.store.lastWriteSequence);
        assert.deepEqual(await namesOf(again, harness, whole), [], `run ${run}`);
        await harness.close();
        continue;
      }
      if (exists) assert.deepEqual(read, whole.bytes, `run ${run}`);
      const isLinked = exists && ((await again.sizeAt(harness.pathOf(whole.info.blobId))) ?? 0) < whole.bytes.length;
      assert.equal(names.length, Number(exists) + Number(isLinked), `run ${run}: ${names.join(", ")}`);
      await harness.close();
    }
  });
