import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { DepositoError } from "../../../node/base/errors.ts";
import { logIndex, type NodeId, term } from "../../../node/base/ids.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { foundingWrites, readMeta } from "../../../node/catalog/apply/apply.ts";
import type { CatalogReader, Write } from "../../../node/catalog/model/types.ts";
import { DigestAccumulator } from "../../../node/catalog/tables/digest.ts";
import { allRowsRange } from "../../../node/catalog/tables/keys.ts";
import { metaWrite } from "../../../node/catalog/tables/meta.ts";
import { pullSnapshot } from "../../../node/consensus/snapshot/pull-snapshot.ts";
import { SnapshotServer } from "../../../node/consensus/snapshot/snapshot-server.ts";
import type { SnapshotChunk, SnapshotCursor } from "../../../node/peers/types.ts";
import type { CatalogInstaller, CatalogStore } from "../../../node/storage/types.ts";
import { AutoAdvancingClock } from "../../simulator/disk/auto-advancing-clock.ts";
import { examples } from "../../support/long-form.ts";
import { MapCatalog } from "../../support/map-catalog.ts";
import { foundingOf } from "../support/node-disk.ts";

const [n2, n3] = ["n2", "n3"] as [NodeId, NodeId];
const founding = foundingOf("n1");
const [self] = founding.members;
const rowCount = 1200;

/** The rows of a catalog: for each row number, the byte that fills its value. */
type Values = ReadonlyMap<number, number>;

function catalogOf(values: Values): MapCatalog {
  const catalog = new MapCatalog();
  catalog.write(foundingWrites(founding).writes);
  const digest = new DigestAccumulator(readMeta(catalog).digest);
  const writes: Write[] = [...values].map(([at, value]) => {
    const key = Buffer.alloc(5, 0x30);
    key.writeUInt32BE(at, 1);
    return { key, value: Buffer.alloc(200 + ((at * 7919) % 3000), value) };
  });
  for (const { key, value } of writes) if (value !== undefined) digest.add(key, value);
  catalog.write(writes);
  catalog.write([metaWrite({ ...readMeta(catalog), digest: digest.value })]);
  return catalog;
}

function serve(catalog: MapCatalog) {
  const sent = { bytes: 0 };
  const store = { snapshot: async () => catalog.snapshot() } as Partial<CatalogStore> as CatalogStore;
  const server = new SnapshotServer({
    store: () => store,
    term: () => term(1),
    clock: new AutoAdvancingClock(),
    random: systemRandom,
    limits: { chunkBytes: 300_000, pageRows: 100 },
    onChunk: ({ rows }) => {
      for (const { key, value } of rows) sent.bytes += key.length + value.length;
    },
  });
  return { server, sent };
}

/** Pulls a catalog from `sources`, in their order, and returns it. */
async function pulled(
  sources: ReadonlyMap<NodeId, (at: SnapshotCursor | undefined) => Promise<SnapshotChunk>>,
  currentCatalog?: CatalogReader,
): Promise<MapCatalog> {
  const made = new MapCatalog();
  const installer: Partial<CatalogInstaller> = {
    range: (bounds) => made.range(bounds),
    write: async (writes) => made.write(writes),
    cancel: async () => assert.fail("the pulled catalog was discarded"),
  };
  assert.ok(self);
  await pullSnapshot({
    self,
    peers: {
      snapshotChunk: async (from, at) => {
        const source = sources.get(from);
        assert.ok(source);
        return source(at);
      },
    },
    sources: () => [...sources.keys()],
    createInstaller: async () => installer as CatalogInstaller,
    currentCatalog,
    minIndex: () => logIndex(0),
    clock: new AutoAdvancingClock(),
    logger: silentLogger,
    signal: new AbortController().signal,
  });
  return made;
}

const rowsOf = (catalog: MapCatalog) => catalog.range({ ...allRowsRange, limit: Number.POSITIVE_INFINITY });
const gone = () => new DepositoError("peer-unreachable", "gone");
const all: Values = new Map(Array.from({ length: rowCount }, (_, at) => [at, 0]));

test("Pulling a catalog: if the source dies, the next source sends only the remaining rows", async () => {
  const [first, second] = [serve(catalogOf(all)), serve(catalogOf(new Map([...all, [17, 1]])))];
  let chunks = 0;
  await pulled(
    new Map([
      [n2, async (at) => (chunks++ < 5 ? first.server.chunk("n1" as NodeId, at) : Promise.reject(gone()))],
      [n3, (at) => second.server.chunk("n1" as NodeId, at)],
    ]),
  );
  assert.ok(first.sent.bytes > 1_400_000);
  // The first chunk is sent before the receiver has reported which rows it has.
  assert.ok(second.sent.bytes < 300_000 + 600_000 + 10_000, `${second.sent.bytes} bytes were sent`);
});

test("Pulling a catalog: a node with an older catalog receives only the changes", async () => {
  const { server, sent } = serve(catalogOf(new Map([...all, [17, 1], [900, 1]])));
  await pulled(new Map([[n2, (at) => server.chunk("n1" as NodeId, at)]]), catalogOf(all));
  assert.ok(sent.bytes < 300_000 + 20_000, `${sent.bytes} bytes were sent`);
});

test("Pulling a catalog: a node whose older catalog is unreadable receives all rows", async () => {
  const wanted = catalogOf(all);
  const { server } = serve(wanted);
  const unreadable: CatalogReader = {
    get: () => undefined,
    range: () => Promise.reject(new DepositoError("storage-unreadable", "a bad sector")),
  };
  const made = await pulled(new Map([[n2, (at) => server.chunk("n1" as NodeId, at)]]), unreadable);
  assert.deepEqual(await rowsOf(made), await rowsOf(wanted));
});

test("Pulling a catalog: the result equals the last source, for any previous catalog and any point of failure", async () => {
  const values = fc
    .array(fc.tuple(fc.nat(rowCount), fc.option(fc.nat(3), { nil: undefined })), { maxLength: 40 })
    .map((changes) => {
      const changed = new Map(all);
      // Each change affects five adjacent rows.
      for (const [at, value] of changes)
        for (let next = at; next < at + 5; next++) {
          if (value === undefined) changed.delete(next);
          else changed.set(next, value);
        }
      return changed;
    });
  await fc.assert(
    fc.property(values, values, fc.option(values, { nil: undefined }), fc.nat(10), async (one, two, had, dies) => {
      const [first, second] = [serve(catalogOf(one)), serve(catalogOf(two))];
      let chunks = 0;
      const made = await pulled(
        new Map([
          [n2, async (at) => (chunks++ < dies ? first.server.chunk("n1" as NodeId, at) : Promise.reject(gone()))],
          [n3, (at) => second.server.chunk("n1" as NodeId, at)],
        ]),
        had && catalogOf(had),
      );
      const wanted = [one, two].map(catalogOf);
      const rows = await rowsOf(made);
      // If the first source survives long enough, it sends the whole catalog.
      assert.deepEqual(rows, await rowsOf(wanted[chunks <= dies ? 0 : 1] as MapCatalog));
    }),
    { numRuns: examples(15, 200) },
  );
});
