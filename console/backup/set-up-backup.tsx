/** The button that sets up the backup. The app renders its dialog, which must outlive the button. */

import { computed, signal } from "@preact/signals";
import { Button } from "../components/button.tsx";
import { cluster } from "../state/cluster.ts";
import { operator } from "../state/session.ts";
import { text } from "../text/text.ts";

export const isSettingUpBackup = signal(false);
export const backupName = computed(
  () => cluster.value?.remotes?.find(({ backup, draining }) => backup && !draining)?.name,
);

/** Renders nothing for somebody who is no operator, or if the cluster has its backup. */
export function SetUpBackupButton() {
  if (operator.value === undefined || backupName.value !== undefined) return null;
  return <Button onClick={open}>{text.value.setUpBackup.title}</Button>;
}

/** Repeating the set-up shows the recovery key again, for an operator whose first attempt broke off. Only the command can repeat that of a folder or a standby. */
export function RecoveryKeyButton() {
  const needsCommand = cluster.value?.remotes?.some(
    ({ name, folder, standby }) => name === backupName.value && (folder ?? standby),
  );
  return operator.value === undefined || backupName.value === undefined || needsCommand ? null : (
    <Button class="quiet" onClick={open}>
      {text.value.setUpBackup.recoveryKey}
    </Button>
  );
}

function open(): void {
  isSettingUpBackup.value = true;
}
