/** A webhook as the HTTP API shows it. */

import type { WebhookJson } from "../../client/index.ts";

export const idleWebhook: WebhookJson = {
  name: "thumbs",
  arn: "arn:minio:sqs::thumbs:webhook",
  url: "https://thumbs.example.org/hook",
  hasToken: false,
  clientId: "00000000-0000-4000-8000-000000000000",
  limit: 100_000,
  isByConfig: false,
  state: "ok",
  pausedFor: null,
  backlog: 0,
  oldestAgeMs: null,
  dropped: 0,
  givenUp: 0,
  lastDeliveryAt: null,
  lastError: null,
};
