/** The three steps that set up a new server, shown to its administrators above the buckets until all are done. */

import { computed, signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { CreatedKey, DepositoClient } from "../../client/index.ts";
import { keyList, only } from "../../client/operations/lists.ts";
import { CreateKeyDialog, NewSecretDialog } from "../access/create-key-dialog.tsx";
import { BackupState } from "../backup/backup-status.tsx";
import { backupName, SetUpBackupButton } from "../backup/set-up-backup.tsx";
import { useQuery } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { Icon } from "../components/icon.tsx";
import { hasFullAccess } from "../state/access/own-key.ts";
import { baseUrl } from "../state/base-url.ts";
import { cluster } from "../state/cluster.ts";
import { listing } from "../state/files/listing.ts";
import { folder } from "../state/route.ts";
import { account, operator, owner } from "../state/session.ts";
import { text } from "../text/text.ts";
import { newFolder } from "./actions/commands.ts";

const storageKey = `deposito.stepsHiddenFor ${baseUrl}`;
/** A client's id rather than a flag, so that a new server at the same address shows the steps again. */
const hiddenFor = signal(localStorage.getItem(storageKey));

/** The top-level entries, if the steps are offered above them. */
const topEntries = computed(() => {
  const shown = listing.value;
  const isOffered = operator.value !== undefined && hasFullAccess.value && hiddenFor.value !== account.value?.clientId;
  return isOffered && folder.value === "" && shown?.folder === "" && shown.search === "" ? shown.entries : undefined;
});

/** The steps then replace the empty list, and its invitation to upload outside any bucket. */
export const showsOnlySteps = computed(() => topEntries.value?.length === 0);

function hide(): void {
  hiddenFor.value = account.value?.clientId ?? "";
  localStorage.setItem(storageKey, hiddenFor.value);
  document.getElementById("content")?.focus();
}

export function FirstSteps({ client }: { readonly client: DepositoClient }) {
  const [isCreating, setCreating] = useState(false);
  const [created, setCreated] = useState<CreatedKey>();
  const entries = topEntries.value;
  const { data: hasKey } = useQuery(`${owner.value} ${entries !== undefined} ${created?.keyId}`, async (aborted) =>
    entries === undefined
      ? undefined
      : (await only(keyList(client), ({ root }) => !root)({ limit: 2, signal: aborted })).entries.length > 0,
  );
  const hasBucket = entries?.some(({ type }) => type === "folder");
  const backup = cluster.value?.backup;
  const hasBackup = backup && backup.state !== "none";
  const strings = text.value.firstSteps;
  // A step that is still unknown does not count as open, or the steps would flash on a server that is set up.
  const isOpen = entries !== undefined && [hasBucket, hasKey, hasBackup].includes(false);
  return (
    <>
      {isOpen && (
        <section class="first-steps" aria-labelledby="first-steps-title">
          <header>
            <h2 id="first-steps-title">{strings.title}</h2>
            <Button class="quiet" onClick={hide}>
              {strings.skip}
            </Button>
          </header>
          <ol>
            <Step {...strings.bucket} isDone={hasBucket}>
              <Button class="primary" data-key={newFolder.key} onClick={() => newFolder.run([])}>
                {text.value.actions.buckets.create}
              </Button>
            </Step>
            <Step {...strings.application} isDone={hasKey}>
              <Button onClick={() => setCreating(true)}>{strings.getKey}</Button>
            </Step>
            <Step {...strings.backup} isDone={hasBackup} result={<BackupState backup={backup} />}>
              {backupName.value === undefined ? <SetUpBackupButton /> : <BackupState backup={backup} />}
            </Step>
          </ol>
        </section>
      )}
      {/* Outside the section, which ends with the last step while the secret is still to be saved. */}
      {isCreating && <CreateKeyDialog client={client} onClose={() => setCreating(false)} onCreated={setCreated} />}
      {created !== undefined && !isCreating && (
        <NewSecretDialog created={created} onClose={() => setCreated(undefined)} />
      )}
    </>
  );
}

interface StepProps {
  readonly title: string;
  readonly help: string;
  readonly isDone: boolean | undefined;
  /** Shown instead of "Done". */
  readonly result?: ComponentChildren;
  /** The button that takes the step. */
  readonly children: ComponentChildren;
}

function Step({ title, help, isDone = false, result, children }: StepProps) {
  return (
    <li>
      <div>
        <h3>{title}</h3>
        {!isDone && <p class="dim">{help}</p>}
      </div>
      {isDone ? (
        <span class="step-done">
          <Icon name="check" /> {result ?? text.value.firstSteps.done}
        </span>
      ) : (
        children
      )}
    </li>
  );
}
