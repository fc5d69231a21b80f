import assert from "node:assert/strict";
import { test } from "node:test";
import type { RestorePlan } from "../../node/remote/backups/plan-restore.ts";
import { losesNoMore } from "../../node/server/recovery/remote-restore.ts";

const planOf = (madeAt: number, standby: RestorePlan["standby"]) =>
  ({ header: { madeAt }, standby, lost: { count: 0, oldestMs: 0 }, neededRemotes: [] }) as unknown as RestorePlan;

test("Take-over: consent covers a hand-over that came meanwhile, but not one that was cancelled", () => {
  assert.equal(losesNoMore(planOf(2, "handing-over"), planOf(1, "following")), true);
  assert.equal(losesNoMore(planOf(2, "following"), planOf(1, "handing-over")), false);
});
