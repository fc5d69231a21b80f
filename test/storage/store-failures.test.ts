import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { logIndex, newIncarnation } from "../../node/base/ids.ts";
import {
  LevelDbClosedError,
  LevelDbDamagedError,
  type LevelDbHandle,
  type LevelDbReader,
} from "../../node/storage/disk/storage-disk.ts";
import { baseKey } from "../../node/storage/log/entry-codec.ts";
import { everything, key, put, requireCatalog } from "./catalog/catalog-rows.ts";
import { failAt, type SpyDisk, spyDisk, systemError } from "./spy-disk.ts";
import {
  appliedRow,
  entries,
  entry,
  layout,
  openDirectory,
  openStores,
  position,
  vote,
  withStores,
} from "./support.ts";
import { type DiskLocation, onEachDisk, putFile } from "./test-disks.ts";

// How a data directory handles disk errors, and damage that LevelDB reports itself.

const memory = { writeBufferBytes: 1 << 16, cacheBytes: 1 << 16 };
const failed = { code: "storage-failed" };
const corruption = new Error("Corruption: block checksum mismatch");

/** A reader whose reads all fail with `error`. */
function failing(error: Error): LevelDbReader {
  return {
    get() {
      throw error;
    },
    async *rows() {
      yield await Promise.reject(error);
    },
    first: () => Promise.reject(error),
  };
}

interface SpiedLocation extends DiskLocation {
  readonly disk: SpyDisk;
}

/** Overrides the reads of the first log or catalog generation. */
function overrideReads({ path, disk }: SpiedLocation, what: "log" | "catalog", reads: Partial<LevelDbReader>): void {
  disk.reads = (level) => (level === layout(path)[what](1) ? reads : {});
}

onEachDisk((newLocation) => {
  test("catalog: after a failed batch, every read either fails or returns the latest put", async () => {
    const { path, disk: innerDisk } = await newLocation();
    const disk = spyDisk(innerDisk);
    const { catalog, directory } = await openStores({ path, disk });
    const store = requireCatalog(catalog);
    await store.write([put("k1", "old")], { sync: true });
    disk.before = ({ operation, path: at }) => {
      if (operation === "level-write" && at === layout(path).catalog(1)) throw systemError("ENOSPC");
    };
    store.put([put("k1", "new")]);
    await assert.rejects(store.range(everything), failed);
    store.put([put("k2", "new")]);
    await assert.rejects(store.range(everything), failed);
    await assert.rejects(store.snapshot(), failed);
    assert.equal(store.get(key("k1"))?.toString(), "new");
    await directory.close();
  });

  /** Creates a directory with entries 2 to 20, some rows and no spare log, on a disk that allows fault injection. */
  async function filled(): Promise<SpiedLocation> {
    const { path, disk } = await newLocation();
    await withStores({ path, disk }, async ({ log, catalog }) => {
      await log.persist({ hardState: vote(2), append: entries(2, 20, 2) });
      await requireCatalog(catalog).write([put("k1", "1"), put("k2", "2")], { sync: true });
    });
    await disk.unlink(layout(path).spareLog);
    return { path, disk: spyDisk(disk) };
  }

  for (const [what, value] of [
    ["missing", undefined],
    ["damaged", Buffer.alloc(48)],
    ["truncated", Buffer.alloc(47)],
  ] as const)
    test(`log failure: with its base row ${what}, the log starts empty and sets lostAcks`, async () => {
      const { path, disk } = await filled();
      const level: LevelDbHandle = await disk.openLevelDb(layout(path).log(1), memory);
      await level.write([{ key: baseKey, value }], { sync: true });
      await level.close();
      const { log, directory } = await openStores({ path, disk });
      assert.equal(log.recovered.lostAcks, true);
      assert.equal(log.recovered.lastIndex, 1);
      await directory.close();
    });

  test("log failure: corruption that LevelDB reports at startup is treated like any other damage", async () => {
    for (const reads of [failing(corruption), { rows: failing(corruption).rows }]) {
      const location = await filled();
      overrideReads(location, "log", reads);
      const { log, directory } = await openStores(location);
      assert.equal(log.recovered.lostAcks, true);
      await directory.close();
    }
  });

  test("log failure: an interrupted start is not treated as damage", async () => {
    const location = await filled();
    const closed = new LevelDbClosedError("closed");
    overrideReads(location, "log", { rows: failing(closed).rows });
    await assert.rejects(openStores(location), closed);
    overrideReads(location, "log", {});
    await withStores(location, async ({ log }) => assert.equal(log.recovered.lostAcks, false));
  });

  for (const what of ["log", "catalog"] as const)
    test(`${what} failure: temporarily unreadable rows that LevelDB skips fail the start, and are not treated as lost`, async () => {
      const location = await filled();
      await withStores(location, async ({ catalog }) => {
        for (const value of ["3", "4"]) await requireCatalog(catalog).write([put("k1", value)], { sync: true });
      });
      location.disk.reads = (path, level) => ({
        async *rows(range, groupBytes) {
          const isTarget = path === layout(location.path)[what](1);
          for await (const rows of level.rows(range, groupBytes))
            yield isTarget ? rows.filter((_, at) => at !== 1) : rows;
          if (isTarget) throw systemError("EMFILE");
        },
      });
      await assert.rejects(openStores(location), { ...failed, message: /cannot be read now/ });
      location.disk.reads = () => ({});
      await withStores(location, async ({ log, catalog }) => {
        assert.deepEqual([log.recovered.lostAcks, log.recovered.lastIndex], [false, 20]);
        assert.equal(requireCatalog(catalog).get(key("k1"))?.toString(), "4");
      });
    });

  test("log failure: a log that cannot be opened fails the start, and the catalog is closed again", async () => {
    const { path, disk } = await filled();
    disk.before = (call) => {
      if (call.operation === "open-level" && call.path === layout(path).log(1)) throw systemError("EMFILE");
    };
    await assert.rejects(openStores({ path, disk }), failed);
    disk.before = () => undefined;
    const { log, catalog, directory } = await openStores({ path, disk });
    assert.ok(catalog !== undefined && !log.recovered.lostAcks);
    await directory.close();
  });

  test("log failure: nothing is appended after an entry that is found damaged or missing at run time", async () => {
    for (const get of [() => Buffer.alloc(60), () => undefined, failing(corruption).get]) {
      const location = await filled();
      const { log, directory } = await openStores(location);
      overrideReads(location, "log", { get });
      await assert.rejects(log.persist({ hardState: vote(3), append: [entry(10, 3)] }), failed);
      await assert.rejects(log.persist({ hardState: undefined, append: entries(21, 22, 2) }), failed);
      await directory.close();
    }
  });

  test("log failure: a read that waits for a failing replacement of entries fails too, instead of hanging", async () => {
    const { path, disk } = await filled();
    const { log, directory } = await openStores({ path, disk });
    const writeStarted = Promise.withResolvers<void>();
    const full = Promise.withResolvers<void>();
    disk.before = async ({ operation }) => {
      if (operation !== "level-write") return;
      writeStarted.resolve();
      await full.promise;
      throw systemError("ENOSPC");
    };
    const replacing = assert.rejects(log.persist({ hardState: vote(3), append: [entry(10, 3)] }), failed);
    await writeStarted.promise;
    await Promise.resolve(); // lets the store register the replacement
    const reading = assert.rejects(log.read(logIndex(5), 1 << 20), failed);
    full.resolve();
    await Promise.all([replacing, reading]);
    await directory.close();
  });

  test("log failure: an iteration that ends early is not mistaken for the end of the log", async () => {
    const location = await filled();
    const { log, directory } = await openStores(location);
    overrideReads(location, "log", { async *rows() {} });
    await assert.rejects(log.read(logIndex(5), 1 << 20), failed);
    await directory.close();
  });

  test("log failure: reads of a closed log report that it is closed, not damaged", async () => {
    const { path, disk } = await filled();
    const { log, directory } = await openStores({ path, disk });
    await directory.close();
    await assert.rejects(log.read(logIndex(5), 1 << 20), { code: "storage-failed", message: "the log is closed" });
  });

  test("log: markAcksRestored writes nothing if no acknowledgements were lost", async () => {
    const { path, disk } = await filled();
    const { log, directory } = await openStores({ path, disk });
    disk.done.length = 0;
    await log.markAcksRestored();
    assert.deepEqual(disk.done, []);
    await directory.close();
  });

  test("catalog failure: corruption that LevelDB reports is damage, both at startup and at run time", async () => {
    const location = await filled();
    const running = await openStores(location);
    overrideReads(location, "catalog", failing(corruption));
    const damaged = { code: "catalog-damaged" };
    assert.throws(() => requireCatalog(running.catalog).get(key("k1")), damaged);
    await assert.rejects(requireCatalog(running.catalog).range(everything), damaged);
    await running.directory.close();
    await withStores(location, async ({ catalog }) => assert.equal(catalog, undefined));
  });

  test("catalog failure: a start that is interrupted while reading the catalog is not treated as damage", async () => {
    const location = await filled();
    overrideReads(location, "catalog", failing(new LevelDbClosedError("closed")));
    await assert.rejects(openStores(location), LevelDbClosedError);
    overrideReads(location, "catalog", {});
    await withStores(location, async ({ catalog }) => assert.notEqual(catalog, undefined));
  });

  test("catalog failure: an installed catalog that cannot be read back does not replace the previous one", async () => {
    const { path, disk } = await filled();
    const { installCatalog, directory } = await openStores({ path, disk });
    const installer = await installCatalog();
    await installer.write([appliedRow(position(50, 2))]);
    disk.before = ({ operation }) => {
      if (operation === "open-level") throw new LevelDbDamagedError("a table is damaged");
    };
    await assert.rejects(installer.complete(), failed);
    disk.before = () => undefined;
    await directory.close();
    await withStores({ path, disk }, async ({ catalog }) =>
      assert.notEqual(requireCatalog(catalog).get(key("k1")), undefined),
    );
  });

  test("catalog failure: a failed sync of an installed catalog's folder is the disk's error, not a bug", async () => {
    const { path, disk } = await filled();
    const { installCatalog, directory } = await openStores({ path, disk });
    const installer = await installCatalog();
    await installer.write([appliedRow(position(50, 2))]);
    disk.before = (call) => {
      if (call.operation === "sync-directory" && call.path === layout(path).catalog(2)) throw systemError("EIO");
    };
    await assert.rejects(installer.complete(), { ...failed, message: /syncing .*EIO/ });
    await directory.close();
  });

  test("catalog failure: running out of file descriptors while opening the catalog fails the start", async () => {
    const { path, disk } = await filled();
    disk.before = (call) => {
      if (call.operation === "open-level" && call.path === layout(path).catalog(1)) throw systemError("EMFILE");
    };
    await assert.rejects(openStores({ path, disk }), failed);
  });

  test("catalog failure: an installation writes nothing while the free space is unknown", async () => {
    const { path, disk } = await filled();
    await withStores({ path, disk }, async ({ installCatalog }) => {
      const installer = await installCatalog();
      failAt(disk, "space", path);
      await assert.rejects(installer.write([put("k", "v")]), { code: "storage-unreadable", message: /free space/ });
      assert.deepEqual(await installer.range(everything), []);
      await installer.cancel();
    });
  });

  test("catalog: a cancelled installation rejects further calls", async () => {
    const { path, disk } = await filled();
    const { installCatalog, directory } = await openStores({ path, disk });
    const installer = await installCatalog();
    await installer.cancel();
    await assert.rejects(installer.write([put("k", "v")]), failed);
    await assert.rejects(installer.complete(), failed);
    await directory.close();
  });

  test("data directory: a path that is a file is refused as foreign, and a blank directory has zero boots", async () => {
    const { path, disk } = await newLocation();
    const blank = await openDirectory({ path, disk });
    assert.equal(blank.boots, 0);
    await blank.close();
    await putFile(disk, join(path, "file"), Buffer.of(1));
    await assert.rejects(openDirectory({ path: join(path, "file"), disk }), { code: "data-directory-foreign" });
  });

  test("data directory: a lock that cannot be created fails the start", async () => {
    const { path, disk } = await newLocation();
    await disk.makeDirectory(path);
    await putFile(disk, join(path, "lock"), Buffer.of(1));
    await assert.rejects(openDirectory({ path, disk }), failed);
  });

  test("data directory: an unreadable hard-state file fails the start, and is not treated as damaged", async () => {
    for (const operation of ["open", "read"]) {
      const { path, disk } = await filled();
      disk.before = (call) => {
        if (call.operation === operation && call.path === layout(path).hardState) throw systemError("EIO");
      };
      await assert.rejects(openDirectory({ path, disk }), failed);
      disk.before = () => undefined;
      await withStores({ path, disk }, async ({ log }) => assert.equal(log.recovered.lostAcks, false));
    }
  });

  test("data directory: a failed claim is reported, even if the disk throws something other than an Error", async () => {
    const { path, disk: innerDisk } = await newLocation();
    const disk = spyDisk(innerDisk);
    const directory = await openDirectory({ path, disk });
    disk.before = ({ operation }) => {
      const anything: unknown = "no error at all";
      if (operation === "rename") throw anything;
    };
    await assert.rejects(directory.claim(newIncarnation()), { ...failed, message: /no error at all/ });
    await directory.close();
  });

  test("data directory: a failed claim reports its own cause, even if the cleanup fails too", async () => {
    const { path, disk: innerDisk } = await newLocation();
    const disk = spyDisk(innerDisk);
    const directory = await openDirectory({ path, disk });
    disk.before = (call) => {
      if (call.path === layout(path).hardState) throw systemError(call.operation === "unlink" ? "EROFS" : "EIO");
    };
    await assert.rejects(directory.claim(newIncarnation()), { ...failed, message: /EIO/ });
    await directory.close();
  });

  test("data directory: ballast that cannot be listed does not prevent a start", async () => {
    const { path, disk } = await filled();
    failAt(disk, "names", layout(path).lock);
    await withStores({ path, disk }, async ({ log }) => assert.equal(log.recovered.lastIndex, 20));
  });
});
