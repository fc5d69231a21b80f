import assert from "node:assert/strict";
import { test } from "node:test";
import { expandDirectories } from "../../../node/server/disks/ellipsis.ts";

for (const [patterns, directories] of [
  ["/a /b{c} ../d", "/a /b{c} ../d"],
  ["/data{1...4}", "/data1 /data2 /data3 /data4"],
  ["/mnt/{08...10}/x /y", "/mnt/08/x /mnt/09/x /mnt/10/x /y"],
  ["/d{9...10}", "/d9 /d10"],
  ["/sd{a...c}", "/sda /sdb /sdc"],
  ["/{1...2}-{0...1}", "/1-0 /1-1 /2-0 /2-1"],
] as const)
  test(`Directories: ${patterns} names ${directories}`, () => {
    assert.deepEqual(expandDirectories(patterns.split(" ")), directories.split(" "));
  });

test("Directories: a malformed range is refused, so that no directory gets its name", () => {
  for (const pattern of ["/d{1..4}", "/d{4...1}", "/d{1...}", "/d{x...z}", "/d{1....4}"])
    assert.throws(() => expandDirectories([pattern]), /is not a range: .* as in \/data\{1\.\.\.4\}/, pattern);
});

test("Directories: more than 64 are refused, however they are written", () => {
  assert.equal(expandDirectories(["/d{1...64}"]).length, 64);
  for (const patterns of [["/d{1...999999999}"], ["/d{1...64}", "/e"], ["/d{1...60}".repeat(8)]])
    assert.throws(() => expandDirectories(patterns), /at most 64 directories/);
});
