import assert from "node:assert/strict";
import { test } from "node:test";
import { ConflictCandidates } from "../../../cli/download/path-conflicts.ts";

function toCompare(...names: string[]): string[] {
  const compared = new ConflictCandidates();
  for (const name of names) compared.add(name);
  return [...compared.names];
}

test("Retrieving a folder: of 1,000 files without a conflict, only the first is kept for comparison", () => {
  const names = Array.from({ length: 1000 }, (_, at) => `photos/${1000 + at}`);
  assert.deepEqual(toCompare(...names), ["photos/1000"]);
});

test("Retrieving a folder: a file whose name is also a folder is found, however many names sort between them", () => {
  assert.deepEqual(toCompare("a", "b", "b!", "b-1/x", "b/1", "b/2", "b0"), ["a", "b", "b/1"]);
  assert.deepEqual(toCompare("b", "b/c", "b/c/", "b/c/d"), ["b", "b/c", "b/c/"]);
});

test("Retrieving a folder: names that only share a prefix are not compared", () => {
  assert.deepEqual(toCompare("a", "ab", "ab/c!", "abc/d", "b/"), ["a", "ab", "ab/c!"]);
  assert.deepEqual(toCompare("a/", "a/b", "ab", "abc/d"), ["a/"]);
});
