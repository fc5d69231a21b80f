/** Finds the files that a later backup can give back, and a restore of the chosen one does not. */

import { isHidden } from "../../catalog/model/names.ts";
import { intactLocation } from "../../catalog/placement/remote-replica.ts";
import { allFilesRange } from "../../catalog/tables/keys.ts";
import { fileOfRow, type Row } from "../../catalog/tables/read-rows.ts";
import { type BackupObject, unlessDamaged } from "./backup-object.ts";
import { type OpenedBackup, openRemoteBackup } from "./open-backup.ts";

export interface NewerFiles {
  readonly backupId: string;
  readonly count: number;
  /** The first few. */
  readonly names: readonly string[];
}

const maxNames = 20;

/**
 * Looks into the first intact one of `laterIds`. Undefined if that has no such file.
 * @throws the errors of `RemoteStore`
 */
export async function findNewerFiles(
  chosen: BackupObject,
  laterIds: readonly string[],
  signal: AbortSignal,
): Promise<NewerFiles | undefined> {
  const open = (id: string) => openRemoteBackup({ ...chosen, id }, signal);
  for (const backupId of laterIds) {
    // The choice of the backup has reported any damage.
    const found = await unlessDamaged(async () => compare(await open(chosen.id), await open(backupId)));
    if (found !== undefined) return found.count === 0 ? undefined : { backupId, ...found };
  }
  return undefined;
}

/** Both backups yield their files in the order of the keys. */
async function compare(chosen: OpenedBackup, later: OpenedBackup): Promise<Omit<NewerFiles, "backupId">> {
  const names: string[] = [];
  let count = 0;
  await using chosenRows = fileRows(chosen);
  let next = await chosenRows.next();
  for await (const row of fileRows(later)) {
    const file = fileOfRow(row);
    if (isHidden(file.name) || intactLocation(file) === undefined || file.remote?.id !== later.cover.remoteId) continue;
    while (next.done !== true && Buffer.compare(next.value.key, row.key) < 0) next = await chosenRows.next();
    const own = next.done !== true && Buffer.compare(next.value.key, row.key) === 0 ? fileOfRow(next.value) : undefined;
    if (own?.version === file.version && intactLocation(own) !== undefined) continue;
    count += 1;
    if (names.length < maxNames) names.push(file.name);
  }
  return { count, names };
}

async function* fileRows(backup: OpenedBackup): AsyncGenerator<Row, void> {
  for await (const rows of backup.rowsIn(allFilesRange(undefined))) yield* rows;
}
