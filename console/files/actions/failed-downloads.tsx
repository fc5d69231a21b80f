/** Reports each failed download of a file, wherever it was started, until the user retries or dismisses it. */

import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { Button } from "../../components/button.tsx";
import { ErrorMessage } from "../../components/error-message.tsx";
import { baseNameOf } from "../../state/files/names.ts";
import { clearFailure, download, downloads, parseDownloadKey, zipKey } from "../../state/transfers/downloads.ts";
import { text } from "../../text/text.ts";

export function FailedDownloads() {
  // The download of a ZIP archive has its own tray (`zip-tray.tsx`).
  const keys = [...downloads.value.keys()].filter((key) => key !== zipKey);
  return (
    <>
      {keys.map((key) => (
        <FailedDownload key={key} downloadKey={key} />
      ))}
    </>
  );
}

/**
 * Renders nothing unless this download has failed. The file viewers render this component too, because an open viewer
 * covers the page's own copy.
 */
export function FailedDownload({ downloadKey }: { readonly downloadKey: string }) {
  const state = downloads.value.get(downloadKey);
  if (state === undefined || !("error" in state)) return null;
  const { name, version } = parseDownloadKey(downloadKey);
  const { problems, deposits } = text.value;
  const title = problems.downloadFailed(escapeUnprintable(baseNameOf(name)));
  return (
    <section class="tray failed-download" aria-label={title}>
      <header>
        <h2>{title}</h2>
        <Button onClick={() => void download(name, version)}>{deposits.retry}</Button>
        <Button class="quiet" onClick={() => clearFailure(downloadKey)}>
          {deposits.dismiss}
        </Button>
      </header>
      <ErrorMessage error={state.error} />
    </section>
  );
}
