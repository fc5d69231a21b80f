/** Makes the browser ask for confirmation before the user leaves the page during an upload or a download. */

import { effect, type ReadonlySignal } from "@preact/signals";

/** The warning is active while `isBusy` is true. */
export function warnBeforeUnload(isBusy: ReadonlySignal<boolean>): void {
  effect(() => {
    if (!isBusy.value) return undefined;
    const onBeforeUnload = (event: Event) => event.preventDefault();
    addEventListener("beforeunload", onBeforeUnload);
    return () => removeEventListener("beforeunload", onBeforeUnload);
  });
}
