/** Decides when and where the console turns on a trash, which is a rule that keeps deleted and replaced files. */

import { ruleFor } from "../../../client/display/folder-rules.ts";
import type { DepositoClient, FolderRulesJson } from "../../../client/index.ts";
import { maxDays } from "../rules/settings.ts";
import { parentOf } from "./names.ts";

export const defaultTrashDays = 30;
const dayMs = 86_400_000;

/** The state of a new folder's box. Undefined if the user has not touched it, or was not asked. */
export type TrashChoice = boolean | undefined;

/** Whether a new folder gets a period of its own. One that applies already is never replaced, and 0 only on request. */
export function getsTrash(rules: readonly FolderRulesJson[], folder: string, choice: TrashChoice): boolean {
  const days = ruleFor(rules, folder, "keepVersionsDays")?.value;
  return days === undefined ? choice !== false : days === 0 && choice === true;
}

/**
 * Returns the folders that need a period so that all of `names` can be restored: the top-level ones where possible. It
 * returns none if that takes a folder that the user may not configure.
 */
export function foldersLackingTrash(
  names: readonly string[],
  rules: readonly FolderRulesJson[],
  mayConfigure: (folder: string) => boolean,
): readonly string[] {
  const folders = new Set<string | undefined>();
  const zeroes = rules.filter(({ keepVersionsDays }) => keepVersionsDays === 0).map(({ folder }) => folder);
  for (const name of names) {
    const inner = name.endsWith("/") ? zeroes.filter((folder) => folder.startsWith(name)) : [];
    for (const each of [name, ...inner]) {
      const { value = 0, folder: ruled = "" } = ruleFor(rules, each, "keepVersionsDays") ?? {};
      if (value === 0)
        folders.add(foldersAround(each).find((folder) => folder.startsWith(ruled) && mayConfigure(folder)));
    }
  }
  return folders.has(undefined) ? [] : [...folders].filter((folder) => folder !== undefined);
}

/** Outermost first. A rule for all files would reach the buckets of programs, so it is the last resort. */
function foldersAround(name: string): readonly string[] {
  const folders: string[] = [];
  for (let folder = name.endsWith("/") ? name : parentOf(name); folder !== ""; folder = parentOf(folder))
    folders.unshift(folder);
  return folders.length === 0 ? [""] : folders;
}

/**
 * Returns the period to give a folder that has none. It may have versions that are kept for longer than the default,
 * such as S3 versions or the trash of a deleted folder with this name, and setting a period would apply to them too.
 */
export async function trashDaysFor(api: DepositoClient, folder: string, signal?: AbortSignal): Promise<number> {
  const { versions } = await api.rules.plan({ folder, keepVersionsDays: defaultTrashDays }, { signal });
  if (versions?.deleted === 0 && versions.shortened === 0) return defaultTrashDays;
  return Math.max(defaultTrashDays, Math.ceil(await longestKeptDays(api, folder, signal)));
}

/** The longest period for which one of the folder's noncurrent versions is kept; 0 if it has none. */
export async function longestKeptDays(api: DepositoClient, folder: string, signal?: AbortSignal): Promise<number> {
  let days = 0;
  for await (const { endedAt, keptUntil } of api.versions.list({ prefix: folder, signal }))
    if (endedAt !== null && keptUntil !== null)
      days = Math.max(days, (Date.parse(keptUntil) - Date.parse(endedAt)) / dayMs);
  return Math.min(days, maxDays);
}

/** Resolves once the rules are in force. It reads them anew, so a period that was set meanwhile stays. */
export async function turnOnTrash(api: DepositoClient, folders: readonly string[], choice: TrashChoice): Promise<void> {
  if (folders.length === 0) return;
  const rules = await api.rules.list();
  for (const folder of folders)
    if (getsTrash(rules, folder, choice))
      await api.rules.set({ folder, keepVersionsDays: await trashDaysFor(api, folder) });
}
