import assert from "node:assert/strict";
import { readdir, truncate } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import * as fc from "fast-check";
import { Level } from "level";
import { prefixRange } from "../../../node/catalog/tables/key-space.ts";
import { LevelDbClosedError } from "../../../node/storage/disk/storage-disk.ts";
import { createDatabase } from "../../../node/storage/system/leveldb-database.ts";
import { firstRowsOfGroups } from "../../../node/storage/system/leveldb-groups.ts";
import { MapCatalog } from "../../support/map-catalog.ts";
import { temporaryDirectory } from "../support.ts";

const memory = { writeBufferBytes: 1 << 16, cacheBytes: 1 << 16 };
const rowOf = (key: Uint8Array) => ({ key, value: Buffer.from(`of ${Buffer.from(key).toString("hex")}`) });
const bySlash = { headBytes: 0, prefix: "", delimiter: "/" };
const everything = { from: Buffer.of(0), before: Buffer.of(0xff) };

test("LevelDB groups: a read returns the first row of each group, whatever bytes the keys begin with", async () => {
  const database = new Level<Uint8Array, Uint8Array>(await temporaryDirectory(), {
    keyEncoding: "view",
    valueEncoding: "view",
  });
  const text = (minLength: number, maxLength: number) =>
    fc.string({ unit: fc.constantFrom("a", "b", "/", "é", "😀", "\ufffd", "\ufeff"), minLength, maxLength });
  // Among them, the beginnings of UTF-8 sequences.
  const heads = fc.array(fc.constantFrom(0x00, 0x2f, 0x80, 0xc3, 0xe2, 0xed, 0xf0, 0x9f), {
    minLength: 1,
    maxLength: 4,
  });
  const folders = fc.array(fc.tuple(text(1, 4), fc.constantFrom(1, 1, 3, 150)), { maxLength: 20 });
  await fc.assert(
    fc.property(
      heads,
      folders,
      text(0, 1),
      text(1, 2),
      fc.integer({ min: 1, max: 30 }),
      async (head, folders, prefix, delimiter, limit) => {
        const keyOf = (name: string) => Buffer.concat([Buffer.from(head), Buffer.from(name)]);
        const rows = folders.flatMap(([name, count]) =>
          Array.from({ length: count }, (_, at) => rowOf(keyOf(`${name}${at || ""}`))),
        );
        const model = new MapCatalog();
        model.write(rows);
        await database.clear();
        await database.batch(rows.map((row) => ({ type: "put", ...row })));
        const read = { ...prefixRange(keyOf(prefix)), limit, groups: { headBytes: head.length, prefix, delimiter } };
        assert.deepEqual(await firstRowsOfGroups(database, { ...read, snapshot: undefined }), await model.range(read));
      },
    ),
    { numRuns: 60 },
  );
  await database.close();
});

test("LevelDB groups: a key that is not text is returned as it is, so that its checksum decides", async () => {
  const database = await createDatabase(await temporaryDirectory(), memory);
  const rows = [Buffer.from("a/1"), Buffer.of(0x62, 0x80, 0x2f)].map(rowOf);
  await database.write(rows, { sync: false });
  assert.deepEqual(await database.first(everything, 10, bySlash), rows);
  await database.close();
});

test("LevelDB groups: a read of a closed database fails as closed, not as damaged", async () => {
  const database = await createDatabase(await temporaryDirectory(), memory);
  await database.close();
  await assert.rejects(database.first(everything, 10, bySlash), LevelDbClosedError);
});

test("LevelDB groups: an unreadable table fails the read, even if the later tables fill the page", async () => {
  const folder = await temporaryDirectory();
  const open = () => new Level<Uint8Array, Uint8Array>(folder, { keyEncoding: "view", valueEncoding: "view" });
  // Each opening turns the previous writes into a table.
  for (const names of [["a/1"], ["b/1", "c/1", "d/1"], []]) {
    const database = open();
    await database.batch(names.map((name) => ({ type: "put", ...rowOf(Buffer.from(name)) })));
    await database.close();
  }
  const [first = ""] = (await readdir(folder)).filter((name) => name.endsWith(".ldb")).sort();
  await truncate(join(folder, first), 10);
  const database = open();
  await database.open();
  await assert.rejects(firstRowsOfGroups(database, { ...everything, limit: 1, groups: bySlash, snapshot: undefined }));
  await database.close();
});
