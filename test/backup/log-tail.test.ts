import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, test } from "node:test";
import { withLogTail } from "../../node/backup/log-tail.ts";
import { logIndex, newClientId, term } from "../../node/base/ids.ts";
import { applyEntries, readMeta } from "../../node/catalog/apply/apply.ts";
import type { CatalogReader } from "../../node/catalog/model/types.ts";
import { keyAfter } from "../../node/catalog/tables/keys.ts";
import { readClient } from "../../node/catalog/tables/read-rows.ts";
import type { LogStore } from "../../node/storage/types.ts";
import { deposit, nodes, remove, TestCatalog } from "../catalog/support/fixture.ts";
import { commandEntry, foundingOf, registerClient, temporaryFolder, withDisk } from "../consensus/support/node-disk.ts";
import { MapCatalog } from "../support/map-catalog.ts";
import { backupOf, catalogWith, contentOf, rowsOf } from "./support.ts";

/** A stub log that contains only these entries. */
function logOf(entries: ReturnType<typeof commandEntry>[], commitIndex = 0): LogStore {
  return {
    recovered: { commitIndex },
    read: async (from: number, maxBytes: number) =>
      entries.filter(({ index }) => index >= from).slice(0, Math.max(1, maxBytes >> 18)),
  } as unknown as LogStore;
}

/** All rows of the range, read `limit` at a time. */
async function inPages(catalog: CatalogReader, range: Parameters<CatalogReader["range"]>[0]) {
  const rows = [];
  for (let { from } = range; ;) {
    const page = await catalog.range({ ...range, from });
    assert.ok(page.length <= range.limit);
    rows.push(...page);
    const last = page.at(-1);
    if (last === undefined || page.length < range.limit) return rows;
    from = keyAfter(last.key);
  }
}

describe("the catalog of a stopped node", () => {
  test("includes unapplied log entries without modifying the disk", async (t) => {
    const clientId = newClientId();
    await withDisk(join(temporaryFolder(t), "n1"), foundingOf("n1"), async ({ catalog, log }) => {
      const entries = [commandEntry(2), commandEntry(3, registerClient(clientId)), commandEntry(4)];
      await log.persist({ hardState: { term: term(1), votedFor: undefined }, append: entries });
      await catalog.write(applyEntries(catalog, readMeta(catalog), entries.slice(0, 1)).writes, { sync: true });
      const { view: tail } = await withLogTail(catalog, log);
      assert.equal(readMeta(tail).applied.index, 4);
      assert.ok(readClient(tail, clientId));
      const { header, catalog: restored } = await contentOf(await backupOf(tail));
      assert.equal(header.applied.index, 4);
      assert.ok(readClient(restored, clientId));
      assert.equal(readMeta(catalog).applied.index, 2);
    });
  });

  test("counts only the changes that are known to be committed", async (t) => {
    const path = join(temporaryFolder(t), "n1");
    const append = [2, 3, 4].map((index) => commandEntry(index, registerClient(newClientId())));
    await withDisk(path, foundingOf("n1"), async ({ catalog }) => {
      const { view, committed } = await withLogTail(catalog, logOf(append, 3));
      assert.deepEqual([committed.changes, readMeta(view).changes], [2, 3]);
    });
  });

  test("is unchanged if the log has no unapplied entries", async () => {
    const { catalog } = catalogWith(5);
    assert.deepEqual(await rowsOf((await withLogTail(catalog, logOf([]))).view), await rowsOf(catalog));
  });

  test("omits rows that unapplied entries delete", async () => {
    const founded = new TestCatalog();
    for (let at = 0; at < 40; at += 1) founded.apply(deposit(`bytes ${at}`, at + 1, nodes(2), { name: `f${at}` }));
    const catalog = new MapCatalog();
    catalog.write([...founded.rows.values()]);
    const entries = [];
    for (let at = 0; at < 40; at += 2) {
      entries.push(founded.entry(remove({ name: `f${at}` })));
      founded.apply(remove({ name: `f${at}` }));
    }
    const { view: tail } = await withLogTail(catalog, logOf(entries));
    const files = { from: Buffer.of(0x30), before: Buffer.of(0x31) };
    const rows = await inPages(tail, { ...files, limit: 3 });
    assert.equal(rows.length, 20);
    assert.deepEqual(rows, await inPages(tail, { ...files, limit: 1000 }));
  });

  test("returns changed and new rows exactly once and in order when read in pages", async () => {
    const { catalog, meta } = catalogWith(600);
    const entries = Array.from({ length: 500 }, (_, at) => commandEntry(meta.applied.index + 1 + at));
    const expected = new MapCatalog();
    expected.write(await rowsOf(catalog));
    expected.write(applyEntries(catalog, meta, entries).writes);
    const { view: tail } = await withLogTail(catalog, logOf(entries));
    assert.equal(readMeta(tail).applied.index, logIndex(meta.applied.index + 500));
    const bounds = { from: Buffer.of(0), before: Buffer.of(0xff) };
    for (const limit of [1, 7, 256])
      assert.deepEqual(await inPages(tail, { ...bounds, limit }), await rowsOf(expected), `pages of ${limit}`);
  });
});
