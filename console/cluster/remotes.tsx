/** The table of remotes on the Cluster page. It is absent if the cluster has none. */

import { remoteNeedsAttention } from "../../client/display/problem-list.ts";
import { remoteStateText } from "../../client/display/remote-status.ts";
import { statusSizeText, usedText } from "../../client/display/sizes.ts";
import type { ClusterStatusJson, RemoteStatusJson } from "../../client/index.ts";
import { BackupActions } from "../backup/backup-actions.tsx";
import { RecoveryKeyButton } from "../backup/set-up-backup.tsx";
import { StoreName, useAddresses } from "../backup/store-name.tsx";
import { TableHead } from "../components/action-table.tsx";
import { ago, count } from "../format.ts";
import { locale } from "../state/preferences.ts";
import { operator } from "../state/session.ts";
import { text } from "../text/text.ts";
import { Cell } from "./node-row.tsx";

export function Remotes({ status }: { readonly status: ClusterStatusJson }) {
  const { remotes = [] } = status;
  const addresses = useAddresses(
    "remotes",
    remotes.map(({ name }) => name),
  );
  if (remotes.length === 0) return null;
  const { title, columns } = text.value.remoteStatus;
  return (
    <section aria-labelledby="remotes-title">
      <div class="section-head">
        <h2 id="remotes-title">{title}</h2>
        <RecoveryKeyButton />
      </div>
      <table class="nodes" aria-labelledby="remotes-title">
        <TableHead titles={Object.values(columns)} hasActions={operator.value !== undefined} />
        <tbody>
          {remotes.map((remote) => (
            <RemoteRow key={remote.name} remote={remote} address={addresses.get(remote.name)} status={status} />
          ))}
        </tbody>
      </table>
    </section>
  );
}

interface RowProps {
  readonly remote: RemoteStatusJson;
  readonly address: string | undefined;
  readonly status: ClusterStatusJson;
}

function RemoteRow({ remote, address, status }: RowProps) {
  const labels = text.value.remoteStatus;
  const { columns } = labels;
  const { name, state, draining, backlog, damaged, lastBackupAt, lastError } = remote;
  const condition = remoteNeedsAttention(status, name) ? "down" : draining ? "draining" : state;
  const pending = [
    ...(backlog.files > 0 ? [statusSizeText(backlog.bytes, status, locale.value)] : []),
    ...(damaged > 0 ? [labels.damaged(damaged)] : []),
  ];
  return (
    <tr class={`node ${condition}`} data-remote={name}>
      <StoreName name={name} address={address} />
      <td class="node-condition">
        <span>{remoteStateText(remote, labels, status)}</span>
      </td>
      <Cell name={columns.files}>{count(remote.files)}</Cell>
      <Cell name={columns.stored}>
        {usedText([{ bytes: remote.bytes, replicas: { present: remote.files } }], status, locale.value)}
      </Cell>
      <Cell name={columns.backlog} note={pending.join(", ")}>
        {count(backlog.files)}
      </Cell>
      <Cell name={columns.lastBackup}>{lastBackupAt === null ? "–" : ago(lastBackupAt)}</Cell>
      <td class="last-error" data-name={columns.lastError}>
        {lastError === null ? "–" : ago(lastError.at)}
        {lastError !== null && <small>{lastError.message ?? lastError.code}</small>}
      </td>
      {operator.value !== undefined && (
        <td class="node-actions">{remote.backup && <BackupActions api={operator.value} remote={remote} />}</td>
      )}
    </tr>
  );
}
