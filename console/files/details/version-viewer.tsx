/** Shows an earlier or deleted version of a file in the full window, so that it can be checked before it is restored. */

import { useId } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import type { FileVersion } from "../../../client/index.ts";
import { useQuery } from "../../components/async-hooks.ts";
import { Button } from "../../components/button.tsx";
import { ErrorMessage } from "../../components/error-message.tsx";
import { useModal } from "../../components/use-modal.ts";
import { bytes, dateTime } from "../../format.ts";
import { client } from "../../state/session.ts";
import { download, downloadKey } from "../../state/transfers/downloads.ts";
import { text } from "../../text/text.ts";
import { DownloadButton } from "../actions/download-button.tsx";
import { FailedDownload } from "../actions/failed-downloads.tsx";
import { Preview } from "./preview.tsx";

type Content = Pick<FileVersion, "size" | "contentType">;

interface VersionViewerProps {
  readonly entry: Pick<FileVersion, "name" | "version" | "since">;
  /** Read from the node if undefined. The history does not list it for a version that was moved. */
  readonly content: Content | undefined;
  /** Undefined if there is nothing to restore. */
  readonly onRestore: (() => void) | undefined;
  readonly onClose: () => void;
}

export function VersionViewer({ entry: { name, version, since }, content, onRestore, onClose }: VersionViewerProps) {
  const element = useModal(onClose);
  const titleId = useId();
  const key = downloadKey(name, version);
  const { data, error } = useQuery(key, async (signal): Promise<Content | undefined> => {
    if (content !== undefined) return content;
    const found = await client.peek()?.get(name, { version, signal });
    await found?.stream.cancel();
    return found;
  });
  const { versions: strings, history, close } = text.value;
  return (
    <dialog ref={element} class="viewer" aria-labelledby={titleId}>
      <header>
        <h2 id={titleId}>{escapeUnprintable(name.slice(name.lastIndexOf("/") + 1))}</h2>
        <span class="dim">
          {strings.from(dateTime(since))}
          {data !== undefined && `, ${bytes(data.size)}`}
        </span>
        <DownloadButton name={key} fetch={() => download(name, version)} />
        {onRestore !== undefined && (
          <Button class="primary" onClick={onRestore}>
            {history.restore}
          </Button>
        )}
        <Button class="close" aria-label={close} onClick={onClose}>
          <span aria-hidden="true">✕</span>
        </Button>
      </header>
      <FailedDownload downloadKey={key} />
      <ErrorMessage error={error} />
      {data !== undefined && (
        <Preview record={{ name, size: data.size, contentType: data.contentType }} version={version} isFullSize />
      )}
    </dialog>
  );
}
