import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { crc32 as zlibCrc32 } from "node:zlib";
import { crc32 } from "../../../node/base/hash/crc32.ts";

test("CRC-32: matches zlib for any size, offset and initial value, also in shared memory", () => {
  const bytes = randomBytes(70_000);
  const shared = new Uint8Array(new SharedArrayBuffer(bytes.length));
  shared.set(bytes);
  for (const size of [0, 1, 1023, 1024, 1025, 4099, 65_536])
    for (const offset of [0, 1, 9])
      for (const before of [0, 1, 2 ** 31, 2 ** 32 - 1])
        for (const source of [bytes, shared]) {
          const view = source.subarray(offset, offset + size);
          assert.equal(crc32(view, before), zlibCrc32(view, before), `${size} bytes at ${offset}, from ${before}`);
        }
});
