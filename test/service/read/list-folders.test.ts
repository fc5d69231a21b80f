import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { systemClock } from "../../../node/base/clock.ts";
import { TickLimiter } from "../../../node/base/flow/tick-limiter.ts";
import { currentLevel } from "../../../node/catalog/model/level.ts";
import type { CatalogReader } from "../../../node/catalog/model/types.ts";
import { accessKeyRange, parseAccessKeyKey } from "../../../node/catalog/tables/keys.ts";
import { list } from "../../../node/service/read/list.ts";
import type { ListRequest } from "../../../node/service/read/list-types.ts";
import { ann, founding, nodes, remove, TestCatalog } from "../../catalog/support/fixture.ts";
import { folderRowsRange } from "../../catalog/support/folder-invariants.ts";
import { byKey, put } from "../../catalog/support/history-fixture.ts";
import { checkCatalog } from "../../catalog/support/invariant-checker.ts";
import { grantOf, grantTo } from "../../support/grants.ts";
import { examples } from "../../support/long-form.ts";
import { MapCatalog } from "../../support/map-catalog.ts";

const numbered = (count: number, nameOf: (at: number) => string) =>
  Array.from({ length: count }, (_, at) => nameOf(at));
const folders = numbered(20, (at) => `t/p${10 + at}/`);

test("Folder rows: a listing reads one row for each entry, however full the folders are", async () => {
  const names = ["t/", "t/_SUCCESS", ...folders.flatMap((folder) => numbered(10, (at) => folder + at)), "t/z"];
  const cost = await listing(catalogOf(names), { prefix: "t/" });
  assert.deepEqual(cost.page, { records: ["t/", "t/_SUCCESS", "t/z"], prefixes: folders, next: undefined });
  assert.deepEqual([cost.rows, cost.seeks], [23, 0]);
});

test("Folder rows: a key sees only the folders that it may list", async () => {
  const catalog = catalogOf(folders.map((folder) => `${folder}in/x`));
  byKey(catalog, "read", "t/p12/in/");
  const keyId = parseAccessKeyKey(catalog.range(accessKeyRange(undefined))[0]?.key ?? assert.fail("no key"));
  const limited = await listing(catalog, { prefix: "t/", grant: grantOf(catalog, keyId) });
  assert.deepEqual(limited.page.prefixes, ["t/p12/"]);
});

test("Folder rows: a name of 500 segments has rows for 16, is listed at every depth, and leaves none behind", async () => {
  const name = `${"a/".repeat(500)}x`;
  const catalog = catalogOf([name]);
  assert.equal(catalog.range(folderRowsRange).length, 1 + 2 * 16);
  for (const depth of [0, 15, 16, 17, 499]) {
    const prefix = "a/".repeat(depth);
    assert.deepEqual((await listing(catalog, { prefix })).page.prefixes, [`${prefix}a/`]);
  }
  catalog.apply(remove({ name }));
  assert.deepEqual(catalog.range(folderRowsRange), []);
});

// Mostly folders, so that there are runs of them. é and ê have the same first byte.
const segment = fc.stringMatching(/^[-0abéê😀]{1,2}$/u);
const tail = fc.oneof(
  { weight: 20, arbitrary: fc.constantFrom("/", "/x", "/y", "//", "/x/y") },
  { weight: 1, arbitrary: fc.constant("") },
);
const entry = fc.tuple(segment, tail).map((parts) => parts.join(""));

test("Folder rows: every page equals that of a catalog without them, after deposits and removals", async () => {
  const query = fc.record({
    start: fc.oneof(fc.constant(""), fc.constantFrom("a", "é", "a/")),
    after: fc.option(fc.oneof(segment, entry), { nil: undefined, freq: 3 }),
    limit: fc.constantFrom(1, 3, 1000),
  });
  await fc.assert(
    fc.property(
      fc.constantFrom("", "t/", "t//", "d/".repeat(15), "d/".repeat(16)),
      fc.uniqueArray(entry, { minLength: 25, maxLength: 50 }),
      fc.subarray(["", "/x"]),
      fc.array(query, { minLength: 20, maxLength: 20 }),
      async (folder, entries, odd, queries) => {
        const names = [...entries, ...(folder === "" ? [] : odd)].map((each) => folder + each);
        const [withRows, without] = [catalogOf(names), catalogOf(names, 5)];
        for (const name of names.slice(0, 5)) for (const each of [withRows, without]) each.apply(remove({ name }));
        checkCatalog(withRows);
        for (const { start, after, limit } of queries) {
          const request = { prefix: folder + start, after: after && folder + after, limit };
          assert.deepEqual((await listing(withRows, request)).page, (await listing(without, request)).page);
        }
      },
    ),
    { numRuns: examples(25, 500) },
  );
});

function catalogOf(names: readonly string[], level = currentLevel): TestCatalog {
  const catalog = new TestCatalog({ ...founding(nodes(3)), level });
  for (const [at, name] of names.entries()) assert.equal(put(catalog, name, "x", 1000 + at).type, "deposited");
  return catalog;
}

/** A page with the delimiter `/`, the rows that it read, and how many of them each took a seek. */
async function listing(catalog: TestCatalog, request: Pick<ListRequest, "prefix"> & Partial<ListRequest>) {
  const rows = new MapCatalog();
  rows.write([...catalog.rows.values()]);
  let seeks = 0;
  const reader: CatalogReader = {
    get: (key) => rows.get(key),
    range: async (bounds) => {
      const found = await rows.range(bounds);
      if (bounds.groups !== undefined) seeks += found.length;
      return found;
    },
  };
  const defaults = { grant: grantTo({ clientId: ann }), delimiter: "/", after: undefined, limit: 1000 };
  const page = await list(reader, new TickLimiter(systemClock), { ...defaults, ...request });
  return { page: { ...page, records: page.records.map(({ name }) => name) }, rows: rows.rowsRead, seeks };
}
