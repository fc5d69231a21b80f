/** The table of webhooks on the Cluster page. Only the status that an operator gets has any. */

import { useState } from "preact/hooks";
import { oldestText } from "../../client/display/webhook-status.ts";
import type { ClusterStatusJson } from "../../client/index.ts";
import { ActionTable } from "../components/action-table.tsx";
import { Button } from "../components/button.tsx";
import { ago, count } from "../format.ts";
import { operator } from "../state/session.ts";
import { text } from "../text/text.ts";
import { AddWebhook } from "./add-webhook.tsx";
import { Cell } from "./node-row.tsx";
import { WebhookActions, type WebhookProps } from "./webhook-actions.tsx";

export function Webhooks({ status: { webhooks = [] } }: { readonly status: ClusterStatusJson }) {
  const [isAdding, setAdding] = useState(false);
  const { webhooks: strings, webhookStatus: labels } = text.value;
  const api = operator.value;
  if (api === undefined) return null;
  return (
    <section class="webhooks" aria-labelledby="webhooks-title">
      <div class="section-head">
        <h2 id="webhooks-title">{labels.title}</h2>
        <Button class="quiet" onClick={() => setAdding(true)}>
          {strings.add}
        </Button>
      </div>
      <p class="dim">{strings.help}</p>
      {webhooks.length > 0 && (
        <ActionTable label={labels.title} titles={Object.values(labels.columns)}>
          {webhooks.map((webhook) => (
            <WebhookRow key={webhook.name} operator={api} webhook={webhook} />
          ))}
        </ActionTable>
      )}
      {isAdding && <AddWebhook operator={api} webhooks={webhooks} onClose={() => setAdding(false)} />}
    </section>
  );
}

function WebhookRow(props: WebhookProps) {
  const { webhook } = props;
  const { columns, states } = text.value.webhookStatus;
  const { name, url, arn, backlog, dropped, givenUp, lastError } = webhook;
  const { state } = webhook;
  return (
    <tr class={`node ${state === "ok" ? "up" : state === "paused" ? "draining" : "down"}`}>
      <th scope="row" class="last-error">
        <strong>{name}</strong>
        <small>{url}</small>
        <small>{arn}</small>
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
      <td class="node-actions">
        <WebhookActions {...props} />
      </td>
    </tr>
  );
}
