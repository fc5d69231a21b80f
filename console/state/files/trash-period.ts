/** Decides when and where the console turns on a trash, which is a rule that keeps deleted and replaced files. */

import { defaultTrashDays } from "../../../client/base/bucket-names.ts";
import { ruleFor } from "../../../client/display/folder-rules.ts";
import type { DepositoClient, FolderRulesJson } from "../../../client/index.ts";
import { rulesAround } from "../../../client/operations/lists.ts";
import { maxDays } from "../rules/settings.ts";
import { parentOf } from "./names.ts";

const dayMs = 86_400_000;

/** The trash checkbox for a new folder. Undefined if the user has not touched the checkbox, or was not shown one. */
export type TrashChoice = boolean | undefined;

/**
 * Whether a new folder gets a trash rule of its own. That depends on the period that already applies to the folder:
 *
 * - No period: yes, unless the user has cleared the checkbox.
 * - 0 days, so somebody has turned the trash off: only if the user has ticked the checkbox.
 * - A longer period: no, because the folder already has a trash.
 */
export function getsTrash(rules: readonly FolderRulesJson[], folder: string, choice: TrashChoice): boolean {
  const days = ruleFor(rules, folder, "keepVersionsDays")?.value;
  return days === undefined ? choice !== false : days === 0 && choice === true;
}

/**
 * Returns the folders that need a trash so that deleting `names` can be undone. For each name, that is the outermost
 * folder that the user may configure and whose rule would take effect. For `a/b/c.txt` it is `a/`, but it is `a/b/` if
 * a rule on `a/b/` turns the trash off. If any name has no such folder, the result is empty.
 */
export function foldersLackingTrash(
  names: readonly string[],
  rules: readonly FolderRulesJson[],
  mayConfigure: (folder: string) => boolean,
): readonly string[] {
  const folders = new Set<string | undefined>();
  const foldersWithTrashOff = rules
    .filter(({ keepVersionsDays }) => keepVersionsDays === 0)
    .map(({ folder }) => folder);
  for (const name of names) {
    const inner = name.endsWith("/") ? foldersWithTrashOff.filter((folder) => folder.startsWith(name)) : [];
    for (const each of [name, ...inner]) {
      const { value = 0, folder: ruleFolder = "" } = ruleFor(rules, each, "keepVersionsDays") ?? {};
      if (value === 0)
        folders.add(enclosingFolders(each).find((folder) => folder.startsWith(ruleFolder) && mayConfigure(folder)));
    }
  }
  return folders.has(undefined) ? [] : [...folders].filter((folder) => folder !== undefined);
}

/**
 * Returns `a/` and `a/b/` for `a/b/c.txt`. The root (`""`) is returned only for a name outside every folder, because a
 * rule on the root would also apply to the buckets that programs use.
 */
function enclosingFolders(name: string): readonly string[] {
  const folders: string[] = [];
  for (let folder = name.endsWith("/") ? name : parentOf(name); folder !== ""; folder = parentOf(folder))
    folders.unshift(folder);
  return folders.length === 0 ? [""] : folders;
}

/**
 * Returns the days for a folder's new trash: the default, or more if the default would cut short existing versions. A
 * folder without a trash can have such versions, for example from a deleted folder of the same name.
 */
export async function trashDaysFor(api: DepositoClient, folder: string, signal?: AbortSignal): Promise<number> {
  const { versions } = await api.rules.plan({ folder, keepVersionsDays: defaultTrashDays }, { signal });
  if (versions?.deleted === 0 && versions.shortened === 0) return defaultTrashDays;
  return Math.max(defaultTrashDays, Math.ceil(await longestKeptDays(api, folder, signal)));
}

/** The longest period for which one of the folder's noncurrent versions is kept; 0 if it has none. */
async function longestKeptDays(api: DepositoClient, folder: string, signal?: AbortSignal): Promise<number> {
  let days = 0;
  for await (const { endedAt, keptUntil } of api.versions.list({ prefix: folder, signal }))
    if (endedAt !== null && keptUntil !== null)
      days = Math.max(days, (Date.parse(keptUntil) - Date.parse(endedAt)) / dayMs);
  return Math.min(days, maxDays);
}

/**
 * Gives each folder a trash if `getsTrash` says so. The rules are read again, so that a period set meanwhile is kept.
 */
export async function turnOnTrash(api: DepositoClient, folders: readonly string[], choice: TrashChoice): Promise<void> {
  if (folders.length === 0) return;
  const { folders: rules } = await rulesAround(api, folders);
  for (const folder of folders)
    if (getsTrash(rules, folder, choice))
      await api.rules.set({ folder, keepVersionsDays: await trashDaysFor(api, folder) });
}
