import assert from "node:assert/strict";
import { test } from "node:test";
import { newIncarnation } from "../../../node/base/ids.ts";
import { AckWatermark } from "../../../node/consensus/membership/ack-watermark.ts";

test("Ack watermark: a peer's count for this incarnation is compared with the count found at startup, not the current one", () => {
  const incarnation = newIncarnation();
  const promises = new AckWatermark(incarnation, { hardStateWrites: { now: 90, found: 80 } });
  assert.deepEqual(promises.current, { incarnation, writes: 90 });
  assert.equal(promises.isBehind({ incarnation, writes: 81 }), true);
  for (const heard of [undefined, { incarnation, writes: 80 }, { incarnation: newIncarnation(), writes: 900 }])
    assert.equal(promises.isBehind(heard), false, JSON.stringify(heard));
});
