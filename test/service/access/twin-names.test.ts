/** The library and the node cannot share these rules, so each has a copy. */

import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { hasBucketSyntax, suggestPublicName } from "../../../client/base/bucket-names.ts";
import { parsePublicName } from "../../../node/catalog/tables/publications.ts";
import { nameFromPath } from "../../../node/service/folders/publications.ts";

const anyText = fc.string({
  unit: fc.constantFrom(..."a z 0 9 . . - - A _ / é 写".split(" "), "a".repeat(30)),
  maxLength: 7,
});

test("Names: bucket names and public names have the same syntax", async () => {
  const edges = ["10.0.0.1", "10.0.0", "a..b", "a.-b", "a-.b", ...[2, 3, 63, 64].map((length) => "a".repeat(length))];
  await fc.assert(
    fc.property(anyText, (text) => hasBucketSyntax(text) === (parsePublicName(text) !== undefined)),
    { numRuns: 2000, examples: edges.map((text): [string] => [text]) },
  );
});

test("Names: the public name that the library suggests is the one that a node lets a user take", async () => {
  await fc.assert(
    fc.property(anyText, (folder) => assert.equal(nameFromPath(folder), suggestPublicName(folder))),
    { numRuns: 2000 },
  );
});
