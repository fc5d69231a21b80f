import assert from "node:assert/strict";
import { readdir, rm, statfs, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { hasCode } from "../../node/base/errors.ts";
import { logIndex, term } from "../../node/base/ids.ts";
import { openSmallDisk, whyNoSmallDisk } from "../support/small-disk.ts";
import { spyDisk } from "./spy-disk.ts";
import { appliedRow, contentOf, entry, lineOf, openStores, temporaryDirectory, withStores } from "./support.ts";

const skip = await whyNoSmallDisk();
const data = "x".repeat(2000);

test("full disk: after the first failure all writes are rejected, even once space is freed, and nothing acknowledged is lost", {
  skip,
}, async (t) => {
  const { path, filler } = await smallDisk(4);
  await (await openStores(path)).directory.close();
  await writeFile(filler, Buffer.alloc(1 << 20));
  const stores = await openStores({ path, tuning: { logWriteBufferBytes: 256 * 1024 } });
  const acknowledged: string[] = [];
  const failed = (error: unknown) => hasCode(error, "storage-failed");
  for (let index = 2; ; index += 1) {
    const next = entry(index, 1, `${index} ${data}`);
    try {
      await stores.log.persist({ hardState: undefined, append: [next] });
      acknowledged.push(lineOf(next));
    } catch (error) {
      assert.ok(failed(error), String(error));
      break;
    }
  }
  await rm(filler);
  for (let again = 1; again <= 50; again += 1) {
    const next = entry(acknowledged.length + 2, 1);
    await assert.rejects(stores.log.persist({ hardState: undefined, append: [next] }), failed);
    await assert.rejects(Promise.resolve(stores.catalog?.write([], { sync: true })), failed);
  }
  await stores.directory.close();
  await withStores(path, async ({ log }) => {
    assert.equal(log.recovered.lostAcks, false);
    assert.deepEqual((await contentOf(log, 2, acknowledged.length + 1)).slice(0, acknowledged.length), acknowledged);
    assert.ok(log.recovered.lastIndex <= acknowledged.length + 2, "at most the in-flight entry is extra");
  });
  t.diagnostic(`${acknowledged.length} entries acknowledged before ENOSPC`);
  assert.ok(acknowledged.length > 100);
});

test("full disk: a write that LevelDB rejects stops all further writes (injected error)", async () => {
  const path = await temporaryDirectory();
  const disk = spyDisk();
  await withStores({ path, disk }, async ({ log, catalog }) => {
    await log.persist({ hardState: undefined, append: [entry(2, 1)] });
    disk.before = async ({ operation }) => {
      // The spare's write is still in flight when the store is closed.
      if (operation === "write") await sleep(100);
      if (operation !== "level-write") return;
      disk.before = () => undefined;
      throw new Error("IO error: No space left on device");
    };
    await assert.rejects(log.persist({ hardState: undefined, append: [entry(3, 1)] }), { code: "storage-failed" });
    await assert.rejects(log.persist({ hardState: undefined, append: [entry(3, 1)] }), { code: "storage-failed" });
    await assert.rejects(Promise.resolve(catalog?.write([], { sync: false })), { code: "storage-failed" });
  });
  // The log's spare has taken the entry that was in flight.
  await withStores(path, async ({ log }) => assert.equal(log.recovered.lastIndex, 3));
});

test("full disk: a start without free space fails, and marks neither the log nor the catalog as damaged", {
  skip,
}, async () => {
  const { path, filler } = await smallDisk(4);
  await withStores(path, async ({ log }) => {
    for (let index = 2; index < 100; index += 1)
      await log.persist({ hardState: undefined, append: [entry(index, 1, data)] });
  });
  const { bavail, bsize } = await statfs(path);
  await writeFile(filler, Buffer.alloc(bavail * bsize));
  await assert.rejects(openStores(path), { code: "storage-failed" });
  await rm(filler);
  await withStores(path, async ({ log, catalog }) => {
    assert.equal(log.recovered.lostAcks, false);
    assert.equal(log.recovered.lastIndex, 99);
    assert.notEqual(catalog, undefined);
  });
});

test("full disk: an installation that runs out of space keeps the previous catalog, and the node can still write", {
  skip,
}, async () => {
  const { path } = await smallDisk(4);
  await withStores(path, async ({ installCatalog, log }) => {
    const installer = await installCatalog();
    const fill = async () => {
      for (let at = 0; at < 3000; at += 1) {
        await installer.write([{ key: Buffer.from(`k${at}`), value: Buffer.from(data) }]);
      }
    };
    await assert.rejects(fill(), { code: "not-enough-space" });
    await installer.cancel();
    await log.persist({ hardState: undefined, append: [entry(2, 1)] });
  });
  await withStores(path, async ({ catalog }) => {
    assert.equal(catalog?.get(Buffer.from("k1")), undefined);
    assert.notEqual(catalog?.get(Buffer.from("applied")), undefined);
  });
});

test("full disk: a catalog installation does not start without enough space, and stops before it fills the disk", async () => {
  const path = await temporaryDirectory();
  const disk = spyDisk();
  const noSpace = { code: "not-enough-space" };
  await withStores({ path, disk }, async ({ installCatalog, log }) => {
    const installer = await installCatalog();
    disk.space = async () => ({ freeBytes: 0, totalBytes: 1 << 30 });
    await assert.rejects(installCatalog(), noSpace);
    const rows = Array.from({ length: 9 }, (_, at) => ({ key: Buffer.of(at), value: Buffer.alloc(1 << 20) }));
    await assert.rejects(installer.write(rows), noSpace);
    await installer.cancel();
    await log.persist({ hardState: undefined, append: [entry(2, 1)] }); // storage has not stopped
  });
});

test("full disk: a catalog installation leaves enough space for LevelDB's later compaction", async () => {
  const path = await temporaryDirectory();
  const disk = spyDisk();
  await withStores({ path, disk, tuning: { installWriteBufferBytes: 1 << 20 } }, async ({ installCatalog }) => {
    const installer = await installCatalog();
    const write = (at: number) => installer.write([{ key: Buffer.of(at), value: Buffer.alloc((1 << 20) - 1) }]);
    for (let at = 0; at < 6; at += 1) await write(at);
    disk.space = async () => ({ freeBytes: 6 << 20, totalBytes: 1 << 30 });
    await write(6);
    disk.space = async () => ({ freeBytes: 4 << 20, totalBytes: 1 << 30 });
    await assert.rejects(write(7), { code: "not-enough-space", message: /at least 6 MiB .* but only 4 MiB are free/ });
    disk.space = async () => ({ freeBytes: 0, totalBytes: 1 << 30 });
    await assert.rejects(write(7), /no free space or too few inodes/);
  });
});

test("full disk: a discarded catalog is deleted at the next start, and the log keeps all acknowledged entries", async () => {
  const path = await temporaryDirectory();
  const catalogs = async () => (await readdir(path)).filter((name) => name.startsWith("catalog"));
  await withStores(path, async ({ log, discardCatalog }) => {
    await log.persist({ hardState: { term: term(2), votedFor: undefined }, append: [entry(2, 1)] });
    await discardCatalog();
  });
  await withStores(path, async ({ log, catalog, installCatalog }) => {
    assert.deepEqual([catalog, await catalogs()], [undefined, []]);
    assert.deepEqual([log.recovered.lastIndex, log.recovered.lostAcks], [2, false]);
    assert.equal(log.recovered.hardState.term, 2);
    const installer = await installCatalog();
    await installer.write([appliedRow({ index: logIndex(2), term: term(1) })]);
    await installer.complete(term(5));
  });
  await withStores(path, async ({ log, catalog }) => {
    assert.notEqual(catalog, undefined);
    assert.equal(log.recovered.hardState.term, 5, "the term of the catalog's source");
  });
});

test("full disk: a failure to measure the space for a new catalog is reported as a disk error, not as a bug", async () => {
  const refused = Object.assign(new Error("EACCES"), { code: "EACCES" });
  const disk = { ...spyDisk(), levelDbBytes: () => Promise.reject(refused) };
  await withStores({ path: await temporaryDirectory(), disk }, ({ installCatalog }) =>
    assert.rejects(installCatalog(), { code: "storage-unreadable" }),
  );
});

/** Mounts a disk of `sizeMiB`, and returns paths on it for a data directory and a filler file. */
async function smallDisk(sizeMiB: number): Promise<{ path: string; filler: string }> {
  const disk = await openSmallDisk(sizeMiB);
  after(() => disk.close());
  return { path: join(disk.path, "data"), filler: join(disk.path, "filler") };
}
