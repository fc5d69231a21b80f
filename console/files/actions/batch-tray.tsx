/**
 * The panel that shows the progress of a batch action (delete, restore, move, copy, change the replica count), and lists the
 * files that the action skipped.
 */

import { useId } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { Button } from "../../components/button.tsx";
import { ErrorMessage } from "../../components/error-message.tsx";
import { batchProgress, dismissBatch, stopBatch } from "../../state/files/batch.ts";
import { text } from "../../text/text.ts";
import { OmittedSettings } from "../../trash/omitted-settings.tsx";

/** The maximum number of skipped files that are listed. */
const maxNames = 1000;

export function BatchTray() {
  const job = batchProgress.value;
  const { selection, deposits, actions } = text.value;
  if (job === undefined) return null;
  const { task, total, done, refused, locked, buckets, returned, rules, error, undo, isFinished } = job;
  return (
    <section class="tray" aria-labelledby="work-title">
      <header>
        <h2 id="work-title">
          <span role="status">{selection.done[task.type](done, total)}</span>
        </h2>
        {undo !== undefined && <Button onClick={() => void undo()}>{selection.undo}</Button>}
        <Button class="quiet" onClick={isFinished ? dismissBatch : stopBatch}>
          {isFinished ? deposits.dismiss : deposits.stop}
        </Button>
      </header>
      <progress max={total} value={done} aria-labelledby="work-title" />
      <ErrorMessage error={error} />
      <OmittedSettings buckets={returned} />
      <Skipped reason={selection.refused[task.type]} names={refused} />
      <Skipped reason={actions.locks.refused} names={locked} />
      <Skipped reason={actions.bucketsStay[task.type === "move" ? "move" : "remove"]} names={buckets} />
      {Object.entries(actions.rulesStay).map(([reason, sentence]) => (
        <Skipped
          key={reason}
          reason={sentence}
          names={rules.filter((each) => each.reason === reason).map(({ from }) => from)}
        />
      ))}
    </section>
  );
}

function Skipped({ reason, names }: { readonly reason: string; readonly names: readonly string[] }) {
  const id = useId();
  if (names.length === 0) return null;
  return (
    <>
      <p id={id}>{reason}</p>
      {/* `tabIndex` lets keyboard users scroll the list. */}
      <ul aria-labelledby={id} tabIndex={0}>
        {names.slice(0, maxNames).map((name) => (
          <li key={name}>{escapeUnprintable(name)}</li>
        ))}
      </ul>
    </>
  );
}
