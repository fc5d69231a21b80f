import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { filesOfTiers, gatePatterns } from "./tiers.ts";

const cwd = join(import.meta.dirname, "..");

test("Tiers: each pattern of the gate matches slow files, so a renamed file does not leave the gate unnoticed", () => {
  const gate = [...filesOfTiers(["gate"], "test"), ...filesOfTiers(["gate"], "browser")];
  assert.deepEqual(
    gatePatterns.filter((pattern) => !globSync(pattern, { cwd }).some((file) => gate.includes(file))),
    [],
  );
});
