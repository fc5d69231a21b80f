import assert from "node:assert/strict";
import { test } from "node:test";
import { tableOf } from "../../bench/table.ts";

const resultOf = (name: string, rates: number[]) => ({
  title: "a workload",
  system: { name },
  rounds: rates.map((perSecond) => ({ perSecond, p50Ms: 1, p99Ms: 1, cpuMs: 1, peakBytes: 1, failures: [] })),
});

test("Benchmark: a ratio is the quotient of the medians beside it, which have enough digits to show that", () => {
  const rows = tableOf([resultOf("one", [1, 1.54, 2]), resultOf("other", [1.1, 1.7, 1.46])]).split("\n");
  assert.match(rows[2] ?? "", /\| one \| 1\.54 \|/);
  assert.match(rows[3] ?? "", /\| other \| 1\.46 \| 1\.05 \|/);
});
