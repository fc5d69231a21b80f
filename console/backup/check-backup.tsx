/** The operator's button that reads the whole backup and its mirrors, with the check's progress and its result. */

import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { OperatorClient } from "../../client/index.ts";
import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { InlineCommand } from "../components/inline-command.tsx";
import { usePolled } from "../components/use-polled.ts";
import { bytes, dateTime, list } from "../format.ts";
import {
  checkBackup,
  isChecking,
  lastCheck,
  type StoreCheck,
  stopCheck,
  unread,
  verdictOf,
} from "../state/backup-check.ts";
import { cluster } from "../state/cluster.ts";
import { text } from "../text/text.ts";

const maxNames = 10;

export function CheckBackup({ api, name }: { readonly api: OperatorClient; readonly name: string }) {
  const { data } = usePolled((signal) => Promise.all([api.remotes.list({ signal }), api.mirrors.list({ signal })]));
  const remote = data?.[0].find((each) => each.name === name);
  if (data === undefined || remote === undefined) return null;
  const strings = text.value.checkBackup;
  const stores = [remote, ...data[1].filter(({ state }) => state !== "emptying")].map((each) => ({
    name: each.name,
    subject: JSON.stringify([remote.keyCheck, each.name, each.address]),
  }));
  const last = lastCheck.value?.stores[0]?.subject === stores[0]?.subject ? lastCheck.value : undefined;
  // A mirror that was added since has not been read.
  const checks = stores.map((store) => last?.stores.find(({ subject }) => subject === store.subject) ?? unread(store));
  const readBytes = checks.reduce((sum, { found }) => sum + bytesOf(found), 0);
  const totalBytes = stores.length * (remote.stored.bytes + (remote.history?.bytes ?? 0));
  return (
    <div class="backup-check">
      <Button onClick={() => (isChecking.value ? stopCheck() : void checkBackup(api, stores))}>
        {isChecking.value ? strings.stop : strings.start}
      </Button>
      <div>
        <div role="status">
          {isChecking.value && <p>{strings.running}</p>}
          {!isChecking.value && last !== undefined && (
            <Result checks={checks.map(unlessEmptied)} startedAt={last.startedAt} />
          )}
        </div>
        {!isChecking.value && last === undefined && <p class="dim">{strings.help}</p>}
        {isChecking.value && last !== undefined && (
          <>
            <progress max={Math.max(totalBytes, readBytes, 1)} value={readBytes} aria-label={strings.start} />
            <p class="dim">{strings.progress(bytes(readBytes), bytes(Math.max(totalBytes, readBytes)))}</p>
          </>
        )}
        {checks.map((check) => (
          <ErrorMessage key={check.name} error={check.error} />
        ))}
      </div>
    </div>
  );
}

function bytesOf(found: StoreCheck["found"]): number {
  return found.bytes + (found.historyBytes ?? 0);
}

/** An earlier check does not vouch for a mirror that has lost its points since. */
function unlessEmptied(check: StoreCheck): StoreCheck {
  const isEmptied = cluster.value?.mirrors?.some(({ name, until }) => name === check.name && until === undefined);
  return isEmptied === true && verdictOf(check) === "passed"
    ? { ...check, found: { ...check.found, backups: 0 } }
    : check;
}

function Result({ checks, startedAt }: { readonly checks: readonly StoreCheck[]; readonly startedAt: number }) {
  const strings = text.value.checkBackup;
  const verdict = verdictOf(...checks);
  return (
    <>
      <p>
        <strong class={verdict === "passed" ? undefined : "backup-lacking"}>
          {strings.verdicts[verdict](dateTime(startedAt))}
        </strong>
      </p>
      {checks.map((check) => (
        <Findings key={check.name} check={check} />
      ))}
      {checks.some(({ isFinished }) => !isFinished) && <p>{strings.unfinished}</p>}
    </>
  );
}

function Findings({ check }: { readonly check: StoreCheck }) {
  const strings = text.value.checkBackup;
  const { name, found, isFinished } = check;
  const { files, historyFiles = 0, backups = 0, damagedFiles, damagedBackups = 0, otherPoint } = found;
  const { lostFiles = 0, losses = [], damagedPoints = [], skippedRemotes = [] } = found;
  const names = losses.flatMap((loss) => escapeUnprintable(loss.name) || []).slice(0, maxNames);
  const verdict = verdictOf(check);
  const read = isFinished ? strings.read : strings.readPart;
  return (
    <>
      <p class={verdict === "passed" ? "dim" : undefined}>
        {verdict === "empty" ? strings.noPoint(name) : read(name, files + historyFiles, bytes(bytesOf(found)), backups)}
      </p>
      {damagedFiles + damagedBackups > 0 && <p>{strings.damage(name, damagedFiles, damagedBackups)}</p>}
      {lostFiles > 0 && (
        <p>
          {strings.lost(lostFiles, damagedPoints.length)} {names.length > 0 && strings.suchAs(list(names))}
        </p>
      )}
      {otherPoint !== undefined && <p>{strings.otherPoint(name, dateTime(Date.parse(otherPoint.at)))}</p>}
      {["damaged", "other"].includes(verdict) && (
        <p>
          {strings.nextStep} <InlineCommand command={`deposito remote verify ${name}`} />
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
