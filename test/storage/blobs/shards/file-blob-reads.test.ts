import assert from "node:assert/strict";
import { appendFile, copyFile, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { crc32 } from "node:zlib";
import { BufferAccount } from "../../../../node/base/buffer-pool.ts";
import { FairSharePool } from "../../../../node/base/flow/fair-share-pool.ts";
import { newBlobId } from "../../../../node/base/ids.ts";
import { BlockChecksums, blockBytes, headerBytes } from "../../../../node/storage/blobs/blob-format.ts";
import { until } from "../../../support/until.ts";
import { type SpyDisk, spyDisk, systemError } from "../../spy-disk.ts";
import { type BlobHarness, blobHarness, onlyFiles } from "../blob-harness.ts";
import { blobOf, openFilesBelow, readBack, rejectsWith, stream } from "../builders.ts";

let disk: SpyDisk;
let harness: BlobHarness;

describe("File blob store: reading", () => {
  before(async () => {
    disk = spyDisk();
    harness = await blobHarness({ disk, segments: onlyFiles });
  });
  after(() => harness.close());

  /** Reads a range of a new blob, and returns the size of each disk read. */
  async function readsOf(sizeBytes: number, range: { start: number; end: number }): Promise<number[]> {
    const blob = blobOf(sizeBytes);
    await stream(harness.store, blob);
    disk.done.length = 0;
    assert.ok(
      (await readBack(harness.store, blob.info.blobId, range)).equals(blob.bytes.subarray(range.start, range.end)),
    );
    return disk.done.filter(({ operation }) => operation === "read").map(({ bytes }) => bytes);
  }

  test("a blob of up to four blocks takes one disk read", async () => {
    assert.equal((await readsOf(1000, { start: 10, end: 20 })).length, 1);
    assert.equal((await readsOf(4 * blockBytes, { start: 0, end: 4 * blockBytes })).length, 1);
  });

  test("a range reads only the header, the blocks it covers and their part of the CRC table", async () => {
    const middle = 100 * blockBytes;
    const reads = await readsOf(200 * blockBytes, { start: middle + 5, end: middle + 6 });
    assert.deepEqual(reads, [headerBytes, blockBytes, 100 * 4]);
  });

  // Read at once when opened, read into one buffer, and read into two.
  for (const sizeBytes of [blockBytes, 1_000_000, 3_000_000])
    test(`the buffers of a read of ${sizeBytes} bytes are reused, unless its consumer may still hold a chunk`, async () => {
      const [blob, other] = [blobOf(sizeBytes), blobOf(sizeBytes)];
      for (const each of [blob, other]) await stream(harness.store, each);
      const buffers = new BufferAccount("readers");
      const read = async ({ info }: typeof blob, account?: BufferAccount) =>
        (await harness.store.open(info.blobId)).read({ start: 0, end: sizeBytes }, account);
      const kept = await Array.fromAsync(await read(blob));
      const stopped = (await read(blob, buffers))[Symbol.asyncIterator]();
      const { value: inSocket } = await stopped.next();
      await stopped.return?.();

      const stale: Uint8Array[] = [];
      const copies = await Array.fromAsync(await read(other, buffers), (chunk) => {
        stale.push(chunk);
        return Buffer.from(chunk);
      });

      assert.ok(Buffer.concat(copies).equals(other.bytes));
      assert.ok(stale.every(({ length }) => length === 0));
      assert.ok(blob.bytes.subarray(0, 16 * blockBytes).equals(inSocket));
      assert.ok(Buffer.concat(kept).equals(blob.bytes));
      assert.equal(buffers.lentBytes, 0);
    });

  test("among several readers each reads more at once, and when memory is short they read single blocks", async () => {
    const blob = blobOf(3_000_000);
    await stream(harness.store, blob);
    const buffers = new BufferAccount("readers", new FairSharePool(64 << 20));
    const startReading = async () => {
      const reader = await harness.store.open(blob.info.blobId);
      const chunks = reader.read({ start: 0, end: blob.bytes.length }, buffers)[Symbol.asyncIterator]();
      const { value } = await chunks.next();
      return { chunks, first: value?.length ?? 0 };
    };
    const slow = [];
    for (let reader = 0; reader < 16; reader++) slow.push(await startReading());
    const late = await startReading();
    assert.deepEqual(
      slow.map(({ first }) => first / blockBytes),
      [16, 16, ...Array<number>(14).fill(32)],
    );
    assert.equal(late.first, blockBytes);
    let rest = late.first;
    for await (const chunk of { [Symbol.asyncIterator]: () => late.chunks }) {
      assert.ok(blob.bytes.subarray(rest, rest + chunk.length).equals(chunk));
      rest += chunk.length;
    }
    assert.equal(rest, blob.bytes.length);

    for (const { chunks } of slow) await chunks.return?.();
    const last = await startReading();
    assert.equal(last.first, 16 * blockBytes);
    await last.chunks.return?.();
  });

  test("a failed prefetch is reported when the consumer asks for that chunk, and not before", async () => {
    const blob = blobOf(1_100_000);
    await stream(harness.store, blob);
    const reader = await harness.store.open(blob.info.blobId);
    const chunks = reader
      .read({ start: 0, end: blob.bytes.length }, new BufferAccount("readers"))
      [Symbol.asyncIterator]();
    disk.before = ({ operation, bytes }) => {
      if (operation === "read" && bytes === blob.bytes.length - 16 * blockBytes) throw systemError("EIO");
    };
    assert.equal((await chunks.next()).value?.length, 16 * blockBytes);
    await new Promise(setImmediate); // an unhandled rejection would surface here
    disk.before = () => undefined;
    await rejectsWith("storage-unreadable", chunks.next());
  });

  test("a pooled reader prefetches the next chunk while the consumer holds the previous one", async () => {
    const blob = blobOf(2_000_000);
    await stream(harness.store, blob);
    const reader = await harness.store.open(blob.info.blobId);
    const chunks = reader
      .read({ start: 0, end: blob.bytes.length }, new BufferAccount("readers"))
      [Symbol.asyncIterator]();
    const { value } = await chunks.next();
    const chunkBytes = value?.length ?? 0;
    const isRead = () =>
      disk.done.some(({ operation, bytes }) => operation === "read" && bytes === 2_000_000 - chunkBytes);
    await until("the rest is read", isRead);
    assert.ok(blob.bytes.subarray(0, chunkBytes).equals(value ?? Buffer.alloc(0)));
    await chunks.return?.();
  });

  test("a file that is empty, or shorter or longer than its header states, is detected as damaged", async () => {
    for (const size of [100, 200_000])
      for (const change of [
        (path: string) => truncate(path, headerBytes + size),
        (path: string) => truncate(path, 50),
        (path: string) => truncate(path, 0),
        (path: string) => appendFile(path, Buffer.alloc(1)),
      ]) {
        const blob = blobOf(size);
        await stream(harness.store, blob);
        await change(harness.pathOf(blob.info.blobId));
        await rejectsWith("blob-damaged", harness.store.open(blob.info.blobId));
      }
  });

  test("a file that contains a different blob is detected as damaged", async () => {
    const [blob, other] = [blobOf(70_000), blobOf(70_000)];
    await stream(harness.store, blob);
    await stream(harness.store, other);
    await copyFile(harness.pathOf(other.info.blobId), harness.pathOf(blob.info.blobId));
    await rejectsWith("blob-damaged", harness.store.open(blob.info.blobId));
  });

  test("a valid block checksum from another offset or another blob is detected as damage", async () => {
    const part = blobOf(blockBytes).bytes;
    const [blob, other] = [blobOf(Buffer.concat([part, part, part])), blobOf(Buffer.concat([part, part, part]))];
    await stream(harness.store, blob);
    await stream(harness.store, other);
    const path = harness.pathOf(blob.info.blobId);
    const file = await readFile(path);
    const table = headerBytes + 3 * blockBytes;
    const swapped = Buffer.from(file);
    file.copy(swapped, table, table + 4, table + 8);
    file.copy(swapped, table + 4, table, table + 4);
    await writeFile(path, swapped);
    await rejectsWith("blob-damaged", readBack(harness.store, blob.info.blobId));

    const foreign = await readFile(harness.pathOf(other.info.blobId));
    await writeFile(path, Buffer.concat([file.subarray(0, table), foreign.subarray(table)]));
    await rejectsWith("blob-damaged", readBack(harness.store, blob.info.blobId));
  });

  test("the CRC table's own checksum detects a small blob whose bytes and block checksum were both changed", async () => {
    const blob = blobOf(1000);
    await stream(harness.store, blob);
    const path = harness.pathOf(blob.info.blobId);
    const file = await readFile(path);
    file.writeUInt8(file.readUInt8(headerBytes) ^ 1, headerBytes);
    const plain = file.subarray(headerBytes, headerBytes + 1000);
    file.writeUInt32BE(crc32(plain, new BlockChecksums(blob.info.blobId).seed(0)), headerBytes + 1000);
    await writeFile(path, file);
    await rejectsWith("blob-damaged", harness.store.open(blob.info.blobId));
  });

  test("a disk error makes a blob unreadable rather than damaged, and the blob is readable once the disk recovers", async () => {
    const blob = blobOf(200_000);
    await stream(harness.store, blob);
    disk.before = ({ operation, bytes }) => {
      if (operation === "read" && bytes > headerBytes) throw systemError("EIO");
    };
    await rejectsWith("storage-unreadable", readBack(harness.store, blob.info.blobId));
    for (const code of ["EMFILE", "EACCES", "EIO", "ESTALE"]) {
      disk.before = ({ operation }) => {
        if (operation === "open") throw systemError(code);
      };
      await rejectsWith("storage-unreadable", harness.store.open(blob.info.blobId));
    }
    disk.before = () => undefined;
    assert.ok((await readBack(harness.store, blob.info.blobId)).equals(blob.bytes));
  });

  test("closing a reader waits for its pending read, because the descriptor could be reused for another file", async () => {
    const blob = blobOf(3_000_000); // larger than the first read, which `open` performs
    await stream(harness.store, blob);
    const reader = await harness.store.open(blob.info.blobId);
    const gate = Promise.withResolvers<void>();
    disk.before = ({ operation }) => (operation === "read" ? gate.promise : undefined);
    disk.done.length = 0;
    const next = reader.read({ start: 0, end: 1 })[Symbol.asyncIterator]().next();
    let closed = false;
    const closing = reader.close().then(() => {
      closed = true;
    });
    await new Promise(setImmediate);
    assert.equal(closed, false);
    gate.resolve();
    await Promise.allSettled([next, closing]);
    assert.equal(disk.done.filter(({ operation }) => operation === "read").length, 1);
    disk.before = () => undefined;
  });

  test("list skips files whose names are not blob ids or whose headers are damaged", async () => {
    const blob = blobOf(10);
    await harness.store.store([blob]);
    await writeFile(join(harness.pathOf(blob.info.blobId), "..", "notes.txt"), "by hand");
    await writeFile(join(harness.dataDir, "blobs", "notes.txt"), "by hand");
    await harness.damage(blob.info.blobId, "header");
    const ids = (await harness.store.list(undefined, 1000)).map(({ blobId }) => blobId);
    assert.ok(!ids.includes(blob.info.blobId));
    await harness.reopen();
    await harness.counted();
  });

  test("listing the blobs corrects the usage after files were deleted by hand", async () => {
    const freshHarness = await blobHarness({ segments: onlyFiles });
    const [remade, removed, kept] = [blobOf(100), blobOf(20), blobOf(3)];
    await freshHarness.counted();
    for (const blob of [remade, removed, kept]) await stream(freshHarness.store, blob);
    for (const { info } of [remade, removed]) await rm(freshHarness.pathOf(info.blobId));
    await stream(freshHarness.store, remade);
    await Array.fromAsync(freshHarness.store.blobIds());
    const usage = freshHarness.store.usage();
    await freshHarness.close();
    assert.deepEqual(usage, { files: 2, bytes: 103 });
  });

  test("removing a file that was added by hand does not make the usage negative", async () => {
    const freshHarness = await blobHarness({ segments: onlyFiles });
    const blob = blobOf(300_000);
    await stream(freshHarness.store, blob);
    const path = freshHarness.pathOf(blob.info.blobId);
    const encoded = await readFile(path);
    await freshHarness.store.remove([blob.info.blobId]);
    await writeFile(path, encoded);
    await freshHarness.store.remove([blob.info.blobId]);
    assert.deepEqual(freshHarness.store.usage(), { files: 0, bytes: 0 });
    await freshHarness.close();
  });
});

describe("File blob store: descriptors", () => {
  before(async () => {
    harness = await blobHarness({ segments: onlyFiles });
  });
  after(() => harness.close());

  test("an iteration never leaks a descriptor, however it ends", async (t) => {
    const blob = blobOf(3_000_000);
    await stream(harness.store, blob);
    const before = openFilesBelow(harness.dataDir);
    if (before === undefined) return t.skip("NOT RUN: this system does not list open files");
    const range = { start: 0, end: 3_000_000 };
    const startReading = async () => (await harness.store.open(blob.info.blobId)).read(range)[Symbol.asyncIterator]();

    for await (const _ of (await harness.store.open(blob.info.blobId)).read(range)) break;
    await assert.rejects(async () => {
      for await (const _ of (await harness.store.open(blob.info.blobId)).read(range))
        throw new Error("the consumer failed");
    }, /the consumer failed/);
    await (await startReading()).return?.();
    await assert.rejects(async () => (await startReading()).throw?.(new Error("thrown in")), /thrown in/);
    const inTheMiddle = await startReading();
    await Promise.all([inTheMiddle.next(), inTheMiddle.next(), inTheMiddle.return?.()]);
    const reader = await harness.store.open(blob.info.blobId);
    const closedFromOutside = reader.read(range)[Symbol.asyncIterator]();
    const next = closedFromOutside.next();
    await Promise.allSettled([reader.close(), reader.close(), next]);
    await assert.rejects(async () => {
      if ((await closedFromOutside.next()).done === true) throw new Error("nothing more comes");
    });
    await (await harness.store.open(newBlobId()).catch(() => undefined))?.close();
    await harness.damage(blob.info.blobId, "bytes");
    await rejectsWith("blob-damaged", readBack(harness.store, blob.info.blobId));
    await harness.damage(blob.info.blobId, "header");
    await rejectsWith("blob-damaged", harness.store.open(blob.info.blobId));
    assert.equal(openFilesBelow(harness.dataDir), before);
  });

  test("an upload never leaks a descriptor, however it ends, and closing the store closes all descriptors", async (t) => {
    const blob = blobOf(100_000);
    await stream(harness.store, blob); // its directory stays open
    const before = openFilesBelow(harness.dataDir);
    if (before === undefined) return t.skip("NOT RUN: this system does not list open files");
    const cancelled = await harness.store.stage(blob.info.blobId, undefined);
    await cancelled.write(blob.bytes);
    await cancelled.cancel();
    const wrong = await harness.store.stage(blob.info.blobId, undefined);
    await rejectsWith("size-mismatch", wrong.commit(blob.info));
    assert.equal(openFilesBelow(harness.dataDir), before);
    await harness.store.stage(newBlobId(), undefined);
    await harness.store.open(blob.info.blobId);
    await harness.store.close();
    assert.equal(openFilesBelow(harness.dataDir), 0);
  });
});

describe("File blob store: memory", () => {
  test("a writer buffers two batches of 1 MiB while the disk stalls, and then applies backpressure", async () => {
    disk = spyDisk();
    harness = await blobHarness({ disk, segments: onlyFiles });
    const stall = Promise.withResolvers<void>();
    const writer = await harness.store.stage(newBlobId(), undefined);
    disk.before = ({ operation }) => (operation === "write" ? stall.promise : undefined);
    for (let written = 0; written < 32; written += 1) await writer.write(Buffer.alloc(blockBytes));
    let isAccepted = false;
    const next = writer.write(Buffer.alloc(blockBytes)).then(() => {
      isAccepted = true;
    });
    await new Promise(setImmediate);
    assert.equal(isAccepted, false);
    stall.resolve();
    await next;
    await writer.cancel();
    await harness.close();
  });

  test("a writer has at most one sync in flight, and waits on a slow disk", async () => {
    disk = spyDisk();
    harness = await blobHarness({ disk, segments: onlyFiles });
    const writer = await harness.store.stage(newBlobId(), undefined);
    disk.done.length = 0;
    let syncsStarted = 0;
    disk.before = async ({ operation }) => {
      if (operation !== "sync-file") return;
      syncsStarted += 1;
      const done = disk.done.filter((call) => call.operation === "sync-file").length;
      assert.equal(syncsStarted - done, 1);
      await setTimeout(100); // the slow disk
    };
    for (let written = 0; written < 50; written += 1) await writer.write(Buffer.alloc(1024 * 1024));
    assert.equal(syncsStarted, 3);
    await writer.cancel();
    await harness.close();
  });
});
