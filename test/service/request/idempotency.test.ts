import assert from "node:assert/strict";
import { test } from "node:test";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { RequestIdempotency } from "../../../node/service/request/idempotency.ts";
import { ann, deposit, ifMatch, n1, n2, refusal, TestCatalog } from "../../catalog/support/fixture.ts";
import { grantTo } from "../../support/grants.ts";

test("Retries: a deposit keeps its stored response even if restoring its lost bytes is refused", () => {
  const catalog = new TestCatalog();
  const newIdempotency = () =>
    new RequestIdempotency({
      grant: grantTo({ clientId: ann }),
      name: parseFileName("a"),
      operation: "deposit",
      key: "k",
    });
  const first = newIdempotency();
  const apply = (command: Command) => {
    const [result] = catalog.applyEntries([
      catalog.entry({ ...command, storesResponse: true } as Command, first.next()),
    ]).results;
    assert.ok(result);
    return result.outcome;
  };
  apply(deposit("one", 1, [n1, n2]));
  catalog.apply(deposit("two", 2, [n1, n2]));
  const restoreOutcome = apply(deposit("one", 3, [n1, n2], { preconditions: ifMatch('"one"') }));
  assert.equal(refusal(restoreOutcome), "precondition-failed");

  const stored = newIdempotency().storedResponse(catalog);
  assert.ok(stored?.type === "deposited");
  assert.equal(stored.how, "created");
});
