/** Shows the progress or the failure of a ZIP download while no selection tray does. */

import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { percent } from "../format.ts";
import { selectedEntries } from "../state/files/selection.ts";
import { clearFailure, downloads, zipKey } from "../state/transfers/downloads.ts";
import { text } from "../text/text.ts";
import { downloadKeyOf } from "./actions/commands.ts";

export function ZipTray() {
  const state = downloads.value.get(zipKey);
  const selected = selectedEntries.value;
  if (state === undefined || (selected.length > 0 && downloadKeyOf(selected) === zipKey)) return null;
  const { toolbar, file, close } = text.value;
  return (
    <section class="tray" aria-label={toolbar.download}>
      <header>
        <h2>{"share" in state ? file.fetching(percent(state.share)) : toolbar.downloadFailed}</h2>
        {"error" in state && (
          <Button class="quiet" onClick={() => clearFailure(zipKey)}>
            {close}
          </Button>
        )}
      </header>
      {"share" in state ? (
        <progress value={state.share} aria-label={toolbar.download} />
      ) : (
        <ErrorMessage error={state.error} />
      )}
    </section>
  );
}
