import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { publicPartOf } from "../../client/display/public-parts.ts";
import { PatternSet } from "../../node/base/pattern-set.ts";
import { Patterns } from "../../node/service/policy/patterns.ts";

const textOf = (characters: readonly string[], maxLength: number) =>
  fc.array(fc.constantFrom(...characters), { maxLength }).map((chosen) => chosen.join(""));
const anyText = textOf(["a", "/", "😀"], 6);
const anyPattern = textOf(["a", "/", "😀", "*", "*", "?"], 6);
/** The padding moves the other patterns across the boundaries of the automaton's words. */
const anyPatterns = fc
  .tuple(fc.nat(70), fc.array(anyPattern, { maxLength: 3 }))
  .map(([padding, patterns]) => ["z".repeat(padding + 1), ...patterns]);
const runs = { numRuns: 3000 };

function matchesByRegExp(pattern: string, text: string): boolean {
  return new RegExp(`^${pattern.replaceAll("?", ".").replaceAll("*", ".*")}$`, "u").test(text);
}

test("PatternSet: a text matches exactly if the regular expression of one of the patterns does", async () => {
  await fc.assert(
    fc.property(anyPatterns, anyText, (patterns, text) => {
      const expected = patterns.some((pattern) => matchesByRegExp(pattern, text));
      assert.equal(new PatternSet(patterns).matches(text), expected);
    }),
    runs,
  );
});

test("PatternSet: the remainders of a pattern match what may follow the prefix", async () => {
  await fc.assert(
    fc.property(anyPattern, anyText, anyText, (pattern, prefix, text) => {
      const remainders = new PatternSet(PatternSet.remainders(pattern, prefix));
      assert.equal(remainders.matches(text), matchesByRegExp(pattern, prefix + text));
    }),
    runs,
  );
});

test("PatternSet: a prefix's coverage holds for every text under it, and the console's badge agrees", async () => {
  await fc.assert(
    fc.property(anyPatterns, anyText, anyText, (patterns, prefix, text) => {
      const set = new PatternSet(patterns);
      const coverage = set.coverage(prefix);
      if (coverage !== "some") assert.equal(set.matches(prefix + text), coverage === "all");
      const badge = publicPartOf({ folder: "b/", files: "some", list: false, patterns }, `b/${prefix}`);
      assert.equal(badge ?? "none", coverage);
    }),
    runs,
  );
});

test("PatternSet: patterns on which a backtracking matcher never finishes are matched", () => {
  const set = new PatternSet([`${"*a".repeat(500)}b`, `${"*?".repeat(500)}c`]);
  const run = "a".repeat(1023);
  assert.deepEqual([set.matches(run), set.matches(`${run}b`), set.matches(`${run}c`)], [false, true, true]);
});

test("PatternSet: the shortcuts of a policy's patterns give the automaton's answers", async () => {
  await fc.assert(
    fc.property(anyPatterns, anyText, fc.constantFrom(1, 32), (patterns, text, stars) => {
      // Only long patterns are searched for piece by piece.
      const stretched = patterns.map((pattern) => pattern.replace("*", "*".repeat(stars)));
      const [quick, set] = [new Patterns(stretched), new PatternSet(patterns)];
      assert.deepEqual([quick.matches(text), quick.coverage(text)], [set.matches(text), set.coverage(text)]);
    }),
    runs,
  );
});

test("PatternSet: long patterns with several stars never run the automaton", (t) => {
  const automaton = t.mock.method(PatternSet.prototype, "matches");
  const user = "u".repeat(64);
  const patterns = new Patterns([`b/*${user}*${user}*u`]);
  assert.deepEqual(
    [128, 129].map((length) => patterns.matches(`b/${"u".repeat(length)}`)),
    [false, true],
  );
  assert.equal(automaton.mock.callCount(), 0);
});
