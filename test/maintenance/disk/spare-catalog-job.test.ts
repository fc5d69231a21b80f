import assert from "node:assert/strict";
import { test } from "node:test";
import { unthrottled } from "../../../node/base/flow/background-throttle.ts";
import { Jobs } from "../../../node/base/flow/job.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { SpareCatalogJob, type SpareCatalogJobOptions } from "../../../node/maintenance/disk/spare-catalog-job.ts";
import { TestCatalog } from "../../catalog/support/fixture.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { until } from "../../support/until.ts";

// Each entry has one byte, and the catalog 400. Eviction begins below about 5,400 free bytes.
const usual = { index: 750 as number | undefined, freeBytes: 50_000, hasTrash: true, lacksRows: false };

for (const [claim, change, expected] of [
  ["it stays while the log since it is short", { index: 850 }, []],
  ["it is renewed beside the old one once that log is long", {}, ["renew, with 400 reclaimable", "trim"]],
  ["it takes the old one's place if two would evict", { freeBytes: 5500 }, ["remove", "renew", "trim"]],
  ["the old one stays if the catalog is damaged", { freeBytes: 5500, lacksRows: true }, ["fatal"]],
  ["the first one waits if it would evict", { index: undefined, freeBytes: 5500 }, ["wait"]],
  ["the first one needs no headroom", { index: undefined, freeBytes: 6000 }, ["renew", "trim"]],
  ["without a trash, it only has to fit", { index: undefined, freeBytes: 1000, hasTrash: false }, ["renew", "trim"]],
  ["it never fills the disk", { index: undefined, freeBytes: 420, hasTrash: false }, ["wait"]],
] as const)
  test(`Spare catalog: ${claim}`, async () => {
    const { index, freeBytes, hasTrash, lacksRows } = { ...usual, ...change };
    const [clock, catalog] = [new ManualClock(), new TestCatalog()];
    const events: string[] = [];
    const jobs = new Jobs({ clock, logger: silentLogger, onFatal: () => events.push("fatal") });
    const view = {
      get: catalog.get.bind(catalog),
      range: async () => (lacksRows ? [] : [...catalog.rows.values()]),
      close() {},
    };
    const job = new SpareCatalogJob({
      stores: {
        spare: {
          index,
          sizeBytes: index && 400,
          renew() {
            const bytes = jobs.temporaryCopies.metadataBytes();
            events.push(bytes === 0 ? "renew" : `renew, with ${bytes} reclaimable`);
          },
          remove() {
            Object.assign(this, { sizeBytes: undefined });
            events.push("remove");
          },
        },
        log: { indexBeforeLast: (sizeBytes: number) => 1000 - sizeBytes },
        space: () => ({ catalogBytes: 400, freeBytes }),
      },
      replication: {
        applied: 1000,
        catalog: { snapshot: () => view },
        totals: () => ({ noncurrent: hasTrash ? {} : undefined }),
        trimLog: async () => events.push("trim"),
        onCatalogSynced: () => () => {},
      },
      retention: { keepEntries: 10, keepBytes: 10, awayPeerCatalogRatio: 0.25 },
      replicaSpace: () => ({ freeBytes, usedBytes: 100_000 }),
      limits: { minFreeBytes: 100 },
      clients: { backgroundThrottle: unthrottled },
      clock,
      jobs,
    } as unknown as SpareCatalogJobOptions);
    job.start();
    await until("the step has ended", () => events.includes("fatal") || jobs.list()[0]?.state === "idle");
    assert.deepEqual([...events, ...jobs.spaceReport().waitingForSpace.map(() => "wait")], expected);
    assert.equal(jobs.temporaryCopies.metadataBytes(), 0);
    await job.close();
  });
