/** The operator's action menu for the backup: remove it, or cancel the removal. */

import type { OperatorClient, RemoteStatusJson } from "../../client/index.ts";
import { ActionMenu } from "../cluster/action-menu.tsx";
import { Confirm } from "../components/dialog.tsx";
import { InlineCommand } from "../components/inline-command.tsx";
import { list } from "../format.ts";
import { cluster } from "../state/cluster.ts";
import { text } from "../text/text.ts";

export interface DialogProps {
  readonly api: OperatorClient;
  readonly name: string;
  readonly onClose: () => void;
}

const dialogs = { remove: RemoveDialog, keep: KeepDialog };

export function BackupActions({ api, remote }: { readonly api: OperatorClient; readonly remote: RemoteStatusJson }) {
  const { name, draining } = remote;
  const labels = text.value.removeBackup.actions;
  const groups = [[draining ? "keep" : "remove"]] as const;
  return <ActionMenu name={name} groups={groups} labels={labels} dialogs={dialogs} props={{ api, name }} />;
}

function RemoveDialog({ api, name, onClose }: DialogProps) {
  const strings = text.value.removeBackup;
  const mirrors = (cluster.value?.mirrors ?? []).map((each) => each.name);
  return (
    <Confirm
      title={strings.title(name)}
      detail={strings.detail}
      action={strings.actions.remove}
      isDestructive
      isReady={mirrors.length === 0}
      onClose={onClose}
      onConfirm={() => api.remotes.remove(name)}
    >
      <p>{strings.detaches}</p>
      <p>
        {strings.keepHistory} <InlineCommand command="deposito remote promote NAME" />
      </p>
      {mirrors.length > 0 && <p class="problem">{strings.hasMirrors(list(mirrors))}</p>}
    </Confirm>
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
