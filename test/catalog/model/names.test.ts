import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { hasCode } from "../../../node/base/errors.ts";
import {
  compareNames,
  hiddenName,
  levelOfName,
  maxNameBytes,
  parseFileName,
  parseStoredName,
} from "../../../node/catalog/model/names.ts";
import { examples } from "../../support/long-form.ts";

const good = [
  "a",
  "photos/cat.jpg",
  "Ordner mit Leerzeichen/Übersicht (1).pdf",
  "ação/日本語/😀.txt",
  "...",
  "a/.hidden",
  "..a/b..",
  " leading and trailing space ",
  "%2e%2e%2f",
  "back\\slash",
  "\u00a0",
  "a/",
  "a//b",
  "a///",
  "x".repeat(1088),
  "é".repeat(544),
  "Icon\r",
  "a\nb/\u001b[31m\u007f\u0085",
  "a/\u0001",
];

test("Names: valid names are accepted unchanged", () => {
  for (const text of good) assert.equal(parseFileName(text), text);
});

const bad: readonly (readonly [what: string, text: string, detail: RegExp])[] = [
  ["an empty name", "", /empty: give one of 1 to 1088 bytes/],
  ["1,089 bytes of ASCII", "x".repeat(1089), /1089 bytes.*at most 1088/],
  ["1,090 bytes in 545 characters", "é".repeat(545), /1090 bytes/],
  ["a leading slash", "/a", /begins with "\/"/],
  ["a slash alone", "/", /begins with "\/"/],
  ["the prefix of hidden names", "\u0001a", /control character U\+0001/],
  ["a . segment", "a/./b", /segment "\."/],
  ["a name that is .", ".", /segment "\."/],
  ["a .. segment", "a/../b", /segment "\.\."/],
  ["a name that is ..", "..", /segment "\.\."/],
  ["a trailing .. segment", "a/..", /segment "\.\."/],
  ["NUL", "a\0b", /control character U\+0000/],
  ["an unpaired high surrogate", "a\ud83d", /unpaired surrogate/],
  ["an unpaired low surrogate", "\ude00b", /unpaired surrogate/],
];
for (const [what, text, detail] of bad) {
  test(`Names: ${what} is refused with a specific reason`, () => {
    assert.throws(
      () => parseFileName(text),
      (error: unknown) => hasCode(error, "invalid-name") && detail.test(error.message),
    );
  });
}

test("Names: a name is accepted only if it obeys every rule, and it round-trips through UTF-8", async () => {
  const text = fc.oneof(fc.string({ unit: "binary" }), fc.stringMatching(/^[a./\u{1F600}\u0000]{0,12}$/u));
  await fc.assert(
    fc.property(text, (candidate) => {
      const allowed =
        candidate.isWellFormed() &&
        Buffer.byteLength(candidate) <= maxNameBytes &&
        candidate !== "" &&
        !candidate.startsWith("/") &&
        candidate.split("/").every((segment) => segment !== "." && segment !== "..") &&
        !candidate.startsWith("\u0001") &&
        !candidate.includes("\0");
      if (!allowed) {
        assert.throws(() => parseFileName(candidate));
        return;
      }
      const bytes = Buffer.from(parseFileName(candidate));
      assert.equal(new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes), candidate);
    }),
    { numRuns: examples(300, 2000) },
  );
});

test("Names: hidden names and names that the first release did not support require a higher level", () => {
  for (const text of ["a", "a/b", "x".repeat(1024), "é".repeat(512)]) assert.equal(levelOfName(parseFileName(text)), 1);
  for (const text of ["a/", "a//b", "x".repeat(1025), "é".repeat(513)])
    assert.equal(levelOfName(parseFileName(text)), 2);
  for (const text of ["Icon\r", "a\u007f/", "\u0085"]) assert.equal(levelOfName(parseFileName(text)), 3);
  const hidden = hiddenName("x".repeat(1088));
  assert.equal(levelOfName(hidden), 2);
  assert.equal(parseStoredName(hidden), hidden);
  assert.throws(() => parseFileName(hiddenName("a")), /control character/);
  assert.throws(() => parseStoredName("\u0001\u0001a"), /control character/);
});

test("compareNames: it agrees with the UTF-8 bytes, also for surrogates without a partner", async () => {
  const text = fc.string({
    unit: fc.constantFrom("a", "b", "é", "\ud83d", "\ude00", "\ufffd", "\uffee"),
    maxLength: 4,
  });
  const agrees = (one: string, other: string) =>
    compareNames(one, other) === Buffer.compare(Buffer.from(one), Buffer.from(other));
  await fc.assert(fc.property(text, text, agrees), { numRuns: 3000, seed: 1 });
});
