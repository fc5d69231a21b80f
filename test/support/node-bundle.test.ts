import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { bundled, mapToSource } from "./node-bundle.ts";

test("Bundle: locations in a stack trace are mapped back to the source", () => {
  const lineOf = (file: string) =>
    readFileSync(file, "utf8")
      .split("\n")
      .findIndex((line) => line.includes("days-ahead")) + 1;
  const source = join(import.meta.dirname, "..", "..", "test", "support", "moved-clock.ts");
  const output = `Error: over\n    at end (file://${bundled("moved-clock")}:${lineOf(bundled("moved-clock"))}:3)`;
  assert.equal(mapToSource(output), `Error: over\n    at end (${source}:${lineOf(source)})`);
});
