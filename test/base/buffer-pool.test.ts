import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";
import {
  BufferAccount,
  borrow,
  freeIdleBuffers,
  idleBytes,
  largeChunkBytes,
  pageBytes,
  recycle,
  takeBuffer,
} from "../../node/base/buffer-pool.ts";
import { FairSharePool } from "../../node/base/flow/fair-share-pool.ts";
import { memoryBudgets } from "../../node/base/memory-budgets.ts";
import { allocateTransient, freeBuffer } from "../../node/base/transient-buffers.ts";

const blockBytes = 64 * 1024;

beforeEach(freeIdleBuffers);

test("a recycled buffer is used again, and a stale view of it can neither read nor change the new bytes", () => {
  const stale = takeBuffer(blockBytes).fill(1);
  recycle(stale.buffer);
  assert.equal(idleBytes(), blockBytes);
  const next = takeBuffer(blockBytes + 132).fill(2);
  stale[0] = 1;
  assert.deepEqual([idleBytes(), stale.length, next[0]], [0, 0, 2]);
});

test("a buffer that a socket may still hold keeps its bytes, and is never lent again", () => {
  const loan = borrow(blockBytes);
  loan.bytes.fill(1);
  loan.end(false);
  takeBuffer(blockBytes).fill(2);
  assert.deepEqual(loan.bytes, Buffer.alloc(blockBytes, 1));
});

test("a full pool makes room for another size, and never keeps more than its limit", () => {
  const maxIdleBytes = memoryBudgets().idleBufferBytes;
  const taken = Array.from({ length: maxIdleBytes / largeChunkBytes + 3 }, () => takeBuffer(largeChunkBytes));
  for (const { buffer } of taken) recycle(buffer);
  assert.equal(idleBytes(), maxIdleBytes);
  recycle(takeBuffer(blockBytes).buffer);
  assert.equal(idleBytes(), maxIdleBytes - largeChunkBytes + blockBytes);
});

test("an account refuses at once beyond its share, which an abandoned loan frees too", () => {
  const account = new BufferAccount("readers", new FairSharePool(2 * largeChunkBytes));
  const loan = account.tryLend(largeChunkBytes - blockBytes);
  assert.equal(account.lentBytes, largeChunkBytes);
  assert.equal(account.tryLend(blockBytes), undefined);
  loan?.end(false);
  assert.equal(account.tryLend(largeChunkBytes)?.bytes.length, largeChunkBytes);
});

test("a frame's payload returns its buffer to the pool, but a part of it or a borrowed chunk does not", () => {
  const frame = allocateTransient(9 + blockBytes);
  freeBuffer(frame.subarray(9, -1), 9);
  freeBuffer(borrow(blockBytes).bytes);
  assert.equal(idleBytes(), 0);
  freeBuffer(frame.subarray(9), 9);
  assert.deepEqual([idleBytes(), frame.length], [blockBytes, 0]);
});

test("an aligned buffer is charged, detached and used again like any other, but only as an aligned one", () => {
  const account = new BufferAccount("writers", new FairSharePool(1.5 * largeChunkBytes));
  const stale = account.tryLendAligned(largeChunkBytes) ?? assert.fail();
  assert.equal(account.tryLendAligned(blockBytes), undefined);
  stale.bytes.fill(1);
  stale.end(true);
  recycle(new ArrayBuffer(largeChunkBytes + pageBytes));
  takeBuffer(largeChunkBytes).fill(2);
  assert.deepEqual([stale.bytes.length, idleBytes()], [0, largeChunkBytes]);
  const { bytes } = account.tryLendAligned(largeChunkBytes) ?? assert.fail();
  assert.deepEqual([bytes.length, bytes[0], idleBytes()], [largeChunkBytes + pageBytes, 1, 0]);
});
