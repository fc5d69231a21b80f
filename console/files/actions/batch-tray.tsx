import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { ErrorMessage } from "../../components/error-message.tsx";
import { batchProgress, stopBatch } from "../../state/files/batch.ts";
import { text } from "../../text/text.ts";

/** More would hide the page. */
const maxNames = 1000;

/** The progress of what happens to several files, and the files that stay as they are. */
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
          {/* Scrolled with the keys, too. */}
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
