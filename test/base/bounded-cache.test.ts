import assert from "node:assert/strict";
import { test } from "node:test";
import { BoundedCache } from "../../node/base/bounded-cache.ts";

test("BoundedCache: the oldest entries go when the sizes pass the bound, and a replaced entry counts once", () => {
  const cache = new BoundedCache<string, number>(() => 100);
  const kept = () => ["a", "b", "c", "d"].filter((key) => cache.get(key) !== undefined).join("");
  for (const key of ["a", "b", "b", "b", "c"]) cache.set(key, 1, 30);
  assert.equal(kept(), "abc");
  cache.set("d", 1, 30);
  assert.equal(kept(), "cd");
  cache.set("c", 1, 500);
  assert.equal(kept(), "c");
});
