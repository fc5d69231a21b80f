/** Lets a restore of an earlier backup keep the revocations that a later backup on the same remote knows of. */

import { mergeRuns, runRow } from "../../backup/merge.ts";
import type { ReadRows } from "../../backup/read.ts";
import { logIndex } from "../../base/ids.ts";
import { partitionPoint } from "../../base/partition-point.ts";
import type { Write } from "../../catalog/model/types.ts";
import { keepRevocations, type Revocation, revocationRanges } from "../../catalog/salvage/keep-revocations.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import { type BackupObject, unlessDamaged } from "./backup-object.ts";
import { type OpenedBackup, openRemoteBackup } from "./open-backup.ts";

export interface LaterRevocations {
  readonly backupId: string;
  readonly revocations: readonly Revocation[];
}

/**
 * Returns a reader of the rows of `chosen`, in which the revocations of a later backup are applied. That backup is the
 * first intact one of `laterIds`. If there is none, the rows are unchanged and `later` is undefined. The caller must
 * correct the digest of the rows that `read` passes on.
 * @throws the errors of `RemoteStore`, and of reading `chosen`
 */
export async function withLaterRevocations(
  chosen: OpenedBackup,
  remote: Omit<BackupObject, "id">,
  laterIds: readonly string[],
  signal: AbortSignal,
): Promise<{ readonly read: ReadRows; readonly later: LaterRevocations | undefined }> {
  for (const backupId of laterIds) {
    const open = () => openRemoteBackup({ ...remote, id: backupId }, signal);
    const laterRows = await unlessDamaged(async () => accessRows(await open()));
    if (laterRows === undefined) continue;
    const { writes, revocations } = keepRevocations(await accessRows(chosen), laterRows, logIndex(chosen.cover.index));
    return { read: withWrites(chosen.read, writes), later: { backupId, revocations } };
  }
  return { read: chosen.read, later: undefined };
}

async function accessRows(backup: OpenedBackup): Promise<readonly Row[]> {
  const pages: (readonly Row[])[] = [];
  for (const range of revocationRanges) for await (const rows of backup.rowsIn(range)) pages.push(rows);
  return pages.flat();
}

/** Merges `writes` into the rows, in key order. None is left over at the end, because the meta row sorts after them. */
function withWrites(read: ReadRows, writes: readonly Write[]): ReadRows {
  return (onRows) => {
    const pending = writes.map(runRow);
    return read(async (rows) => {
      const last = rows.at(-1)?.key;
      const count = last === undefined ? 0 : partitionPoint(pending, ({ key }) => Buffer.compare(key, last) <= 0);
      if (count === 0) return await onRows(rows);
      for await (const merged of mergeRuns([[rows], [pending.splice(0, count)]])) await onRows(merged);
    });
  };
}
