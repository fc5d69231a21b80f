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

/** Omit `result` for an operation that got no response. */
function op(process: string, calledAt: number, returnedAt: number, operation: FileOperation, result?: FileResult) {
  const outcome = result === undefined ? undefined : { returnedAt, result };
  return { process, name: "file", operation, calledAt, outcome } satisfies Invocation;
}

test("Create-only: two successful creates of one name are a violation", () => {
  assert.match(
    findCreateOnlyViolation([op("a", 0, 5, create, won), op("b", 1, 6, create, won)]) ?? "",
    /a and b both created/,
  );
  assert.equal(findCreateOnlyViolation([op("a", 0, 5, create, won), op("b", 1, 6, create, refused)]), undefined);
});

test("Create-only: a deletion in between allows a second winner, even if the deletion got no response", () => {
  const [first, second] = [op("a", 0, 1, create, won), op("b", 4, 5, create, won)];
  assert.equal(findCreateOnlyViolation([first, op("c", 2, 3, remove, deleted), second]), undefined);
  assert.equal(findCreateOnlyViolation([first, op("c", 2, 3, remove), second]), undefined);
  assert.notEqual(findCreateOnlyViolation([first, op("c", 6, 7, remove, deleted), second]), undefined);
  assert.notEqual(findCreateOnlyViolation([first, op("c", 2, 3, remove, { type: "missing" }), second]), undefined);
});

test("Create-only: a later request may win first if it overlaps with the earlier one", () => {
  const [quick, removal] = [op("b", 1, 2, create, won), op("b", 3, 4, remove, deleted)];
  assert.equal(findCreateOnlyViolation([op("a", 0, 9, create, won), quick, removal]), undefined);
  assert.notEqual(
    findCreateOnlyViolation([op("a", 0, 1, create, won), op("b", 2, 3, create, won), op("b", 4, 5, remove, deleted)]),
    undefined,
  );
});

test("Create-only: a create may be refused only if another client could have created the file", () => {
  assert.match(findCreateOnlyViolation([op("a", 0, 1, create, refused)]) ?? "", /the file cannot have existed/);
  assert.equal(findCreateOnlyViolation([op("a", 0, 1, create), op("b", 2, 3, create, refused)]), undefined);
  assert.equal(findCreateOnlyViolation([op("a", 0, 9, deposit, won), op("b", 2, 3, create, refused)]), undefined);
  assert.notEqual(findCreateOnlyViolation([op("a", 4, 5, create, won), op("b", 2, 3, create, refused)]), undefined);
});

test("Create-only: a file that was certainly deleted does not justify a refusal", () => {
  const history = [op("a", 0, 1, deposit, won), op("b", 2, 3, remove, deleted), op("c", 4, 5, create, refused)];
  assert.notEqual(findCreateOnlyViolation(history), undefined);
  assert.equal(findCreateOnlyViolation([op("a", 0, 1, deposit), ...history.slice(1)]), undefined);
});
