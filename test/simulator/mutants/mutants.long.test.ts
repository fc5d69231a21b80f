import assert from "node:assert/strict";
import { test } from "node:test";
import { detectMutant } from "./hunt.ts";
import { mutants } from "./mutants.ts";

test("Mutants: what only other checks find is not found", async () => {
  const early = mutants.find(({ name }) => name === "a vote leaves before it is durable");
  assert.ok(early !== undefined);
  assert.equal(await detectMutant({ ...early, foundBy: ["Network"] }, 2), undefined);
});
