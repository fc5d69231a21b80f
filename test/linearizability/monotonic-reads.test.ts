import assert from "node:assert/strict";
import { test } from "node:test";
import { findStaleRead, type VersionRead } from "./monotonic-reads.ts";

function read(process: string, calledAt: number, returnedAt: number, version: number, name = "file"): VersionRead {
  return { process, name, calledAt, returnedAt, version };
}

test("Monotonic reads: a later read never shows an older version", () => {
  assert.match(findStaleRead([read("a", 0, 1, 7), read("a", 2, 3, 6)]) ?? "", /version 7 by 1\.0, and a/);
  assert.match(findStaleRead([read("a", 0, 1, 7), read("b", 2, 3, 6)]) ?? "", /and b, which started at 2\.0/);
});

test("Monotonic reads: a read is compared with the newest version returned before it, however long that read took", () => {
  const reads = [read("a", 0, 9, 8), read("b", 1, 2, 5), read("c", 3, 4, 6), read("d", 10, 11, 7)];
  assert.match(findStaleRead(reads) ?? "", /^file: a had read version 8/);
});

test("Monotonic reads: overlapping reads, and reads of other files, may return any version", () => {
  assert.equal(findStaleRead([read("a", 0, 5, 7), read("b", 4, 6, 6), read("c", 7, 8, 7)]), undefined);
  assert.equal(findStaleRead([read("a", 0, 1, 7), read("a", 2, 3, 6, "other")]), undefined);
});
