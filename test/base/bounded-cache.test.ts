import assert from "node:assert/strict";
import { test } from "node:test";
import { admitEvery, BoundedCache } from "../../node/base/bounded-cache.ts";

test("BoundedCache: the oldest entries go when the sizes pass the bound, and a replaced entry counts once", () => {
  const cache = new BoundedCache<string, number>(() => 100);
  const kept = () => ["a", "b", "c", "d"].filter((key) => cache.get(key) !== undefined).join("");
  for (const key of ["a", "b", "b", "b", "c"]) cache.set(key, 1, 30);
  assert.equal(kept(), "abc");
  cache.set("d", 1, 30);
  assert.equal(kept(), "cd");
});

test("BoundedCache: once it has been full, it keeps few new entries, and never a replaced value", () => {
  const cache = new BoundedCache<number, string>(() => 100);
  const keys = Array.from({ length: 101 + 10 * admitEvery }, (_, key) => key);
  for (const key of keys) cache.set(key, "old");
  assert.equal(keys.slice(101).filter((key) => cache.get(key) !== undefined).length, 10);
  for (const key of keys) assert.equal(cache.set(key, "new"), cache.get(key));
  assert.ok(keys.every((key) => cache.get(key) !== "old"));
});
