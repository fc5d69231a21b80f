/**
 * `deposito restore`: prepares one node's data directory for disaster recovery from a metadata backup. A new cluster
 * forms once every configured node has been restored from the same backup and started.
 */

import { type BackupHeader, backupId } from "../../backup/format.ts";
import { type ReadRows, readBackup } from "../../backup/read.ts";
import { type Access, BackupSurvey } from "../../backup/survey.ts";
import { DepositoError } from "../../base/errors.ts";
import { newIncarnation } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { readMeta } from "../../catalog/apply/apply.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import type { NodeConfig } from "../../config/config.ts";
import type { EncryptionKey } from "../../config/encryption-key.ts";
import { restoreDirectory } from "../../storage/restore-directory.ts";
import { streamFile } from "../../storage/system/atomic-file.ts";
import { chownToDirectoryOwner, firstMissingAncestor } from "../../storage/system/directory-owner.ts";
import { systemDisk } from "../../storage/system/system-disk.ts";
import { describeAbsentFiles } from "./absent-files.ts";
import { checkNeededKey } from "./needed-key.ts";
import { saveNewerMetadata } from "./newer-metadata.ts";

export interface RestoreCommandOptions {
  readonly self: Pick<NodeConfig, "id" | "dataDir">;
  /** The path of the backup file, or a backup elsewhere. */
  readonly from: string | { readonly name: string; readonly read: ReadRows; readonly isRehearsal?: boolean };
  /** The operator's keys, which are only checked against the backup. */
  readonly encryptionKeys?: readonly EncryptionKey[];
  /** Allow overwriting the metadata of another cluster in the data directory. */
  readonly replace: boolean;
  /** The caller has already saved the metadata that is replaced. */
  readonly isSaved?: boolean;
  readonly logger: Logger;
  /** Aborts the restore like a failure, provided that the directory has not been changed yet. */
  readonly stop?: AbortSignal;
  /** Tells the operator what the restore is about to replace, and what it cannot bring back. */
  readonly warn?: (line: string) => void;
  /** Called before the step that makes the restore count. Whatever a start needs with it must be durable by then. */
  readonly beforeCommit?: (header: BackupHeader, members: readonly MemberRecord[]) => Promise<void>;
}

export interface RestoredNode {
  readonly header: BackupHeader;
  readonly access: Access;
  /** Empty if the backup needs no encryption key. */
  readonly keyNotes: readonly string[];
}

/** @throws {DepositoError} with advice for the operator; the directory then holds the node that it held before */
export async function restoreNode(options: RestoreCommandOptions): Promise<RestoredNode> {
  const { self, from, replace, logger, stop, warn = (line) => logger.warn(line) } = options;
  const throwIfAborted = () => stop?.throwIfAborted();
  // Verify the backup before changing anything. It is verified again during the restore, in case the disk is faulty.
  const { name, read } = typeof from === "string" ? backupFile(from) : from;
  const survey = new BackupSurvey();
  const header = await read(async (rows) => {
    throwIfAborted();
    survey.add(rows);
  });
  const isRehearsal = typeof from !== "string" && from.isRehearsal === true;
  const keyNotes = checkNeededKey(survey.clusterKeys, options.encryptionKeys ?? [], isRehearsal);
  const firstCreated = await firstMissingAncestor(self.dataDir);
  if (replace && options.isSaved !== true && firstCreated === undefined)
    await saveNewerMetadata(options, { header, lineage: survey.lineage }, warn);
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
    inspect: async (boots) => {
      // The plan of a restore from a remote has its own count, and another pass would download the backup again.
      if (typeof from !== "string") return;
      for (const line of await describeAbsentFiles({ ...options, boots }, read, survey)) warn(line);
    },
    fill: async (write) => {
      const written = await read(async (rows) => {
        throwIfAborted();
        await write(rows);
      });
      throwIfAborted();
      // The nodes of the new cluster use this id to check that they all start from the same catalog.
      if (backupId(written) !== backupId(header))
        throw new DepositoError(
          "backup-damaged",
          `${name} changed while it was being read; restore again, using the same file for every node`,
        );
      await options.beforeCommit?.(header, survey.members);
    },
  });
  return { header, access: survey.access, keyNotes };
}

function backupFile(path: string): { readonly name: string; readonly read: ReadRows } {
  return { name: path, read: (onRows) => readBackup(streamFile(path), onRows) };
}
