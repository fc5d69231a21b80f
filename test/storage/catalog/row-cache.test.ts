import assert from "node:assert/strict";
import { test } from "node:test";
import { RowCache } from "../../../node/storage/catalog/catalog-store.ts";

test("Row cache: returns the same array until the row is written", () => {
  const cache = new RowCache(() => 32_768);
  const value = Buffer.from("value");
  cache.set("key", value);
  assert.equal(cache.get("key"), value);
  cache.update("key", Buffer.from("another"));
  const another = cache.get("key");
  assert.equal(another?.toString(), "another");
  assert.equal(cache.get("key"), another);
  cache.update("key", undefined);
  assert.equal(cache.get("key"), undefined);
});

test("Row cache: a write does not cache a row that has not been read", () => {
  const cache = new RowCache(() => 32_768);
  cache.update("key", Buffer.from("value"));
  assert.equal(cache.get("key"), undefined);
});

test("Row cache: frequently read rows stay cached, and unused rows are evicted", () => {
  const cache = new RowCache(() => 32_768);
  const value = Buffer.from("value");
  cache.set("hot", value);
  cache.set("cold", value);
  for (let row = 0; row < 100_000; row += 1) {
    cache.set(`row ${row}`, value);
    if (row % 1000 === 0) assert.equal(cache.get("hot"), value);
  }
  assert.equal(cache.get("cold"), undefined);
});

test("Row cache: deleting a row invalidates it, however old its entry is", () => {
  const cache = new RowCache(() => 32_768);
  cache.set("aged", Buffer.from("value"));
  for (let row = 0; row < 16_384; row += 1) cache.set(`row ${row}`, Buffer.from("value"));
  assert.ok(cache.get("aged"));
  cache.update("aged", undefined);
  assert.equal(cache.get("aged"), undefined);
});

test("Row cache: large values are not cached", () => {
  const cache = new RowCache(() => 32_768);
  cache.set("large", Buffer.alloc(1 << 20));
  assert.equal(cache.get("large"), undefined);
});

test("Row cache: the row of a large bucket policy is cached, and such rows evict each other sooner", () => {
  const cache = new RowCache(() => 32_768);
  const value = Buffer.alloc(60_000);
  cache.set("first", value);
  assert.equal(cache.get("first"), value);
  for (let row = 0; row < 3000; row += 1) cache.set(`row ${row}`, value);
  assert.equal(cache.get("first"), undefined);
});

test("Row cache: readers that need more rows than fit keep few of them, and see every write", () => {
  const cache = new RowCache(() => 1000);
  const read = (key: string) => cache.get(key) ?? cache.offer(key, Buffer.from("old"));
  const keys = Array.from({ length: 3000 }, (_, row) => `row ${row}`);
  keys.forEach(read);
  const later = keys.map((key) => `later ${key}`);
  later.forEach(read);
  const last = later.slice(-20);
  for (const key of last) cache.update(key, undefined);

  assert.ok(last.every((key) => cache.get(key) === undefined));
  const kept = later.filter((key) => cache.get(key) !== undefined).length;
  assert.ok(kept > 100 && kept < 300, String(kept));
});
