import assert from "node:assert/strict";
import { test } from "node:test";
import { budgetsFor } from "../../node/base/memory-budgets.ts";

const mebibyte = 1 << 20;

test("Memory budgets: a limit of 1 GiB or more is the same as none", () => {
  for (const limit of [1024, 65_536]) assert.deepEqual(budgetsFor(limit * mebibyte), budgetsFor());
});

test("Memory budgets: full caches and pools take at most a third of the limit", () => {
  for (let limit = 256; limit <= 1024; limit += 16) {
    const budgets = budgetsFor(limit * mebibyte);
    const sizes = [
      budgets.transferBytes,
      budgets.clientBufferBytes,
      budgets.pieceBytes,
      budgets.idleBufferBytes,
      budgets.blobCacheBytes,
      budgets.entryCacheBytes,
      ...Object.values({ ...budgets.segmentIndex, ...budgets.databases, installWriteBufferBytes: 0 }),
    ];
    assert.ok(sizes.reduce((sum, size) => sum + size) <= (limit * mebibyte) / 3, `${limit} MiB`);
  }
});
