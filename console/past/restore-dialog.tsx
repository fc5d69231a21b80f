/** Shows what restoring files or folders to a past time would do, from a dry run, and then does it. */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { useQuery } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { Confirm } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { dateTime } from "../format.ts";
import { dismissBatch } from "../state/files/batch.ts";
import { outcomeKinds, type RestoreOutcome, type RestoreTarget, restorePast } from "../state/history/past.ts";
import { transferClient } from "../state/session.ts";
import { text } from "../text/text.ts";

/** How many names are shown at first for each kind of result. */
const firstNames = 200;

export interface RestoreDialogProps {
  readonly timeMs: number;
  readonly folder: string;
  readonly targets: readonly RestoreTarget[];
  /** What else the user should know before confirming. */
  readonly notes: readonly string[];
  /** `plannedAt` is a time before the restore, by the node's clock. */
  readonly onRestored: (outcome: RestoreOutcome) => void;
  readonly onClose: () => void;
}

export function RestoreDialog({ timeMs, folder, targets, notes, onRestored, onClose }: RestoreDialogProps) {
  const [done, setDone] = useState<number>();
  const [api, to] = [transferClient.value, new Date(timeMs)];
  const { data: plan, error } = useQuery(
    "plan",
    async (signal) => api && (await restorePast(api, targets, { to, dryRun: true, signal })),
  );
  const { past: strings, history, loading, selection } = text.value;
  const total = plan === undefined ? 0 : plan.revertedNames.length + plan.deletedNames.length;
  const restore = async () => {
    if (api === undefined) return;
    dismissBatch();
    onRestored({ ...(await restorePast(api, targets, { to, onProgress: setDone })), plannedAt: plan?.plannedAt });
  };
  return (
    <Confirm
      title={strings.restoreTitle(dateTime(timeMs))}
      detail={plan !== undefined && total === 0 ? strings.nothingToRestore : strings.restoreDetail}
      action={history.restore}
      isReady={total > 0}
      onClose={onClose}
      onConfirm={restore}
    >
      <ErrorMessage error={error} />
      {plan === undefined && error === undefined && <p class="dim">{loading}</p>}
      {plan !== undefined && <OutcomeList outcome={plan} folder={folder} tense="planned" />}
      {notes.map((note) => (
        <p key={note}>
          <em>{note}</em>
        </p>
      ))}
      {done !== undefined && <p role="status">{selection.done.restore(done, Math.max(done, total))}</p>}
    </Confirm>
  );
}

interface OutcomeListProps {
  readonly outcome: RestoreOutcome;
  readonly folder: string;
  readonly tense: "planned" | "done";
  readonly isFromBackup?: boolean;
}

/** Counts each kind of result, with the names behind it. Names that need attention are shown at once. */
export function OutcomeList({ outcome, folder, tense, isFromBackup = false }: OutcomeListProps) {
  const [maxNames, setMaxNames] = useState(firstNames);
  const { past, fromBackup, versions } = text.value;
  const titles = {
    ...past[tense],
    ...fromBackup[tense],
    ...fromBackup.left,
    doubtful: fromBackup.doubtful,
    ...(isFromBackup && { lost: fromBackup.lost }),
  };
  return (
    <div class="outcome">
      {outcomeKinds.map((kind) => {
        const names = outcome[`${kind}Names`];
        const title = titles[kind](names.length);
        return (
          names.length > 0 && (
            <details key={kind} open={tense === "planned" || (kind !== "reverted" && kind !== "deleted")}>
              <summary>{title}</summary>
              <ul class="name-list" aria-label={title} tabIndex={0}>
                {names.slice(0, maxNames).map((name) => (
                  <li key={name}>
                    <bdi>{escapeUnprintable(name.slice(folder.length) || name)}</bdi>
                  </li>
                ))}
                {names.length > maxNames && (
                  <li>
                    <Button class="quiet" onClick={() => setMaxNames(maxNames * 5)}>
                      {versions.more(names.length - maxNames)}
                    </Button>
                  </li>
                )}
              </ul>
            </details>
          )
        );
      })}
    </div>
  );
}
