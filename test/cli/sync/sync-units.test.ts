import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { detectTimePrecision, isCopyOf, isSourceOf } from "../../../cli/sync/compare-files.ts";
import { compileExcludes, type PatternRoot } from "../../../cli/sync/exclude-patterns.ts";
import { pairFiles } from "../../../cli/sync/pairs.ts";
import { RateLimit } from "../../../cli/transfer/rate-limit.ts";

const root: PatternRoot = { name: "./here", isNamedBy: (path) => path === "/home/[me]/here/" };

test("Sync: patterns exclude names at any depth, paths from the root, and folders with their contents", async () => {
  const paths = ["a.tmp", "b/a.tmp", "cache/x", "b/cache/x", "cache", "b/c/d", "b/cc/d", "x[1]", "x1", "a (1)", "!#"];
  for (const [pattern, ...expected] of [
    ["*.tmp", "a.tmp", "b/a.tmp"],
    ["/*.tmp", "a.tmp"],
    ["./*.tmp", "a.tmp"],
    ["cache/", "cache/x", "b/cache/x"],
    ["cache", "cache/x", "b/cache/x", "cache"],
    ["b/?/d", "b/c/d"],
    ["**/d", "b/c/d", "b/cc/d"],
    ["b/**d", "b/c/d", "b/cc/d"],
    ["b//c/./d", "b/c/d"],
    ["x[1]", "x[1]", "x1"],
    ["x\\[1\\]", "x[1]"],
    ["x[!2]", "x1"],
    ["{d,./cache/}", "cache/x", "b/c/d", "b/cc/d"],
    ["* (1)", "a (1)"],
    ["!#", "!#"],
    ["/home/[me]/here/cache", "cache/x", "cache"],
  ] as const)
    assert.deepEqual(paths.filter(await compileExcludes([pattern], root)), expected, pattern);
  assert.deepEqual(paths.filter(await compileExcludes([], root)), []);
  for (const pattern of ["caf\u00e9/", "cafe\u0301/"])
    assert.ok(
      ["caf\u00e9/x", "cafe\u0301/x"].every(await compileExcludes([pattern], root)),
      "names that look the same",
    );
});

test("Sync: any path, used as a pattern, excludes itself", async () => {
  const name = fc
    .string({
      unit: fc.constantFrom(..."ab1-,.!#^$+@|()[]{}\\ \n*?".split(""), "\u{1f600}"),
      minLength: 1,
      maxLength: 6,
    })
    .filter((text) => !/^[.{},\\]+$/.test(text));
  await fc.assert(
    fc.property(fc.array(name, { minLength: 1, maxLength: 3 }), async (names) => {
      const path = names.join("/");
      assert.ok([path, `${path}/`, `${path}/inside`].every(await compileExcludes([path], root)));
    }),
    { numRuns: 1000 },
  );
});

test("Sync: a pattern that cannot match, or that expands to too many patterns, is refused", async () => {
  for (const pattern of [".", "./", "/", "..", "../other", "a/../..", "{a,../b}", "{1..9999}", "a**".repeat(30)])
    await assert.rejects(compileExcludes([pattern], root), { exitReason: "usage" }, pattern);
});

test("Sync: times are compared at exactly the precision of the file system", () => {
  const stepOf = (...times: number[]) => detectTimePrecision(times.map((modifiedMs) => ({ modifiedMs })));
  assert.deepEqual(
    [stepOf(2000, 8000), stepOf(2000, 3000), stepOf(2000, 3010), stepOf(2000, 3011)],
    [2000, 1000, 10, 1],
  );
  const onFat = { modifiedMs: 4000, changedMs: 4000 };
  const times = [2000, 2001, 4000, 5999, 6000];
  const copies = times.filter((modifiedMs) => isCopyOf(onFat, { modifiedMs, storedMs: 9000 }, 2000));
  assert.deepEqual(copies, [2001, 4000, 5999], "systems round up or down");
  const sources = times.filter((modifiedMs) => isSourceOf(onFat, modifiedMs, 2000));
  assert.deepEqual(sources, [4000, 5999], "a local file that is newer may have been edited");
  const unpacked = { modifiedMs: 4000, changedMs: 8123.5 };
  assert.equal(isCopyOf(unpacked, { modifiedMs: 5000, storedMs: 9000 }, 2000), false, "it was replaced since");
});

test("Sync: names that differ only in Unicode normalization are paired, unless each has an exact match", () => {
  const [mac, linux] = ["e\u0301", "\u00e9"];
  const filesAt = (...paths: string[]) => paths.map((relativePath) => ({ relativePath }));
  const pairsOf = (locals: string[], remotes: string[]) =>
    pairFiles(filesAt(...locals), filesAt(...remotes)).map(({ local, remote }) => [
      local?.relativePath,
      remote?.relativePath,
    ]);
  assert.deepEqual(pairsOf([mac], [linux]), [[mac, linux]]);
  assert.deepEqual(pairsOf([linux, mac], [mac, linux]), [
    [linux, linux],
    [mac, mac],
  ]);
  assert.deepEqual(pairsOf([linux, mac], [linux]), [
    [linux, linux],
    [mac, undefined],
  ]);
  assert.deepEqual(pairsOf(["a"], ["b"]), [
    ["a", undefined],
    [undefined, "b"],
  ]);
});

test("Rate limit: concurrent transfers share one limit", async () => {
  let nowMs = 0;
  const limit = new RateLimit(
    1000,
    () => nowMs,
    async (ms) => {
      nowMs += ms;
    },
  );
  const source = async function* () {
    yield new Uint8Array(1500);
    yield new Uint8Array(1500);
  };
  const { signal } = new AbortController();
  const passed = async () => {
    let bytes = 0;
    for await (const piece of limit.throttle(source(), signal)) bytes += piece.length;
    return bytes;
  };
  assert.deepEqual(await Promise.all([passed(), passed()]), [3000, 3000]);
  assert.ok(nowMs >= 5900 && nowMs <= 6000, `${nowMs} ms for 6,000 bytes at 1,000 a second`);
});
