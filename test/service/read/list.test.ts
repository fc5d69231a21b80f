import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { nameMatcher, segmentMatcher } from "../../../client/base/name-search.ts";
import { systemClock } from "../../../node/base/clock.ts";
import { TickLimiter } from "../../../node/base/flow/tick-limiter.ts";
import { newBlobId, newClientId, parseReplicaCount, type Sha256, version } from "../../../node/base/ids.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { fileKey } from "../../../node/catalog/tables/keys.ts";
import { encodeFile } from "../../../node/catalog/tables/row-codec.ts";
import { list } from "../../../node/service/read/list.ts";
import type { ListPage } from "../../../node/service/read/list-types.ts";
import { search } from "../../../node/service/read/search.ts";
import { grantTo } from "../../support/grants.ts";
import { MapCatalog } from "../../support/map-catalog.ts";

const clientId = newClientId();
const everything = { prefix: "", delimiter: undefined, after: undefined, limit: 1000 };
type ListOverrides = Partial<{
  prefix: string;
  delimiter: string | undefined;
  after: string | undefined;
  limit: number;
  search: (name: string) => boolean;
  searchInside: ((segment: string) => boolean) | undefined;
  isAborted: () => boolean;
}>;

test("List: names are sorted by their UTF-8 bytes, not by UTF-16", async () => {
  const catalog = catalogOf(["a", "\u{1f600}", "\uff5e", "é", "Z"]);
  assert.deepEqual(namesOf(await listPage(catalog, {})), ["Z", "a", "é", "\uff5e", "\u{1f600}"]);
});

test("List: names with a common prefix up to the delimiter form one group, sorted among the names", async () => {
  const catalog = catalogOf(["a", "b/1", "b/2", "b/c/3", "b0", "c/1"]);
  const page = await listPage(catalog, { delimiter: "/" });
  assert.deepEqual([namesOf(page), page.prefixes, page.next], [["a", "b0"], ["b/", "c/"], undefined]);
  const inside = await listPage(catalog, { delimiter: "/", prefix: "b/" });
  assert.deepEqual([namesOf(inside), inside.prefixes], [["b/1", "b/2"], ["b/c/"]]);
});

test("List: a page that ends with a group continues after the whole group", async () => {
  const catalog = catalogOf(["a/1", "a/2", "b"]);
  const first = await listPage(catalog, { delimiter: "/", limit: 1 });
  assert.deepEqual([first.prefixes, first.next], [["a/"], "a/"]);
  const second = await listPage(catalog, { delimiter: "/", limit: 1, after: "a/" });
  assert.deepEqual([namesOf(second), second.prefixes, second.next], [["b"], [], undefined]);
});

test("List: a page that ends with the last entry has no next cursor", async () => {
  const page = await listPage(catalogOf(["a", "b"]), { limit: 2 });
  assert.equal(page.next, undefined);
});

test("List: another client's files are never listed", async () => {
  const catalog = catalogOf(["mine"]);
  write(catalog, newClientId(), "theirs");
  assert.deepEqual(namesOf(await listPage(catalog, {})), ["mine"]);
});

test("List: only a few of many concurrent lists are decoded per event loop tick", async () => {
  let due: (() => void)[] = [];
  const ticks = new TickLimiter({ ...systemClock, defer: (task) => due.push(task) });
  const catalog = catalogOf(Array.from({ length: 300 }, (_, at) => `${at}`));
  const lists = Array.from({ length: 10 }, () => list(catalog, ticks, { grant: grantTo({ clientId }), ...everything }));
  let listed = 0;
  for (const each of lists) each.then(({ records }) => (listed += records.length)).catch(assert.fail);
  const partsPerTick: number[] = [];
  while (listed < 300 * lists.length) {
    await new Promise((resolve) => setImmediate(resolve)); // runs everything that needs no limiter slot
    const parts = due;
    due = [];
    for (const part of parts) part();
    partsPerTick.push(parts.length);
  }
  assert.equal(Math.max(...partsPerTick), 4);
  assert.equal(
    partsPerTick.reduce((sum, parts) => sum + parts),
    lists.length,
  );
});

test("List: reading stops when the request is aborted", async () => {
  const catalog = catalogOf(Array.from({ length: 2000 }, (_, at) => `${at}`));
  let ticks = 0;
  const isAborted = () => ++ticks === 1;
  await assert.rejects(listPage(catalog, { isAborted, limit: 2000 }), { code: "upload-aborted" });
  assert.deepEqual([ticks, catalog.rowsRead], [1, 1024]);
});

test("List: a group of 20,000 files costs one seek, not 20,000 rows", async () => {
  const catalog = catalogOf([...Array.from({ length: 20_000 }, (_, at) => `big/${at}`), "small/1", "z"]);
  const page = await listPage(catalog, { delimiter: "/" });
  assert.deepEqual([page.prefixes, namesOf(page)], [["big/", "small/"], ["z"]]);
  assert.ok(catalog.rowsRead < 500, `${catalog.rowsRead} rows were read`);
});

test("List: a page of folders reads few rows of each large folder, and many small folders per read", async () => {
  const folders = Array.from({ length: 200 }, (_, at) => `${1000 + at}/`);
  const costOf = async (filesInEach: number) => {
    const inside = Array.from({ length: filesInEach }, (_, at) => at);
    const catalog = catalogOf(folders.flatMap((folder) => inside.map((at) => `${folder}${at}`)));
    let reads = 0;
    const page = await listPage(catalog, { delimiter: "/", isAborted: () => (reads += 1) === 0 });
    assert.deepEqual(page.prefixes, folders);
    return { reads, rows: catalog.rowsRead };
  };
  const [small, large] = [await costOf(3), await costOf(70)];
  assert.ok(small.reads < 10, `${small.reads} reads of small folders`);
  assert.ok(large.rows < 10 * folders.length, `${large.rows} rows of large folders`);
});

test("List: plain files are read in large batches, even with a delimiter", async () => {
  const catalog = catalogOf(Array.from({ length: 3000 }, (_, at) => `${at}`));
  let reads = 0;
  const page = await listPage(catalog, { delimiter: "/", limit: 3000, isAborted: () => (reads += 1) === 0 });
  assert.equal(page.records.length, 3000);
  assert.ok(reads < 10, `${reads} reads`);
});

test("List: a search matches the names of files and folders at any depth, ignoring case and accents", async () => {
  const catalog = catalogOf([
    "Cats/1",
    "Cats/2",
    "a/cat.txt",
    "a/dog/2",
    "a/le Ca\u0302t/x/1",
    "a/le Ca\u0302t/y",
    "câta",
  ]);
  const found = await listPage(catalog, { delimiter: "/", search: nameMatcher(["cat"]) });
  assert.deepEqual(
    [found.prefixes, namesOf(found)],
    [
      ["Cats/", "a/le Ca\u0302t/"],
      ["a/cat.txt", "câta"],
    ],
  );
  const inside = await listPage(catalog, { delimiter: "/", search: nameMatcher(["cat"]), prefix: "a/" });
  assert.deepEqual([inside.prefixes, namesOf(inside)], [["a/le Ca\u0302t/"], ["a/cat.txt"]]);
  assert.deepEqual(namesOf(await listPage(catalog, { search: nameMatcher(["CATS"]) })), ["Cats/1", "Cats/2"]);
});

test("List: a search for several texts finds the names that contain all of them, in any order", async () => {
  const catalog = catalogOf([
    "2026 invoices/a",
    "Invoice 1 2025.pdf",
    "Invoice 1 2026.pdf",
    "invoices/2026/a",
    "invoices/b 2026",
    "invoices/c",
  ]);
  const page = await listPage(catalog, { delimiter: "/", search: nameMatcher(["invoice", "2026"]) });
  assert.deepEqual(page.prefixes, ["2026 invoices/", "invoices/2026/"]);
  assert.deepEqual(namesOf(page), ["Invoice 1 2026.pdf", "invoices/b 2026"]);
});

test("List: a search text with * is also a pattern for the whole name of a file or a folder", async () => {
  const catalog = catalogOf(["2026/Report.PDF", "a.pdf", "a.pdf.bak", "aba", "reports/x.txt", "x a*a y"]);
  const found = async (...texts: readonly string[]) => {
    const page = await listPage(catalog, { delimiter: "/", search: nameMatcher(texts) });
    return [...page.prefixes, ...namesOf(page)];
  };
  assert.deepEqual(await found("*.pdf"), ["2026/Report.PDF", "a.pdf"]);
  assert.deepEqual(await found("rep*"), ["reports/", "2026/Report.PDF"]);
  assert.deepEqual(await found("*.pdf", "2026"), ["2026/Report.PDF"]);
  assert.deepEqual(await found("2026/*.pdf"), ["2026/Report.PDF"]);
  assert.deepEqual(await found("a*a"), ["aba", "x a*a y"]);
  assert.deepEqual(await found("ab*ba"), [], "the parts of a pattern do not overlap");
});

test("List: a search pattern with many stars does not backtrack", async () => {
  const page = await listPage(catalogOf(["a".repeat(1000)]), { search: nameMatcher([`${"*a".repeat(400)}*b*`]) });
  assert.deepEqual(namesOf(page), []);
});

test("List: a search continues where its page ended, however few matches the page had", async () => {
  const names = Array.from({ length: 5000 }, (_, at) => `${1000 + at}${at % 1700 === 0 ? "/found/" : "/"}x`);
  const catalog = catalogOf(names);
  for (const limit of [1, 2, 1000]) {
    const found: string[] = [];
    let after: string | undefined;
    do {
      const query = {
        grant: grantTo({ clientId }),
        ...everything,
        delimiter: "/",
        search: nameMatcher(["found"]),
        after,
        limit,
      };
      const page = await search(catalog, new TickLimiter(systemClock), query, 1024);
      found.push(...page.prefixes);
      after = page.next;
    } while (after !== undefined);
    assert.deepEqual(found, ["1000/found/", "2700/found/", "4400/found/"]);
  }
});

test("List: a matching folder does not hide what matches by its own name, on pages of any size", async () => {
  const names = ["invoices/", "invoices/a", "invoices/invoice-1.pdf", "invoices/old invoices/invoice-2.pdf"];
  const catalog = catalogOf([...names, "invoices/old invoices/z", "invoices/z/b", "z"]);
  const searches = { search: nameMatcher(["invoice"]), searchInside: segmentMatcher(["invoice"]) };
  for (const limit of [1, 2, 3, 1000]) {
    const found: string[] = [];
    let after: string | undefined;
    do {
      const page = await listPage(catalog, { delimiter: "/", ...searches, after, limit });
      found.push(...page.prefixes, ...namesOf(page));
      after = page.next;
    } while (after !== undefined);
    assert.deepEqual(found.sort(), ["invoices/", names[2], "invoices/old invoices/", names[3]]);
  }
});

test("List: a search for / skips the contents of each folder", async () => {
  const catalog = catalogOf([...Array.from({ length: 20_000 }, (_, at) => `big/${at}`), "small/1", "z"]);
  const page = await listPage(catalog, {
    delimiter: "/",
    search: nameMatcher(["/"]),
    searchInside: segmentMatcher(["/"]),
  });
  assert.deepEqual([page.prefixes, namesOf(page)], [["big/", "small/"], []]);
  assert.ok(catalog.rowsRead < 3000, `${catalog.rowsRead} rows were read`);
});

// A small alphabet makes prefixes, groups and cursors collide often. é and 😀 test the byte order.
const segment = fc.stringMatching(/^[abcé😀-]{1,3}$/u);
const name = fc.array(segment, { minLength: 1, maxLength: 4 }).map((segments) => segments.join("/"));
const fragment = fc.stringMatching(/^[ab/é😀-]{0,4}$/u);

test("List: every page matches a naive implementation that sorts, groups and slices all names", async () => {
  await fc.assert(
    fc.property(
      fc.uniqueArray(name, { maxLength: 40 }),
      fragment,
      fc.option(fc.constantFrom("/", "a", "-", "b/", "😀"), { nil: undefined }),
      fc.option(fc.oneof(fragment, name), { nil: undefined }),
      fc.integer({ min: 1, max: 8 }),
      async (names, prefix, delimiter, after, limit) => {
        const request = { grant: grantTo({ clientId }), prefix, delimiter, after, limit };
        const page = await list(catalogOf(names), new TickLimiter(systemClock), request);
        assert.deepEqual({ ...page, records: namesOf(page) }, naiveList(names, request));
      },
    ),
    { numRuns: 400 },
  );
});

test("List: following next visits every entry once, in order, whatever the page size", async () => {
  await fc.assert(
    fc.property(
      fc.uniqueArray(name, { maxLength: 40 }),
      fc.option(fc.constantFrom("/", "a", "-"), { nil: undefined }),
      fc.integer({ min: 1, max: 5 }),
      async (names, delimiter, limit) => {
        const catalog = catalogOf(names);
        const whole = await listPage(catalog, { delimiter });
        const visited = { records: [] as string[], prefixes: [] as string[] };
        let after: string | undefined;
        do {
          const page = await listPage(catalog, { delimiter, limit, after });
          assert.ok(page.records.length + page.prefixes.length <= limit);
          visited.records.push(...namesOf(page));
          visited.prefixes.push(...page.prefixes);
          after = page.next;
        } while (after !== undefined);
        assert.deepEqual(visited, { records: namesOf(whole), prefixes: whole.prefixes });
      },
    ),
    { numRuns: 200 },
  );
});

/** A slow reference implementation of `list`. */
function naiveList(
  names: readonly string[],
  {
    prefix,
    delimiter,
    after,
    limit,
  }: { prefix: string; delimiter: string | undefined; after: string | undefined; limit: number },
) {
  const groupOf = (text: string) => {
    const at = delimiter === undefined || !text.startsWith(prefix) ? -1 : text.indexOf(delimiter, prefix.length);
    return at === -1 ? undefined : text.slice(0, at + (delimiter ?? "").length);
  };
  const isAfter = (text: string) => after === undefined || Buffer.compare(Buffer.from(text), Buffer.from(after)) > 0;
  const passedGroup = after !== undefined && groupOf(after) === after ? after : undefined;
  const entries = [...names]
    .sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
    .filter((text) => text.startsWith(prefix) && isAfter(text))
    .filter((text) => passedGroup === undefined || !text.startsWith(passedGroup))
    .map((text) => groupOf(text) ?? text)
    .filter((text, at, all) => all.indexOf(text) === at);
  const page = entries.slice(0, limit);
  const isGroup = (text: string) => groupOf(text) === text;
  return {
    records: page.filter((text) => !isGroup(text)),
    prefixes: page.filter(isGroup),
    next: entries.length > limit ? page.at(-1) : undefined,
  };
}

function listPage(catalog: MapCatalog, query: ListOverrides): Promise<ListPage> {
  return list(catalog, new TickLimiter(systemClock), { grant: grantTo({ clientId }), ...everything, ...query });
}

function namesOf({ records }: ListPage): string[] {
  return records.map((record) => record.name);
}

function catalogOf(names: readonly string[]): MapCatalog {
  const catalog = new MapCatalog();
  for (const each of names) write(catalog, clientId, each);
  return catalog;
}

function write(catalog: MapCatalog, owner: typeof clientId, text: string): void {
  const replicas = parseReplicaCount(1);
  assert.ok(replicas);
  const record = {
    clientId: owner,
    name: parseFileName(text),
    blob: { blobId: newBlobId(), sizeBytes: 0, sha256: "0".repeat(64) as Sha256 },
    contentType: "text/plain",
    replicas,
    version: version(1),
    createdAt: 0,
    updatedAt: 0,
    holders: [],
  };
  catalog.write([{ key: fileKey(owner, record.name), value: encodeFile(record) }]);
}
