import assert from "node:assert/strict";
import { test } from "node:test";
import { CallBatcher } from "../../../client/batch/call-batcher.ts";

test("Library: batched calls fill requests of up to 2 MiB, and a larger call is sent alone", async () => {
  const sent: (readonly number[])[] = [];
  const kib = 1024;
  const batcher = new CallBatcher(
    async (calls: readonly { readonly name: string; readonly size: number }[]) => {
      sent.push(calls.map(({ size }) => size));
      return calls;
    },
    ({ size }) => size * kib,
  );
  const sizes = [1000, 1000, 48, 1, 3000, 2];
  const results = await Promise.all(sizes.map((size, at) => batcher.submit({ name: String(at), size })));
  assert.deepEqual(
    results.map(({ size }) => size),
    sizes,
  );
  assert.deepEqual(sent, [[1000, 1000, 48], [1], [3000], [2]]);
});
