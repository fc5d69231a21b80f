import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClusterMember } from "../../support/cluster-member.ts";
import { DamageRules } from "./damage-rules.ts";

const exitOf = (id: string, text: string) => ({ member: { id } as ClusterMember, text });

test("Damage rules: metadata may be damaged on a minority only", () => {
  assert.deepEqual(new DamageRules(["n1", "n2", "n3"]).victims, ["n3"]);
  assert.deepEqual(new DamageRules(["n1", "n2", "n3", "n4", "n5"]).victims, ["n4", "n5"]);
});

test("Damage rules: a damaged file is not damaged again until an audit has seen it repaired", () => {
  const rules = new DamageRules(["n1", "n2", "n3"]);
  rules.markDamaged("abc");
  assert.ok(rules.isDamaged("abc"));
  rules.clearDamage();
  assert.ok(!rules.isDamaged("abc"));
});

test("Damage rules: a node may exit because of a full or damaged disk, but never because of a bug", () => {
  const rules = new DamageRules(["n1", "n2", "n3"]);
  const full = "n2 ended by itself: exit code 1 ENOSPC";
  assert.ok(!rules.allowsExit(exitOf("n2", full)));
  rules.markDiskFull("n2");
  assert.ok(rules.allowsExit(exitOf("n2", full)));
  assert.ok(!rules.allowsExit(exitOf("n1", full)));
  assert.ok(rules.allowsExit(exitOf("n3", "exit code 1 storage-failed")));
  assert.ok(!rules.allowsExit(exitOf("n3", "InvariantError: append of 3 after 7")));
});
