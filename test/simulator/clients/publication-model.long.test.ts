import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { fitsSomeOrder } from "../../linearizability/brute-force-checker.ts";
import { checkHistoryOf, type Invocation } from "../../linearizability/checker.ts";
import { createPublicationModel, type PublicationOperation, type PublicationResult } from "./publication-model.ts";

type Call = Invocation<PublicationOperation, PublicationResult>;

const model = createPublicationModel();
const publish: PublicationOperation = { type: "publish", client: "p1", name: "show", opens: "marked" };
const withdraw: PublicationOperation = { type: "withdraw", client: "p1" };
const mark = (isPublic: boolean): PublicationOperation => ({ type: "mark", client: "p1", isPublic });
const read: PublicationOperation = { type: "look", name: "show" };

function call(calledAt: number, returnedAt: number, operation: PublicationOperation, result?: PublicationResult): Call {
  return { process: "p", name: "public names", operation, calledAt, outcome: result && { returnedAt, result } };
}

test("Public names: a withdrawal that starts as a no-op may undo a delayed publication", () => {
  const history = (withdrawnAt: number) => [
    call(0, 1, mark(false), "done"),
    call(2, 2, publish),
    call(3, withdrawnAt, withdraw, "done"),
    call(5, 6, read, "hidden by p1"),
    call(8, 9, read, "nothing"),
  ];
  assert.equal(checkHistoryOf(model, history(7)).type, "linearizable");
  assert.equal(checkHistoryOf(model, history(4)).type, "violation");
});

test("Public names: the checker leaves a dead end without trying every subset of the unknown operations", () => {
  const lost = ["p2", "p3"].flatMap((client) =>
    [true, false, true, false, true, false].flatMap((isPublic): PublicationOperation[] => [
      { type: "mark", client, isPublic },
      isPublic ? { type: "publish", client, name: client, opens: "marked" } : { type: "withdraw", client },
    ]),
  );
  const history = [
    ...[publish, ...lost].map((operation) => call(0, 0, operation)),
    call(1, 4, withdraw, "done"), // tried first, but only the last read shows that it follows the publication
    call(2, 3, read, "hidden by p1"),
    call(5, 6, mark(false), "done"),
    call(7, 8, read, "nothing"),
  ];
  assert.equal(checkHistoryOf(model, history, 10_000).type, "linearizable");
});

test("Public names: on small histories the checker agrees with a brute-force search of all orders", async () => {
  const changes = [publish, withdraw, mark(true), mark(false)].flatMap(
    (change) => [[change, "done"], [change]] as const,
  );
  const reads = (["nothing", "hidden by p1", "shown by p1"] as const).map((result) => [read, result] as const);
  const step = fc.tuple(fc.nat(8), fc.nat(8), fc.constantFrom(...changes, ...reads));
  const verdicts = { linearizable: 0, violation: 0 };
  await fc.assert(
    fc.property(fc.array(step, { minLength: 3, maxLength: 7 }), (steps) => {
      const history = steps.map(([start, duration, [operation, result]]) =>
        call(start, start + duration, operation, result),
      );
      const expected = fitsSomeOrder(model, history) ? "linearizable" : "violation";
      verdicts[expected]++;
      assert.equal(checkHistoryOf(model, history).type, expected);
    }),
    { numRuns: 10_000 },
  );
  assert.ok(verdicts.linearizable > 500 && verdicts.violation > 500, JSON.stringify(verdicts));
});
