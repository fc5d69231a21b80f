import { signal } from "@preact/signals";
import { navigate } from "./route.ts";

// Keys that work everywhere but in a field or a dialog. What they press is marked in the page with `data-key`.

export const isHelpOpen = signal(false);

export function listenForShortcuts(): () => void {
  document.addEventListener("keydown", onKey);
  return () => document.removeEventListener("keydown", onKey);
}

function onKey(event: KeyboardEvent): void {
  if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented) return;
  // Also while nothing in the dialog has the focus, as when its button cannot be pressed for a moment.
  if (document.querySelector("dialog[open]") !== null) return;
  if (event.target instanceof Element && event.target.closest("input:not([type=checkbox]), select, textarea") !== null)
    return;
  const action = actionOf(event.key);
  if (action === undefined) return;
  event.preventDefault();
  action();
}

function actionOf(key: string): (() => void) | undefined {
  if (key === "1") return () => navigate("#/cluster");
  if (key === "2") return () => navigate("#/files/");
  if (key === "?")
    return () => {
      isHelpOpen.value = true;
    };
  // Open menus close by themselves.
  if (key === "Escape" && document.querySelector(":popover-open") !== null) return undefined;
  // Where several are marked, what was opened last is the first to close.
  const marked = [...document.querySelectorAll<HTMLElement>(`[data-key="${CSS.escape(key)}"]`)].at(-1);
  if (marked === undefined) return undefined;
  return () => (marked instanceof HTMLInputElement ? marked.focus() : marked.click());
}
