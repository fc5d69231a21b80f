import assert from "node:assert/strict";
import { test } from "node:test";
import { postDeadlineMs } from "../../../node/service/events/post-event.ts";
import { SendPace } from "../../../node/service/events/send-pace.ts";

test("a quick target that hangs on every tenth event still gets several requests at once", () => {
  const pace = new SendPace();
  for (let round = 0; round < 10; round++) {
    for (let event = 0; event < 9; event++) pace.noteAccepted(50, pace.limit(0));
    pace.noteFailed({ status: undefined, failure: "timeout", tookMs: postDeadlineMs }, 0);
  }
  assert.ok(pace.limit(0) >= 8, `${pace.limit(0)}`);
});
