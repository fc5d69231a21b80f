/** Whether folders are shown as a list or as a grid. The choice is kept in localStorage, so it outlives the tab. */

import { effect, signal } from "@preact/signals";

export type Layout = "list" | "grid";

const storageKey = "deposito.layout";

export const layout = signal<Layout>(localStorage.getItem(storageKey) === "grid" ? "grid" : "list");

effect(() => localStorage.setItem(storageKey, layout.value));
