/** Copies entries of the list into a folder. The server copies the bytes, and no file is replaced. */

import { type Consequence, type DepositoClient, DepositoProblem } from "../../../client/index.ts";
import { confirm } from "../consent.ts";
import { client } from "../session.ts";
import { foldersOf, isBatchRunning, type Rename, runBatch } from "./batch.ts";
import type { Entry } from "./entries.ts";
import { isWithin } from "./move.ts";
import { isTopFolder, parentOf, withSuffix } from "./names.ts";
import { mayAddTo, mayMoveAway } from "./own-folders.ts";
import { folderExists } from "./top-folders.ts";
import { totalsOf } from "./totals.ts";
import type { TrashChoice } from "./trash-period.ts";

export function canCopyTo(entries: readonly Entry[], folder: string): boolean {
  return mayAddTo(folder) && !isBatchRunning.value && !isWithin(entries, folder);
}

/**
 * Returns the name of each entry's copy in `folder`. A copy in its original's folder gets the first free number, from
 * 2, added to its name.
 */
export async function copyNames(
  entries: readonly Entry[],
  folder: string,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const api = client.peek();
  const names = new Map<string, string>();
  for (const { name } of entries) {
    let copy = folder + name.slice(parentOf(name).length);
    if (api !== undefined && copy === name) {
      let number = 2;
      do {
        signal.throwIfAborted();
        // A bucket gets `-2` instead of ` (2)`, because its name can have neither spaces nor brackets.
        copy = isTopFolder(name) ? `${name.slice(0, -1)}-${number++}/` : withSuffix(name, number++);
      } while (await exists(api, copy));
    }
    names.set(name, copy);
  }
  return names;
}

async function exists(api: DepositoClient, name: string): Promise<boolean> {
  if (name.endsWith("/")) return await folderExists(api, name);
  // One record is enough, because a name sorts before all others that start with it.
  return (await api.page({ prefix: name, limit: 1 })).records[0]?.name === name;
}

/**
 * Starts the copy. If a dry run shows that others would gain access, asks the user first. The batch tray shows the
 * progress.
 */
export async function startCopy(
  entries: readonly Entry[],
  names: ReadonlyMap<string, string>,
  trash: TrashChoice,
): Promise<void> {
  const api = client.peek();
  if (api === undefined) return;
  const consequences = [...(await consequencesOfFiles(api, names))];
  for (const [from, to] of foldersOf(names))
    consequences.push(...(await api.folders.copyConsequences(from, to, { overwrite: false })));
  if (consequences.length > 0 && !(await confirm(consequences))) return;
  void runBatch(entries, { type: "copy", names, trash }, totalsOf(entries).files);
}

/**
 * Returns who would gain access to the copies of single files. A node reports that only for a move. So this makes a dry
 * run of moving one file from each source folder, and applies the result to all selected files from that folder.
 */
async function consequencesOfFiles(
  api: DepositoClient,
  names: ReadonlyMap<string, string>,
): Promise<readonly Consequence[]> {
  const files = [...names].filter(([from]) => !from.endsWith("/") && mayMoveAway(from));
  const found: Consequence[] = [];
  for (const group of Map.groupBy(files, ([from]) => parentOf(from)).values()) {
    const [from, to] = group[0] as Rename;
    try {
      const { consequences = [] } = await api.planEdit(from, { name: to });
      found.push(...consequences.map((each) => ({ ...each, count: group.length })));
    } catch (error) {
      // A file that cannot be moved, such as a locked one, can still be copied.
      if (!(error instanceof DepositoProblem) || error.status >= 500) throw error;
    }
  }
  return found;
}
