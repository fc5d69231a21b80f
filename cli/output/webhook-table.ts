/** The table of webhooks in `deposito status` and `deposito webhook ls`. */

import { timeText } from "../../client/display/format.ts";
import { oldestText } from "../../client/display/webhook-status.ts";
import type { WebhookJson } from "../../client/index.ts";
import type { Output } from "./output.ts";

export async function webhookTable(webhooks: readonly WebhookJson[], output: Output): Promise<readonly string[]> {
  const labels = output.texts.webhookStatus;
  const lost = (events: number) => (events === 0 ? 0 : output.styled("red", String(events)));
  const rows = webhooks.map((webhook) => {
    const { name, backlog, limit, dropped, givenUp, lastError } = webhook;
    const { state } = webhook;
    return [
      name,
      output.styled(state === "ok" ? "green" : state === "paused" ? "yellow" : "red", labels.states[state]),
      `${backlog}/${limit}`,
      oldestText(webhook) ?? "-",
      lost(dropped),
      lost(givenUp),
      lastError === null ? "-" : `${timeText(lastError.at)}: ${lastError.message}`,
    ];
  });
  const head = Object.values(labels.columns).map((title) => title.toLowerCase());
  return await output.table(head, rows);
}
