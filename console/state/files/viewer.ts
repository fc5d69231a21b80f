/** The state of the full-window file viewer: whether it is open, and the position of its file in the list. */

import { computed, effect, signal } from "@preact/signals";
import { listLink, replaceRoute, route } from "../route.ts";
import { rows } from "./listing.ts";
import { moveCursor } from "./selection.ts";

/** Whether the open file is shown in the viewer. */
export const isViewing = signal(false);

const opened = computed(() => (route.value.view === "files" ? route.value.file : undefined));

effect(() => {
  if (opened.value === undefined) isViewing.value = false;
});

/** The listed files in display order, without folders. */
const files = computed(() => rows.value.filter(({ type }) => type === "file"));
/** The position of the open file among the listed files. `index` is -1 if the file is not listed. */
export const viewerPosition = computed(() => ({
  index: files.value.findIndex(({ name }) => name === opened.value),
  total: files.value.length,
}));

/** Opens the next (1) or previous (-1) file in the list, if there is one. */
export function viewNext(step: 1 | -1): void {
  const next = viewerPosition.value.index === -1 ? undefined : files.value[viewerPosition.value.index + step];
  if (next === undefined) return;
  moveCursor(next);
  replaceRoute(listLink(next.name));
}
