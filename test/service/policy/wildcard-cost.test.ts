import assert from "node:assert/strict";
import { test } from "node:test";
import { currentLevel } from "../../../node/catalog/model/level.ts";
import { storedPolicy } from "../../../node/service/policy/stored-policy.ts";

function allowing(count: number): string {
  const Resource = Array.from({ length: count }, (_, at) => `arn:aws:s3:::bkt/${at}/*/public/*`);
  return JSON.stringify({ Statement: { Effect: "Allow", Action: "s3:GetObject", Resource } });
}

test("Policies: a stored one over the limit on wildcards can change, but not become more costly", () => {
  for (const document of [allowing(70), allowing(69)])
    assert.equal(storedPolicy(document, currentLevel, allowing(70)).document, document);
  for (const replaced of [allowing(70), "{}"])
    assert.throws(() => storedPolicy(allowing(71), currentLevel, replaced), /2048 characters together/);
});
