import assert from "node:assert/strict";
import { test } from "node:test";
import { currentLevel, firstLevel } from "../../node/catalog/model/level.ts";
import { drawPlan } from "./plan.ts";

test("Plan: upgrades start at every level below the current one, most often at the highest", () => {
  const plans = Array.from({ length: 600 }, (_, seed) => drawPlan(seed));
  const upgrades = plans.filter(({ upgradesAfter }) => upgradesAfter !== undefined);
  const countAt = (level: number) => upgrades.filter(({ startLevel }) => startLevel === level).length;

  assert.equal(countAt(currentLevel), 0);
  for (let level = firstLevel; level < currentLevel - 1; level++) {
    assert.ok(countAt(level) > 0, `no upgrade from level ${level}`);
    assert.ok(countAt(currentLevel - 1) > countAt(level), `too many upgrades from level ${level}`);
  }
});
