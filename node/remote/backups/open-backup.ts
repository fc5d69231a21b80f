/** Turns a backup on a remote into the rows of its catalog, whichever release wrote it. */

import type { RowPages } from "../../backup/format.ts";
import { mergeRuns, rowsWithin } from "../../backup/merge.ts";
import { openBackup, type ReadRows, readBackup, verifyRows } from "../../backup/read.ts";
import type { KeyRange } from "../../catalog/tables/key-space.ts";
import { allRowsRange } from "../../catalog/tables/keys.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import {
  type BackupCover,
  backupObjectReader,
  lateRowPrefix,
  type ReadableBackup,
  readBackupObject,
  readCover,
} from "./backup-object.ts";
import type { RunCache } from "./run-cache.ts";
import { RunReader } from "./runs.ts";

/** Sorted rows, among them tombstones. Layers with the same id have the same rows, in whichever backup. */
export interface Layer {
  readonly id: string;
  readonly rowsIn: (range: KeyRange) => RowPages;
}

export interface OpenedBackup {
  /** What `rowsIn` merges: each layer replaces the rows of those before it. */
  readonly layers: readonly Layer[];
  readonly cover: BackupCover;
  /** The size of all files. Unknown for a backup from below level 9. */
  readonly fileBytes?: number;
  /** The rows that lie over the runs. */
  readonly late: readonly Row[];
  /** Yields the same rows each time, even if the backup has become a point meanwhile. */
  readonly read: ReadRows;
  /** Yields authentic rows. A backup from below level 9 has no index, and is read from its start. */
  readonly rowsIn: (range: KeyRange) => AsyncGenerator<readonly Row[], void>;
}

/**
 * Backups that are opened with the same `cache` share the pages that they read of their runs.
 * @throws {DepositoError} as `readBackupObject` does, and so do `read` and `rowsIn`
 */
export async function openRemoteBackup(
  object: ReadableBackup,
  signal: AbortSignal,
  cache?: RunCache,
): Promise<OpenedBackup> {
  await using reader = backupObjectReader(object, signal);
  const cover = await readCover(reader);
  const { runs } = cover;
  if (runs === undefined)
    return {
      cover,
      layers: [{ id: object.id, rowsIn: (range) => scanFile(object, range, signal) }],
      late: [],
      read: (onRows) => readBackupObject(object, signal, (_, file) => readBackup(file, onRows)),
      rowsIn: (range) => scanFile(object, range, signal),
    };
  const { header, pages } = await openBackup(reader);
  const late = (await Array.fromAsync(pages))
    .flat()
    .filter(({ key }) => key[0] === lateRowPrefix)
    .map(({ key, value }) => ({ key: key.subarray(1), value }));
  const layers = runs.map((run): Layer => {
    const runReader = new RunReader({ ...object, cache }, run, signal);
    return { id: run.id, rowsIn: (range) => runReader.rowsIn(range) };
  });
  layers.push({ id: object.id, rowsIn: (range) => [rowsWithin(late, range)] });
  const rowsIn = (range: KeyRange) => mergeRuns(layers.map((layer) => layer.rowsIn(range)));
  return {
    cover,
    layers,
    late,
    fileBytes: header.totals.bytes,
    rowsIn,
    read: (onRows) => verifyRows(header, rowsIn(allRowsRange), onRows),
  };
}

async function* scanFile(
  object: ReadableBackup,
  range: KeyRange,
  signal: AbortSignal,
): AsyncGenerator<readonly Row[], void> {
  await using reader = backupObjectReader(object, signal);
  await readCover(reader);
  for await (const rows of (await openBackup(reader)).pages) {
    yield rowsWithin(rows, range);
    if (Buffer.compare(rows.at(-1)?.key ?? range.from, range.before) >= 0) return;
  }
}
