import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { type LogIndex, logIndex, term } from "../../../node/base/ids.ts";
import { applyEntries, readMeta } from "../../../node/catalog/apply/apply.ts";
import type { Founding } from "../../../node/catalog/model/types.ts";
import { catalogReachesLog, readStartState } from "../../../node/consensus/log/start-state.ts";
import type { Entry } from "../../../node/raft/types.ts";
import { layoutOf } from "../../../node/storage/disk/layout.ts";
import type { CatalogStore, LogStore, OpenedStores } from "../../../node/storage/types.ts";
import { commandEntries, foundingOf, openNodeDirectory, temporaryFolder, withDisk } from "../support/node-disk.ts";

const entries = commandEntries(2, 20);

interface Disk {
  readonly path: string;
  readonly founding: Founding;
  /** Opens the stores, runs `work` and closes them, like one run of the node's process. */
  withStores(work: (stores: OpenedStores & { readonly catalog: CatalogStore }) => Promise<void>): Promise<void>;
}

function disk(scope: TestContext): Disk {
  const path = join(temporaryFolder(scope), "n1");
  const founding = foundingOf("n1", "n2", "n3");
  return { path, founding, withStores: (work) => withDisk(path, founding, work) };
}

function persist(log: LogStore, through: number): Promise<void> {
  return log.persist({ hardState: { term: term(1), votedFor: undefined }, append: entries.slice(0, through - 1) });
}

async function apply(catalog: CatalogStore, through: number): Promise<void> {
  const meta = readMeta(catalog);
  const due = entries.filter(({ index }) => index > meta.applied.index && index <= through);
  await catalog.write(applyEntries(catalog, meta, due).writes, { sync: true });
}

/** Replaces the current catalog with one applied up to `through`, like a snapshot from a peer. */
async function install(
  stores: OpenedStores & { readonly catalog: CatalogStore },
  through: number,
): Promise<CatalogStore> {
  const installer = await stores.installCatalog();
  await installer.write(await stores.catalog.range({ from: Buffer.of(0), before: Buffer.of(0xff), limit: 1000 }));
  const catalog = await installer.complete();
  await apply(catalog, through);
  return catalog;
}

function indexesOf(list: readonly Entry[]): readonly number[] {
  return list.map(({ index }) => index);
}

const at = (index: number) => ({ index: logIndex(index), term: term(1) });

describe("start state", () => {
  test("a newly founded node has no entries after the founding catalog", async (t) => {
    await disk(t).withStores(async ({ catalog, log }) => {
      assert.equal(catalogReachesLog(catalog, log), true);
      const state = await readStartState(catalog, log);
      assert.deepEqual([state.logBase, state.lastIndex, state.entries, state.applied], [at(1), 1, [], 1]);
      assert.deepEqual(state.configuration.voters, ["n1", "n2", "n3"]);
      assert.equal(state.lostAcks, false);
    });
  });

  test("logged but unapplied entries are passed to the core; all others stay on disk", async (t) => {
    const { withStores } = disk(t);
    await withStores(async ({ catalog, log }) => {
      await persist(log, 12);
      await apply(catalog, 9);
    });
    await withStores(async ({ catalog, log }) => {
      const state = await readStartState(catalog, log);
      assert.deepEqual(indexesOf(state.entries), [10, 11, 12]);
      assert.deepEqual([state.applied, state.lastIndex, state.logBase], [9, 12, at(1)]);
      assert.deepEqual(state.hardState, { term: 1, votedFor: undefined });
    });
  });

  test("after a crash between installing a snapshot and resetting the log, the log continues after the snapshot", async (t) => {
    const { withStores } = disk(t);
    await withStores(async (stores) => {
      await persist(stores.log, 8);
      await apply(stores.catalog, 5);
      await install(stores, 15);
    });
    await withStores(async ({ catalog, log }) => {
      const state = await readStartState(catalog, log);
      assert.deepEqual([state.applied, state.lastIndex, state.entries, state.logBase], [15, 15, [], at(15)]);
      assert.equal(state.lostAcks, false);
      await log.persist({ hardState: undefined, append: entries.filter(({ index }) => index === 16) });
    });
  });

  test("a snapshot installed during this start that is ahead of the log resets the log", async (t) => {
    const { withStores } = disk(t);
    await withStores(async ({ log }) => persist(log, 8));
    await withStores(async (stores) => {
      const catalog = await install(stores, 15);
      const state = await readStartState(catalog, stores.log);
      assert.deepEqual([state.applied, state.lastIndex, state.entries, state.logBase], [15, 15, [], at(15)]);
      await stores.log.persist({ hardState: undefined, append: entries.filter(({ index }) => index === 16) });
    });
    await withStores(async ({ catalog, log }) => {
      assert.deepEqual(indexesOf((await readStartState(catalog, log)).entries), [16]);
    });
  });

  test("a snapshot of a later term installed during this start moves the node to that term, durably", async (t) => {
    const { withStores } = disk(t);
    const [ninth, tenth] = entries.slice(7, 9).map((entry) => ({ ...entry, term: term(4) })) as [Entry, Entry];
    const inFourth = { term: 4, votedFor: undefined };
    await withStores(async (stores) => {
      await persist(stores.log, 8);
      const catalog = await install(stores, 8);
      await catalog.write(applyEntries(catalog, readMeta(catalog), [ninth]).writes, { sync: true });
      assert.deepEqual((await readStartState(catalog, stores.log)).hardState, inFourth);
      await stores.log.persist({ hardState: undefined, append: [tenth] });
    });
    await withStores(async ({ catalog, log }) => {
      const { hardState, entries: left } = await readStartState(catalog, log);
      assert.deepEqual([hardState, indexesOf(left)], [inFourth, [10]]);
    });
  });

  test("after a crash between installing a snapshot of a later term and syncing the term, the node starts in that term", async (t) => {
    const { withStores } = disk(t);
    const ninth = { ...(entries[7] as Entry), term: term(4) };
    await withStores(async (stores) => {
      await persist(stores.log, 8);
      const catalog = await install(stores, 8);
      await catalog.write(applyEntries(catalog, readMeta(catalog), [ninth]).writes, { sync: true });
    });
    await withStores(async ({ catalog, log }) => {
      assert.deepEqual((await readStartState(catalog, log)).hardState, { term: 4, votedFor: undefined });
    });
  });

  test("a snapshot within the range of the log leaves the log unchanged", async (t) => {
    const { withStores } = disk(t);
    await withStores(async (stores) => {
      await persist(stores.log, 12);
      await install(stores, 9);
    });
    await withStores(async ({ catalog, log }) => {
      const state = await readStartState(catalog, log);
      assert.deepEqual([indexesOf(state.entries), state.logBase], [[10, 11, 12], at(1)]);
    });
  });

  test("a trimmed log starts at the trim point", async (t) => {
    const { withStores } = disk(t);
    await withStores(async ({ catalog, log }) => {
      await persist(log, 12);
      await apply(catalog, 12);
      await log.trim(at(6));
    });
    await withStores(async ({ catalog, log }) => {
      const state = await readStartState(catalog, log);
      assert.deepEqual([state.logBase, state.lastIndex, state.entries], [at(6), 12, []]);
      assert.deepEqual(state.termRuns, [at(7)]);
    });
  });

  test("with a damaged log and spare, the node starts from the catalog and knows that it lost acknowledged entries", async (t) => {
    const { path, withStores } = disk(t);
    await withStores(async ({ catalog, log }) => {
      await persist(log, 12);
      await apply(catalog, 9);
    });
    await writeFile(join(layoutOf(path).log(1), "CURRENT"), "");
    await writeFile(layoutOf(path).spareLog, "");
    await withStores(async ({ catalog, log }) => {
      const state = await readStartState(catalog, log);
      assert.deepEqual([state.applied, state.lastIndex, state.entries, state.logBase], [9, 9, [], at(9)]);
      assert.deepEqual([state.lostAcks, state.acknowledged], [true, at(12)]);
    });
  });

  const losses: readonly (readonly [string, (path: string, stores: OpenedStores) => Promise<void>])[] = [
    ["damaged", () => Promise.resolve()],
    ["flagged", (_path, stores) => stores.markCatalogDamaged()],
  ];
  for (const [how, lose] of losses)
    test(`a ${how} catalog is discarded, and a catalog from a peer continues with the local log`, async (t) => {
      const { path, founding, withStores } = disk(t);
      await withStores(async (stores) => {
        await persist(stores.log, 12);
        await apply(stores.catalog, 9);
        await lose(path, stores);
      });
      if (how === "damaged") await writeFile(join(layoutOf(path).catalog(1), "CURRENT"), "");
      const directory = await openNodeDirectory(path, founding, founding.members[0]?.id as never);
      try {
        const stores = await directory.open();
        assert.equal(stores.catalog, undefined);
        const peer = disk(t);
        await peer.withStores(async (theirs) => {
          await apply(theirs.catalog, 10);
          const installer = await stores.installCatalog();
          await installer.write(
            await theirs.catalog.range({ from: Buffer.of(0), before: Buffer.of(0xff), limit: 1000 }),
          );
          const catalog = await installer.complete();
          const state = await readStartState(catalog, stores.log);
          assert.deepEqual([indexesOf(state.entries), state.applied, state.lostAcks], [[11, 12], 10, false]);
        });
      } finally {
        await directory.close();
      }
    });

  test("a node cannot start from a catalog that ends before the log starts", async (t) => {
    await disk(t).withStores(async ({ catalog, log }) => {
      await persist(log, 12);
      await log.reset(at(12));
      const trimmed = { ...log, recovered: { ...log.recovered, base: at(12), lastIndex: 12 as LogIndex } };
      assert.equal(catalogReachesLog(catalog, trimmed as LogStore), false);
      await assert.rejects(readStartState(catalog, trimmed as LogStore), { name: "InvariantError" });
    });
  });

  test("a log that contradicts the catalog is treated as older and is reset", async (t) => {
    await disk(t).withStores(async ({ catalog, log }) => {
      const reset: unknown[] = [];
      const other = {
        recovered: { ...log.recovered, lastIndex: 1 as LogIndex, base: { index: logIndex(1), term: term(0) } },
        reset: async (position: unknown) => void reset.push(position),
      };
      const state = await readStartState(catalog, other as unknown as LogStore);
      assert.deepEqual([reset, state.logBase], [[at(1)], at(1)]);
    });
  });

  test("a log that ends before its reported last index is a bug", async (t) => {
    await disk(t).withStores(async ({ catalog, log }) => {
      const short = {
        recovered: { ...log.recovered, termRuns: [at(2)], lastIndex: 5 as LogIndex },
        read: async () => [],
      };
      await assert.rejects(readStartState(catalog, short as unknown as LogStore), { name: "InvariantError" });
    });
  });
});
