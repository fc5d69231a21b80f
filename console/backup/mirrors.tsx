/** The operator's table of the backup's mirrors, on the Cluster page. */

import { useState } from "preact/hooks";
import type { ClusterStatusJson, MirrorStatusJson, OperatorClient } from "../../client/index.ts";
import { ActionMenu } from "../cluster/action-menu.tsx";
import { Cell } from "../cluster/node-row.tsx";
import { ActionTable } from "../components/action-table.tsx";
import { Button } from "../components/button.tsx";
import { ago } from "../format.ts";
import { refreshCluster } from "../state/cluster.ts";
import { operator } from "../state/session.ts";
import { text } from "../text/text.ts";
import { untilText } from "./backup-status.tsx";
import { AddMirrorDialog, PromoteMirrorDialog, RemoveMirrorDialog } from "./mirror-dialogs.tsx";
import { mirrorNeedsAttention, mirrorStateText } from "./mirror-state.ts";
import { backupName } from "./set-up-backup.tsx";
import { StoreName, useAddresses } from "./store-name.tsx";

const dialogs = { promote: PromoteMirrorDialog, remove: RemoveMirrorDialog };
const groups = [["promote"], ["remove"]] as const;

export function Mirrors({ status }: { readonly status: ClusterStatusJson }) {
  const { mirrors = [] } = status;
  const [isAdding, setAdding] = useState(false);
  const addresses = useAddresses(
    "mirrors",
    mirrors.map(({ name }) => name),
  );
  const strings = text.value.mirrors;
  const api = operator.value;
  if (api === undefined || backupName.value === undefined) return null;
  const close = () => {
    setAdding(false);
    void refreshCluster();
  };
  return (
    <section class="mirrors" aria-labelledby="mirrors-title">
      <div class="section-head">
        <h2 id="mirrors-title">{strings.title}</h2>
        <Button class="quiet" onClick={() => setAdding(true)}>
          {strings.add}
        </Button>
      </div>
      <p class="dim">{strings.help}</p>
      {mirrors.length > 0 && (
        <ActionTable label={strings.title} titles={Object.values(strings.columns)}>
          {mirrors.map((mirror) => (
            <MirrorRow
              key={mirror.name}
              api={api}
              mirror={mirror}
              address={addresses.get(mirror.name)}
              status={status}
            />
          ))}
        </ActionTable>
      )}
      {isAdding && <AddMirrorDialog api={api} onClose={close} />}
    </section>
  );
}

interface RowProps {
  readonly api: OperatorClient;
  readonly mirror: MirrorStatusJson;
  readonly address: string | undefined;
  readonly status: ClusterStatusJson;
}

function MirrorRow({ api, mirror, address, status }: RowProps) {
  const strings = text.value.mirrors;
  const { columns, actions } = strings;
  const { name, state, until, missingFiles, lastError } = mirror;
  return (
    <tr class={`node ${mirrorNeedsAttention(status, name) ? "down" : state === "up" ? "up" : "unknown"}`}>
      <StoreName name={name} address={address} />
      <td class="node-condition">
        <span>{mirrorStateText(mirror)}</span>
      </td>
      <Cell name={columns.until} note={missingFiles === undefined ? "" : strings.without(missingFiles)}>
        {until === undefined ? strings.noPoint : untilText(until)}
      </Cell>
      <td class="last-error" data-name={columns.lastError}>
        {lastError === null ? "–" : ago(lastError.at)}
        {lastError !== null && <small>{lastError.message ?? lastError.code}</small>}
      </td>
      <td class="node-actions">
        <ActionMenu name={name} groups={groups} labels={actions} dialogs={dialogs} props={{ api, name }} />
      </td>
    </tr>
  );
}
