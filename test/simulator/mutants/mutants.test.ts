import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { mutants } from "./mutants.ts";

const nodeFolder = fileURLToPath(new URL("../../../node/", import.meta.url));

test("Mutants: the text that each edit replaces occurs exactly once in the source", () => {
  for (const { name, edits } of mutants)
    for (const { file, from } of edits) {
      const times = readFileSync(`${nodeFolder}${file}`, "utf8").split(from).length - 1;
      assert.equal(times, 1, `${name}: ${file}`);
    }
});

test("Mutants: each mutant lists the checks that detect it, and NoBug is not among them", () => {
  for (const { name, foundBy } of mutants) {
    assert.ok(foundBy.length > 0, name);
    assert.equal(foundBy.includes("NoBug"), false, name);
  }
});
