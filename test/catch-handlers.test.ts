import assert from "node:assert/strict";
import { test } from "node:test";
import { catchHandlers, countAt } from "../scripts/catch-handlers.ts";

/** The line of each handler in `source`, and the first word that runs in it. */
function bodies(source: string): string[] {
  return catchHandlers(source).map(({ line, offset }) => `${line}: ${/^\s*(\w+)/.exec(source.slice(offset))?.[1]}`);
}

test("Catch handlers: catch blocks, .catch callbacks and second arguments of .then are found; comments are ignored", () => {
  const source = `
// a learner catches up; catch { nothing }
const tell = (error: unknown): never => told(error);
try {} catch (error) {
  first();
}
try {} catch {
  second();
}
/** Like promise.catch(() => not) */
promise.catch(() => third);
promise.catch(async (error: unknown) => {
  fourth(error);
});
promise.catch(tell);
promise.then(done, (error: unknown) => fifth(error));
promise.then(
  () => done(1, 2),
  (error: unknown) => {
    sixth(error);
  },
);
`;
  assert.deepEqual(bodies(source), [
    "4: first",
    "7: second",
    "11: third",
    "12: fourth",
    "15: told",
    "16: fifth",
    "19: sixth",
  ]);
});

test("Catch handlers: a function declared in another file is counted there, not here", () => {
  for (const name of ["imported", "options.onFatal"]) assert.deepEqual(bodies(`promise.catch(${name});`), []);
});

test("Catch handlers: the count comes from the innermost range, and is 0 outside all ranges", () => {
  const ranges = [
    { startOffset: 0, endOffset: 100, count: 5 },
    { startOffset: 10, endOffset: 50, count: 3 },
    { startOffset: 20, endOffset: 30, count: 0 },
  ];
  assert.deepEqual(
    [0, 15, 25, 30, 50, 100].map((offset) => countAt(offset, ranges)),
    [5, 3, 0, 3, 5, 0],
  );
});
