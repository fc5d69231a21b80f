import assert from "node:assert/strict";
import { cp, mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { crc32 } from "node:zlib";
import { type BlobId, writeSequence } from "../../../../node/base/ids.ts";
import { writeRecord } from "../../../../node/storage/blobs/blob-format.ts";
import {
  blobRecordBytes,
  encodeSegmentHeader,
  recordLocation,
} from "../../../../node/storage/blobs/segments/segment-format.ts";
import { syncAncestors } from "../../../../node/storage/disk/directories.ts";
import { systemDisk } from "../../../../node/storage/system/system-disk.ts";
import { seeded } from "../../../raft/support/fixtures.ts";
import { AutoAdvancingClock } from "../../../simulator/disk/auto-advancing-clock.ts";
import { SimulatedDisk } from "../../../simulator/disk/simulated-disk.ts";
import { spyDisk, systemError } from "../../spy-disk.ts";
import { flipByte } from "../../test-disks.ts";
import { blobHarness, tinySegments } from "../blob-harness.ts";
import { blobOf, readBack, rejectsWith, temporaryFolder } from "../builders.ts";

for (const how of ["damaged", "unreadable"] as const)
  test(`Segments: if a segment's header is ${how}, its blobs are still readable, also after an index rebuild`, async () => {
    const disk = spyDisk();
    const harness = await blobHarness({ disk, segments: tinySegments });
    const blobs = Array.from({ length: 20 }, () => blobOf(10_000));
    for (const blob of blobs) await harness.store.store([blob]);
    await harness.store.close();
    const path = join(harness.dataDir, "segments", "00000001");
    if (how === "damaged") for (const at of [30, 542]) await flipByte(systemDisk, path, at);
    const { read } = disk;
    const broken = new Set<number>();
    disk.open = async (opened, mode) => {
      const fd = await systemDisk.open(opened, mode);
      if (opened === path && how === "unreadable") broken.add(fd);
      else broken.delete(fd);
      return fd;
    };
    disk.read = async (fd, into, position) => {
      if (broken.has(fd) && position < 1024) throw systemError("EIO");
      return await read(fd, into, position);
    };
    for (const isIndexNew of [false, true]) {
      if (isIndexNew) await rm(join(harness.dataDir, "segment-index"), { recursive: true });
      const store = await harness.reopen();
      await store.counted;
      for (const { info, bytes } of blobs) assert.ok((await readBack(store, info.blobId)).equals(bytes));
      await store.close();
    }
    await harness.close();
  });

test("Segments: a segment left open by a kill survives header damage after the next start, also with an index rebuild", async () => {
  const killed = await blobHarness({ segments: tinySegments });
  const blobs = Array.from({ length: 12 }, () => blobOf(10_000));
  for (const blob of blobs) await killed.store.store([blob]);
  const removed = blobs.splice(3, 2).map(({ info }) => info.blobId);
  await killed.store.remove(removed);
  const { path: dataDir, remove } = await temporaryFolder();
  await cp(killed.dataDir, dataDir, { recursive: true });
  await killed.close();
  const harness = await blobHarness({ dataDir, segments: tinySegments });
  await harness.store.close();
  for (const at of [30, 542]) await flipByte(systemDisk, join(dataDir, "segments", "00000001"), at);
  for (const isIndexNew of [false, true]) {
    if (isIndexNew) await rm(join(dataDir, "segment-index"), { recursive: true });
    const store = await harness.reopen();
    for (const { info, bytes } of blobs) assert.ok((await readBack(store, info.blobId)).equals(bytes));
    // Only the index recorded the removals. After a rebuild, the catalog decides which blobs to keep.
    if (isIndexNew) assert.equal((await store.list(undefined, 100)).length, blobs.length + removed.length);
    else for (const blobId of removed) await rejectsWith("blob-not-found", store.open(blobId));
    await store.close();
  }
  await harness.close();
  await remove();
});

test("Segments: a removal record from an earlier release is skipped, and all blobs are found, including the removed one", async () => {
  const { path: dataDir, remove } = await temporaryFolder();
  const salt = Buffer.alloc(16, 7);
  const blobs = [blobOf(1000), blobOf(100_000)];
  const parts = [encodeSegmentHeader(1, salt)];
  for (const { info, bytes } of blobs) {
    const record = Buffer.alloc(blobRecordBytes(info.sizeBytes));
    writeRecord(record, { ...info, writeSequence: writeSequence(1) }, bytes, recordLocation(salt, lengthOf(parts)));
    parts.push(record);
    if (parts.length === 2) parts.push(removalOf(info.blobId, salt, lengthOf(parts)));
  }
  await mkdir(join(dataDir, "segments"));
  await writeFile(join(dataDir, "segments", "00000001"), Buffer.concat(parts));
  const harness = await blobHarness({ dataDir, segments: tinySegments });
  for (const { info, bytes } of blobs) assert.ok((await readBack(harness.store, info.blobId)).equals(bytes));
  await harness.close();
  await remove();
});

function lengthOf(parts: readonly Buffer[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0);
}

/** A removal record for one blob, as earlier releases wrote it. */
function removalOf(blobId: BlobId, salt: Buffer, offset: number): Buffer {
  const record = Buffer.alloc(64);
  record.write("removals");
  record.writeUInt32BE(1, 8);
  salt.copy(record, 16, 0, 8);
  record.writeBigUInt64BE(BigInt(offset), 24);
  record.write(blobId.replaceAll("-", ""), 32, "hex");
  record.writeUInt32BE(crc32(record.subarray(0, 48)), 48);
  return record;
}

test("Segments: a segment is durably sealed before it is excluded from startup recovery", async () => {
  const machine = new SimulatedDisk({ clock: new AutoAdvancingClock(), random: seeded(1) });
  const disk = spyDisk(machine.boot());
  await disk.makeDirectory("/data");
  await syncAncestors(disk, "/data");
  const harness = await blobHarness({ disk, dataDir: "/data", segments: tinySegments });
  const areSealed: boolean[] = [];
  disk.before = ({ operation, path }) => {
    if (operation !== "level-sync" || !path.endsWith("segment-index")) return;
    const previous = machine.filesIn("/data/segments").at(-2);
    if (previous !== undefined) areSealed.push(machine.durableFile(previous)?.includes("contents") === true);
  };
  for (let count = 0; count < 20; count += 1) await harness.store.store([blobOf(10_000)]);
  assert.deepEqual(areSealed, [true, true], "one sync precedes the checkpoint, and one follows it");
  await harness.close();
});

test("Segments: the index is rebuilt from segment footers, or from the records if a footer is damaged", async () => {
  const disk = spyDisk();
  const harness = await blobHarness({ disk, segments: tinySegments });
  const blobs = Array.from({ length: 60 }, () => blobOf(10_000));
  for (const blob of blobs) await harness.store.store([blob]);
  const folder = join(harness.dataDir, "segments");
  for (const damaged of [undefined, "00000002"]) {
    await harness.store.close();
    await rm(join(harness.dataDir, "segment-index"), { recursive: true });
    const path = damaged && join(folder, damaged);
    if (path !== undefined) await flipByte(systemDisk, path, ((await systemDisk.sizeAt(path)) ?? 0) - 5);
    disk.done.length = 0;
    const store = await harness.reopen();
    const readBytes = disk.done
      .filter(({ operation, path: read }) => operation === "read" && read.startsWith(folder))
      .reduce((sum, { bytes }) => sum + bytes, 0);
    assert.equal(readBytes < 60_000, damaged === undefined, `${readBytes} bytes were read`);
    for (const blob of blobs) assert.ok((await readBack(store, blob.info.blobId)).equals(blob.bytes));
    await store.counted;
    await store.close();
  }
  await harness.close();
});
