import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { acceptedDifferences } from "./accepted.ts";

test("the changelog names each accepted difference, after the last release that behaved otherwise", () => {
  const text = readFileSync(new URL("../../CHANGELOG.md", import.meta.url), "utf8").replaceAll(/\s+/g, " ");
  const isNamedAfter = (release: string, words: string) => text.split(` ## ${release} `)[0]?.includes(words);
  const missing = acceptedDifferences.filter(
    ({ from, changelog }) => !from.every((release) => isNamedAfter(release, changelog)),
  );
  assert.deepEqual(
    missing.map(({ changelog }) => changelog),
    [],
  );
});
