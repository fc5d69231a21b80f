import assert from "node:assert/strict";
import { test } from "node:test";
import { hasCode } from "../../node/base/errors.ts";
import { newIncarnation } from "../../node/base/ids.ts";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { allRowsRange } from "../../node/catalog/tables/keys.ts";
import { readMeta } from "../../node/catalog/tables/meta.ts";
import type { Row } from "../../node/catalog/tables/read-rows.ts";
import { migrateCatalogFormat } from "../../node/migrations/format-migration.ts";
import { migrateCatalog } from "../../node/startup/open-stores.ts";
import { openDataDirectory } from "../../node/storage/data-directory.ts";
import type { DataDirectory } from "../../node/storage/types.ts";
import { count, deposit, founding, n1, n2, n3, nodes, remove, TestCatalog } from "../catalog/support/fixture.ts";
import { isChange, spyDisk } from "../storage/spy-disk.ts";
import { type DiskLocation, onEachDisk } from "../storage/test-disks.ts";
import { rowsOfFirstFormat } from "../support/first-format.ts";

const catalog = new TestCatalog({ ...founding(nodes(3)), level: 4 });
for (let file = 1; file <= 40; file++) catalog.apply(deposit("x", file, [n1, n2, n3], { name: `f${file}` }));
catalog.apply(deposit("y", 99, [n1, n2], { name: "short", replicas: count(3) }));
catalog.apply(remove({ name: "f1" }));

function open({ path, disk }: DiskLocation): Promise<DataDirectory> {
  const readApplied = (view: Parameters<typeof readMeta>[0]) => readMeta(view).applied;
  return openDataDirectory({ path, nodeId: n1, disk, logger: silentLogger, readApplied });
}

/** A data directory as the first release left it. */
async function leaveFirstFormat(location: DiskLocation): Promise<void> {
  const directory = await open(location);
  await directory.claim(newIncarnation());
  await directory.bootstrap(founding(nodes(3)), rowsOfFirstFormat([...catalog.rows.values()]), catalog.meta.applied);
  await directory.close();
}

/**
 * Starts up, migrates, and returns the resulting rows and the reported progress. `onOpened` is called after the stores
 * are opened, and `onClosing` before they are closed.
 */
async function start(
  location: DiskLocation,
  { onOpened, onClosing }: { onOpened(): void; onClosing(): void } = {
    onOpened: () => undefined,
    onClosing: () => undefined,
  },
): Promise<{ readonly rows: readonly Row[]; readonly progress: readonly number[] }> {
  const directory = await open(location);
  try {
    const stores = await directory.open();
    assert.ok(stores.catalog);
    onOpened();
    const progress: number[] = [];
    const migrated = await migrateCatalogFormat({
      catalog: stores.catalog,
      installCatalog: () => stores.installCatalog({ isRewrite: true }),
      logger: silentLogger,
      onProgress: (percent) => progress.push(percent),
    });
    return { rows: await migrated.range({ ...allRowsRange, limit: 1000 }), progress };
  } finally {
    onClosing();
    await directory.close();
  }
}

/** Starts up on a disk that fails every change from number `crashPoint` on. Returns whether that point was reached. */
async function dieAt(location: DiskLocation, crashPoint: number): Promise<boolean> {
  const disk = spyDisk(location.disk);
  let [touched, isArmed, hasDied] = [0, false, false];
  disk.before = (call) => {
    if (!isArmed || !isChange(call) || ++touched < crashPoint) return;
    hasDied = true;
    throw new Error("the process died");
  };
  const arm = (armed: boolean) => () => {
    isArmed = armed;
  };
  try {
    await start({ ...location, disk }, { onOpened: arm(true), onClosing: arm(false) });
  } catch (error) {
    if (!hasCode(error, "storage-failed") && !hasDied) throw error;
  }
  return hasDied;
}

onEachDisk((newLocation) => {
  test("Format: data of the first release is migrated completely, even after a crash at any point of an earlier attempt", async () => {
    const expected = catalog.range(allRowsRange).map(({ key, value }) => [Buffer.from(key), Buffer.from(value)]);
    for (let crashPoint = 1; ; crashPoint += 1) {
      const location = await newLocation();
      await leaveFirstFormat(location);
      const hasDied = await dieAt(location, crashPoint);
      const { rows, progress } = await start(location);
      assert.deepEqual(
        rows.map(({ key, value }) => [Buffer.from(key), Buffer.from(value)]),
        expected,
        `died at ${crashPoint}`,
      );
      if (hasDied) continue;
      assert.ok(crashPoint > 8, `${crashPoint} crash points`);
      assert.deepEqual(progress, [], "a completed migration is not repeated");
      return;
    }
  });

  test("Format: stopping the node aborts the migration immediately, and the next start completes it", async () => {
    const location = await newLocation();
    await leaveFirstFormat(location);
    const directory = await open(location);
    const stores = await directory.open();
    assert.ok(stores.catalog);
    const reason = new Error("this node is stopping");
    const context = { logger: silentLogger, late: { waitReason: undefined }, stop: AbortSignal.abort(reason) };
    await assert.rejects(migrateCatalog(context, stores, stores.catalog), reason);
    await directory.close();
    assert.equal((await start(location)).rows.length, catalog.rows.size);
  });

  test("Format: a page that fails while it is prefetched fails the migration, not the process", async (t) => {
    const location = await newLocation();
    await leaveFirstFormat(location);
    const directory = await open(location);
    t.after(() => directory.close());
    const stores = await directory.open();
    assert.ok(stores.catalog);
    const [row] = await stores.catalog.range({ ...allRowsRange, limit: 1 });
    const unreadable = new Error("the second page is unreadable");
    const range = t.mock.method(stores.catalog, "range", () => Promise.reject(unreadable) as Promise<readonly Row[]>);
    range.mock.mockImplementationOnce(async ({ limit }: { limit: number }) => Array(limit).fill(row));
    const context = { logger: silentLogger, late: { waitReason: undefined }, stop: new AbortController().signal };
    await assert.rejects(migrateCatalog(context, stores, stores.catalog), unreadable);
  });

  test("Format: without space for a second catalog, the migration does not start, and the error states the space needed", async () => {
    const location = await newLocation();
    await leaveFirstFormat(location);
    const disk = spyDisk(location.disk);
    disk.space = async () => ({ freeBytes: 0, totalBytes: 1 << 30 });
    const changes = () => disk.done.filter(isChange).length;
    let before = 0;
    const onOpened = () => void (before = changes());
    const onClosing = () => assert.equal(changes(), before);
    await assert.rejects(start({ ...location, disk }, { onOpened, onClosing }), {
      code: "not-enough-space",
      message: /needs up to \d+ MiB/,
    });
    assert.equal((await start(location)).rows.length, catalog.rows.size);
  });
});
