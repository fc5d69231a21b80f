/** The operator's dialog that adds a webhook, or replaces the one of the same name. */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { OperatorClient, WebhookJson } from "../../client/index.ts";
import { useQuery } from "../components/async-hooks.ts";
import { Confirm } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Field, fieldValue, Select } from "../components/form-fields.tsx";
import { refreshCluster } from "../state/cluster.ts";
import { session } from "../state/session.ts";
import { take } from "../state/take.ts";
import { text } from "../text/text.ts";

const maxClients = 500;

interface Props {
  readonly operator: OperatorClient;
  readonly webhooks: readonly WebhookJson[];
  readonly onClose: () => void;
}

export function AddWebhook({ operator, webhooks, onClose }: Props) {
  const { webhooks: strings } = text.value;
  const [replaced, setReplaced] = useState<WebhookJson>();
  const { data: clients = [], error } = useQuery("", (signal) => take(operator.clients({ signal }), maxClients));
  const clientOptions = clients.map(
    ({ clientId, label }) =>
      [clientId, label === null ? clientId : `${escapeUnprintable(label)} (${clientId})`] as const,
  );
  const save = async (form: HTMLFormElement) => {
    await operator.webhooks.set(fieldValue(form, "name"), {
      url: fieldValue(form, "url"),
      token: fieldValue(form, "token") || undefined,
      clientId: fieldValue(form, "client") || undefined,
      limit: Number(fieldValue(form, "limit")) || undefined,
    });
    void refreshCluster();
  };
  return (
    <Confirm
      title={strings.add}
      detail={strings.addDetail}
      action={replaced ? strings.replace : strings.add}
      onClose={onClose}
      onConfirm={save}
    >
      <Field
        label={strings.name}
        name="name"
        required
        pattern="\w[\w.\-]{0,63}"
        title={strings.nameRule}
        spellcheck={false}
        onInput={({ currentTarget }) => setReplaced(webhooks.find(({ name }) => name === currentTarget.value))}
      />
      {replaced && (
        <p class="problem" role="alert">
          {strings.replaces(replaced.name)} {replaced.isByConfig && strings.byVariables}
        </p>
      )}
      <Field label={strings.url} name="url" type="url" required placeholder="https://example.org/hook" />
      {/* In a password field, the browser would offer the operator's own password, which the target would then get. */}
      <Field label={strings.token} name="token" autocomplete="off" spellcheck={false} />
      {/* A cluster with an admin token may have no root key, and then needs the client. */}
      <details open={session.value.adminToken !== undefined}>
        <summary>{strings.more}</summary>
        <div class="fields">
          <Select
            label={strings.client}
            name="client"
            options={[["", replaced ? strings.sameClient : strings.rootClient], ...clientOptions]}
          />
          <ErrorMessage error={error} />
          <Field label={strings.limit} name="limit" type="number" min={1} placeholder="100000" />
        </div>
      </details>
    </Confirm>
  );
}
