import { type BackupHeader, backupId } from "../../node/backup/format.ts";
import { readBackup } from "../../node/backup/read.ts";
import { DepositoError } from "../../node/base/errors.ts";
import { newIncarnation } from "../../node/base/ids.ts";
import type { Logger } from "../../node/base/telemetry/logger.ts";
import { readMeta } from "../../node/catalog/apply/apply.ts";
import type { NodeConfig } from "../../node/config/config.ts";
import { restoreDirectory } from "../../node/storage/restore-directory.ts";
import { streamFile } from "../../node/storage/system/atomic-file.ts";
import { chownToDirectoryOwner, firstMissingAncestor } from "../../node/storage/system/directory-owner.ts";
import { systemDisk } from "../../node/storage/system/system-disk.ts";

export interface RestoreCommandOptions {
  readonly self: NodeConfig;
  /** The backup. */
  readonly from: string;
  /** The metadata of another group that lies in the node's directory may go. */
  readonly replace: boolean;
  readonly logger: Logger;
  /** Ends it as a failure would, as long as nothing has changed. */
  readonly stop?: AbortSignal;
}

/**
 * `deposito restore`: prepares the directory of one node for a new group that begins with the backup. The group is founded
 * once every node of the configuration was prepared with the same backup and started.
 * @throws {DepositoError} saying what to do; the directory then has not changed.
 */
export async function restoreNode(options: RestoreCommandOptions): Promise<BackupHeader> {
  const { self, from, replace, logger, stop } = options;
  const throwIfAborted = () => stop?.throwIfAborted();
  // Before anything is touched; and again while it is written, in case the disk is what is damaged.
  const header = await readBackup(streamFile(from), async () => throwIfAborted());
  const firstCreated = await firstMissingAncestor(self.dataDir);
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
      const written = await readBackup(streamFile(from), async (rows) => {
        throwIfAborted();
        await write(rows);
      });
      throwIfAborted();
      // By this id the nodes of the new group know that they begin with the same catalog.
      if (backupId(written) !== backupId(header))
        throw new DepositoError(
          "backup-damaged",
          `${from} changed while it was read: restore again, every node from one file`,
        );
    },
  });
  return header;
}
