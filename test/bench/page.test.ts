import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
const numberOf = (text = "") => Number(text.replaceAll(",", ""));
const rows = [...read("docs/reference/benchmarks.md").matchAll(/^\| (.+?) \| ([\d.,]+) \/ ([\d.,]+) \| ([\d.]+) \|/gm)];

test("Benchmarks: each ratio on the page is the quotient of its cells, apart from their rounding", () => {
  assert.ok(rows.length > 0);
  for (const [row, , own, other, ratio] of rows) {
    const quotient = numberOf(own) / numberOf(other);
    assert.ok(Math.abs(quotient - numberOf(ratio)) <= 0.005 + 0.01 * quotient, row);
  }
});

test("Benchmarks: the README repeats ratios of the page's first table", () => {
  const quoted = [...read("README.md").matchAll(/^\| (.+?) \| ([\d.]+)× \|$/gm)];
  assert.ok(quoted.length > 0);
  for (const [row, workload = "", ratio] of quoted)
    assert.equal(rows.find(([, title]) => title === workload.replace("connection", "client"))?.[4], ratio, row);
});
