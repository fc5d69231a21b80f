import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { fitsSomeOrder } from "./brute-force-checker.ts";
import { checkHistory, type Invocation } from "./checker.ts";
import { type FileOperation, type FileResult, fileModel } from "./file-model.ts";
import type { State } from "./model.ts";

// ── hand-written histories ──

let clients = 0;

function completed(calledAt: number, returnedAt: number, operation: FileOperation, result: FileResult): Invocation {
  return { process: `c${clients++}`, name: "file", operation, calledAt, outcome: { returnedAt, result } };
}

function unknown(calledAt: number, operation: FileOperation): Invocation {
  return { process: `c${clients++}`, name: "file", operation, calledAt, outcome: undefined };
}

const deposit = (value: string): FileOperation => ({ type: "deposit", value });
const create = (value: string): FileOperation => ({ type: "create", value });
const swap = (expected: string, value: string): FileOperation => ({ type: "compare-and-set", expected, value });
const remove: FileOperation = { type: "delete" };
const retrieve: FileOperation = { type: "retrieve" };

const created: FileResult = { type: "deposited", how: "created" };
const replaced: FileResult = { type: "deposited", how: "replaced" };
const refused: FileResult = { type: "precondition-failed" };
const deleted: FileResult = { type: "deleted" };
const missing: FileResult = { type: "missing" };
const found = (value: string): FileResult => ({ type: "found", value });

function accepts(...history: Invocation[]): void {
  assert.equal(checkHistory(history).type, "linearizable");
}
function rejects(...history: Invocation[]): void {
  assert.equal(checkHistory(history).type, "violation");
}

test("Checker: overlapping operations may be ordered either way", () => {
  accepts(
    completed(0, 10, deposit("a"), created),
    completed(1, 9, retrieve, missing),
    completed(2, 8, retrieve, found("a")),
  );
  accepts(
    completed(0, 10, deposit("a"), replaced),
    completed(0, 10, deposit("b"), created),
    completed(11, 12, retrieve, found("a")),
  );
});

test("Checker: a stale read after an acknowledged deposit is rejected", () => {
  rejects(
    completed(0, 1, deposit("a"), created),
    completed(2, 3, deposit("b"), replaced),
    completed(4, 5, retrieve, found("a")),
  );
});

test("Checker: a read of the old value after a read of the new one is rejected", () => {
  rejects(
    completed(0, 1, deposit("a"), created),
    completed(2, 20, deposit("b"), replaced),
    completed(3, 4, retrieve, found("b")),
    completed(5, 6, retrieve, found("a")),
  );
});

test("Checker: a lost update is rejected", () => {
  rejects(
    completed(0, 1, deposit("a"), created),
    completed(2, 10, swap("a", "b"), replaced),
    completed(2, 10, swap("a", "c"), replaced),
  );
});

test("Checker: two winners of create-only are rejected", () => {
  rejects(completed(0, 10, create("a"), created), completed(0, 10, create("b"), created));
  accepts(completed(0, 10, create("a"), created), completed(0, 10, create("b"), refused));
  accepts(
    completed(0, 10, create("a"), created),
    completed(0, 10, create("b"), created),
    completed(0, 10, remove, deleted),
  );
});

test("Checker: a create-only that was refused although the file did not exist is rejected", () => {
  rejects(completed(0, 1, create("a"), refused));
});

test("Checker: a value that was never deposited is rejected", () => {
  rejects(completed(0, 1, deposit("a"), created), completed(0, 5, retrieve, found("z")));
});

test("Checker: a value read before its deposit was called is rejected", () => {
  rejects(completed(0, 1, retrieve, found("a")), completed(2, 3, deposit("a"), created));
});

test("Checker: a deleted file that comes back is rejected", () => {
  rejects(
    completed(0, 1, deposit("a"), created),
    completed(2, 3, remove, deleted),
    completed(4, 5, retrieve, found("a")),
  );
});

test("Checker: an acknowledged file that is gone is rejected", () => {
  rejects(completed(0, 1, deposit("a"), created), completed(2, 3, retrieve, missing));
});

test("Checker: a file deleted twice is rejected", () => {
  rejects(completed(0, 1, deposit("a"), created), completed(2, 9, remove, deleted), completed(2, 9, remove, deleted));
});

test("Checker: a compare-and-set that succeeds on a wrong tag is rejected", () => {
  rejects(completed(0, 1, deposit("a"), created), completed(2, 3, swap("x", "b"), replaced));
});

test("Checker: a compare-and-set refused on the right tag is rejected", () => {
  rejects(completed(0, 1, deposit("a"), created), completed(2, 3, swap("a", "b"), refused));
});

test("Checker: deposits that were acknowledged one after the other are not reordered", () => {
  rejects(
    completed(0, 1, deposit("a"), created),
    completed(2, 3, deposit("b"), replaced),
    completed(4, 5, swap("a", "c"), replaced),
  );
});

test("Checker: the outcome created for an existing file, or replaced for a missing one, is rejected", () => {
  rejects(completed(0, 1, deposit("a"), created), completed(2, 3, deposit("b"), created));
  rejects(completed(0, 1, deposit("a"), replaced));
});

test("Checker: an unknown deposit may have happened, at any later time, or never", () => {
  accepts(unknown(0, deposit("a")), completed(1, 2, retrieve, missing), completed(3, 4, retrieve, found("a")));
  accepts(unknown(0, deposit("a")), completed(1, 2, retrieve, missing), completed(3, 4, create("b"), created));
  accepts(unknown(0, deposit("a")), completed(1, 2, create("b"), refused));
});

test("Checker: an unknown deposit does not take effect before it was called, nor twice", () => {
  rejects(completed(0, 1, retrieve, found("a")), unknown(2, deposit("a")));
  rejects(
    unknown(0, deposit("a")),
    completed(1, 2, retrieve, found("a")),
    completed(3, 4, deposit("b"), replaced),
    completed(5, 6, retrieve, found("a")),
  );
});

test("Checker: unknown operations may depend on each other", () => {
  accepts(unknown(0, deposit("a")), unknown(0, swap("a", "b")), completed(1, 2, retrieve, found("b")));
  accepts(
    completed(0, 1, deposit("a"), created),
    unknown(2, remove),
    unknown(2, create("b")),
    completed(5, 6, retrieve, found("b")),
  );
  rejects(completed(0, 1, deposit("a"), created), unknown(2, create("b")), completed(5, 6, retrieve, found("b")));
});

test("Checker: writes with unknown outcomes add no steps if none of them is needed", () => {
  const lost = Array.from({ length: 20 }, (_, index) => unknown(index, deposit(`lost ${index}`)));
  const { type, steps } = checkHistory([
    ...lost,
    unknown(20, remove),
    unknown(21, create("lost, too")),
    completed(30, 31, deposit("a"), created),
    completed(40, 60, swap("a", "b"), replaced),
    completed(41, 50, deposit("c"), replaced), // returns first, but is ordered last
    completed(70, 71, retrieve, found("c")),
  ]);
  assert.equal(type, "linearizable");
  assert.ok(steps < 100, `${steps} steps`);
});

test("Checker: an unknown operation that is needed later is not used up where another one would do", () => {
  for (const [first, second] of [
    ["a", "b"],
    ["b", "a"],
  ] as const)
    accepts(
      unknown(0, deposit(first)),
      unknown(1, deposit(second)),
      completed(2, 3, remove, deleted),
      completed(4, 5, retrieve, found("a")),
    );
});

test("Checker: names are checked independently, and a violation reports its name", () => {
  const other = { ...completed(0, 1, deposit("a"), created), name: "other" };
  accepts(other, completed(2, 3, retrieve, missing));
  const verdict = checkHistory([
    other,
    { ...completed(2, 3, retrieve, missing), name: "other" },
    completed(0, 1, create("b"), created),
  ]);
  assert.equal(verdict.type === "violation" && verdict.name, "other");
});

test("Checker: reaching the step limit gives the verdict undecided", () => {
  // Twelve writers and a value that was not written: every order of the writers would have to be tried.
  const writers = Array.from({ length: 12 }, (_, index) => completed(0, 100, deposit(`v${index}`), replaced));
  const history = [
    completed(0, 0, deposit("first"), created),
    ...writers,
    completed(101, 102, retrieve, found("never")),
  ];
  assert.equal(checkHistory(history, 50).type, "undecided");
  assert.equal(checkHistory(history).type, "violation");
});

// ── generated histories: a sequential run whose operations are stretched until they overlap ──

interface Step {
  readonly operation: FileOperation;
  readonly before: number;
  readonly after: number;
  readonly isLost: boolean;
  readonly happens: boolean;
}

const values = ["a", "b", "c", "d"];
const operations: fc.Arbitrary<FileOperation> = fc.oneof(
  fc.constantFrom(...values).map(deposit),
  fc.constantFrom(...values).map(create),
  fc.tuple(fc.constantFrom(...values), fc.constantFrom(...values)).map(([expected, value]) => swap(expected, value)),
  fc.constant(remove),
  fc.constant(retrieve),
);
const stretch = fc.integer({ min: 0, max: 40 });
const step: fc.Arbitrary<Step> = fc.record({
  operation: operations,
  before: stretch,
  after: stretch,
  isLost: fc.boolean(),
  happens: fc.boolean(),
});

/** A correct history: operation k takes effect at 10 k, is called up to 40 earlier and returns up to 40 later, or never. */
function correctHistory(sequence: readonly Step[], lostShare: number): Invocation[] {
  let state: State;
  return sequence.map(({ operation, before, after, isLost, happens }, index) => {
    const unanswered = isLost && index % lostShare === 0;
    const performed = fileModel.perform(state, operation);
    if (!unanswered || happens) state = performed.state;
    const effectAt = 10 * index;
    return {
      process: `c${index}`,
      name: "file",
      operation,
      calledAt: effectAt - before,
      outcome: unanswered ? undefined : { returnedAt: effectAt + after, result: performed.result },
    };
  });
}

test("Checker: every history of a correct file is accepted, also with lost responses", async () => {
  await fc.assert(
    fc.property(
      fc.array(step, { minLength: 1, maxLength: 40 }),
      fc.integer({ min: 1, max: 5 }),
      (sequence, lostShare) => {
        assert.equal(checkHistory(correctHistory(sequence, lostShare)).type, "linearizable");
      },
    ),
    { numRuns: 500 },
  );
});

test("Checker: agrees with the brute-force checker on small histories with corrupted results", async () => {
  const results: fc.Arbitrary<FileResult> = fc.constantFrom<FileResult>(
    created,
    replaced,
    refused,
    deleted,
    missing,
    found("a"),
    found("b"),
  );
  const verdicts = { linearizable: 0, violation: 0 };
  await fc.assert(
    fc.property(
      fc.array(step, { minLength: 2, maxLength: 7 }),
      fc.nat(6),
      results,
      (sequence, corruptedIndex, result) => {
        const history = correctHistory(sequence, 2).map((invocation, index) =>
          index === corruptedIndex && invocation.outcome !== undefined
            ? { ...invocation, outcome: { ...invocation.outcome, result } }
            : invocation,
        );
        const expected = fitsSomeOrder(fileModel, history) ? "linearizable" : "violation";
        verdicts[expected]++;
        assert.equal(checkHistory(history).type, expected);
      },
    ),
    { numRuns: 1000 },
  );
  assert.ok(verdicts.linearizable > 50 && verdicts.violation > 50, JSON.stringify(verdicts));
});

test("Checker: a long history with many clients and lost responses is decided in a few steps for each operation", async () => {
  const [sequence] = await fc.sample(fc.array(step, { minLength: 2000, maxLength: 2000 }), { seed: 7, numRuns: 1 });
  assert.ok(sequence);
  const verdict = checkHistory(correctHistory(sequence, 4));
  assert.equal(verdict.type, "linearizable");
  assert.ok(verdict.steps < 10 * sequence.length, `${verdict.steps} steps`);
});
