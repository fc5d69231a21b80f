/** The state of a webhook and its labels, for the console and the command line. */

import type { WebhookJson } from "../webhook-wire.ts";
import { durationText } from "./format.ts";

type WebhookState = "ok" | "paused" | "stopped" | "full" | "failing" | "behind";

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
  stopped: (name: string) =>
    `The webhook ${name} is paused, because this store was restored or copied. If no other store sends its events, run “deposito webhook resume ${name}”.`,
  full: (name: string) =>
    `The backlog of the webhook ${name} is full, so its new events are dropped. Let it catch up, or repeat “deposito webhook add” with a higher --limit.`,
  failing: (name: string) => `The webhook ${name} is failing. Its events wait, and are sent again.`,
  behind: (name: string) => `Events for the webhook ${name} have waited for over a minute.`,
};
export type WebhookLabels = typeof en;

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
  stopped: (name) =>
    `O webhook ${name} está pausado, porque este armazenamento foi restaurado ou copiado. Se nenhum outro envia os eventos dele, execute “deposito webhook resume ${name}”.`,
  full: (name) =>
    `A fila do webhook ${name} está cheia, então os novos eventos dele são descartados. Deixe a fila esvaziar, ou repita “deposito webhook add” com um --limit maior.`,
  failing: (name) => `O webhook ${name} está falhando. Os eventos dele aguardam e são reenviados.`,
  behind: (name) => `Há eventos esperando pelo webhook ${name} há mais de um minuto.`,
};

export const webhookLabels = { en, pt };

/** `stopped`: paused, but not by an operator. */
export function webhookState(webhook: WebhookJson): WebhookState {
  const { pausedFor, backlog, limit, lastError, lastDeliveryAt, oldestAgeMs } = webhook;
  if (pausedFor !== null && pausedFor !== "operator") return "stopped";
  if (backlog >= limit) return "full";
  if (pausedFor !== null) return "paused";
  if (backlog > 0 && lastError !== null && lastError.at > (lastDeliveryAt ?? "")) return "failing";
  return (oldestAgeMs ?? 0) > 60_000 ? "behind" : "ok";
}

/** The state, if it needs attention. */
export function webhookProblem(webhook: WebhookJson): Exclude<WebhookState, "ok" | "paused"> | undefined {
  const state = webhookState(webhook);
  return state === "ok" || state === "paused" ? undefined : state;
}

/** A sentence for each webhook that needs attention. */
export function webhookFindings(
  webhooks: readonly WebhookJson[] | undefined,
  labels: WebhookLabels,
): readonly string[] {
  return (webhooks ?? []).flatMap((webhook) => {
    const problem = webhookProblem(webhook);
    return problem === undefined ? [] : labels[problem](webhook.name);
  });
}

export function oldestText({ oldestAgeMs }: WebhookJson): string | undefined {
  return oldestAgeMs === null ? undefined : durationText(oldestAgeMs / 1000);
}
