/** Exports the webhooks' figures at `/metrics`. No label has an address, because metrics may be readable without a token. */

import { asExpectedError } from "../../base/errors.ts";
import { meterOf } from "../../base/telemetry/metrics.ts";
import { type Backlog, readBacklog } from "../../catalog/events/backlog.ts";
import type { Webhook } from "../../catalog/events/webhook-types.ts";
import { pauseOf, readWebhooks } from "../../catalog/events/webhooks.ts";
import type { ServiceOptions } from "../options.ts";
import type { Deliveries } from "./deliveries.ts";

export type WebhookFigures = Pick<Webhook, "id" | "name" | "limit" | "pausedFor"> & Backlog;

/** Empty once this node's catalog is closed. */
export function webhookFigures({ replication: { catalog } }: Pick<ServiceOptions, "replication">): WebhookFigures[] {
  const read = () =>
    readWebhooks(catalog).map((webhook) => ({
      ...webhook,
      pausedFor: pauseOf(webhook),
      ...readBacklog(catalog, webhook.id),
    }));
  return unlessClosed(read) ?? [];
}

function unlessClosed<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch (error) {
    asExpectedError(error);
    return undefined;
  }
}

export function registerWebhookMetrics(options: ServiceOptions, deliveries: Deliveries): void {
  const { labeledGauge, labeledCounter } = meterOf(options.metrics);
  const gauge = (name: string, help: string, read: (webhook: WebhookFigures) => number | undefined) =>
    labeledGauge(name, help, ["webhook"], () =>
      webhookFigures(options).flatMap((webhook) => {
        const value = read(webhook);
        return value === undefined ? [] : [[{ webhook: webhook.name }, value] as const];
      }),
    );
  gauge("deposito_webhook_backlog_events", "Events that wait for the webhook", ({ count }) => count);
  gauge("deposito_webhook_limit_events", "The backlog above which events are lost", ({ limit }) => limit);
  gauge("deposito_webhook_paused", "1 while the webhook is paused", ({ pausedFor }) => Number(pausedFor !== undefined));
  gauge("deposito_webhook_oldest_age_seconds", "How long the oldest event has waited; only on the leader", ({ id }) => {
    const ageMs = unlessClosed(() => deliveries.oldestAgeMs(id));
    return ageMs && ageMs / 1000;
  });
  labeledCounter("deposito_webhook_lost_events_total", "Events that will never be sent", ["webhook", "cause"], () =>
    webhookFigures(options).flatMap(({ name: webhook, dropped, givenUp }) => [
      [{ webhook, cause: "dropped" }, dropped] as const,
      [{ webhook, cause: "given-up" }, givenUp] as const,
    ]),
  );
}
