import assert from "node:assert/strict";
import { test } from "node:test";
import { newIncarnation } from "../../../node/base/ids.ts";
import { AckWatermark } from "../../../node/consensus/membership/ack-watermark.ts";

test("Ack watermark: a peer's count for this incarnation is compared with the count found at startup, not the current one", () => {
  const incarnation = newIncarnation();
  const watermark = new AckWatermark(incarnation, { hardStateWrites: { now: 90, found: 80 } });
  assert.deepEqual(watermark.current, { incarnation, writes: 90 });
  assert.equal(watermark.isBehind({ incarnation, writes: 81 }), true);
  for (const remembered of [undefined, { incarnation, writes: 80 }, { incarnation: newIncarnation(), writes: 900 }])
    assert.equal(watermark.isBehind(remembered), false, JSON.stringify(remembered));
});
