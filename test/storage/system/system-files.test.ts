import assert from "node:assert/strict";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { BufferAccount, largeChunkBytes } from "../../../node/base/buffer-pool.ts";
import { systemFiles } from "../../../node/storage/system/system-files.ts";

type Done = (error: Error | null, written: number) => void;

test("System files: a short write continues where it ended, and fails if the rest fails", async (t) => {
  const folder = fs.mkdtempSync(join(tmpdir(), "deposito-system-files-"));
  const path = join(folder, "file");
  const fd = await systemFiles.create(path);
  t.after(() => {
    systemFiles.close(fd);
    fs.rmSync(folder, { recursive: true });
  });
  t.mock.method(fs, "writev", (file: number, parts: Uint8Array[], position: number, done: Done) => {
    const bytes = Buffer.concat(parts).subarray(0, 3);
    if (position >= 10) done(new Error("the disk is full"), 0);
    else fs.write(file, bytes, 0, bytes.length, position, done);
  });
  const parts = ["", "ab", "", "cdefg", "h"].map((text) => Buffer.from(text));

  await systemFiles.write(fd, parts, 1);
  assert.equal(fs.readFileSync(path, "latin1"), "\0abcdefgh");
  await assert.rejects(systemFiles.writeSynced(fd, parts, 9), /the disk is full/);
});

test("System files: syncs leave one of four threads free, and the others follow in order", async (t) => {
  const running: { fd: number; done: (error: Error | null) => void }[] = [];
  t.mock.method(fs, "fdatasync", (fd: number, done: (error: Error | null) => void) => running.push({ fd, done }));
  const syncs = Promise.allSettled([1, 2, 3, 4, 5].map((fd) => systemFiles.syncFile(fd)));
  for (const expected of [[1, 2, 3], [2, 3, 4], [3, 4, 5], [4, 5], [5]]) {
    await new Promise(setImmediate);
    assert.deepEqual(
      running.map(({ fd }) => fd),
      expected,
    );
    running.shift()?.done(expected[0] === 1 ? new Error("a failed sync frees its thread too") : null);
  }
  await syncs;
});

/** Opens a new file as a writer does. Returns undefined, and skips the test, if its file system has no uncached access. */
async function uncachedFile(t: TestContext) {
  const folder = fs.mkdtempSync(join(tmpdir(), "deposito-system-files-"));
  const path = join(folder, "file");
  const fd = await systemFiles.create(path);
  const uncached = await systemFiles.open(path, "uncached").catch(() => undefined);
  t.after(() => {
    if (uncached !== undefined) systemFiles.close(uncached);
    systemFiles.close(fd);
    fs.rmSync(folder, { recursive: true });
  });
  if (uncached === undefined) t.skip("the temporary folder has no uncached access");
  return uncached === undefined ? undefined : { path, fd, uncached };
}

test("System files: the pool's aligned buffers suit an uncached write, also when they are used again", async (t) => {
  const file = await uncachedFile(t);
  if (file === undefined) return;
  for (const value of [1, 2]) {
    const loan = new BufferAccount("writers").tryLendAligned(largeChunkBytes) ?? assert.fail();
    await systemFiles.write(file.uncached, [loan.bytes.fill(value)], 0);
    assert.ok(fs.readFileSync(file.path).equals(loan.bytes));
    loan.end(true);
  }
});

test("System files: uncached writes take one of four threads, and count against the threads of syncs", async (t) => {
  const file = await uncachedFile(t);
  if (file === undefined) return;
  const running: { call: string; end: () => void }[] = [];
  t.mock.method(fs, "writev", (_fd: number, _parts: unknown, _at: number, done: Done) =>
    running.push({ call: "write", end: () => done(null, 1) }),
  );
  t.mock.method(fs, "fdatasync", (_fd: number, done: Done) => running.push({ call: "sync", end: () => done(null, 0) }));
  const writes = [0, 1].map((at) => systemFiles.write(file.uncached, [Buffer.alloc(1)], at));
  const syncs = [0, 1, 2].map(() => systemFiles.syncFile(file.fd));
  await new Promise(setImmediate);
  const started = running.map(({ call }) => call);
  for (const { end } of running) {
    end();
    await new Promise(setImmediate);
  }
  await Promise.all([...writes, ...syncs]);
  assert.deepEqual(started, ["write", "sync", "sync"]);
});

test("System files: FUSE and network shares get no uncached access, although they may accept it", async (t) => {
  for (const type of [0x65735546, 0x6969, 0xfe534d42, 0x00c36400, 0x01021997, 0x0bd00bd0]) {
    const statfs = t.mock.method(fs, "statfs", (_path: string, done: (error: null, disk: object) => void) =>
      done(null, { type }),
    );
    await assert.rejects(systemFiles.open(`/mounted/${type}/file`, "uncached"), { code: "ENOTSUP" });
    statfs.mock.restore();
  }
});
