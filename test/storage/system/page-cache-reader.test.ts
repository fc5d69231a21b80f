import assert from "node:assert/strict";
import fs, { closeSync, openSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { PageCacheReader } from "../../../node/storage/system/page-cache-reader.ts";
import { systemFiles } from "../../../node/storage/system/system-files.ts";
import { temporaryFolder } from "../blobs/builders.ts";

const sizeBytes = 1000;

/** Sets up repeated reads of one file, with a fake clock on which the test chooses how long each read takes. */
async function reads(t: { after(task: () => Promise<void>): void }) {
  const folder = await temporaryFolder();
  const path = join(folder.path, "file");
  writeFileSync(path, Buffer.alloc(sizeBytes, 7));
  const fd = openSync(path, "r");
  t.after(async () => {
    closeSync(fd);
    await folder.remove();
  });
  let nowMs = 0;
  let takesMs = 0;
  let isReading = false;
  const cache = new PageCacheReader({
    monotonicMs: () => {
      if (isReading) nowMs += takesMs;
      isReading = !isReading;
      return nowMs;
    },
  });
  return {
    cache,
    fd,
    readCold: () => cache.read(fd, Buffer.alloc(sizeBytes), 0),
    read: (lastsMs = 0, position = 0, length = sizeBytes) => {
      isReading = false;
      cache.recordAccess(fd, 0, 1);
      isReading = false;
      takesMs = lastsMs;
      return cache.read(fd, Buffer.alloc(length), position);
    },
    recordLookup: () => cache.recordLookup(path),
    /** Returns whether the file was opened synchronously. */
    open: (lastsMs = 0) => {
      isReading = false;
      takesMs = lastsMs;
      const opened = cache.open(path);
      if (opened !== undefined) closeSync(opened);
      return opened !== undefined;
    },
    pass: (ms: number) => {
      nowMs += ms;
    },
  };
}

test("Page cache: data that was not accessed recently is left to the thread pool, because the read could block", async (t) => {
  const { read, readCold, pass } = await reads(t);
  assert.equal(readCold(), undefined);
  read();
  assert.equal(readCold(), sizeBytes);
  pass(1_300_000);
  assert.equal(readCold(), undefined);
});

test("Page cache: small reads are synchronous and stop at the end of the file, and large ones are left to the thread pool", async (t) => {
  const { read } = await reads(t);
  assert.equal(read(), sizeBytes);
  assert.equal(read(0, 900), 100);
  assert.equal(read(0, sizeBytes), 0);
  assert.equal(read(0, 0, 1 << 20), undefined);
});

test("Page cache: after a slow read, the thread pool takes over, with increasing backoff", async (t) => {
  const { read, pass } = await reads(t);
  assert.equal(read(8), sizeBytes);
  assert.equal(read(), undefined);
  pass(25);
  assert.equal(read(8), sizeBytes);
  pass(25);
  assert.equal(read(), undefined);
  pass(25);
  assert.equal(read(), sizeBytes, "the disk is fast again");
  assert.equal(read(8), sizeBytes);
  pass(25);
  assert.equal(read(), sizeBytes, "the backoff was reset");
});

test("Page cache: a disk that is always slow is retried every ten seconds", async (t) => {
  const { read, pass } = await reads(t);
  for (let tried = 0; tried < 20; tried++) {
    assert.equal(read(8), sizeBytes);
    pass(10_000);
  }
  assert.equal(read(8), sizeBytes);
  pass(9999);
  assert.equal(read(), undefined);
});

test("Page cache: only a path that was opened recently is opened synchronously, and not after a slow open", async (t) => {
  const { open, recordLookup, pass } = await reads(t);
  assert.equal(open(), false);
  recordLookup();
  assert.equal(open(8), true);
  assert.equal(open(), false);
  pass(25);
  assert.equal(open(), true);
  pass(1_300_000);
  assert.equal(open(), false);
});

test("Page cache: traffic that fills the whole table does not make other paths and bytes look recent", () => {
  const cache = new PageCacheReader({ monotonicMs: () => 0 });
  const [busyFd, coldFd] = [100_000, 100_001];
  cache.recordAccess(busyFd, 0, 2 ** 38);
  // Neither exists, so a synchronous call would throw.
  assert.equal(cache.open("never-opened"), undefined);
  assert.equal(cache.read(coldFd, Buffer.alloc(sizeBytes), 0), undefined);
});

test("Page cache: fast opens do not shorten the backoff of slow reads", async (t) => {
  const { open, recordLookup, read, pass } = await reads(t);
  recordLookup();
  read(8);
  pass(25);
  assert.equal(open(), true);
  read(8);
  pass(25);
  assert.equal(read(), undefined);
});

test("Page cache: reading a file again needs no pool thread to open it, and notices its removal", async (t) => {
  const folder = await temporaryFolder();
  t.after(() => folder.remove());
  const path = join(folder.path, "file");
  writeFileSync(path, "bytes");
  const pooledOpens = t.mock.method(fs, "open");

  systemFiles.close(await systemFiles.open(path, "read"));
  systemFiles.close(await systemFiles.open(path, "read"));

  assert.equal(pooledOpens.mock.calls.filter((call) => call.arguments[0] === path).length, 1);
  rmSync(path);
  await assert.rejects(systemFiles.open(path, "read"), { code: "ENOENT" });
});

test("Page cache: a write past the cache leaves its bytes to the thread pool, even if they looked recent", async (t) => {
  const { cache, fd, readCold } = await reads(t);
  cache.recordOpen(fd);
  cache.recordWrite(fd, 0, sizeBytes);
  assert.equal(readCold(), sizeBytes);
  cache.startBypass(fd);
  cache.recordWrite(fd, 0, sizeBytes);
  cache.endBypass(fd);
  assert.equal(readCold(), undefined);
  cache.recordWrite(fd, 0, sizeBytes);
  assert.equal(readCold(), sizeBytes);
});
