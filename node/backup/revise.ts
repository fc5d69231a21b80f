/** Changes rows of a backup while it is being read, and keeps the catalog's digest true to the changed rows. */

import { DigestAccumulator, digestHex } from "../catalog/tables/digest.ts";
import { isMetaKey } from "../catalog/tables/keys.ts";
import { metaWrite, readMeta } from "../catalog/tables/meta.ts";
import type { BackupHeader } from "./format.ts";
import type { BackupRow, ReadRows } from "./read.ts";

/** Returns the row's new value, or undefined to keep it. */
export type ReviseRow = (row: BackupRow) => Uint8Array | undefined;

/**
 * Like `read`, but passes on the revised rows, and returns the header that a backup of them would have.
 * @throws {DepositoError} as `readBackup` does
 */
export async function readRevisedBackup(
  read: ReadRows,
  revise: ReviseRow,
  onRows: (rows: readonly BackupRow[]) => Promise<void>,
): Promise<BackupHeader> {
  const digest = new DigestAccumulator();
  const revised = (row: BackupRow): BackupRow => {
    const { key } = row;
    // The meta row is the last one, so the digest is complete.
    if (isMetaKey(key)) return { key, value: withDigest(row, digest) };
    const value = revise(row) ?? row.value;
    digest.add(key, value);
    return { key, value };
  };
  const header = await read((rows) => onRows(rows.map(revised)));
  return { ...header, digest: digestHex(digest.value) };
}

function withDigest({ value }: BackupRow, digest: DigestAccumulator): Uint8Array {
  return metaWrite({ ...readMeta({ get: () => value }), digest: digest.value }).value as Uint8Array;
}
