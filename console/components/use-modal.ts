/** A hook that keeps a `<dialog>` open as a modal for as long as its component is mounted. */

import type { RefObject } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";

/**
 * Returns the ref for the dialog's element. `onClose` is called once if the user dismisses the dialog, and must unmount
 * it. `isBusy` refuses a dismissal, as far as the browser allows. Without `onClose`, the dialog cannot be dismissed.
 */
export function useModal(onClose: (() => void) | undefined, isBusy = false): RefObject<HTMLDialogElement | null> {
  const element = useRef<HTMLDialogElement>(null);
  const latest = useRef({ onClose, isBusy });
  latest.current = { onClose, isBusy };
  useLayoutEffect(() => {
    const dialog = element.current;
    if (dialog === null) return;
    const listening = new AbortController();
    const dismiss = (event: Event) => {
      // The `cancel` event of a file input bubbles.
      if (event.target !== dialog) return;
      const { onClose: close, isBusy: refuses } = latest.current;
      if ((refuses || close === undefined) && event.cancelable) return event.preventDefault();
      if (close !== undefined) {
        listening.abort();
        close();
      }
      // A page cannot refuse a repeated Escape.
      else if (!dialog.open) dialog.showModal();
    };
    // `close` comes up to a frame after `cancel`, when the next key may have opened another dialog. It serves only the
    // browsers that skip `cancel` on a repeated Escape.
    for (const type of ["cancel", "close"]) dialog.addEventListener(type, dismiss, { signal: listening.signal });
    dialog.showModal();
    return () => {
      listening.abort();
      // Removing the element would not restore the focus.
      dialog.close();
    };
  }, []);
  return element;
}
