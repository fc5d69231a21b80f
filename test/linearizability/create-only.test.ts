import assert from "node:assert/strict";
import { test } from "node:test";
import type { Invocation } from "./checker.ts";
import { findCreateOnlyViolation } from "./create-only.ts";
import type { FileOperation, FileResult } from "./file-model.ts";

const create: FileOperation = { type: "create", value: "v" };
const deposit: FileOperation = { type: "deposit", value: "v" };
const remove: FileOperation = { type: "delete" };
const won: FileResult = { type: "deposited", how: "created" };
const refused: FileResult = { type: "precondition-failed" };
const deleted: FileResult = { type: "deleted" };

/** Without a result: it was never answered. */
function op(process: string, calledAt: number, returnedAt: number, operation: FileOperation, result?: FileResult) {
  const outcome = result === undefined ? undefined : { returnedAt, result };
  return { process, name: "file", operation, calledAt, outcome } satisfies Invocation;
}

test("Sole winner: two who create one name are told apart", () => {
  assert.match(
    findCreateOnlyViolation([op("a", 0, 5, create, won), op("b", 1, 6, create, won)]) ?? "",
    /a and b both created/,
  );
  assert.equal(findCreateOnlyViolation([op("a", 0, 5, create, won), op("b", 1, 6, create, refused)]), undefined);
});

test("Sole winner: a deletion in between lets another win, also one that was never answered", () => {
  const [first, second] = [op("a", 0, 1, create, won), op("b", 4, 5, create, won)];
  assert.equal(findCreateOnlyViolation([first, op("c", 2, 3, remove, deleted), second]), undefined);
  assert.equal(findCreateOnlyViolation([first, op("c", 2, 3, remove), second]), undefined);
  assert.notEqual(findCreateOnlyViolation([first, op("c", 6, 7, remove, deleted), second]), undefined);
  assert.notEqual(findCreateOnlyViolation([first, op("c", 2, 3, remove, { type: "missing" }), second]), undefined);
});

test("Sole winner: who asks later may win earlier, as long as the other was not answered", () => {
  const [quick, removal] = [op("b", 1, 2, create, won), op("b", 3, 4, remove, deleted)];
  assert.equal(findCreateOnlyViolation([op("a", 0, 9, create, won), quick, removal]), undefined);
  assert.notEqual(
    findCreateOnlyViolation([op("a", 0, 1, create, won), op("b", 2, 3, create, won), op("b", 4, 5, remove, deleted)]),
    undefined,
  );
});

test("Sole winner: a client is refused a name only if another can have made it", () => {
  assert.match(findCreateOnlyViolation([op("a", 0, 1, create, refused)]) ?? "", /it cannot have been made before/);
  assert.equal(findCreateOnlyViolation([op("a", 0, 1, create), op("b", 2, 3, create, refused)]), undefined);
  assert.equal(findCreateOnlyViolation([op("a", 0, 9, deposit, won), op("b", 2, 3, create, refused)]), undefined);
  assert.notEqual(findCreateOnlyViolation([op("a", 4, 5, create, won), op("b", 2, 3, create, refused)]), undefined);
});

test("Sole winner: what was deleted for certain is no reason to refuse", () => {
  const history = [op("a", 0, 1, deposit, won), op("b", 2, 3, remove, deleted), op("c", 4, 5, create, refused)];
  assert.notEqual(findCreateOnlyViolation(history), undefined);
  assert.equal(findCreateOnlyViolation([op("a", 0, 1, deposit), ...history.slice(1)]), undefined);
});
