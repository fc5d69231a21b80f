import assert from "node:assert/strict";
import { test } from "node:test";
import { webhookProblem, webhookState } from "../../client/display/webhook-status.ts";
import { idleWebhook } from "../support/webhook-json.ts";

test("Webhook state: an old error or an operator's pause needs no attention, and a backlog in trouble does", () => {
  const [earlier, later] = ["2026-03-01T12:00:00.000Z", "2026-03-01T12:00:01.000Z"];
  const lastError = { at: earlier, message: "refused" };
  for (const [change, state, isProblem] of [
    [{ lastError, dropped: 5 }, "ok", false],
    [{ backlog: 1, lastError, lastDeliveryAt: later }, "ok", false],
    [{ backlog: 1, lastError }, "failing", true],
    [{ backlog: 1, lastError, lastDeliveryAt: later, oldestAgeMs: 61_000 }, "behind", true],
    [{ backlog: 1, lastError, oldestAgeMs: 61_000, pausedFor: "operator" }, "paused", false],
    [{ backlog: idleWebhook.limit, pausedFor: "operator" }, "full", true],
    [{ pausedFor: "restored" }, "stopped", true],
  ] as const) {
    const webhook = { ...idleWebhook, ...change };
    assert.deepEqual([webhookState(webhook), webhookProblem(webhook) !== undefined], [state, isProblem]);
  }
});
