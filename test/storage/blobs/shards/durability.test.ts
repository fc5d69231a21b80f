import assert from "node:assert/strict";
import { basename } from "node:path";
import { after, before, beforeEach, describe, test } from "node:test";
import { hasCode } from "../../../../node/base/errors.ts";
import { type BlobId, newBlobId } from "../../../../node/base/ids.ts";
import { checksumsOf } from "../../../../node/storage/blobs/blob-format.ts";
import { type DiskOperation, type SpyDisk, spyDisk, systemError } from "../../spy-disk.ts";
import { type BlobHarness, blobHarness, onlyFiles } from "../blob-harness.ts";
import { blobOf, readBack, rejectsWith, stream, type TestBlob } from "../builders.ts";

let disk: SpyDisk;
let harness: BlobHarness;

async function openHarness(): Promise<void> {
  disk = spyDisk();
  harness = await blobHarness({ disk, segments: onlyFiles });
  await harness.counted();
  await harness.store.store([inSameShard(blobOf(0))]); // creates the shard directory
  disk.done.length = 0;
}

/** Gives the blob an id that starts with `name`, which puts it in that shard directory. */
function inShard(name: string, blob: TestBlob): TestBlob {
  return { ...blob, info: { ...blob.info, blobId: `${name}${newBlobId().slice(2)}` as BlobId } };
}
const inSameShard = (blob: TestBlob) => inShard("ab", blob);

const timesDone = (operation: DiskOperation) => disk.done.filter((call) => call.operation === operation).length;

describe("File blob store: durability before acknowledgement", () => {
  beforeEach(() => openHarness());
  after(() => harness.close());

  for (const [how, put] of [
    ["a stored blob", (blob: TestBlob) => harness.store.store([blob])],
    ["a streamed blob", (blob: TestBlob) => stream(harness.store, blob)],
  ] as const)
    test(`${how} is written, synced, renamed and its directory synced, in this order, before it is acknowledged`, async () => {
      await put(inSameShard(blobOf(200_000)));
      const order = disk.done.map((call) => call.operation).filter((operation) => operation !== "write");
      assert.deepEqual(order, ["create", "open", "sync-file", "rename", "sync-directory"]);
      const lastWrite = disk.done.findLastIndex((call) => call.operation === "write");
      assert.ok(lastWrite < disk.done.findIndex((call) => call.operation === "sync-file"));
      await harness.close();
    });

  test("a deposit's blob is renamed before its sync, unless it replaces a file", async () => {
    const { info, bytes } = inSameShard(blobOf(200_000));
    for (const steps of [
      ["rename", "sync-file"],
      ["sync-file", "rename"],
    ]) {
      disk.done.length = 0;
      const writer = await harness.store.stage(info.blobId, info.sizeBytes, true);
      await writer.write(bytes);
      await writer.commit(info, checksumsOf(info.blobId, bytes).tableCrc);
      const order = disk.done.map((call) => call.operation).filter((operation) => operation !== "write");
      assert.deepEqual(order, ["create", "open", ...steps, "sync-directory"]);
    }
    await harness.close();
  });

  for (const held of ["sync-file", "rename", "sync-directory"] as const)
    test(`a write is not acknowledged until its ${held} has returned`, async () => {
      const gate = Promise.withResolvers<void>();
      const reached = Promise.withResolvers<void>();
      disk.before = async ({ operation }) => {
        if (operation !== held) return;
        reached.resolve();
        await gate.promise;
      };
      let isAcknowledged = false;
      const stored = harness.store.store([inSameShard(blobOf(10))]).then(() => {
        isAcknowledged = true;
      });
      await reached.promise;
      await new Promise(setImmediate);
      assert.equal(isAcknowledged, false);
      gate.resolve();
      await stored;
      await harness.close();
    });

  test("a new shard directory is created once, and its parent is synced before a blob is staged for it", async () => {
    await Promise.all([1, 2, 3].map(() => harness.store.store([inShard("cd", blobOf(10))])));
    assert.deepEqual(
      disk.done.slice(0, 3).map(({ operation, path }) => [operation, basename(path)]),
      [
        ["make-directory", "cd"],
        ["sync-directory", "blobs"],
        ["open", "cd"],
      ],
    );
    assert.equal(timesDone("make-directory"), 1);
    await harness.close();
  });

  test("opening the store syncs renames that a killed process may have left unsynced", async () => {
    await harness.store.store([inShard("ef", blobOf(10))]);
    disk.done.length = 0;
    await harness.reopen();
    const syncs = disk.done.filter(({ operation }) => operation === "sync-directory");
    // The data directory is synced too, after the previous process has exited.
    const synced = [...new Set(syncs.map(({ path }) => basename(path)))];
    assert.deepEqual(synced.slice(1).sort(), ["ab", "blobs", "ef", "segments"]);
    assert.equal(synced[0], basename(harness.dataDir));
    await harness.close();
  });

  test("a removal also syncs the staging directory, from which a start would publish the blob again", async () => {
    const { blobId } = await stream(harness.store, inSameShard(blobOf(10)));
    disk.done.length = 0;
    await harness.store.remove([blobId]);
    const synced = disk.done.filter(({ operation }) => operation === "sync-directory");
    assert.equal(synced.map(({ path }) => basename(path)).join(), "ab,stage");
    await harness.close();
  });

  test("a removal is acknowledged after its directory is synced, even if the file does not exist", async () => {
    const { info } = inSameShard(blobOf(1));
    await harness.store.remove([info.blobId]);
    assert.equal(disk.done.at(-1)?.operation, "sync-directory");
    await harness.close();
  });
});

describe("File blob store: group commit", () => {
  after(() => harness.close());

  test("concurrent commits share directory syncs", async () => {
    await openHarness();
    await harness.store.store(Array.from({ length: 32 }, () => inSameShard(blobOf(1000))));
    assert.equal(timesDone("sync-directory"), 1);
    await Promise.all(Array.from({ length: 32 }, () => stream(harness.store, inSameShard(blobOf(1000)))));
    assert.ok(timesDone("sync-directory") < 32, `${timesDone("sync-directory")} syncs for 33 commits`);
    await harness.close();
  });
});

describe("File blob store: a failed write or sync stops the store", () => {
  for (const [operation, code] of [
    ["sync-file", "EIO"],
    ["sync-file", "ENOSPC"],
    ["rename", "ENOSPC"],
    ["sync-directory", "EIO"],
    ["write", "EIO"],
    ["create", "EROFS"],
  ] as const)
    test(`${operation} failing with ${code} is not retried, and all later calls fail with storage-failed`, async () => {
      await openHarness();
      const kept = blobOf(10);
      await harness.store.store([kept]);
      const writer = await harness.store.stage(newBlobId(), undefined);
      let failures = 0;
      disk.before = (call) => {
        if (call.operation !== operation) return;
        failures += 1;
        throw systemError(code);
      };
      await rejectsWith("storage-failed", harness.store.store([blobOf(10)]));
      disk.before = () => undefined;
      const syncs = timesDone("sync-file") + timesDone("sync-directory");
      await rejectsWith("storage-failed", harness.store.store([blobOf(10)]));
      await rejectsWith("storage-failed", harness.store.stage(newBlobId(), undefined));
      await rejectsWith("storage-failed", harness.store.remove([kept.info.blobId]));
      await rejectsWith("storage-failed", harness.store.open(kept.info.blobId));
      await rejectsWith("storage-failed", writer.write(kept.bytes));
      await rejectsWith("storage-failed", writer.commit(kept.info));
      assert.equal(failures, 1);
      assert.equal(timesDone("sync-file") + timesDone("sync-directory"), syncs);
      await harness.close();
    });

  test("a failed directory sync fails every commit that waits for it", async () => {
    await openHarness();
    disk.before = ({ operation }) => {
      if (operation === "sync-directory") throw systemError("EIO");
    };
    const commits = Array.from({ length: 8 }, () => stream(harness.store, inSameShard(blobOf(10))));
    for (const result of await Promise.allSettled(commits))
      assert.ok(result.status === "rejected" && hasCode(result.reason, "storage-failed"));
    await harness.close();
  });

  test("a failed background sync during a long upload fails the upload", async () => {
    await openHarness();
    const blob = blobOf(20 * 1024 * 1024);
    disk.before = ({ operation }) => {
      if (operation === "sync-file") throw systemError("EIO");
    };
    await rejectsWith("storage-failed", stream(harness.store, blob, 1024 * 1024));
    await harness.close();
  });
});

describe("File blob store: full disk", () => {
  before(() => openHarness());
  after(() => harness.close());

  for (const [operation, size] of [
    ["create", 10],
    ["write", 10],
    ["write", 300_000],
  ] as const)
    test(`running out of space in a ${operation} of ${size} bytes fails only that upload`, async () => {
      disk.before = (call) => {
        if (call.operation === operation) throw systemError("ENOSPC");
      };
      const blob = blobOf(size);
      await rejectsWith("not-enough-space", stream(harness.store, blob));
      await rejectsWith("not-enough-space", harness.store.store([blob, blobOf(5)]));
      disk.before = () => undefined;
      assert.equal(await harness.stagesOnDisk(), 0);
      await rejectsWith("blob-not-found", harness.store.open(blob.info.blobId));
      await stream(harness.store, blob);
      assert.ok((await readBack(harness.store, blob.info.blobId)).equals(blob.bytes));
    });

  test("a batch of small blobs is stored completely or not at all", async () => {
    let writes = 0;
    disk.before = ({ operation }) => {
      if (operation === "write" && ++writes === 20) throw systemError("ENOSPC");
    };
    const blobs = Array.from({ length: 40 }, () => blobOf(100));
    await rejectsWith("not-enough-space", harness.store.store(blobs));
    disk.before = () => undefined;
    assert.equal(await harness.stagesOnDisk(), 0);
    for (const { info } of blobs) await rejectsWith("blob-not-found", harness.store.open(info.blobId));
  });

  test("running out of space for a new directory fails only that upload", async () => {
    await harness.close();
    await openHarness();
    const blob = inShard("cd", blobOf(10));
    disk.before = ({ operation }) => {
      if (operation === "make-directory") throw systemError("ENOSPC");
    };
    await rejectsWith("not-enough-space", harness.store.store([blob]));
    await rejectsWith("not-enough-space", stream(harness.store, blob));
    disk.before = () => undefined;
    await harness.store.store([blob]);
    assert.ok((await readBack(harness.store, blob.info.blobId)).equals(blob.bytes));
  });
});
