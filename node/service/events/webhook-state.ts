/** Decides what is wrong with a webhook, for its `state` and for the list of problems. */

import type { WebhookStatus } from "./webhooks.ts";

/** Worst first. `stopped`: paused, but not by an operator. */
const conditions = ["stopped", "full", "paused", "failing", "behind"] as const;
export type WebhookCondition = (typeof conditions)[number];

const behindAfterMs = 60_000;

/** Every condition that holds, worst first. */
export function webhookConditions(webhook: WebhookStatus): readonly WebhookCondition[] {
  const { pausedFor, backlog, limit, lastError, lastDeliveryAt = 0, oldestAgeMs = 0 } = webhook;
  const isSending = pausedFor === undefined && backlog > 0;
  const hasFailed = lastError !== undefined && lastError.at > lastDeliveryAt;
  const holds = {
    stopped: pausedFor !== undefined && pausedFor !== "operator",
    full: backlog >= limit,
    paused: pausedFor === "operator",
    failing: isSending && hasFailed,
    behind: isSending && !hasFailed && oldestAgeMs > behindAfterMs,
  };
  return conditions.filter((condition) => holds[condition]);
}
