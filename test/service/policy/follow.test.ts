import assert from "node:assert/strict";
import { test } from "node:test";
import { PatternSet } from "../../../node/base/pattern-set.ts";
import { Access } from "../../../node/service/policy/access.ts";
import type { Statement } from "../../../node/service/policy/decide.ts";
import { Principal } from "../../../node/service/policy/principal.ts";

test("Changed rights: checks that would stall the node are not repeated, and hold only if nothing has changed", () => {
  const patterns = new PatternSet(["*?".repeat(16_000)]);
  const principal = (document: string) => new Principal({ sets: [], userName: "ana", madeOf: () => [document] });
  const access = new Access(principal("old"), { nowMs: 0, tagsOf: () => undefined });
  let checks = 0;
  for (let file = 0; file < 30; file++) access.relyOn(() => !patterns.matches(String(checks++).padEnd(1000)));
  assert.deepEqual([access.follow(principal("old"), 0), access.follow(principal("new"), 0)], [true, false]);
  assert.ok(checks < 70, `${checks} checks`);
});

test("Changed rights: checks that would stall the node hold while their own bucket's policy is the same", () => {
  const patterns = new PatternSet(["*?".repeat(16_000)]);
  const slow: Statement = {
    effect: "Allow",
    source: "",
    concerns: () => true,
    applies: ({ name }) => (patterns.matches(name) ? "none" : "all"),
    prefixes: () => [""],
  };
  const principal = (policies: Readonly<Record<string, string>>) =>
    new Principal({ sets: [[slow]], madeOf: (folder) => [folder === "" ? policies : policies[folder]] });
  const access = new Access(principal({}), { nowMs: 0, tagsOf: () => undefined });
  for (let file = 0; file < 30; file++)
    assert.ok(access.relyOn(() => access.reach("get", `own/${file}`.padEnd(1000)) === "all"));
  const outcomes = [{ "other/": "new" }, { "own/": "new" }].map((policies) => access.follow(principal(policies), 0));
  assert.deepEqual(outcomes, [true, false]);
});
