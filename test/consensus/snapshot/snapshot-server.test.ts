import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoError, hasCode } from "../../../node/base/errors.ts";
import { type NodeId, term } from "../../../node/base/ids.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import { foundingWrites } from "../../../node/catalog/apply/apply.ts";
import { defaultChunkLimits, SnapshotServer } from "../../../node/consensus/snapshot/snapshot-server.ts";
import type { SnapshotChunk, SnapshotCursor } from "../../../node/peers/types.ts";
import type { CatalogSnapshot, CatalogStore } from "../../../node/storage/types.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { foundingOf } from "../support/node-disk.ts";

interface Row {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

const [n2, n3, n4, n5] = ["n2", "n3", "n4", "n5"] as [NodeId, NodeId, NodeId, NodeId];
const metaRow = foundingWrites(foundingOf("n1")).writes.find(({ key }) => key[0] === 0xf0) as Row;

/** A catalog in memory, whose snapshots are frozen copies. */
class MemoryCatalog {
  rows: Row[] = [];
  open = 0;
  /** Awaited before each page is read. */
  beforeRange: () => Promise<void> = async () => {};
  /** If set, closing a snapshot throws this error. */
  refuseToClose: Error | undefined;

  constructor(count: number, valueBytes: number) {
    for (let at = 0; at < count; at += 1) {
      const key = Buffer.alloc(5, 0x30);
      key.writeUInt32BE(at, 1);
      this.rows.push({ key, value: Buffer.alloc(valueBytes, at) });
    }
    this.rows.push(metaRow);
  }

  get store(): CatalogStore {
    return { snapshot: async () => this.#snapshot() } as Partial<CatalogStore> as CatalogStore;
  }

  #snapshot(): CatalogSnapshot {
    const frozen = [...this.rows];
    this.open += 1;
    return {
      get: (wanted) => frozen.find(({ key }) => Buffer.compare(key, wanted) === 0)?.value,
      range: async ({ from, before, limit }) => {
        await this.beforeRange();
        const within = ({ key }: Row) => Buffer.compare(key, from) >= 0 && Buffer.compare(key, before) < 0;
        return frozen.filter(within).slice(0, limit);
      },
      close: async () => {
        if (this.refuseToClose !== undefined) throw this.refuseToClose;
        this.open -= 1;
      },
    };
  }
}

function serve(catalog: MemoryCatalog, limits = defaultChunkLimits) {
  const clock = new ManualClock();
  const sent: SnapshotChunk[] = [];
  const onChunk = (chunk: SnapshotChunk) => sent.push(chunk);
  return {
    clock,
    sent,
    server: new SnapshotServer({
      store: () => catalog.store,
      term: () => term(7),
      clock,
      random: systemRandom,
      limits,
      onChunk,
    }),
  };
}

function cursorAfter(chunk: SnapshotChunk): SnapshotCursor {
  const last = chunk.rows.at(-1);
  assert.ok(last);
  return { session: chunk.session, after: last.key };
}

test("Snapshots: chunks of about 1 MiB contain every row once, in key order, with the meta row last", async () => {
  const catalog = new MemoryCatalog(3_000, 1_000);
  const { server } = serve(catalog);
  const chunks = [await server.chunk(n2, undefined)];
  for (let chunk = chunks[0]; chunk !== undefined && !chunk.last;) {
    chunk = await server.chunk(n2, cursorAfter(chunk));
    chunks.push(chunk);
  }
  assert.equal(chunks.length, 3);
  assert.equal(new Set(chunks.map(({ session }) => session)).size, 1);
  assert.deepEqual(
    chunks.flatMap(({ rows }) => rows),
    catalog.rows,
  );
});

test("Snapshots: chunks may be as small as a row", async () => {
  const catalog = new MemoryCatalog(3, 10);
  const { server } = serve(catalog, { chunkBytes: 1, pageRows: 1 });
  const first = await server.chunk(n2, undefined);
  const second = await server.chunk(n2, cursorAfter(first));
  assert.deepEqual([first.rows, second.rows], [catalog.rows.slice(0, 1), catalog.rows.slice(1, 2)]);
});

test("Snapshots: a chunk of large rows ends with the row that fills it, so that it fits into one frame", async () => {
  const catalog = new MemoryCatalog(20, 100 << 10);
  const { server } = serve(catalog);
  const first = await server.chunk(n2, undefined);
  assert.deepEqual([first.rows.length, first.last], [11, false]);
  const second = await server.chunk(n2, cursorAfter(first));
  assert.deepEqual([...first.rows, ...second.rows], catalog.rows);
  assert.equal(second.last, true);
});

test("Snapshots: a chunk that is requested again is identical, even if the catalog has changed", async () => {
  const catalog = new MemoryCatalog(3_000, 1_000);
  const { server } = serve(catalog);
  const first = await server.chunk(n2, undefined);
  const second = await server.chunk(n2, cursorAfter(first));
  catalog.rows = [];
  assert.deepEqual(await server.chunk(n2, cursorAfter(first)), second);
});

test("Snapshots: an unknown session restarts from the first row, with a new session id", async () => {
  const catalog = new MemoryCatalog(10, 10);
  const { server } = serve(catalog);
  const chunk = await server.chunk(n2, { session: "ff".repeat(16), after: Buffer.of(0x90) });
  assert.notEqual(chunk.session, "ff".repeat(16));
  assert.equal(chunk.rows.length, 11);
});

test("Snapshots: if no rows remain, an empty last chunk is returned", async () => {
  const catalog = new MemoryCatalog(10, 10);
  const { server } = serve(catalog);
  const chunk = await server.chunk(n2, cursorAfter(await server.chunk(n2, undefined)));
  assert.deepEqual([chunk.rows.length, chunk.last], [0, true]);
});

test("Snapshots: at most two views are open; a third is refused until one has been idle for a while", async () => {
  const catalog = new MemoryCatalog(10, 10);
  const { clock, server } = serve(catalog);
  const first = await server.chunk(n2, undefined);
  await server.chunk(n3, undefined);
  await assert.rejects(server.chunk(n4, undefined), (error) => hasCode(error, "node-busy"));
  clock.advance(3_000);
  await server.chunk(n2, cursorAfter(first));
  clock.advance(3_000);
  await server.chunk(n4, undefined); // evicts the second session, which has been idle for 6 s
  assert.equal(catalog.open, 2);
  assert.equal((await server.chunk(n2, cursorAfter(first))).session, first.session);
});

test("Snapshots: a peer that starts over loses its previous session, so that it does not block other peers", async () => {
  const catalog = new MemoryCatalog(10, 10);
  const { server } = serve(catalog);
  const first = await server.chunk(n2, undefined);
  const second = await server.chunk(n2, undefined);
  await server.chunk(n3, undefined);
  assert.equal(catalog.open, 2);
  assert.notEqual((await server.chunk(n2, cursorAfter(first))).session, first.session);
  assert.notEqual((await server.chunk(n2, cursorAfter(second))).session, second.session);
});

test("Snapshots: two peers that start concurrently do not open a third view", async () => {
  const catalog = new MemoryCatalog(10, 10);
  const { clock, server } = serve(catalog);
  await server.chunk(n2, undefined);
  await server.chunk(n3, undefined);
  clock.advance(6_000);
  await Promise.all([server.chunk(n4, undefined), server.chunk(n5, undefined)]);
  assert.equal(catalog.open, 2);
});

test("Snapshots: an idle session is closed after a minute", async () => {
  const catalog = new MemoryCatalog(10, 10);
  const { clock, server } = serve(catalog);
  const chunk = await server.chunk(n2, undefined);
  clock.advance(59_000);
  await server.chunk(n2, cursorAfter(chunk));
  clock.advance(59_000);
  assert.equal(catalog.open, 1);
  clock.advance(1_000);
  assert.equal(catalog.open, 0);
});

test("Snapshots: a view that fails is closed, and the error is returned", async () => {
  const catalog = new MemoryCatalog(10, 10);
  const { server } = serve(catalog);
  catalog.beforeRange = async () => {
    throw new DepositoError("catalog-damaged", "a wrong checksum");
  };
  await assert.rejects(server.chunk(n2, undefined), (error) => hasCode(error, "catalog-damaged"));
  assert.equal(catalog.open, 0);
});

test("Snapshots: a view that fails to close blocks no other session and does not crash the process", async () => {
  const catalog = new MemoryCatalog(10, 10);
  const { clock, server } = serve(catalog);
  const first = await server.chunk(n2, undefined);
  catalog.refuseToClose = new DepositoError("storage-failed", "closed already");
  clock.advance(60_000);
  await new Promise(setImmediate); // an unhandled rejection would crash the process here
  assert.deepEqual(server.logDemands, []);
  assert.notEqual((await server.chunk(n2, cursorAfter(first))).session, first.session);
});

test("Snapshots: concurrent requests for the same chunk share one read", async () => {
  const catalog = new MemoryCatalog(3_000, 1_000);
  const { server, sent } = serve(catalog);
  const first = await server.chunk(n2, undefined);
  const gate = Promise.withResolvers<void>();
  catalog.beforeRange = () => gate.promise;
  const second = server.chunk(n2, cursorAfter(first));
  const again = server.chunk(n2, cursorAfter(first));
  const behind = { session: first.session, after: Buffer.of(0x90) };
  await assert.rejects(server.chunk(n2, behind), (error) => hasCode(error, "node-busy"));
  gate.resolve();
  assert.deepEqual(await again, await second);
  assert.deepEqual(sent, [first, await second]);
});

test("Snapshots: closing the server closes every view", async () => {
  const catalog = new MemoryCatalog(10, 10);
  const { server } = serve(catalog);
  await server.chunk(n2, undefined);
  await server.close();
  assert.equal(catalog.open, 0);
});

test("Snapshots: every chunk carries the view's applied index, and the log after it is retained for the receiver", async () => {
  const catalog = new MemoryCatalog(3_000, 1_000);
  const { clock, server, sent } = serve(catalog);
  assert.deepEqual(server.logDemands, []);
  const first = await server.chunk(n2, undefined);
  const second = await server.chunk(n2, cursorAfter(first));
  assert.deepEqual([first.applied, second.applied], [1, 1]);
  assert.deepEqual(sent, [first, second]);
  assert.deepEqual(server.logDemands, [{ after: 1, isActive: true }]);
  clock.advance(60_000);
  assert.deepEqual(server.logDemands, []);
});

test("Snapshots: a view without a meta row is closed and not served", async () => {
  const catalog = new MemoryCatalog(1, 10);
  catalog.rows.pop();
  const { server } = serve(catalog);
  await assert.rejects(server.chunk(n2, undefined), (error) => hasCode(error, "catalog-damaged"));
  assert.deepEqual([catalog.open, server.logDemands], [0, []]);
});
