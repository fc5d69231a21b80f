import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { temporaryFolder } from "../support/serve.ts";
import { Violation } from "./checkers/violation.ts";
import { replayCommand, saveFinding } from "./findings.ts";
import type { SeedReport } from "./run-seed.ts";

const overrides = { nodes: 5, durationMs: 10_000, upgradesFrom: 4, without: ["slow disk"] };
const finding = { seed: 77, overrides, message: "ElectionSafety: n1 and n2 lead term 3" };

function replayed(violation: Violation | undefined): SeedReport {
  const trace = Array.from({ length: 5000 }, (_, index) => `${index} line`);
  return { seed: 77, violation, traceHash: "", trace, steps: 1, simulatedMs: 1, coverage: [] };
}

test("Findings: the seed, overrides, violation and end of the trace are saved to a file", async (t) => {
  const parent = temporaryFolder(t);
  const seen: { before?: string } = {};
  const path = await saveFinding(join(parent, "new"), finding, async () => {
    seen.before = await readFile(join(parent, "new", "seed-77.txt"), "utf8");
    return replayed(new Violation("ElectionSafety", "n1 and n2 lead term 3"));
  });
  const saved = await readFile(path, "utf8");
  for (const part of ["seed 77", JSON.stringify(overrides), finding.message, replayCommand(77, overrides)]) {
    assert.ok(saved.includes(part), part);
    assert.ok(seen.before?.includes(part), `${part}, before the replay`);
  }
  assert.ok(saved.endsWith("\n4998 line\n4999 line\n"));
  assert.equal(saved.includes("differently"), false);
});

test("Findings: the file notes when the replay has a different result", async (t) => {
  const folder = temporaryFolder(t);
  const path = await saveFinding(folder, finding, async () => replayed(undefined));
  assert.match(await readFile(path, "utf8"), /the replay ended differently: without a violation/);
});

test("Findings: the replay command includes all overrides", () => {
  assert.equal(
    replayCommand(77, overrides),
    'npm run simulate -- --seed 77 --nodes 5 --duration 10000 --upgrade-from 4 --without "slow disk"',
  );
});
