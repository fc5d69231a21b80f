import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { acceptedDifferences } from "./accepted.ts";
import { lastRelease } from "./builds.ts";

const document = readFileSync(new URL("../../CHANGELOG.md", import.meta.url), "utf8");

test(`"Before you upgrade" has one item for each accepted difference from ${lastRelease}, and no other`, () => {
  const [newer = ""] = document.split(`\n## ${lastRelease} `);
  const section = newer.split(/^#{2,3} /m).find((text) => text.startsWith("Before you upgrade")) ?? "";
  const items = section
    .split(/^(?:-|\d+\.) /m)
    .slice(1)
    .map((item) => item.replaceAll(/\s+/g, " "));
  const accepted = acceptedDifferences.map(({ changelog }) => changelog);
  const listed = items.map((item) => accepted.find((words) => item.includes(words)) ?? item);
  assert.deepEqual(listed.toSorted(), accepted.toSorted());
});
