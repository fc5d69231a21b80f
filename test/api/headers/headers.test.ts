import assert from "node:assert/strict";
import { describe, test } from "node:test";
import * as fc from "fast-check";
import { parsePreconditions } from "../../../node/api/headers/entity-tags.ts";
import { formatReprDigest, parseReprDigest } from "../../../node/api/headers/repr-digest.ts";
import { parseWait } from "../../../node/api/http/wait-preference.ts";
import { percentDecode } from "../../../node/api/request-target.ts";
import { parseRange } from "../../../node/api/transfer/send-file.ts";
import { parseSha256 } from "../../../node/base/ids.ts";

/** An input length at which only a linear-time parser finishes. */
const million = 1_000_000;

describe("preferences", () => {
  test("wait is parsed among other preferences, quoted or not, and an invalid value is ignored (RFC 7240)", () => {
    for (const [value, seconds] of [
      ["wait=10", 10],
      ["respond-async, Wait = 5 ; foo=1", 5],
      ['return=minimal,wait="0"', 0],
      ["wait=1, wait=2", 1],
      ["wait", undefined],
      ["wait=soon", undefined],
      ["wait=-1", undefined],
      ["waiting=3", undefined],
      ["wait=10000000000", undefined],
      [undefined, undefined],
    ] as const)
      assert.equal(parseWait(value), seconds, String(value));
  });

  test("any input is parsed in linear time", () => {
    for (const value of [`wait=${" ".repeat(million)}"`, ",wait".repeat(million), `,${" ".repeat(million)}x`])
      parseWait(value);
  });
});

describe("entity tags", () => {
  test("tags keep their quotes, and also match the original tag from before a proxy compressed the response", () => {
    const value = ' "a" ,, W/"b" ,"c,d","e-gzip",';
    const { ifMatch, ifNoneMatch } = parsePreconditions({ "if-match": value, "if-none-match": value });
    const tags = ['"a"', '"b"', '"c,d"', '"e-gzip"', '"e"'];
    assert.deepEqual([ifMatch, ifNoneMatch], Array(2).fill({ type: "tags", tags }));
  });

  test("* matches any tag, and a missing header is no precondition", () => {
    assert.deepEqual(parsePreconditions({ "if-match": " * " }), { ifMatch: { type: "any" }, ifNoneMatch: undefined });
  });

  test("any input is parsed or refused in linear time", () => {
    for (const value of [
      '"'.repeat(million),
      "W/".repeat(million),
      " ".repeat(million),
      `"a"${" ".repeat(million)}x`,
      ",".repeat(million),
    ])
      assert.throws(() => parsePreconditions({ "if-match": value }), { code: "invalid-header" });
    // As many conditions as one batch request may contain, each below the length limit.
    const spaces = `${" ".repeat(16_000)}x`;
    for (let count = 0; count < 1000; count++)
      assert.throws(() => parsePreconditions({ "if-match": spaces }), { code: "invalid-header" });
  });

  test("a condition has at most 16,384 characters, in either header", () => {
    const tag = (length: number) => `"${"a".repeat(length - 2)}"`;
    for (const field of ["if-match", "if-none-match"]) {
      assert.doesNotThrow(() => parsePreconditions({ [field]: tag(16_384) }));
      for (const value of [tag(16_385), '"a",'.repeat(5000)])
        assert.throws(() => parsePreconditions({ [field]: value }), { code: "invalid-header", message: /16384/ });
    }
  });
});

describe("ranges", () => {
  test("a satisfiable range is within the file and never empty, for any input", async () => {
    const position = fc.oneof(fc.nat(30), fc.constant(""), fc.nat());
    await fc.assert(
      fc.property(position, position, fc.nat(20), (first, last, size) => {
        const range = parseRange(`bytes=${first}-${last}`, size);
        if (range.type === "part") assert.ok(0 <= range.start && range.start < range.end && range.end <= size);
        if (range.type === "unsatisfiable") assert.ok(first === "" ? last === 0 || size === 0 : Number(first) >= size);
      }),
    );
  });
});

describe("Repr-Digest", () => {
  test("a formatted digest round-trips", () => {
    const digest = parseSha256("ab".repeat(32));
    assert.ok(digest !== undefined);
    assert.equal(parseReprDigest(formatReprDigest(digest)), digest);
  });
});

describe("percent-decoding", () => {
  test("any text round-trips through encodeURIComponent", async () => {
    await fc.assert(
      fc.property(fc.string({ unit: "binary" }), (text) => {
        assert.equal(percentDecode(encodeURIComponent(text), "invalid-name"), text);
      }),
    );
  });

  test("any ASCII input is either decoded or refused with the given code", async () => {
    await fc.assert(
      fc.property(fc.string({ unit: "grapheme-ascii" }), (text) => {
        try {
          assert.ok(percentDecode(text, "invalid-query").isWellFormed());
        } catch (error) {
          assert.equal(Reflect.get(error as object, "code"), "invalid-query");
        }
      }),
    );
  });
});
