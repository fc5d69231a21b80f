import assert from "node:assert/strict";
import { test } from "node:test";
import { largeChunkBytes } from "../../node/base/buffer-pool.ts";
import { FairSharePool } from "../../node/base/flow/fair-share-pool.ts";
import { budgetsFor } from "../../node/base/memory-budgets.ts";

const mebibyte = 1 << 20;

test("Memory budgets: a limit of 1 GiB or more is the same as none", () => {
  for (const limit of [1024, 65_536])
    assert.deepEqual(budgetsFor({ sizeBytes: limit * mebibyte, isChosen: true }), budgetsFor());
});

test("Memory budgets: full caches and pools take at most a third of the limit", () => {
  for (let limit = 256; limit <= 1024; limit += 16) {
    const budgets = budgetsFor({ sizeBytes: limit * mebibyte, isChosen: true });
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

test("Memory budgets: a container's limit shrinks caches, but only a chosen limit refuses more", () => {
  const full = budgetsFor();
  const found = budgetsFor({ sizeBytes: 256 * mebibyte, isChosen: false });
  const chosen = budgetsFor({ sizeBytes: 256 * mebibyte, isChosen: true });
  assert.ok(found.blobCacheBytes < full.blobCacheBytes);
  for (const name of [
    "connections",
    "requestsInFlight",
    "clientBufferBytes",
    "maxReservationBytes",
    "backlogBytes",
    "pendingEntryBytes",
    "auditBacklogBytes",
  ] as const) {
    assert.equal(found[name], full[name], name);
    assert.ok(chosen[name] < full[name], name);
  }
});

test("Memory budgets: within 256 MiB, four uploads of one client get large pieces", () => {
  const pool = new FairSharePool(budgetsFor({ sizeBytes: 256 * mebibyte, isChosen: true }).pieceBytes);
  for (let upload = 0; upload < 4; upload += 1) assert.ok(pool.tryAcquire("client", largeChunkBytes));
});

test("Memory budgets: the young heap grows only with memory above 256 MiB", () => {
  assert.deepEqual(
    [128, 256, 320, 512, 1024].map(
      (limit) => budgetsFor({ sizeBytes: limit * mebibyte, isChosen: true }).semiSpaceBytes,
    ),
    [mebibyte, mebibyte, 5 * mebibyte, 8 * mebibyte, undefined],
  );
});
