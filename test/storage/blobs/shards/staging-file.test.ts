import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { test } from "node:test";
import { BufferAccount, pageBytes } from "../../../../node/base/buffer-pool.ts";
import { FairSharePool } from "../../../../node/base/flow/fair-share-pool.ts";
import { headerBytes } from "../../../../node/storage/blobs/blob-format.ts";
import { StagingFile } from "../../../../node/storage/blobs/shards/staging-file.ts";
import { FailStop } from "../../../../node/storage/disk/fail-stop.ts";
import type { StorageDisk } from "../../../../node/storage/disk/storage-disk.ts";
import { spyDisk, systemError } from "../../spy-disk.ts";
import { bytesOf, type DiskLocation, onEachDisk, simulatedLocation } from "../../test-disks.ts";

const mebibyte = 1 << 20;

interface Setup {
  readonly location?: DiskLocation;
  readonly isReadSoon?: boolean;
  /** Replaces the location's uncached access with one that fails only if this function throws. */
  readonly onUncached?: (call: "open" | "write", count: number) => void;
}

async function stage({ location = simulatedLocation(), isReadSoon, onUncached }: Setup) {
  const { path, disk: inner } = location;
  await inner.makeDirectory(path);
  const open = new Map<number, "cached" | "uncached">();
  const written = { cached: 0, uncached: 0 };
  const calls = { open: 0, write: 0 };
  const disk: StorageDisk = {
    ...spyDisk(inner),
    async create(at) {
      const fd = await inner.create(at);
      open.set(fd, "cached");
      return fd;
    },
    async open(at, access) {
      onUncached?.("open", ++calls.open);
      const fd = await inner.open(at, onUncached === undefined ? access : "update");
      open.set(fd, "uncached");
      return fd;
    },
    async write(fd, parts, position) {
      const kind = open.get(fd) ?? assert.fail("the descriptor is closed");
      if (kind === "uncached") onUncached?.("write", ++calls.write);
      await inner.write(fd, parts, position);
      for (const part of parts) written[kind] += part.length;
    },
    close(fd) {
      open.delete(fd);
      inner.close(fd);
    },
  };
  const memory = new FairSharePool(64 * mebibyte);
  const writeBuffers = new BufferAccount("writers", memory);
  const failStop = new FailStop();
  const stagePath = join(path, "staged");
  const file = await StagingFile.create({ stagePath, disk, failStop, writeBuffers, isReadSoon });
  const expected = [randomBytes(headerBytes)];
  const close = async () => {
    await file.settle();
    file.close();
    assert.deepEqual([open.size, writeBuffers.lentBytes], [0, 0], "descriptors and buffers are released");
  };
  return {
    memory,
    written,
    calls,
    failStop,
    close,
    async append(...sizes: readonly number[]) {
      for (const sizeBytes of sizes) {
        const bytes = randomBytes(sizeBytes);
        expected.push(Buffer.from(bytes));
        await file.append(bytes);
        bytes.fill(0);
      }
    },
    /** Also checks the file's length and content. */
    async finish() {
      await file.finish(expected[0] ?? assert.fail());
      await file.sync();
      await close();
      const whole = Buffer.concat(expected);
      assert.equal(await inner.sizeAt(stagePath), whole.length);
      assert.ok(whole.equals(await bytesOf(inner, stagePath, whole.length)));
    },
  };
}

onEachDisk((newLocation) => {
  test("Staging file: a file that ends before, at or after the end of a page or a buffer has exactly its bytes", async () => {
    for (const end of [headerBytes + 1, pageBytes, mebibyte + pageBytes, 2 * (mebibyte + pageBytes)])
      for (const offset of [-1, 0, 1]) {
        const file = await stage({ location: await newLocation() });
        await file.append(end + offset - headerBytes);
        await file.finish();
      }
  });

  test("Staging file: the bytes stay in order while memory runs out and returns", async () => {
    for (const firstBytes of [7, 5000]) {
      const file = await stage({ location: await newLocation() });
      for (const takenBytes of [64, 0, 64, 60, 64, 0].map((count) => count * mebibyte)) {
        file.memory.charge("readers", takenBytes);
        await file.append(firstBytes, mebibyte + 11, 100_001);
        file.memory.release("readers", takenBytes);
      }
      await file.finish();
    }
  });
});

test("Staging file: only the header's page and the last incomplete page pass through the cache", async () => {
  const file = await stage({ onUncached: () => undefined });
  await file.append(50_000, 3 * mebibyte - 50_000);
  await file.finish();
  assert.deepEqual(file.written, { cached: pageBytes + headerBytes, uncached: 3 * mebibyte });
});

test("Staging file: a blob that is read soon stays in the cache", async () => {
  const file = await stage({ isReadSoon: true, onUncached: () => undefined });
  await file.append(3 * mebibyte);
  await file.finish();
  assert.equal(file.written.uncached, 0);
});

for (const [call, at, code] of [
  ["open", 1, "EINVAL"],
  ["open", 1, "EMFILE"],
  ["write", 1, "EINVAL"],
  ["write", 2, "ENOTSUP"],
] as const)
  test(`Staging file: after ${code} at uncached ${call} ${at}, the rest goes through the cache`, async () => {
    const file = await stage({
      onUncached(current, count) {
        if (current === call && count === at) throw systemError(code);
      },
    });
    await file.append(4 * mebibyte);
    await file.finish();
    assert.deepEqual([file.calls[call], file.failStop.hasFailed], [at, false]);
  });

for (const [cause, code, stops] of [
  ["EIO", "storage-failed", true],
  ["ENOSPC", "not-enough-space", false],
] as const)
  test(`Staging file: ${cause} at an uncached write is ${code}, and no reason to try the cache`, async () => {
    const file = await stage({
      onUncached(call) {
        if (call === "write") throw systemError(cause);
      },
    });
    await assert.rejects(file.append(4 * mebibyte), { code });
    await file.close();
    assert.deepEqual([file.written.cached, file.failStop.hasFailed], [0, stops]);
  });
