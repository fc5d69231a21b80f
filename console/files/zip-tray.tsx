/** Shows the progress of a zip download, its failure, and what a saved zip lacks. */

import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { percent } from "../format.ts";
import { guestLink } from "../state/guest/credentials.ts";
import { clearFailure, downloads, zipKey } from "../state/transfers/downloads.ts";
import { type ZipGaps, type ZipRun, zipGaps, zipRun } from "../state/transfers/zip-download.ts";
import { text } from "../text/text.ts";
import { NameList } from "./actions/name-list.tsx";

export function ZipTray() {
  const state = downloads.value.get(zipKey);
  if (state === undefined) return zipGaps.value === undefined ? null : <Gaps {...zipGaps.value} />;
  if ("share" in state) return zipRun.value === undefined ? null : <Progress share={state.share} {...zipRun.value} />;
  const { toolbar, close } = text.value;
  return (
    <section class="tray zip" aria-label={toolbar.download}>
      <header>
        <h2>{toolbar.downloadFailed}</h2>
        <Button class="quiet" onClick={() => clearFailure(zipKey)}>
          {close}
        </Button>
      </header>
      <ErrorMessage error={state.error} />
    </section>
  );
}

function Progress({ share, sizeBytes, isWaiting, cancel }: ZipRun & { readonly share: number }) {
  const { toolbar, zip: strings, cancel: cancelLabel } = text.value;
  return (
    <section class="tray zip" aria-label={toolbar.download}>
      <header>
        <h2>{sizeBytes === undefined ? strings.preparing : strings.fetching(percent(share), sizeBytes)}</h2>
        <Button class="quiet" onClick={cancel}>
          {cancelLabel}
        </Button>
      </header>
      <progress value={share} aria-label={toolbar.download} />
      <p class="dim" role="status">
        {isWaiting && strings.waiting}
      </p>
    </section>
  );
}

function Gaps({ isPartial, leftOut }: ZipGaps) {
  const { toolbar, zip: strings, close } = text.value;
  return (
    <section class="tray zip" aria-label={toolbar.download}>
      <header>
        <h2>{strings.incomplete}</h2>
        <Button class="quiet" onClick={() => (zipGaps.value = undefined)}>
          {close}
        </Button>
      </header>
      <div class="problem" role="alert">
        {isPartial && <p>{guestLink === undefined ? strings.partialRights : strings.partialLink}</p>}
        {leftOut.length > 0 && (
          <>
            <p>{strings.leftOut(leftOut.length)}</p>
            <NameList names={leftOut} />
          </>
        )}
      </div>
    </section>
  );
}
