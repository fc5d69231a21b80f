/** The operator's table of clients (accounts) on the Access page: adding, limiting, disabling and removing them. */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { ClientEntry, OperatorClient } from "../../client/index.ts";
import { ActionTable } from "../components/action-table.tsx";
import { useAction, useQuery } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { bytes, count } from "../format.ts";
import { usedQuota } from "../state/access/quota.ts";
import { text } from "../text/text.ts";
import { AddClient } from "./add-client.tsx";
import { lastUseText } from "./last-use.ts";
import { QuotaDialog } from "./quota-dialog.tsx";
import { RemoveClientDialog } from "./remove-client-dialog.tsx";

const maxShown = 500;

/** Lists the first `maxShown` clients, most recently used first. Removing a client also deletes its files. */
export function Clients({ operator, isOpen }: { readonly operator: OperatorClient; readonly isOpen: boolean }) {
  const { access: strings, unsafe } = text.value;
  const [changes, setChanges] = useState(0);
  const [toRemove, setToRemove] = useState<ClientEntry>();
  const [toLimit, setToLimit] = useState<ClientEntry>();
  const { error: actionError, run } = useAction();
  const { data: clients, error } = useQuery(String(changes), async (signal) => {
    const found: ClientEntry[] = [];
    for await (const client of operator.clients({ signal })) if (found.push(client) === maxShown) break;
    return found.toSorted((one, other) => (other.lastUsedAt ?? "").localeCompare(one.lastUsedAt ?? ""));
  });
  const reload = () => setChanges((previous) => previous + 1);
  const toggleDisabled = (client: ClientEntry) =>
    run(async () => {
      await operator.editClient(client.clientId, { disabled: !client.disabled });
      reload();
    });
  // The list may be hours old, and a dialog must show what the client holds now.
  const start = (open: (client: ClientEntry) => void, { clientId }: ClientEntry) =>
    void run(async () => {
      open(await operator.client(clientId));
      reload();
    });
  return (
    <details open={isOpen}>
      <summary>
        <h1>{strings.clients}</h1>
      </summary>
      <div class="section-head">
        <p class="dim">{strings.clientsHelp}</p>
        <AddClient operator={operator} onAdded={reload} />
      </div>
      <ErrorMessage error={error ?? actionError} />
      {clients !== undefined && (
        <ActionTable
          label={strings.clients}
          titles={[strings.client, strings.files, strings.size, strings.quota.title, strings.lastUsed, strings.state]}
        >
          {clients.map((client) => (
            <ClientRow
              key={client.clientId}
              client={client}
              onEditQuota={() => start(setToLimit, client)}
              onToggleDisabled={() => void toggleDisabled(client)}
              onRemove={() => start(setToRemove, client)}
            />
          ))}
        </ActionTable>
      )}
      {clients?.length === maxShown && <p class="dim">{unsafe.first(maxShown)}</p>}
      {toLimit !== undefined && (
        <QuotaDialog
          client={toLimit}
          name={nameOf(toLimit)}
          onClose={() => setToLimit(undefined)}
          onSave={async (quotaBytes) => {
            await operator.editClient(toLimit.clientId, { quotaBytes });
            reload();
          }}
        />
      )}
      {toRemove !== undefined && (
        <RemoveClientDialog
          operator={operator}
          client={toRemove}
          name={nameOf(toRemove)}
          onClose={() => {
            setToRemove(undefined);
            reload();
          }}
        />
      )}
    </details>
  );
}

interface ClientRowProps {
  readonly client: ClientEntry;
  readonly onEditQuota: () => void;
  readonly onToggleDisabled: () => void;
  readonly onRemove: () => void;
}

function ClientRow({ client, onEditQuota, onToggleDisabled, onRemove }: ClientRowProps) {
  const { access: strings } = text.value;
  const { clientId, label, files, bytes: size, lastUsedAt, disabled } = client;
  return (
    <tr>
      <th scope="row">
        {client.root ? strings.rootUser : escapeUnprintable(label ?? "")}
        {!client.root && <small class="mono">{clientId}</small>}
      </th>
      <td data-title={strings.files}>{count(files)}</td>
      <td data-title={strings.size}>{bytes(size)}</td>
      <td data-title={strings.quota.title}>
        <Quota client={client} />
      </td>
      <td data-title={strings.lastUsed}>{lastUseText(lastUsedAt)}</td>
      <td>{disabled ? strings.states.disabled : strings.states.active}</td>
      <td class="act">
        <Button class="quiet" aria-label={strings.quota.edit(nameOf(client))} onClick={onEditQuota}>
          {strings.quota.title}
        </Button>
        {client.root !== true && (
          <>
            <Button class="quiet" onClick={onToggleDisabled}>
              {disabled ? strings.enable : strings.disable}
            </Button>
            <Button class="quiet" aria-label={strings.removeClient(nameOf(client))} onClick={onRemove}>
              {strings.remove}
            </Button>
          </>
        )}
      </td>
    </tr>
  );
}

function Quota({ client }: { readonly client: ClientEntry }) {
  const { quota: strings } = text.value.access;
  const { quotaBytes } = client;
  if (quotaBytes === null) return <>{strings.none}</>;
  const usage = strings.used(quotaBytes, usedQuota(client) / quotaBytes);
  return usedQuota(client) >= quotaBytes ? <em>{usage}</em> : <>{usage}</>;
}

function nameOf({ label, clientId, root }: ClientEntry): string {
  return root ? text.value.access.rootUser : escapeUnprintable(label ?? clientId);
}
