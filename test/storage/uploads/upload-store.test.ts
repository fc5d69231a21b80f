import assert from "node:assert/strict";
import { test } from "node:test";
import { newBlobId, newClientId, newUploadId, parseNodeId } from "../../../node/base/ids.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { syncAncestors } from "../../../node/storage/disk/directories.ts";
import { layoutOf } from "../../../node/storage/disk/layout.ts";
import type { StorageDisk } from "../../../node/storage/disk/storage-disk.ts";
import type { UploadRecord } from "../../../node/storage/uploads/upload-record.ts";
import { UploadStore } from "../../../node/storage/uploads/upload-store.ts";
import { seeded } from "../../raft/support/fixtures.ts";
import { AutoAdvancingClock } from "../../simulator/disk/auto-advancing-clock.ts";
import { SimulatedDisk } from "../../simulator/disk/simulated-disk.ts";
import { spyDisk, systemError } from "../spy-disk.ts";
import { flipByte, onEachDisk, putFile, simulatedLocation } from "../test-disks.ts";

const self = parseNodeId("n1");
assert.ok(self !== undefined);
const uploadId = newUploadId(self);
const contentFrom = 32 * 1024;

const initialRecord: UploadRecord = {
  facts: {
    clientId: newClientId(),
    name: parseFileName("a/ö.txt"),
    sizeBytes: 1_000_000,
    contentType: "text/plain",
    replicas: 3,
    preconditions: { ifMatch: { type: "tags", tags: ['"a"'] }, ifNoneMatch: undefined },
    metadata: "name YQ==",
  },
  keptBytes: 0,
  crc: 0,
  touchedAt: 5,
  blobIds: [],
};

async function openFiles(dataDir: string, disk: StorageDisk): Promise<UploadStore> {
  await disk.makeDirectory(dataDir);
  await syncAncestors(disk, dataDir);
  return UploadStore.open({ dataDir, disk, logger: silentLogger, checkpointEveryBytes: 20_000 });
}

async function readAll(files: UploadStore): Promise<Buffer> {
  await using file = await files.open(uploadId);
  assert.ok(file !== undefined, "the upload is gone");
  const chunks: Uint8Array[] = [];
  for await (const chunk of file.read()) chunks.push(chunk);
  return Buffer.concat(chunks);
}

onEachDisk((newLocation) => {
  test("Uploads on disk: committed bytes and metadata survive reopening, and uncommitted bytes do not", async () => {
    const { path, disk } = await newLocation();
    const files = await openFiles(path, disk);
    await files.put(uploadId, initialRecord);
    const blobIds = [newBlobId()];
    {
      await using file = await files.open(uploadId);
      assert.deepEqual(file?.record, initialRecord);
      await file.write(Buffer.from("kept, "));
      await file.write(Buffer.from("too"));
      await file.commit({ touchedAt: 7, blobIds });
      await file.write(Buffer.from(" and this not"));
    }
    const [found] = await (await openFiles(path, disk)).list();
    assert.deepEqual(found?.uploadId, uploadId);
    assert.deepEqual({ ...found.record, crc: 0 }, { ...initialRecord, keptBytes: 9, touchedAt: 7, blobIds });
    assert.equal(String(await readAll(files)), "kept, too");
  });

  test("Uploads on disk: rolled-back bytes are overwritten", async () => {
    const { path, disk } = await newLocation();
    const files = await openFiles(path, disk);
    await files.put(uploadId, initialRecord);
    {
      await using file = await files.open(uploadId);
      await file?.write(Buffer.from("ab"));
      await file?.commit({ touchedAt: 7 });
      await file?.write(Buffer.from("wrong"));
      await file?.rollBack();
      await file?.write(Buffer.from("cd"));
      await file?.commit({ touchedAt: 8 });
    }
    assert.equal(String(await readAll(files)), "abcd");
  });

  test("Uploads on disk: a flipped bit is detected before the read completes, and a damaged slot falls back to the other one", async () => {
    const { path, disk } = await newLocation();
    const files = await openFiles(path, disk);
    await files.put(uploadId, initialRecord);
    {
      await using file = await files.open(uploadId);
      await file?.write(Buffer.alloc(3_000_000, "x"));
      await file?.commit({ touchedAt: 7 });
    }
    const upload = `${layoutOf(path).uploads}/${uploadId}`;
    await flipByte(disk, upload, contentFrom + 1_500_000);
    await assert.rejects(readAll(files), { code: "blob-damaged" });
    await flipByte(disk, upload, contentFrom / 2 + 100); // the slot that was written last
    assert.deepEqual((await files.list())[0]?.record, initialRecord);
    await flipByte(disk, upload, 100);
    assert.deepEqual(await files.list(), []);
    assert.equal(await files.open(uploadId), undefined, "an unusable upload is removed");
  });

  test("Uploads on disk: a finished upload stores its result instead of its bytes, and orphaned files are removed", async () => {
    const { path, disk } = await newLocation();
    const files = await openFiles(path, disk);
    await files.put(uploadId, initialRecord);
    const end = { type: "refused", code: "digest-mismatch", detail: "other bytes" } as const;
    await files.put(uploadId, { ...initialRecord, end });
    await putFile(disk, `${layoutOf(path).uploads}/${uploadId}.new`, Buffer.from("half"));
    assert.deepEqual(await (await openFiles(path, disk)).list(), [{ uploadId, record: { ...initialRecord, end } }]);
    assert.deepEqual(await disk.names(layoutOf(path).uploads), [uploadId]);
    assert.ok(((await disk.sizeAt("the space of the content is released")) ?? 0) < 4096, "it keeps no room");
    await files.remove(uploadId);
    assert.deepEqual(await files.list(), []);
  });
});

test("Uploads on disk: an upload that does not fit on the disk is rejected and leaves no file", async () => {
  const machine = new SimulatedDisk({ clock: new AutoAdvancingClock(), random: seeded(1) });
  const disk = machine.boot();
  const files = await openFiles("/data", disk);
  machine.fill(1000);
  await assert.rejects(files.put(uploadId, initialRecord), { code: "not-enough-space" });
  assert.deepEqual(await disk.names("/data/uploads"), []);
  machine.fill(1 << 20);
  await files.put(uploadId, initialRecord);
});

test("Uploads on disk: running out of file descriptors fails only that call, and changes nothing", async () => {
  const { path, disk: inner } = simulatedLocation();
  const disk = spyDisk(inner);
  const files = await openFiles(path, disk);
  await files.put(uploadId, initialRecord);
  disk.before = ({ operation }) => {
    if (operation === "open") throw systemError("EMFILE");
  };
  await assert.rejects(files.put(uploadId, { ...initialRecord, touchedAt: 9 }), { code: "internal-error" });
  await assert.rejects(files.remove(uploadId), { code: "internal-error" });
  disk.before = () => undefined;
  assert.deepEqual(await files.list(), [{ uploadId, record: initialRecord }]);
  await files.put(uploadId, { ...initialRecord, touchedAt: 9 });
  await files.remove(uploadId);
});

test("Uploads on disk: a failed sync stops all writes, even a background sync, and a read error is not treated as damage", async () => {
  const { path, disk: inner } = simulatedLocation();
  const disk = spyDisk(inner);
  const files = await openFiles(path, disk);
  await files.put(uploadId, initialRecord);
  {
    await using file = await files.open(uploadId);
    await file?.write(Buffer.alloc(30_000));
    await file?.commit({ touchedAt: 7 });
  }
  disk.before = ({ operation, bytes }) => {
    if (operation === "read" && bytes < contentFrom) throw systemError("EIO");
  };
  await assert.rejects(readAll(files), { code: "storage-unreadable" });
  const file = await files.open(uploadId);
  disk.before = ({ operation }) => {
    if (operation === "sync-file") throw systemError("EIO");
  };
  await file?.write(Buffer.alloc(30_000));
  await file?.checkpointIfDue();
  await file?.[Symbol.asyncDispose]();
  disk.before = () => undefined;
  await assert.rejects(files.put(uploadId, initialRecord), { code: "storage-failed" });
});

test("Uploads on disk: a temporarily unreadable upload is kept, and the others are still loaded at startup", async () => {
  const { path, disk: inner } = simulatedLocation();
  const disk = spyDisk(inner);
  const files = await openFiles(path, disk);
  const other = newUploadId(self);
  await files.put(uploadId, initialRecord);
  await files.put(other, initialRecord);
  disk.before = ({ operation, path: read }) => {
    if (operation === "read" && read.endsWith(uploadId)) throw systemError("EIO");
  };
  const found = await (await openFiles(path, disk)).list();
  assert.deepEqual(
    found.map((upload) => upload.uploadId),
    [other],
  );
  disk.before = () => undefined;
  assert.equal((await (await openFiles(path, disk)).list()).length, 2);
});

test("Uploads on disk: after a power cut at any point, all committed bytes are present, and no wrong bytes are returned", async () => {
  const content = Buffer.from(Array.from({ length: 300_000 }, (_, at) => (at * 31 + (at >> 8)) & 0xff));
  let cutInTheMiddle = 0;
  for (let seed = 1; seed <= 60; seed += 1) {
    const random = seeded(seed);
    const machine = new SimulatedDisk({ clock: new AutoAdvancingClock(), random });
    const files = await openFiles("/data", machine.boot());
    await files.put(uploadId, initialRecord);
    let committedBytes = 0;
    const write = async () => {
      await using file = await files.open(uploadId);
      for (let at = 0; file !== undefined && at < content.length;) {
        const chunk = content.subarray(at, at + 1 + Math.floor(random() * 9000));
        await file.write(chunk);
        at += chunk.length;
        if (random() < 0.2) await file.checkpointIfDue();
        if (random() >= 0.1) continue;
        await file.commit({ touchedAt: at });
        committedBytes = at;
      }
    };
    void write();
    for (let ticks = Math.floor(random() * 400); ticks > 0; ticks -= 1) await new Promise(setImmediate);
    machine.crash(seed % 2 === 0 ? "power-cut" : "kill");
    const after = await openFiles("/data", machine.boot());
    const found = await readAll(after);
    assert.ok(found.length >= committedBytes, `seed ${seed}: committed ${committedBytes}, found ${found.length}`);
    assert.ok(found.equals(content.subarray(0, found.length)), `seed ${seed}: wrong bytes`);
    if (committedBytes > 0 && committedBytes < content.length) cutInTheMiddle += 1;
    // Progress that was reported once must also survive the next power cut.
    machine.crash("power-cut");
    assert.equal((await readAll(await openFiles("/data", machine.boot()))).length, found.length, `seed ${seed}`);
  }
  assert.ok(cutInTheMiddle > 20, `only ${cutInTheMiddle} uploads were interrupted midway`);
});
