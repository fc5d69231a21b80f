/** Moves entries of the list into another folder, for the folder picker and for drag and drop. */

import { isBatchRunning, runBatch } from "./batch.ts";
import type { Entry } from "./entries.ts";
import { parentOf } from "./names.ts";
import { totalsOf } from "./totals.ts";

/** Whether `folder` is one of these entries, or lies inside one. */
function isWithin(entries: readonly Entry[], folder: string): boolean {
  return entries.some(({ type, name }) => type === "folder" && folder.startsWith(name));
}

/** Whether `moveEntries` would move anything. A folder cannot be moved into itself. */
export function canMoveTo(entries: readonly Entry[], folder: string): boolean {
  return !isBatchRunning.value && !isWithin(entries, folder) && entries.some(({ name }) => parentOf(name) !== folder);
}

/**
 * Moves each entry directly into `folder`, which is empty or ends with `/`. The batch tray shows the progress, lists the
 * files whose new name is taken, and offers undo.
 */
export async function moveEntries(entries: readonly Entry[], folder: string): Promise<void> {
  if (!canMoveTo(entries, folder)) return;
  const moving = outermost(entries).filter(({ name }) => parentOf(name) !== folder);
  const names = new Map(moving.map(({ name }) => [name, folder + name.slice(parentOf(name).length)]));
  await runBatch(moving, { type: "move", names }, totalsOf(moving).files);
}

/** Search results can list a folder beside its own contents. Those move with the folder. */
function outermost(entries: readonly Entry[]): readonly Entry[] {
  const names = new Set(entries.map(({ name }) => name));
  return entries.filter(({ name }) => {
    for (let parent = parentOf(name); parent !== ""; parent = parentOf(parent)) if (names.has(parent)) return false;
    return true;
  });
}
