import { effect, type ReadonlySignal } from "@preact/signals";

/** The browser asks before the page is left while `isBusy`, because that would end what is under way. */
export function warnBeforeUnload(isBusy: ReadonlySignal<boolean>): void {
  effect(() => {
    if (!isBusy.value) return undefined;
    const onBeforeUnload = (event: Event) => event.preventDefault();
    addEventListener("beforeunload", onBeforeUnload);
    return () => removeEventListener("beforeunload", onBeforeUnload);
  });
}
