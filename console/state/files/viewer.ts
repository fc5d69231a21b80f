import { computed, effect, signal } from "@preact/signals";
import { filesLink, replaceRoute, route } from "../route.ts";
import { rows } from "./listing.ts";

/** Whether the open file is shown as large as the window. */
export const isViewing = signal(false);

const opened = computed(() => (route.value.view === "files" ? route.value.file : undefined));

effect(() => {
  if (opened.value === undefined) isViewing.value = false;
});

/** The files of the list in its order, and the place of the open one among them; -1 if it is not there. */
const files = computed(() => rows.value.filter(({ type }) => type === "file"));
export const viewerPosition = computed(() => ({
  index: files.value.findIndex(({ name }) => name === opened.value),
  total: files.value.length,
}));

/** Opens the file that comes so many places later in the list, if there is one. */
export function viewNext(step: 1 | -1): void {
  const next = viewerPosition.value.index === -1 ? undefined : files.value[viewerPosition.value.index + step];
  if (next !== undefined) replaceRoute(filesLink(next.name));
}
