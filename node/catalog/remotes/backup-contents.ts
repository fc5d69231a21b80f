/**
 * What a restore from a remote's newest metadata backup brings back, from level 8 on. It is counted in the backup itself
 * (`maintenance/remote-backup/count-contents.ts`), and stored in one row by the command that finishes the backup.
 */

import type { ClientId } from "../../base/ids.ts";
import { DecodeCache } from "../codec/decode-cache.ts";
import { decodeFields, encodeFields } from "../codec/fields.ts";
import { bool, integer, optional, repeated, rowOf } from "../codec/layouts.ts";
import type { RemoteBackup, RemoteId, RemoteRecord } from "../model/remote-types.ts";
import type { CatalogView, WallMs } from "../model/types.ts";
import type { Overlay } from "../tables/overlay.ts";
import { backupContentsKey } from "../tables/remote-keys.ts";
import { remoteIdField, remoteText } from "./remote-codec.ts";

export interface SavedFiles {
  readonly remoteId: RemoteId;
  readonly files: number;
}

/** The current files of the store, a client or a bucket. Each is saved, excluded, waiting or damaged. */
export interface ScopeContents {
  readonly scope: string;
  /** By the remote that has their bytes, which need not be the one that has the backup. */
  readonly saved: readonly SavedFiles[];
  readonly excluded: number;
  readonly waiting: number;
  /** When the oldest waiting file was written. */
  readonly waitingSince: WallMs | undefined;
  readonly damaged: number;
  readonly missingVersions: number;
}

export interface BackupContents {
  readonly backupId: string;
  /** The time of the backup before it, or its own. A file that has waited for longer is not merely in flight. */
  readonly previousAt: WallMs;
  readonly scopes: readonly ScopeContents[];
  /** Whether scopes were left out for lack of room. Otherwise an absent scope had no files. */
  readonly isTruncated: boolean;
}

/** Without arguments, the store's scope. `bucket` ends with `/`. */
export function scopeOf(clientId?: ClientId, bucket = ""): string {
  return (clientId ?? "") + bucket;
}

export function emptyScope(scope: string): ScopeContents {
  return { scope, saved: [], excluded: 0, waiting: 0, waitingSince: undefined, damaged: 0, missingVersions: 0 };
}

export const backupContentsField = rowOf<BackupContents>({
  backupId: remoteText,
  previousAt: integer,
  scopes: repeated(
    rowOf<ScopeContents>({
      scope: remoteText,
      saved: repeated(rowOf<SavedFiles>({ remoteId: remoteIdField, files: integer })),
      excluded: integer,
      waiting: integer,
      waitingSince: optional(integer),
      damaged: integer,
      missingVersions: integer,
    }),
  ),
  isTruncated: bool,
});

const decoded = new DecodeCache<BackupContents>();

/** Ignores the contents of a backup that has finished after a newer one. */
export function putBackupContents(draft: Overlay, remote: RemoteRecord, contents: BackupContents): void {
  if (finishedBackups(remote).at(-1)?.id === contents.backupId)
    draft.write(backupContentsKey(remote.id), encodeFields([backupContentsField.write(contents)]));
}

/** Why a count does not hold. The next backup ends both. */
type Doubt = "pending" | "damaged";

export interface CountedBackup {
  readonly backup: RemoteBackup;
  readonly contents: BackupContents;
}

/** The remote's newest backup, if it was counted and nothing has contradicted that. @throws {DepositoError} `catalog-damaged` */
export function readCountedBackup(view: CatalogView, remote: RemoteRecord): CountedBackup | Doubt {
  const value = view.get(backupContentsKey(remote.id));
  if (value === undefined) return "pending";
  const contents = decoded.getOrDecode(value, () =>
    decodeFields(value, "catalog-damaged", "the contents of a backup", ([row]) => backupContentsField.read(row)),
  );
  const finished = finishedBackups(remote);
  const backup = finished.find(({ id }) => id === contents.backupId);
  if (backup === undefined) return "damaged";
  // A restored catalog has the count of the backup before its own.
  if (backup !== finished.at(-1)) return "pending";
  return doubtSince(backup, remote) ?? { backup, contents };
}

/** Uploading a damaged replica again does not help a backup that refers to the damaged object. */
export function doubtSince({ index }: RemoteBackup, { damagedAt, doubtedAt }: RemoteRecord): Doubt | undefined {
  if ((damagedAt ?? 0) > index) return "damaged";
  return (doubtedAt ?? 0) > index ? "pending" : undefined;
}

function finishedBackups({ backups }: RemoteRecord): readonly RemoteBackup[] {
  return backups.filter(({ sizeBytes }) => sizeBytes !== undefined);
}
