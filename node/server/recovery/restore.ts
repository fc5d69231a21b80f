/**
 * `deposito restore`: prepares one node's data directory for disaster recovery from a metadata backup. A new cluster
 * forms once every configured node has been restored from the same backup and started.
 */

import { type BackupHeader, backupId } from "../../backup/format.ts";
import { type BackupRow, readBackup } from "../../backup/read.ts";
import { DepositoError } from "../../base/errors.ts";
import { newIncarnation } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { readMeta } from "../../catalog/apply/apply.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { isMembersKey } from "../../catalog/tables/keys.ts";
import { decodeMembers } from "../../catalog/tables/member-codec.ts";
import type { NodeConfig } from "../../config/config.ts";
import { restoreDirectory } from "../../storage/restore-directory.ts";
import { streamFile } from "../../storage/system/atomic-file.ts";
import { chownToDirectoryOwner, firstMissingAncestor } from "../../storage/system/directory-owner.ts";
import { systemDisk } from "../../storage/system/system-disk.ts";

/** Reads and verifies a whole backup, as `readBackup` does. */
export type ReadRows = (onRows: (rows: readonly BackupRow[]) => Promise<void>) => Promise<BackupHeader>;

export interface RestoreCommandOptions {
  readonly self: Pick<NodeConfig, "id" | "dataDir">;
  /** The path of the backup file, or a backup elsewhere that has been verified. */
  readonly from: string | { readonly name: string; readonly header: BackupHeader; readonly read: ReadRows };
  /** Allow overwriting the metadata of another cluster in the data directory. */
  readonly replace: boolean;
  readonly logger: Logger;
  /** Aborts the restore like a failure, provided that the directory has not been changed yet. */
  readonly stop?: AbortSignal;
}

/**
 * Restores one node, and returns the header and the members of the backup.
 * @throws {DepositoError} with advice for the operator; the directory is then unchanged
 */
export async function restoreNode(
  options: RestoreCommandOptions,
): Promise<{ readonly header: BackupHeader; readonly members: readonly MemberRecord[] }> {
  const { self, from, replace, logger, stop } = options;
  const throwIfAborted = () => stop?.throwIfAborted();
  // Verify the backup before changing anything. It is verified again during the restore, in case the disk is faulty.
  const { name, header, read } = typeof from === "string" ? await verifyFile(from, throwIfAborted) : from;
  const firstCreated = await firstMissingAncestor(self.dataDir);
  let members: readonly MemberRecord[] = [];
  await restoreDirectory({
    path: self.dataDir,
    nodeId: self.id,
    disk: systemDisk,
    logger,
    readApplied: (catalog) => readMeta(catalog).applied,
    incarnation: newIncarnation(),
    restored: backupId(header),
    replace,
    onReleased: () => chownToDirectoryOwner(self.dataDir, logger, firstCreated),
    fill: async (write) => {
      const written = await read(async (rows) => {
        throwIfAborted();
        const row = rows.find(({ key }) => isMembersKey(key));
        if (row !== undefined) members = decodeMembers(row.value);
        await write(rows);
      });
      throwIfAborted();
      // The nodes of the new cluster use this id to check that they all start from the same catalog.
      if (backupId(written) !== backupId(header))
        throw new DepositoError(
          "backup-damaged",
          `${name} changed while it was being read; restore again, using the same file for every node`,
        );
    },
  });
  return { header, members };
}

async function verifyFile(path: string, throwIfAborted: () => void) {
  const read: ReadRows = (onRows) => readBackup(streamFile(path), onRows);
  return { name: path, header: await read(async () => throwIfAborted()), read };
}
