/** Tests which of the console's waiting deposits share a request. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { nextRequest } from "../../console/state/transfers/deposit-batch.ts";
import type { Deposit } from "../../console/state/transfers/deposit-stage.ts";

const large = 64 * 1024 + 1;

function waiting(sizes: readonly number[], aloneIds: readonly number[] = []): readonly Deposit[] {
  return sizes.map((size, id) => ({ id, name: `${id}`, file: { size }, isAlone: aloneIds.includes(id) }) as Deposit);
}

const idsOf = (deposits: readonly Deposit[]) => nextRequest(deposits).map(({ id }) => id);
const times = (count: number, size: number) => Array.from({ length: count }, () => size);

test("Console: a few small files, or a large file at the head of the queue, are sent alone", () => {
  assert.deepEqual(idsOf(waiting([])), []);
  assert.deepEqual(idsOf(waiting(times(7, 1))), [0]);
  assert.deepEqual(idsOf(waiting([large, ...times(20, 1)])), [0]);
});

test("Console: a batch passes over large files, and files that failed in a batch", () => {
  assert.deepEqual(idsOf(waiting([1, large, ...times(8, 1)], [3])), [0, 2, 4, 5, 6, 7, 8, 9]);
});

test("Console: the first batch is small, because the connection may be slow", () => {
  assert.equal(idsOf(waiting(times(1000, large - 1))).length, 8);
  assert.ok(idsOf(waiting(times(1000, 0))).length < 300);
});

test("Console: the marker of an empty folder is not put into a batch", () => {
  const deposits = waiting(times(9, 0)).map((each) => (each.id === 1 ? { ...each, name: "empty/" } : each));
  assert.deepEqual(idsOf(deposits), [0, 2, 3, 4, 5, 6, 7, 8]);
});
