import assert from "node:assert/strict";
import { test } from "node:test";
import { headerBytes } from "../../../../node/storage/blobs/blob-format.ts";
import { firstRecordAt } from "../../../../node/storage/blobs/segments/segment-format.ts";
import { syncAncestors } from "../../../../node/storage/disk/directories.ts";
import type { StorageDisk } from "../../../../node/storage/disk/storage-disk.ts";
import { seeded } from "../../../raft/support/fixtures.ts";
import { AutoAdvancingClock } from "../../../simulator/disk/auto-advancing-clock.ts";
import { SimulatedDisk } from "../../../simulator/disk/simulated-disk.ts";
import { type SpyDisk, spyDisk, systemError } from "../../spy-disk.ts";
import { onEachDisk } from "../../test-disks.ts";
import { blobHarness, tinySegments } from "../blob-harness.ts";
import { blobOf, readBack, rejectsWith } from "../builders.ts";

const pageBytes = 4096;

/** Fails every read that overlaps the page at `badPage` of a file whose path ends with `name`. */
function breakPage(disk: SpyDisk, name: string, badPage: number): void {
  const { open, read } = disk;
  const paths = new Map<number, string>();
  disk.open = async (path, access) => {
    const fd = await open(path, access);
    paths.set(fd, path);
    return fd;
  };
  disk.read = async (fd, into, position) => {
    const isHit = position < badPage + pageBytes && position + into.length > badPage;
    if (isHit && paths.get(fd)?.endsWith(name) === true) throw systemError("EIO");
    return await read(fd, into, position);
  };
}

test("Segments: blobs stored after the segment folder was deleted and recreated survive a power cut", async () => {
  for (let seed = 1; seed <= 10; seed += 1) {
    const machine = new SimulatedDisk({ clock: new AutoAdvancingClock(), random: seeded(seed) });
    const openHarness = async () => {
      const disk = machine.boot();
      await disk.makeDirectory("/data");
      await syncAncestors(disk, "/data");
      return { disk, harness: await blobHarness({ segments: tinySegments, disk, dataDir: "/data" }) };
    };
    const { disk, harness } = await openHarness();
    await harness.close();
    await disk.removeTree("/data/segments");
    machine.crash("kill");
    const blob = blobOf(10_000);
    await (await openHarness()).harness.store.store([blob]);
    machine.crash("power-cut");
    assert.ok((await readBack((await openHarness()).harness.store, blob.info.blobId)).equals(blob.bytes));
    machine.crash("kill");
  }
});

test("Segments: a record that is misread once during crash recovery is still indexed", async () => {
  const machine = new SimulatedDisk({ clock: new AutoAdvancingClock(), random: seeded(1) });
  const openHarness = async (disk: SpyDisk) => {
    await disk.makeDirectory("/data");
    return (await blobHarness({ segments: tinySegments, disk, dataDir: "/data" })).store;
  };
  const blobs = Array.from({ length: 3 }, () => blobOf(10_000));
  await (await openHarness(spyDisk(machine.boot()))).store(blobs);
  machine.crash("kill");
  const disk = spyDisk(machine.boot());
  const { read } = disk;
  disk.read = async (fd, into, position) => {
    const got = await read(fd, into, position);
    if (position === firstRecordAt) {
      into[headerBytes]! ^= 1;
      disk.read = read;
    }
    return got;
  };

  const store = await openHarness(disk);

  assert.equal(disk.read, read);
  for (const { info, bytes } of blobs) assert.ok((await readBack(store, info.blobId)).equals(bytes));
  machine.crash("kill");
});

test("Segments: a segment that cannot be opened for sealing after a crash still counts as read", async () => {
  const machine = new SimulatedDisk({ clock: new AutoAdvancingClock(), random: seeded(1) });
  const openStore = async (disk: StorageDisk) => {
    await disk.makeDirectory("/data");
    return (await blobHarness({ segments: tinySegments, disk, dataDir: "/data" })).store;
  };
  const blob = blobOf(10);
  await (await openStore(machine.boot())).store([blob]);
  machine.crash("kill");
  const disk = spyDisk(machine.boot());
  const { open } = disk;
  disk.open = (path, access) => (access === "update" ? Promise.reject(systemError("EACCES")) : open(path, access));

  const store = await openStore(disk);

  // With a segment left unread, an unknown blob would be `storage-unreadable`.
  await rejectsWith("blob-not-found", store.open(blobOf(0).info.blobId));
  assert.ok((await readBack(store, blob.info.blobId)).equals(blob.bytes));
  machine.crash("kill");
});

onEachDisk((newLocation) => {
  test("Segments: an unreadable page affects only the blob stored in it", async () => {
    const { path: dataDir, disk: innerDisk } = await newLocation();
    await innerDisk.makeDirectory(dataDir);
    const disk = spyDisk(innerDisk);
    const harness = await blobHarness({ dataDir, disk, segments: tinySegments });
    const blobs = Array.from({ length: 9 }, () => blobOf(10_000));
    for (const blob of blobs) await harness.store.store([blob]);
    const bad = blobs[2]!;
    const { offsetBytes } = await harness.locate(bad.info.blobId);
    breakPage(disk, "00000001", Math.ceil(offsetBytes / pageBytes) * pageBytes);
    // Simulates a power cut that lost the index rows: only the segment records where the blobs are.
    disk.before = async ({ operation, path }) => {
      if (operation === "cut-level") await innerDisk.removeTree(path);
    };
    const store = await harness.reopen();
    await store.counted;

    for (const { info, bytes } of blobs.filter((blob) => blob !== bad))
      assert.ok((await readBack(store, info.blobId)).equals(bytes));
    await rejectsWith("storage-unreadable", store.open(bad.info.blobId));
    await harness.close();
  });

  test("Segments: if a footer is unreadable, the index is rebuilt from the segment's records", async () => {
    const { path: dataDir, disk: innerDisk } = await newLocation();
    await innerDisk.makeDirectory(dataDir);
    const disk = spyDisk(innerDisk);
    const harness = await blobHarness({ dataDir, disk, segments: tinySegments });
    const blobs = Array.from({ length: 9 }, () => blobOf(10_000));
    for (const blob of blobs) await harness.store.store([blob]);
    await harness.store.close();
    const sizeBytes = (await innerDisk.sizeAt(`${dataDir}/segments/00000001`)) ?? 0;
    breakPage(disk, "00000001", Math.floor((sizeBytes - 1) / pageBytes) * pageBytes);
    await innerDisk.removeTree(`${dataDir}/segment-index`);
    const store = await harness.reopen();
    await store.counted;

    for (const { info, bytes } of blobs) assert.ok((await readBack(store, info.blobId)).equals(bytes));
    await harness.close();
  });
});
