import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { ZipNames } from "../../../client/archive/zip-names.ts";

function taken(paths: readonly string[]): readonly string[] {
  const names = new ZipNames();
  return paths.map((path) => names.take(path));
}

test("Zip names: only what Windows refuses or changes is replaced", () => {
  const expected = {
    "Zoë/100% done, really.tar.gz": "Zoë/100% done, really.tar.gz",
    "console/.config/": "console/.config/",
    'best*/<a>:"b"|c?\\\t.txt': "best%2A/%3Ca%3E%3A%22b%22%7Cc%3F%5C%09.txt",
    "etc./notes ": "etc%2E/notes%20",
    "CON/nul.tar.gz": "_CON/_nul.tar.gz",
    "com¹ .txt": "_com¹ .txt",
    "/a//b": "%2F/a/%2F/b",
    "../up": ".%2E/up",
    [`${"é".repeat(200)}.jpg`]: `${"é".repeat(125)}~.jpg`,
  };
  assert.deepEqual(taken(Object.keys(expected)), Object.values(expected));
});

test("Zip names: a name that is taken gets a number, and a folder keeps its files together", () => {
  assert.deepEqual(taken(["A.txt", "a (2).txt", "a.txt"]), ["A.txt", "a (2).txt", "a (3).txt"]);
  assert.deepEqual(taken(["a%3F", "a?"]), ["a%3F", "a%3F (2)"]);
  assert.deepEqual(taken(["e\u0301", "\u00e9"]), ["e\u0301", "\u00e9 (2)"]);
  assert.deepEqual(taken(["a", "a/x", "A/x", "a/", "a/y"]), ["a", "a (2)/x", "A (3)/x", "a (2)/", "a (2)/y"]);
});

test("Zip names: any files get paths that Windows can create side by side", async () => {
  const unit = fc.constantFrom("a", "A", "/", ".", " ", ":", "%3A", " (2)", "con", "_", "\n", "😀".repeat(62));
  const path = fc.string({ unit, minLength: 1, maxLength: 5 }).filter((each) => !each.endsWith("/"));
  await fc.assert(
    fc.property(fc.array(path, { maxLength: 40, size: "max" }), (paths) => {
      const results = taken(paths).map((each) => each.toUpperCase());
      assert.equal(new Set(results).size, paths.length);
      for (const result of results) {
        assert.ok(!results.some((other) => other.startsWith(`${result}/`)), `${result} is a file and a folder`);
        for (const name of result.split("/")) {
          assert.doesNotMatch(name, /^$|[:\n]|[. ]$|^CON *(\.|$)/);
          assert.ok(name.isWellFormed() && Buffer.byteLength(name) <= 255);
        }
      }
    }),
  );
});
