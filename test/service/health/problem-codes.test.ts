import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { featureTexts } from "../../../client/display/problems/texts.ts";
import { healthCodes } from "../../../node/service/health/problems/table.ts";

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8");
const without = (codes: readonly string[], others: readonly string[]) => codes.filter((code) => !others.includes(code));

test("Problem codes: the manual has one section for each, and no other", () => {
  const sections = read("docs/problems.md").match(/(?<=^### `).*(?=`\n\n[^#\n])/gm);
  assert.deepEqual(sections?.toSorted(), healthCodes.toSorted());
});

test("Problem codes: each has a text, and no two features share the code of a problem or step", () => {
  const coded = (kind: "problems" | "steps") => featureTexts.flatMap(({ en }) => Object.keys(en[kind]));
  assert.deepEqual(without(healthCodes, coded("problems")), []);
  for (const codes of [healthCodes, coded("problems"), coded("steps")]) assert.deepEqual(codes, [...new Set(codes)]);
});

test("Problem codes: the alerts name only those that exist, and the general alert skips only those of other alerts", () => {
  const rules = read("cluster-config/monitoring/alerts.yaml");
  const named = (pattern: RegExp) => rules.match(pattern)?.flatMap((codes) => codes.split("|")) ?? assert.fail();
  const selected = named(/(?<=code=~?")[^"]+/g);
  assert.deepEqual(without(selected, healthCodes), []);
  assert.deepEqual(without(named(/(?<=code!~")[^"]+/g), selected), []);
});
