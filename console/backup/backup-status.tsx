/** Shows the server's answer to "is it backed up?". There is none for a key that may not list all of the files. */

import { backupText } from "../../client/display/backup-status.ts";
import type { BackupStatusJson } from "../../client/index.ts";
import { useAction } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { clockTime, dateTime, isToday } from "../format.ts";
import { cluster, refreshCluster } from "../state/cluster.ts";
import { operator } from "../state/session.ts";
import { text } from "../text/text.ts";
import { backupName, SetUpBackupButton } from "./set-up-backup.tsx";

/** Without seconds, the time would promise the whole minute. */
function untilText(at: string): string {
  return isToday(at) ? clockTime(at) : dateTime(at);
}

/** One phrase, for a table's cell. */
export function BackupState({ backup }: { readonly backup: BackupStatusJson | undefined }) {
  if (backup === undefined) return <span class="dim">–</span>;
  const { headline, details, needsAttention } = backupText(backup, text.value.backupStatus, untilText);
  return (
    <span class={needsAttention ? "backup-lacking" : undefined} title={details || undefined}>
      {headline}
    </span>
  );
}

/** The answer for the store, or for a client's own files. */
export function BackupSummary() {
  const backup = cluster.value?.backup;
  if (backup === undefined) return null;
  const labels = text.value.backupStatus;
  const { headline, details, needsAttention } = backupText(backup, labels, untilText);
  return (
    <section class="backup-summary" aria-label={labels.title}>
      <p>
        <strong class={needsAttention ? "backup-lacking" : undefined}>{headline}</strong>
        {details !== "" && <span class="dim">{details}</span>}
      </p>
      {backup.state !== "complete" && <SetUpBackupButton />}
      <BackUpNowButton backup={backup} />
    </section>
  );
}

function BackUpNowButton({ backup }: { readonly backup: BackupStatusJson }) {
  const { isBusy, error, run } = useAction();
  const api = operator.value;
  const remote = backupName.value ?? backup.remote;
  if (api === undefined || remote === undefined || backup.reason === "draining" || backup.reason === "foreign")
    return null;
  const backUp = async () => {
    // A backup of the metadata alone would miss a file that is still on its way to the remote.
    await api.remotes.completeBackup(remote);
    await refreshCluster();
  };
  return (
    <>
      <Button disabled={isBusy} onClick={() => void run(backUp)}>
        {text.value.setUpBackup[isBusy ? "backingUp" : "backUpNow"]}
      </Button>
      <ErrorMessage error={error} />
    </>
  );
}
