/** What a user's rights mean for folders: which to show, where to start, and where there is something to do. */

import { computed } from "@preact/signals";
import type { Action } from "../../../client/base/rights.ts";
import { may, ownRights } from "../access/own-key.ts";
import { route } from "../route.ts";
import { parentOf } from "./names.ts";

/** A right's prefix need not end with `/`. */
function folderOf(prefix: string): string {
  return prefix.slice(0, prefix.lastIndexOf("/") + 1);
}

function prefixesIn(folder: string): readonly string[] {
  return (ownRights.value ?? []).map(({ prefix }) => prefix).filter((prefix) => prefix.startsWith(folder));
}

/** The innermost folder that contains everything for which the user has rights. */
export const homeFolder = computed(() => {
  const prefixes = prefixesIn("");
  let folder = folderOf(prefixes[0] ?? "");
  while (prefixesIn(folder).length < prefixes.length) folder = parentOf(folder);
  return folder;
});

/** The subfolders that lead to the user's own folders. A node lists them only once they have files. */
export function ownSubfolders(folder: string): readonly string[] {
  const subfolders = prefixesIn(folder).map((prefix) => prefix.slice(0, prefix.indexOf("/", folder.length) + 1));
  return [...new Set(subfolders)].filter((name) => name !== "");
}

/** Whether the user may do this to a file, or to something in a folder. */
export function mayWithin(action: Action, name: string): boolean {
  return may(action, name) || (name === folderOf(name) && prefixesIn(name).some((prefix) => may(action, prefix)));
}

/** Whether the user may add some name directly to the folder. */
export function mayAddTo(folder: string): boolean {
  return may("add", folder) || prefixesIn(folder).some((prefix) => folderOf(prefix) === folder && may("add", prefix));
}

/** Whether the open folder is one that the user may only add to, so that it is shown as a drop zone. */
export const isDropFolder = computed(() => {
  const open = route.value;
  if (open.view !== "files" || open.file !== undefined) return false;
  return !mayWithin("list", open.folder) && mayAddTo(open.folder);
});

export function mayMoveAway(name: string): boolean {
  return may("get", name) && may("delete", name);
}
