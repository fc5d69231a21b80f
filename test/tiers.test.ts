import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { processesOfShard } from "../scripts/test-shards.ts";
import { filesOfTiers, gatePatterns } from "./tiers.ts";

const cwd = join(import.meta.dirname, "..");

test("Tiers: each pattern of the gate matches slow files, so a renamed file does not leave the gate unnoticed", () => {
  const gate = [...filesOfTiers(["gate"], "test"), ...filesOfTiers(["gate"], "browser")];
  assert.deepEqual(
    gatePatterns.filter((pattern) => !globSync(pattern, { cwd }).some((file) => gate.includes(file))),
    [],
  );
});

test("Tiers: `npm test` keeps a test of every layer, and the three real nodes whose leader is killed", () => {
  const quick = filesOfTiers(["quick"], "test");
  const folderOf = (file: string) => file.split("/")[1];
  const costly = filesOfTiers(["gate"], "test").filter((file) => !/^test\/cluster\/|\.long\./.test(file));
  assert.deepEqual(new Set(costly.map(folderOf)).difference(new Set(quick.map(folderOf))), new Set());
  assert.ok(quick.includes("test/promises/guarantees.test.ts"));
});

test("Tiers: shards take equally long, and each starts its longest process first", () => {
  const processes = [["1"], ["2", "3"], ["9"], ["3"]];
  const shard = (number: number) => processesOfShard(processes, { number, count: 2 }, Number);
  assert.deepEqual([shard(1), shard(2)], [[["9"]], [["2", "3"], ["3"], ["1"]]]);
});
