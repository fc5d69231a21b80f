import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { createDatabase } from "../../../node/storage/system/leveldb-database.ts";
import { temporaryDirectory } from "../support.ts";

const secret = randomBytes(32);
const everything = { from: Buffer.of(0), before: Buffer.of(0xff) };

async function newDatabase(t: TestContext) {
  const path = await temporaryDirectory();
  const db = await createDatabase(path, { writeBufferBytes: 1 << 20, cacheBytes: 1 << 16 });
  t.after(() => db.close());
  const files = () => readdirSync(path).map((name) => join(path, name));
  return {
    db,
    files,
    put: (key: string, value: Buffer | undefined) => db.write([{ key: Buffer.from(key), value }], { sync: false }),
    hasSecret: () => files().some((file) => readFileSync(file).includes(secret)),
  };
}

test("LevelDB erasure: a replaced value goes, although it shares the only table with its successor", async (t) => {
  const { db, put, hasSecret } = await newDatabase(t);
  await put("a", secret);
  await put("a", Buffer.of(1));
  assert.ok(hasSecret());
  assert.ok(await db.eraseDeleted(t.signal));
  assert.ok(!hasSecret());
  assert.equal(db.get(Buffer.from("a"))?.[0], 1);
});

test("LevelDB erasure: deleted values go from many tables, and no concurrent write is undone", async (t) => {
  const { db, put, hasSecret } = await newDatabase(t);
  for (let at = 0; at < 400; at++) await put(`k${at}`, Buffer.alloc(50_000, at % 2 === 0 ? secret : 0));
  for (let at = 0; at < 400; at += 2) await put(`k${at}`, undefined);
  await put("a", Buffer.of(0));
  const erasing = db.eraseDeleted(t.signal);
  while ((await Promise.race([erasing, Promise.resolve("running")])) === "running") {
    const value = randomBytes(8);
    await put("a", value);
    await put("b", value);
    assert.ok(value.equals(db.get(Buffer.from("a")) ?? Buffer.of()));
  }
  assert.ok(await erasing);
  assert.equal((await db.first(everything, 1000)).length, 202);
  await db.close();
  assert.ok(!hasSecret());
});

for (const reader of ["snapshot", "scan"])
  test(`LevelDB erasure: it does not finish until an earlier ${reader} is closed`, async (t) => {
    const { db, put, hasSecret } = await newDatabase(t);
    await put("a", secret);
    await db.eraseDeleted(t.signal);
    const scan = db.rows(everything, 1);
    const snapshot = reader === "snapshot" ? db.snapshot() : void (await scan.next());
    await put("a", undefined);
    assert.equal(await db.eraseDeleted(AbortSignal.timeout(300)), false);

    const erasing = db.eraseDeleted(t.signal);
    await Promise.all([snapshot?.close(), scan.return(undefined)]);
    assert.ok(await erasing);
    assert.ok(!hasSecret());
  });

test("LevelDB erasure: a damaged table is not rewritten", async (t) => {
  const { db, put, files } = await newDatabase(t);
  await put("a", secret);
  await db.eraseDeleted(t.signal);
  const table = files().find((file) => file.endsWith(".ldb")) ?? assert.fail("no table");
  writeFileSync(table, readFileSync(table).fill(0, 20, 30), { flag: "r+" });
  assert.equal(await db.eraseDeleted(t.signal), false);
  assert.ok(files().includes(table));
});
