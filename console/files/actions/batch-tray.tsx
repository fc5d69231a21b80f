/**
 * The panel that shows the progress of a batch action (delete, restore, move, change the replica count), and lists the
 * files that the action skipped.
 */

import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { ErrorMessage } from "../../components/error-message.tsx";
import { batchProgress, stopBatch } from "../../state/files/batch.ts";
import { text } from "../../text/text.ts";

/** The maximum number of skipped files that are listed. */
const maxNames = 1000;

export function BatchTray() {
  const job = batchProgress.value;
  const { selection, deposits } = text.value;
  if (job === undefined) return null;
  const { task, total, done, refused, error, undo, isFinished } = job;
  const dismiss = () => {
    batchProgress.value = undefined;
  };
  return (
    <section class="tray" aria-labelledby="work-title">
      <header>
        <h2 id="work-title">
          <span role="status">{selection.done[task.type](done, total)}</span>
        </h2>
        {undo !== undefined && (
          <button type="button" class="button" onClick={() => void undo()}>
            {selection.undo}
          </button>
        )}
        <button type="button" class="button quiet" onClick={isFinished ? dismiss : stopBatch}>
          {isFinished ? deposits.dismiss : deposits.stop}
        </button>
      </header>
      <progress max={total} value={done} aria-labelledby="work-title" />
      <ErrorMessage error={error} />
      {refused.length > 0 && (
        <>
          <p id="refused">{selection.refused[task.type]}</p>
          {/* `tabIndex` lets keyboard users scroll the list. */}
          <ul aria-labelledby="refused" tabIndex={0}>
            {refused.slice(0, maxNames).map((name) => (
              <li key={name}>{escapeUnprintable(name)}</li>
            ))}
          </ul>
        </>
      )}
    </section>
  );
}
