import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { Packr } from "msgpackr";
import type { Sha256 } from "../../../node/base/ids.ts";
import { encodeFields, encodeFieldsBefore, sha256Field, uuidField } from "../../../node/catalog/codec/fields.ts";

/** The encoder that released versions use for rows and commands. */
const packr = new Packr({ useRecords: false, encodeUndefinedAsNil: true });
const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");

const { list: anyFields } = fc.letrec<{ field: unknown; list: unknown[] }>((tie) => ({
  field: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(undefined, null, true, false),
    fc.integer(),
    fc.maxSafeInteger(),
    fc.string({ maxLength: 100, size: "max" }),
    fc.string({ unit: "binary", maxLength: 100, size: "max" }),
    fc.uint8Array({ maxLength: 300, size: "max" }),
    tie("list"),
  ),
  list: fc.array(tie("field"), { maxLength: 20, size: "max" }),
}));

test("Fields: any list encodes to the same bytes as with msgpackr, and later encodings do not overwrite them", async () => {
  await fc.assert(
    fc.property(fc.array(anyFields), (lists) => {
      assert.deepEqual(
        lists.map(encodeFields).map(hex),
        lists.map((list) => hex(packr.pack(list))),
      );
    }),
  );
});

test("Fields: numbers and lengths match msgpackr on both sides of every format boundary", () => {
  for (const bits of [0, 4, 5, 6, 7, 8, 13, 15, 16, 31, 32, 52])
    for (const size of [2 ** bits - 1, 2 ** bits, 2 ** bits + 1]) {
      const long =
        bits > 16 ? [] : ["a".repeat(size), "é".repeat(size >> 1), Buffer.alloc(size, 7), Array(size).fill(1)];
      for (const value of [size, -size, ...long])
        assert.ok(packr.pack([1, value, 2]).equals(encodeFields([1, value, 2])), `${typeof value} of ${size}`);
    }
});

test("Fields: ids and digests are written as their raw bytes", async () => {
  await fc.assert(
    fc.property(fc.uuid(), fc.uint8Array({ minLength: 32, maxLength: 32 }), (uuid, digest) => {
      const raw = [Buffer.from(uuid.replaceAll("-", ""), "hex"), digest];
      assert.equal(hex(encodeFields([uuidField(uuid), sha256Field(hex(digest) as Sha256)])), hex(packr.pack(raw)));
    }),
  );
});

test("Fields: the last field may be pre-encoded", async () => {
  await fc.assert(
    fc.property(anyFields, anyFields, (fields, last) => {
      assert.equal(hex(encodeFieldsBefore(fields, encodeFields(last))), hex(encodeFields([...fields, last])));
    }),
  );
});
