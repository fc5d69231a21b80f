/** The full-window file viewer. The left and right arrow keys, or a swipe, go to the previous and next file in the list. */

import { useRef } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { Button } from "../../components/button.tsx";
import { ErrorMessage } from "../../components/error-message.tsx";
import { useModal } from "../../components/use-modal.ts";
import { isViewing, viewerPosition, viewNext } from "../../state/files/viewer.ts";
import { text } from "../../text/text.ts";
import { DownloadButton } from "../actions/download-button.tsx";
import { FailedDownload } from "../actions/failed-downloads.tsx";
import { Preview } from "./preview.tsx";
import { useRecord } from "./use-record.ts";

export function Viewer({ name, onClose = closeViewer }: { readonly name: string; readonly onClose?: () => void }) {
  const element = useModal(onClose);
  const swipe = useSwipe();
  const { record, error } = useRecord(name);
  const { viewer: strings, close } = text.value;
  const { index, total } = viewerPosition.value;
  const onKey = (event: KeyboardEvent) => {
    // A media player uses the arrow keys to seek.
    if (event.target instanceof HTMLMediaElement) return;
    if (event.key === "ArrowRight") viewNext(1);
    if (event.key === "ArrowLeft") viewNext(-1);
  };
  return (
    <dialog ref={element} class="viewer" aria-labelledby="viewer-title" onKeyDown={onKey} {...swipe}>
      {/* `aria-disabled` keeps the focus on a button. With `disabled`, key presses would go to a PDF's iframe. */}
      <header>
        <h2 id="viewer-title">{escapeUnprintable(name.slice(name.lastIndexOf("/") + 1))}</h2>
        {index >= 0 && <span class="dim">{strings.position(index + 1, total)}</span>}
        <Button aria-disabled={index <= 0} aria-label={strings.previous} onClick={() => viewNext(-1)}>
          <span aria-hidden="true">←</span>
        </Button>
        <Button
          aria-disabled={index === -1 || index === total - 1}
          aria-label={strings.next}
          onClick={() => viewNext(1)}
        >
          <span aria-hidden="true">→</span>
        </Button>
        <DownloadButton name={name} isPrimary />
        <Button class="close" aria-label={close} onClick={onClose}>
          <span aria-hidden="true">✕</span>
        </Button>
      </header>
      <FailedDownload downloadKey={name} />
      <ErrorMessage error={error} />
      {record?.name === name && <Preview key={record.etag} record={record} isFullSize />}
    </dialog>
  );
}

/** A shorter or steeper stroke is a tap or a scroll. */
const minSwipePx = 60;

function useSwipe() {
  const start = useRef<Touch>(undefined);
  return {
    onTouchStart: ({ touches, target }: TouchEvent) => {
      // In a zoomed picture a finger pans, and in a player it seeks.
      const isFree = touches.length === 1 && (visualViewport?.scale ?? 1) <= 1 && !(target instanceof HTMLMediaElement);
      start.current = isFree ? touches[0] : undefined;
    },
    onTouchEnd: ({ changedTouches }: TouchEvent) => {
      const [from, to] = [start.current, changedTouches[0]];
      if (from === undefined || to === undefined) return;
      const [rightPx, downPx] = [to.clientX - from.clientX, to.clientY - from.clientY];
      if (Math.abs(rightPx) > Math.max(minSwipePx, 2 * Math.abs(downPx))) viewNext(rightPx < 0 ? 1 : -1);
    },
  };
}

function closeViewer(): void {
  isViewing.value = false;
}
