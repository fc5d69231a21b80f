/**
 * Global keyboard shortcuts, active everywhere except in form fields and dialogs. An element declares its shortcut with
 * a `data-key` attribute, and the key then clicks or focuses that element.
 */

import { signal } from "@preact/signals";
import { pages } from "./pages.ts";
import { navigate } from "./route.ts";

export const isHelpOpen = signal(false);

export function listenForShortcuts(): () => void {
  document.addEventListener("keydown", onKey);
  return () => document.removeEventListener("keydown", onKey);
}

/** Whether no control has the focus, so that the page's list may take the keys. */
export function isUnfocused(): boolean {
  return document.activeElement === document.body || document.activeElement?.id === "content";
}

function onKey(event: KeyboardEvent): void {
  if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented) return;
  // Check for an open dialog rather than for the focus, which a dialog loses while its button is disabled.
  if (document.querySelector("dialog[open]") !== null) return;
  if (event.target instanceof Element && event.target.closest("input:not([type=checkbox]), select, textarea") !== null)
    return;
  const action = actionOf(event.key);
  if (action === undefined) return;
  event.preventDefault();
  action();
}

function actionOf(key: string): (() => void) | undefined {
  const page = pages.value.find((candidate) => candidate.key === key);
  if (page !== undefined) return () => navigate(page.link);
  if (key === "?")
    return () => {
      isHelpOpen.value = true;
    };
  // The browser closes an open menu on Escape.
  if (key === "Escape" && document.querySelector(":popover-open") !== null) return undefined;
  // If several elements have this key, use the last one, so that Escape first closes what was opened last.
  const marked = [...document.querySelectorAll<HTMLElement>(`[data-key="${CSS.escape(key)}"]`)].at(-1);
  if (marked === undefined) return undefined;
  return () => (marked.matches("[type=search]") ? marked.focus() : marked.click());
}
