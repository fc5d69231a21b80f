/** Shows the server's answer to "is it backed up?". There is none for a key that may not list all of the files. */

import { backupText } from "../../client/display/backup-status.ts";
import type { BackupStatusJson } from "../../client/index.ts";
import { dateTime, isToday, shortTime } from "../format.ts";
import { cluster } from "../state/cluster.ts";
import { text } from "../text/text.ts";
import { SetUpBackupButton } from "./set-up-backup.tsx";

/** A date alone would promise the whole day. */
function untilText(at: string): string {
  return isToday(at) ? shortTime(at) : dateTime(at);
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
    </section>
  );
}
