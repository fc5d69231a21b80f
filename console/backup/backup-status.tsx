/** Shows the server's answer to "is it backed up?". There is none for a key that may not list all of the files. */

import { backupHistory, backupText } from "../../client/display/backup-status.ts";
import { statusSizeText } from "../../client/display/sizes.ts";
import type { BackupStatusJson, ClusterStatusJson, MirrorStatusJson } from "../../client/index.ts";
import { useAction } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { clockTime, dateTime, isToday } from "../format.ts";
import { cluster } from "../state/cluster.ts";
import { locale } from "../state/preferences.ts";
import { operator } from "../state/session.ts";
import { text } from "../text/text.ts";
import { completeBackup } from "./complete-backup.ts";
import { mirrorNeedsAttention, mirrorStateText } from "./mirror-state.ts";
import { Protection } from "./protection.tsx";
import { backupName, SetUpBackupButton } from "./set-up-backup.tsx";

/** Without seconds, the time would promise the whole minute. */
export function untilText(at: string): string {
  return isToday(at) ? clockTime(at) : dateTime(at);
}

/** One phrase, for a table's cell. */
export function BackupState({ backup }: { readonly backup: BackupStatusJson | undefined }) {
  if (backup === undefined) return <span class="dim">–</span>;
  const { headline, details, needsAttention } = backupText(backup, text.value.backupStatus, untilText, cluster.value);
  return (
    <span class={needsAttention ? "backup-lacking" : undefined} title={details || undefined}>
      {headline}
    </span>
  );
}

/** The answer for the store, or for a client's own files. */
export function BackupSummary() {
  const status = cluster.value;
  if (status?.backup === undefined) return null;
  const { backup } = status;
  const history = backupHistory(status);
  const labels = text.value.backupStatus;
  const { headline, details, needsAttention } = backupText(backup, labels, untilText, status);
  const [api, name] = [operator.value, backupName.value];
  const standby = status.remotes?.find((each) => each.name === name)?.standby;
  // A client is not told which files a mirror lacks, so the mirror's time holds only if the backup has all of its files.
  const mirrors = api !== undefined || backup.state === "complete" ? status.mirrors : undefined;
  return (
    <section class="backup-summary" aria-label={labels.title}>
      <p>
        <strong class={needsAttention ? "backup-lacking" : undefined}>{headline}</strong>
        {details !== "" && <span class="dim">{details}</span>}
        {history && (
          <span class="dim">
            {labels.history(dateTime(history.since), statusSizeText(history.bytes, status, locale.value))}
          </span>
        )}
      </p>
      {backup.state !== "complete" && <SetUpBackupButton />}
      <BackUpNowButton backup={backup} />
      {standby && name && <p class="backup-line dim">{text.value.setUpBackup.standby[standby](name)}</p>}
      {api !== undefined && name !== undefined && <Protection api={api} name={name} />}
      {mirrors?.map((mirror) => (
        <MirrorLine key={mirror.name} mirror={mirror} status={status} />
      ))}
    </section>
  );
}

function MirrorLine({ mirror, status }: { readonly mirror: MirrorStatusJson; readonly status: ClusterStatusJson }) {
  const strings = text.value.mirrors;
  const { name, until, missingFiles } = mirror;
  const facts = [
    mirrorStateText(mirror),
    until === undefined ? strings.noPoint : strings.until(untilText(until)),
    ...(missingFiles === undefined ? [] : [strings.without(missingFiles)]),
  ];
  return (
    <p class={`backup-line ${mirrorNeedsAttention(status, name) ? "backup-lacking" : "dim"}`}>
      {strings.named(name)}: {facts.join(", ")}.
    </p>
  );
}

function BackUpNowButton({ backup }: { readonly backup: BackupStatusJson }) {
  const { isBusy, error, run } = useAction();
  const api = operator.value;
  const remote = backupName.value ?? backup.remote;
  if (api === undefined || remote === undefined || backup.reason === "draining" || backup.reason === "foreign")
    return null;
  return (
    <>
      <Button disabled={isBusy} onClick={() => void run(() => completeBackup(api, remote))}>
        {text.value.setUpBackup[isBusy ? "backingUp" : "backUpNow"]}
      </Button>
      <ErrorMessage error={error} />
    </>
  );
}
