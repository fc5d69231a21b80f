import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { detectMutant } from "./hunt.ts";
import { mutants } from "./mutants.ts";

const nodeFolder = fileURLToPath(new URL("../../../node/", import.meta.url));

test("Mutants: every line that one changes is in the code, once", () => {
  for (const { name, edits } of mutants)
    for (const { file, from } of edits) {
      const times = readFileSync(`${nodeFolder}${file}`, "utf8").split(from).length - 1;
      assert.equal(times, 1, `${name}: ${file}`);
    }
});

test("Mutants: each says which checks see it, and an exception is none of them", () => {
  for (const { name, foundBy } of mutants) {
    assert.ok(foundBy.length > 0, name);
    assert.equal(foundBy.includes("NoBug"), false, name);
  }
});

test("Mutants: one is planted and found", async () => {
  const early = mutants.find(({ name }) => name === "an acknowledgement leaves before the sync");
  assert.ok(early !== undefined);
  const caught = await detectMutant(early);
  assert.ok(caught !== undefined && early.foundBy.includes(caught.check));
});
