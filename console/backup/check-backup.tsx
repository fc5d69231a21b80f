/** The operator's button that reads the whole backup, with the check's progress and its result. */

import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { OperatorClient } from "../../client/index.ts";
import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { InlineCommand } from "../components/inline-command.tsx";
import { usePolled } from "../components/use-polled.ts";
import { bytes, dateTime, list } from "../format.ts";
import { type BackupCheck, checkBackup, isChecking, lastCheck, stopCheck, verdictOf } from "../state/backup-check.ts";
import { text } from "../text/text.ts";

const maxNames = 10;

export function CheckBackup({ api, name }: { readonly api: OperatorClient; readonly name: string }) {
  const { data: remotes } = usePolled((signal) => api.remotes.list({ signal }));
  const remote = remotes?.find((each) => each.name === name);
  if (remote === undefined) return null;
  const strings = text.value.checkBackup;
  const subject = JSON.stringify([remote.keyCheck, remote.address]);
  const check = lastCheck.value?.subject === subject ? lastCheck.value : undefined;
  const readBytes = check === undefined ? 0 : bytesOf(check.found);
  const totalBytes = remote.stored.bytes + (remote.history?.bytes ?? 0);
  return (
    <div class="backup-check">
      <Button onClick={() => (isChecking.value ? stopCheck() : void checkBackup(api, name, subject))}>
        {isChecking.value ? strings.stop : strings.start}
      </Button>
      <div>
        <div role="status">
          {isChecking.value && <p>{strings.running}</p>}
          {!isChecking.value && check !== undefined && <Result check={check} name={name} />}
        </div>
        {!isChecking.value && check === undefined && <p class="dim">{strings.help}</p>}
        {isChecking.value && check !== undefined && (
          <>
            <progress max={Math.max(totalBytes, readBytes, 1)} value={readBytes} aria-label={strings.start} />
            <p class="dim">{strings.progress(bytes(readBytes), bytes(Math.max(totalBytes, readBytes)))}</p>
          </>
        )}
        <ErrorMessage error={check?.error} />
      </div>
    </div>
  );
}

function bytesOf(found: BackupCheck["found"]): number {
  return found.bytes + (found.historyBytes ?? 0);
}

function Result({ check, name }: { readonly check: BackupCheck; readonly name: string }) {
  const strings = text.value.checkBackup;
  const { found, startedAt, isFinished } = check;
  const { files, historyFiles = 0, backups = 0, damagedFiles, damagedBackups = 0 } = found;
  const { lostFiles = 0, losses = [], damagedPoints = [], skippedRemotes = [] } = found;
  const verdict = verdictOf(check);
  const names = losses.flatMap((loss) => escapeUnprintable(loss.name) || []).slice(0, maxNames);
  return (
    <>
      <p>
        <strong class={verdict === "passed" ? undefined : "backup-lacking"}>
          {strings.verdicts[verdict](dateTime(startedAt))}
        </strong>{" "}
        <span class="dim">{strings.read(files + historyFiles, bytes(bytesOf(found)), backups)}</span>
      </p>
      {!isFinished && <p>{strings.unfinished}</p>}
      {damagedFiles > 0 && <p>{strings.damagedFiles(damagedFiles)}</p>}
      {damagedBackups > 0 && (
        <p>
          {strings.damagedPoints} <InlineCommand command={`deposito remote points ${name}`} />
        </p>
      )}
      {lostFiles > 0 && (
        <p>
          {strings.lost(lostFiles, damagedPoints.length)} {names.length > 0 && `${strings.suchAs(list(names))} `}
          {strings.toName} <InlineCommand command={`deposito remote verify ${name}`} />
        </p>
      )}
      {skippedRemotes.map((other) => (
        <p key={other}>
          {strings.skipped(other)} <InlineCommand command={`deposito remote verify ${other}`} />
        </p>
      ))}
    </>
  );
}
