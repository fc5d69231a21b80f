import assert from "node:assert/strict";
import { test } from "node:test";
import { newIncarnation } from "../../../node/base/ids.ts";
import { AckWatermark } from "../../../node/consensus/membership/ack-watermark.ts";

test("Promises: what former starts of an incarnation told must have been on disk, whatever this one has written since", () => {
  const incarnation = newIncarnation();
  const promises = new AckWatermark(incarnation, { hardStateWrites: { now: 90, found: 80 } });
  assert.deepEqual(promises.current, { incarnation, writes: 90 });
  assert.equal(promises.isBehind({ incarnation, writes: 81 }), true);
  for (const heard of [undefined, { incarnation, writes: 80 }, { incarnation: newIncarnation(), writes: 900 }])
    assert.equal(promises.isBehind(heard), false, JSON.stringify(heard));
});
