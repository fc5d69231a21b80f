import assert from "node:assert/strict";
import { test } from "node:test";
import { writeSequence } from "../../../node/base/ids.ts";
import { SmallBlobBatcher } from "../../../node/peers/calls/small-blob-batcher.ts";
import { blobOf } from "../../storage/blobs/builders.ts";

test("Batches of small blobs share a request, are never split, and each gets its own results", async () => {
  const requests: number[] = [];
  const batcher = new SmallBlobBatcher({
    maxBytes: 50,
    send: async (blobs) => {
      requests.push(blobs.length);
      return blobs.map((_, at) => writeSequence(at));
    },
  });
  const batchOf = (length: number) => batcher.store(Array.from({ length }, () => blobOf(10)));
  assert.deepEqual(await Promise.all([2, 2, 3].map(batchOf)), [
    [0, 1],
    [2, 3],
    [0, 1, 2],
  ]);
  assert.deepEqual(requests, [4, 3]);
});

test("Batches of restricted keys and of others take one request each, in whichever order they arrive", async () => {
  const requests: (boolean | undefined)[][] = [];
  const batcher = new SmallBlobBatcher({
    maxBytes: 1000,
    send: async (blobs) => {
      requests.push(blobs.map(({ sparesUndo }) => sparesUndo));
      return blobs.map((_, at) => writeSequence(at));
    },
  });
  await Promise.all([true, false, true, false].map((sparesUndo) => batcher.store([{ ...blobOf(10), sparesUndo }])));
  assert.deepEqual(requests, [
    [true, true],
    [false, false],
  ]);
});
