import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { test } from "node:test";
import type { ApiResponse } from "../../../../../node/api/exchange.ts";
import { readSource } from "../../../../../node/api/transfer/copy-source.ts";
import { freeTransient } from "../../../../../node/base/transient-buffers.ts";
import type { Retrieval } from "../../../../../node/service/types.ts";

test("S3: a copy frees its buffers piece by piece and leaves the source's buffers intact", async () => {
  const piece = Buffer.alloc(64 * 1024, 7);
  const source = {
    record: { holders: [{ node: "n1", state: "present" }] },
    async *read() {
      yield piece;
      yield piece;
    },
  } as unknown as Retrieval;
  const response = new EventEmitter() as unknown as ApiResponse;
  const lengths: number[] = [];
  for await (const copied of readSource(response, source, { start: 0, end: 2 * piece.length })) {
    assert.ok(piece.equals(copied));
    freeTransient([copied]);
    lengths.push(copied.length);
  }
  assert.deepEqual(lengths, [0, 0]);
  assert.equal(piece.length, 64 * 1024);
});
