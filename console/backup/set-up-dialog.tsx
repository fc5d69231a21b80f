/** Sets up the backup in three views: the store's address and key, the recovery key to keep, and the progress. */

import { useEffect, useState } from "preact/hooks";
import type { AddedRemote, BackupProgress, OperatorClient } from "../../client/index.ts";
import { ShownOnce } from "../access/shown-once.tsx";
import { useAction, useQuery } from "../components/async-hooks.ts";
import { CloseAction, Dialog, FormActions } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Choice, Select } from "../components/form-fields.tsx";
import { InlineCommand } from "../components/inline-command.tsx";
import { period } from "../format.ts";
import { cluster } from "../state/cluster.ts";
import { operator } from "../state/session.ts";
import { text } from "../text/text.ts";
import { BackupSummary } from "./backup-status.tsx";
import { completeBackup } from "./complete-backup.ts";
import { backupName, isSettingUpBackup } from "./set-up-backup.tsx";
import { freeName, RestoreText, StoreFields, storeOf } from "./store-fields.tsx";

const historyChoices = [0, 1, 7, 30, 90, 365];
/** A protected backup keeps so much history, whatever its setting. */
const protectedDays = 7;

function close(): void {
  isSettingUpBackup.value = false;
}

export function SetUpBackupDialog() {
  const api = operator.value;
  return isSettingUpBackup.value && api !== undefined ? <Steps api={api} /> : null;
}

function Steps({ api }: { readonly api: OperatorClient }) {
  const strings = text.value.setUpBackup;
  const [added, setAdded] = useState<AddedRemote>();
  const [isKeySaved, setKeySaved] = useState(false);
  // A sign-out must not leave the dialog open for the next user.
  useEffect(() => close, []);
  if (added === undefined) return <StoreForm api={api} onAdded={setAdded} />;
  if (isKeySaved) return <Progress api={api} name={added.name} />;
  return (
    <ShownOnce
      title={strings.keyTitle}
      detail={strings.keyDetail}
      values={[[strings.recoveryKey, added.recoveryKey]]}
      onClose={() => setKeySaved(true)}
    >
      <RestoreText store={added} />
    </ShownOnce>
  );
}

function StoreForm({ api, onAdded }: { readonly api: OperatorClient; readonly onAdded: (added: AddedRemote) => void }) {
  const strings = text.value.setUpBackup;
  const [existing] = useState(backupName.peek());
  // Chosen once, so that a second try after a lost response is the same request.
  const [name] = useState(existing ?? freeName("offsite"));
  const { isBusy, error, submit } = useAction();
  const isNew = existing === undefined;
  const offersFolder = isNew && new Set(cluster.value?.nodes.map(({ machine }) => machine)).size === 1;
  const [isTicked, setTicked] = useState(true);
  const protect = isNew ? isTicked : undefined;
  const leastDays = protect ? protectedDays : 0;
  const [chosenDays, setHistoryDays] = useState(30);
  const historyDays = Math.max(chosenDays, leastDays);
  const add = async (form: HTMLFormElement) => {
    const historySeconds = isNew ? 86_400 * historyDays : undefined;
    onAdded(await api.remotes.add({ name, ...storeOf(form), backup: true, historySeconds, protect }));
  };
  return (
    <Dialog title={isNew ? strings.title : strings.recoveryKey} isBusy={isBusy} onClose={close}>
      <form class="fields" onSubmit={submit(add)}>
        <p>{isNew ? strings.detail : strings.repeatDetail}</p>
        <StoreFields />
        {isNew && (
          <Select
            label={strings.history}
            value={historyDays}
            onChange={(event) => setHistoryDays(Number(event.currentTarget.value))}
            options={historyChoices
              .filter((days) => days >= leastDays)
              .map((days) => [days, days === 0 ? strings.noHistory : period(days)])}
          />
        )}
        {isNew && (
          <Choice label={text.value.protection.choice} checked={isTicked} onChange={() => setTicked(!isTicked)} />
        )}
        {offersFolder && (
          <>
            <p class="dim">
              {strings.toFolder}{" "}
              <InlineCommand
                command={`deposito remote add usb /mnt/usb/backup --backup${protect === false ? " --no-protect" : ""}`}
              />
            </p>
            <p class="dim">
              {strings.toStandby} <InlineCommand command="deposito lend DIR" />
            </p>
          </>
        )}
        <ErrorMessage error={error} />
        <FormActions action={isNew ? strings.start : strings.show} isBusy={isBusy} onClose={close} />
      </form>
    </Dialog>
  );
}

function Progress({ api, name }: { readonly api: OperatorClient; readonly name: string }) {
  const { setUpBackup: strings, backupStatus } = text.value;
  const [progress, onProgress] = useState<BackupProgress>();
  const { key, error } = useQuery(name, (signal) => completeBackup(api, name, { signal, onProgress }));
  return (
    <Dialog title={backupStatus.title} onClose={close}>
      <div class="fields" role="status">
        {key === undefined ? (
          <>
            <progress max={progress?.totalBytes || 1} value={progress?.bytes ?? 0} aria-label={backupStatus.title} />
            <p>
              {progress && strings.uploaded(progress.files, progress.totalFiles)} {strings.goesOn}
            </p>
          </>
        ) : (
          <BackupSummary />
        )}
      </div>
      <ErrorMessage error={error} />
      <CloseAction onClose={close} />
    </Dialog>
  );
}
