/** Turns a backup on a remote into the rows of its catalog, whichever release wrote it. */

import { mergeRuns } from "../../backup/merge.ts";
import { openBackup, type ReadRows, readBackup, verifyRows } from "../../backup/read.ts";
import { ByteReader } from "../../base/byte-reader.ts";
import { type BackupCover, type BackupObject, lateRowPrefix, readBackupObject } from "./backup-object.ts";
import { readRun } from "./runs.ts";

export interface OpenedBackup {
  readonly cover: BackupCover;
  /** Yields the same rows each time, even if the backup has become a point meanwhile. */
  readonly read: ReadRows;
}

/** @throws {DepositoError} as `readBackupObject` does, and so does `read` */
export function openRemoteBackup(object: BackupObject, signal: AbortSignal): Promise<OpenedBackup> {
  return readBackupObject(object, signal, async (cover, file): Promise<OpenedBackup> => {
    const { runs } = cover;
    if (runs === undefined)
      return { cover, read: (onRows) => readBackupObject(object, signal, (_, whole) => readBackup(whole, onRows)) };
    const { header, pages } = await openBackup(new ByteReader(file));
    const own = await Array.fromAsync(pages, (rows) =>
      rows.filter(({ key }) => key[0] === lateRowPrefix).map(({ key, value }) => ({ key: key.subarray(1), value })),
    );
    const merged = () => mergeRuns([...runs.map((run) => readRun(object, run, signal)), own]);
    return { cover, read: (onRows) => verifyRows(header, merged(), onRows) };
  });
}
