/** The state of a webhook and its labels, for the console and the command line. */

import type { WebhookJson } from "../wire/webhook.ts";
import { durationText } from "./format.ts";

const en = {
  title: "Webhooks",
  columns: {
    webhook: "Webhook",
    state: "State",
    backlog: "Backlog",
    oldest: "Oldest",
    dropped: "Dropped",
    givenUp: "Given up",
    lastError: "Last error",
  },
  states: { ok: "ok", paused: "paused", stopped: "paused", full: "full", failing: "failing", behind: "behind" },
};
type WebhookLabels = typeof en;

const pt: WebhookLabels = {
  title: "Webhooks",
  columns: {
    webhook: "Webhook",
    state: "Estado",
    backlog: "A enviar",
    oldest: "Mais antigo",
    dropped: "Descartados",
    givenUp: "Abandonados",
    lastError: "Último erro",
  },
  states: { ok: "ok", paused: "pausado", stopped: "pausado", full: "cheio", failing: "falhando", behind: "atrasado" },
};

export const webhookLabels = { en, pt };

export function oldestText({ oldestAgeMs }: WebhookJson): string | undefined {
  return oldestAgeMs === null ? undefined : durationText(oldestAgeMs / 1000);
}
