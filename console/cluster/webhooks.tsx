/** The table of webhooks on the Cluster page. Only operators see it, and only if the cluster has any. */

import { oldestText, webhookState } from "../../client/display/webhook-status.ts";
import type { ClusterStatusJson, WebhookJson } from "../../client/index.ts";
import { ago, count } from "../format.ts";
import { text } from "../text/text.ts";
import { Cell } from "./node-row.tsx";
import { StatusTable } from "./status-table.tsx";

export function Webhooks({ status: { webhooks = [] } }: { readonly status: ClusterStatusJson }) {
  if (webhooks.length === 0) return null;
  return (
    <section aria-labelledby="webhooks-title">
      <StatusTable id="webhooks-title" labels={text.value.webhookStatus}>
        {webhooks.map((webhook) => (
          <WebhookRow key={webhook.name} webhook={webhook} />
        ))}
      </StatusTable>
    </section>
  );
}

function WebhookRow({ webhook }: { readonly webhook: WebhookJson }) {
  const { columns, states } = text.value.webhookStatus;
  const { name, url, backlog, dropped, givenUp, lastError } = webhook;
  const state = webhookState(webhook);
  return (
    <tr class={`node ${state === "ok" ? "up" : state === "paused" ? "draining" : "down"}`}>
      <th scope="row" class="last-error">
        <strong>{name}</strong>
        <small>{url}</small>
      </th>
      <td class="node-condition">
        <span>{states[state]}</span>
      </td>
      <Cell name={columns.backlog}>{count(backlog)}</Cell>
      <Cell name={columns.oldest}>{oldestText(webhook) ?? "–"}</Cell>
      <Cell name={columns.dropped}>{count(dropped)}</Cell>
      <Cell name={columns.givenUp}>{count(givenUp)}</Cell>
      <td class="last-error" data-name={columns.lastError}>
        {lastError === null ? "–" : ago(lastError.at)}
        {lastError !== null && <small>{lastError.message}</small>}
      </td>
    </tr>
  );
}
