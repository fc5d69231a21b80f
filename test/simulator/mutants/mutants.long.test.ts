import assert from "node:assert/strict";
import { test } from "node:test";
import { detectMutant } from "./hunt.ts";
import { mutants } from "./mutants.ts";

test("Mutants: a failure of a check that is not in foundBy does not count as detection", async () => {
  const early = mutants.find(({ name }) => name === "a vote is sent before it is durable");
  assert.ok(early !== undefined);
  assert.equal(await detectMutant({ ...early, foundBy: ["Network"] }, 2), undefined);
});

test("Mutants: the simulator detects a planted bug", async () => {
  const early = mutants.find(({ name }) => name === "an acknowledgement is sent before the sync");
  assert.ok(early !== undefined);
  const caught = await detectMutant(early);
  assert.ok(caught !== undefined && early.foundBy.includes(caught.check));
});
