import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { checkHistoryOf, type Invocation } from "../linearizability/checker.ts";
import { fitsSomeOrder } from "../linearizability/every-order.ts";
import { type PublicOperation, type PublicResult, publicModelOf } from "./public-model.ts";

type Call = Invocation<PublicOperation, PublicResult>;

const publicModel = publicModelOf({ isUpgraded: false });
const publish: PublicOperation = { type: "publish", client: "p1", name: "show", opens: "marked" };
const withdraw: PublicOperation = { type: "withdraw", client: "p1" };
const mark = (isPublic: boolean): PublicOperation => ({ type: "mark", client: "p1", isPublic });
const look: PublicOperation = { type: "look", name: "show" };

function call(calledAt: number, returnedAt: number, operation: PublicOperation, result?: PublicResult): Call {
  return { process: "p", name: "public names", operation, calledAt, outcome: result && { returnedAt, result } };
}

test("Public names: a withdrawal that would change nothing at first may undo a publication that comes late", () => {
  const history = (withdrawnAt: number) => [
    call(0, 1, mark(false), "done"),
    call(2, 2, publish),
    call(3, withdrawnAt, withdraw, "done"),
    call(5, 6, look, "hidden by p1"),
    call(8, 9, look, "nothing"),
  ];
  assert.equal(checkHistoryOf(publicModel, history(7)).type, "linearizable");
  assert.equal(checkHistoryOf(publicModel, history(4)).type, "violation");
});

test("Public names: on small histories the checker says what trying every order says", () => {
  const changes = [publish, withdraw, mark(true), mark(false)].flatMap((each) => [[each, "done"], [each]] as const);
  const looks = (["nothing", "hidden by p1", "shown by p1"] as const).map((result) => [look, result] as const);
  const step = fc.tuple(fc.nat(8), fc.nat(8), fc.constantFrom(...changes, ...looks));
  const verdicts = { linearizable: 0, violation: 0 };
  fc.assert(
    fc.property(fc.array(step, { minLength: 3, maxLength: 7 }), (steps) => {
      const history = steps.map(([at, lasts, [operation, result]]) => call(at, at + lasts, operation, result));
      const expected = fitsSomeOrder(publicModel, history) ? "linearizable" : "violation";
      verdicts[expected]++;
      assert.equal(checkHistoryOf(publicModel, history).type, expected);
    }),
    { numRuns: 10_000 },
  );
  assert.ok(verdicts.linearizable > 500 && verdicts.violation > 500, JSON.stringify(verdicts));
});
