/** The operator's action menu for the backup: remove it after a dry run has shown what goes, or cancel the removal. */

import { useState } from "preact/hooks";
import type { OperatorClient, RemoteRemoval, RemoteStatusJson } from "../../client/index.ts";
import { useQuery } from "../components/async-hooks.ts";
import { Confirm } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Choice } from "../components/form-fields.tsx";
import { InlineCommand } from "../components/inline-command.tsx";
import { MenuButton } from "../components/menu.tsx";
import { bytes, dateTime, list } from "../format.ts";
import { cluster, refreshCluster } from "../state/cluster.ts";
import { text } from "../text/text.ts";

interface DialogProps {
  readonly api: OperatorClient;
  readonly name: string;
  readonly onClose: () => void;
}

const dialogs = { remove: RemoveDialog, keep: KeepDialog };

export function BackupActions({ api, remote }: { readonly api: OperatorClient; readonly remote: RemoteStatusJson }) {
  const [selected, setSelected] = useState<keyof typeof dialogs>();
  const { removeBackup: strings, nodes } = text.value;
  const action = remote.draining ? "keep" : "remove";
  const close = () => {
    setSelected(undefined);
    void refreshCluster();
  };
  const Selected = selected && dialogs[selected];
  return (
    <>
      <MenuButton
        class="quiet"
        icon="more"
        isIconOnly
        label={nodes.actionsLabel(remote.name)}
        groups={[[{ label: strings.actions[action], isDestructive: !remote.draining, run: () => setSelected(action) }]]}
      />
      {Selected && <Selected api={api} name={remote.name} onClose={close} />}
    </>
  );
}

function RemoveDialog({ api, name, onClose }: DialogProps) {
  const { removeBackup: strings, loading } = text.value;
  const { data: plan, error } = useQuery(name, (signal) => api.remotes.remove(name, { dryRun: true, signal }));
  const [isAccepted, setAccepted] = useState(false);
  const mirrors = (cluster.value?.mirrors ?? []).map((each) => each.name);
  const obstacle = mirrors.length > 0 ? strings.hasMirrors(list(mirrors)) : plan?.lacksSpace && strings.lacksSpace;
  return (
    <Confirm
      title={strings.title(name)}
      detail={strings.detail}
      action={strings.actions.remove}
      isDestructive
      isReady={isAccepted && !obstacle}
      onClose={onClose}
      onConfirm={() => api.remotes.remove(name)}
    >
      <ErrorMessage error={error} />
      {plan === undefined ? error === undefined && <p class="dim">{loading}</p> : <Consequences plan={plan} />}
      <p>
        {strings.keepHistory} <InlineCommand command="deposito remote promote NAME" />
      </p>
      {obstacle && <p class="problem">{obstacle}</p>}
      {plan !== undefined && !obstacle && (
        <Choice
          label={strings.accept[plan.detaches ? "detach" : "delete"]}
          checked={isAccepted}
          onChange={() => setAccepted(!isAccepted)}
        />
      )}
    </Confirm>
  );
}

function Consequences({ plan }: { readonly plan: RemoteRemoval }) {
  const strings = text.value.removeBackup;
  const { backups = 0, history, detaches, leavesObjects, onlyThere, dependentRemotes = [] } = plan;
  const notes = [
    detaches ? strings.detaches : leavesObjects && strings.leavesObjects,
    onlyThere.files > 0 && strings.onlyThere(onlyThere.files, bytes(onlyThere.bytes)),
    !detaches && dependentRemotes.length > 0 && strings.dependent(list(dependentRemotes)),
  ].filter((note) => typeof note === "string");
  return (
    <>
      {backups > 0 && (
        <p>
          <strong>
            {strings.points[detaches ? "detach" : "delete"](backups)}{" "}
            {history && strings.reach(dateTime(history.since))}
          </strong>
        </p>
      )}
      {notes.map((note) => (
        <p key={note}>{note}</p>
      ))}
    </>
  );
}

function KeepDialog({ api, name, onClose }: DialogProps) {
  const strings = text.value.removeBackup;
  return (
    <Confirm
      title={strings.keepTitle(name)}
      detail={strings.keepDetail}
      action={strings.actions.keep}
      onClose={onClose}
      onConfirm={() => api.remotes.cancelRemoval(name)}
    />
  );
}
