import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeNewestPoint, encodeNewestPoint } from "../../node/remote/newest-point.ts";

test("Newest point: the lender learns of missing files, and one of release 0.9 still reads the time", () => {
  const at = new Date("2027-01-02T05:52:00.123Z");
  for (const lacksFiles of [false, true]) {
    const bytes = encodeNewestPoint({ at, lacksFiles });
    assert.deepEqual([decodeNewestPoint(bytes), new Date(bytes.toString())], [{ at, lacksFiles }, at]);
  }
});
