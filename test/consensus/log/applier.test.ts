import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { systemClock } from "../../../node/base/clock.ts";
import { DepositoError } from "../../../node/base/errors.ts";
import { logIndex, newClientId, newCommandId, term } from "../../../node/base/ids.ts";
import { readMeta } from "../../../node/catalog/apply/apply.ts";
import { commandWindowEntries } from "../../../node/catalog/model/limits.ts";
import { readClient } from "../../../node/catalog/tables/read-rows.ts";
import { type AppliedBatch, Applier } from "../../../node/consensus/log/applier.ts";
import { Checkpoints } from "../../../node/consensus/log/checkpoints.ts";
import { LogRetention } from "../../../node/consensus/log/log-retention.ts";
import type { LogPosition } from "../../../node/raft/types.ts";
import type { CatalogStore, OpenedStores } from "../../../node/storage/types.ts";
import {
  commandEntries,
  commandEntry,
  foundingOf,
  registerClient,
  temporaryFolder,
  withDisk,
} from "../support/node-disk.ts";

interface Bench {
  readonly applier: Applier;
  readonly catalog: CatalogStore;
  readonly stores: OpenedStores;
  readonly checkpoints: Checkpoints;
  readonly batches: AppliedBatch[];
  readonly durable: LogPosition[];
  /** The entry count of each `onDecided` call. */
  readonly written: number[];
  readonly fatal: unknown[];
  /** Called with each batch. */
  hook: (batch: AppliedBatch) => void;
  /** Whether a peer needs the log from its first entry. */
  isHeld: boolean;
  /** Resolves once everything up to `index` is applied. */
  until(index: number): Promise<void>;
}

/** Runs `work` with an applier on a real catalog. `wrap` can intercept the applier's calls to the catalog. */
function bench(
  scope: TestContext,
  work: (bench: Bench) => Promise<void>,
  wrap: (catalog: CatalogStore) => CatalogStore = (catalog) => catalog,
  syncEveryBytes = 1 << 20,
): Promise<void> {
  return withDisk(join(temporaryFolder(scope), "n1"), foundingOf("n1"), async (stores) => {
    const checkpoints = new Checkpoints(4);
    const waiting: { readonly index: number; readonly resolve: () => void }[] = [];
    const settle = () => {
      for (const each of waiting) if (applier.meta.applied.index >= each.index) each.resolve();
    };
    const parts = {
      stores,
      checkpoints,
      catalog: stores.catalog,
      batches: [] as AppliedBatch[],
      durable: [] as LogPosition[],
      written: [] as number[],
      fatal: [] as unknown[],
      hook: (_batch: AppliedBatch): void => undefined,
      isHeld: false,
    };
    const applier = new Applier({
      clock: systemClock,
      catalog: wrap(stores.catalog),
      checkpoints,
      onApplied: (batch) => {
        parts.batches.push(batch);
        parts.hook(batch);
        settle();
      },
      onDecided: (_durationMs, entries) => parts.written.push(entries),
      onTrimmable: (through) => parts.durable.push(through),
      retention: new LogRetention({
        log: {
          indexBeforeLast: () => logIndex(1),
          positionAt: (index) => ({ index, term: term(1) }),
        },
        keepEntries: 4,
        keepBytes: 1 << 20,
        activePeerBytes: 1 << 20,
        activePeerCatalogRatio: 1,
        awayPeerCatalogRatio: 0,
        diskUsage: async () => ({ catalogBytes: 1, freeBytes: 1 << 30 }),
        demands: () => (parts.isHeld ? [{ after: logIndex(0), isActive: true }] : []),
      }),
      onFatal: (error) => {
        parts.fatal.push(error);
        for (const each of waiting) each.resolve();
      },
      syncEveryEntries: 8,
      syncEveryBytes,
      commandWindowEntries,
      maxUnappliedEntries: 1000,
      maxUnappliedBytes: 1 << 20,
    });
    const until = (index: number) =>
      new Promise<void>((resolve) => {
        waiting.push({ index, resolve });
        settle();
      });
    await work(Object.assign(parts, { applier, until }));
    await applier.stop();
  });
}

describe("applier", () => {
  test("entries are applied in order, no batch spans a checkpoint, and each is reported once the catalog has it", async (t) => {
    await bench(t, async (b) => {
      const clientId = newClientId();
      const id = newCommandId();
      b.hook = ({ applied }) => assert.equal(readMeta(b.applier.catalog).applied.index, applied);
      b.applier.enqueue([commandEntry(2, registerClient(clientId), id), ...commandEntries(3, 10)]);
      await b.until(10);
      assert.deepEqual(
        b.batches.map(({ applied }) => applied),
        [4, 8, 10],
      );
      assert.deepEqual(b.batches[0]?.results[0]?.id, id);
      assert.ok(readClient(b.applier.catalog, clientId));
      assert.equal(b.checkpoints.latest?.index, 8);
    });
  });

  test("entries queued in the tick in which a batch finishes are applied too", async (t) => {
    await bench(t, async (b) => {
      b.hook = ({ applied }) => {
        if (applied === 2) queueMicrotask(() => b.applier.enqueue([commandEntry(3)]));
      };
      b.applier.enqueue([commandEntry(2)]);
      await b.until(3);
    });
  });

  test("the catalog is synced after a start and then periodically, and the log is trimmed up to the sync, minus the retained entries", async (t) => {
    const syncs: boolean[] = [];
    const watch = (catalog: CatalogStore): CatalogStore => ({
      get: (key) => catalog.get(key),
      range: (bounds) => catalog.range(bounds),
      snapshot: () => catalog.snapshot(),
      eraseDeleted: (signal) => catalog.eraseDeleted(signal),
      put: (writes) => catalog.put(writes),
      write: (writes, options) => {
        syncs.push(options.sync);
        return catalog.write(writes, options);
      },
    });
    await bench(
      t,
      async (b) => {
        b.applier.enqueue(commandEntries(2, 12));
        await b.until(12);
        await b.applier.stop();
        assert.deepEqual(syncs, [true, false, true]);
        assert.deepEqual(b.durable, [{ index: 8, term: 1 }]);
      },
      watch,
    );
  });

  test("large entries are synced and trimmed after fewer of them", async (t) => {
    const work = async (b: Bench) => {
      b.applier.enqueue(commandEntries(2, 12));
      await b.until(12);
      await b.applier.stop();
      assert.deepEqual(
        b.durable.map(({ index }) => index),
        [4, 8],
      );
    };
    await bench(t, work, undefined, 4 * commandEntry(2).data.length);
  });

  test("the log is not trimmed while a peer needs it, and the next trim catches up", async (t) => {
    await bench(t, async (b) => {
      b.isHeld = true;
      b.applier.enqueue(commandEntries(2, 13));
      await b.until(13); // entries up to 12 are written by then
      assert.deepEqual(b.durable, []);
      b.isHeld = false;
      b.applier.enqueue(commandEntries(14, 20));
      await b.until(20);
      await b.applier.stop();
      assert.deepEqual(b.durable, [{ index: 16, term: 1 }]);
    });
  });

  test("the applier yields to the event loop between two slow batches", async (t) => {
    await bench(t, async (b) => {
      let ticks = 0;
      b.hook = () => {
        setImmediate(() => (ticks += 1));
        for (const endMs = performance.now() + 15; performance.now() < endMs;);
      };
      b.applier.enqueue(commandEntries(2, 16));
      await b.until(12);
      assert.ok(ticks > 0);
    });
  });

  test("a gap in the entries is a fatal bug, and nothing is applied afterwards", async (t) => {
    await bench(t, async (b) => {
      b.applier.enqueue([commandEntry(3)]);
      await b.until(3);
      assert.equal((b.fatal[0] as Error).name, "InvariantError");
      b.applier.enqueue([commandEntry(2)]);
      await b.applier.stop();
      assert.equal(b.applier.meta.applied.index, 1);
    });
  });

  test("a failed write is fatal, and nothing is applied afterwards", async (t) => {
    const failure = new DepositoError("storage-failed", "no space left");
    const failing = (catalog: CatalogStore): CatalogStore => ({
      get: (key) => catalog.get(key),
      range: (bounds) => catalog.range(bounds),
      snapshot: () => catalog.snapshot(),
      eraseDeleted: (signal) => catalog.eraseDeleted(signal),
      put: (writes) => catalog.put(writes),
      write: () => Promise.reject(failure),
    });
    await bench(
      t,
      async (b) => {
        b.applier.enqueue(commandEntries(2, 12));
        await b.until(12);
        assert.deepEqual([b.fatal, b.applier.meta.applied.index], [[failure], 4]);
      },
      failing,
    );
  });
});
