import assert from "node:assert/strict";
import { test } from "node:test";
import { newIdempotencyKey } from "../../../client/connection/idempotency-key.ts";

test("Library: idempotency keys differ even if the random numbers repeat, as on cloned machines", (t) => {
  t.mock.method(crypto, "getRandomValues", (bytes: Uint8Array) => bytes.fill(7));
  let nowMs = 1000;
  t.mock.method(performance, "now", () => (nowMs += 0.001));
  const keys = new Set(Array.from({ length: 1000 }, newIdempotencyKey));
  assert.equal(keys.size, 1000);
  for (const key of keys) assert.match(key, /^"[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}"$/);
});
