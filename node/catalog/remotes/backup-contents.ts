/**
 * What a restore from a remote's default backup brings back, from level 8 on. It is counted in the backup itself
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
import { defaultBackupOf, isFinished } from "./backups.ts";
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
  /** Read only by release 0.8.0, which counts the waiting files as missing if this is before `previousAt`. */
  readonly waitingSince: WallMs | undefined;
  readonly damaged: number;
  readonly missingVersions: number;
}

export interface BackupContents {
  readonly backupId: string;
  /** Read only by release 0.8.0. */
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

/** Ignores the contents of a backup that a restore would not take. */
export function putBackupContents(draft: Overlay, remote: RemoteRecord, contents: BackupContents): void {
  if (defaultBackupOf(remote)?.id === contents.backupId)
    draft.write(backupContentsKey(remote.id), encodeFields([backupContentsField.write(contents)]));
}

/** A count that outlives its backup reads as damage, so it goes with a backup that expires on purpose. */
export function forgetBackupContents(draft: Overlay, remote: RemoteRecord, expired: readonly string[]): void {
  const counted = readCountedBackup(draft, remote);
  if (typeof counted !== "string" && expired.includes(counted.backup.id))
    draft.write(backupContentsKey(remote.id), undefined);
}

/** Why a count does not hold. The next backup ends both. */
type Doubt = "pending" | "damaged";

export interface CountedBackup {
  readonly backup: RemoteBackup;
  readonly contents: BackupContents;
}

/** The remote's default backup, if it was counted and nothing has contradicted that. @throws {DepositoError} `catalog-damaged` */
export function readCountedBackup(view: CatalogView, remote: RemoteRecord): CountedBackup | Doubt {
  const value = view.get(backupContentsKey(remote.id));
  if (value === undefined) return "pending";
  const contents = decoded.getOrDecode(value, () =>
    decodeFields(value, "catalog-damaged", "the contents of a backup", ([row]) => backupContentsField.read(row)),
  );
  const backup = remote.backups.filter(isFinished).find(({ id }) => id === contents.backupId);
  if (backup === undefined) return "damaged";
  // A restored catalog has the count of the backup before its own.
  if (backup !== defaultBackupOf(remote)) return "pending";
  return doubtSince(backup, remote) ?? { backup, contents };
}

/** Uploading a damaged replica again does not help a backup that refers to the damaged object. */
export function doubtSince({ index }: RemoteBackup, { damagedAt, doubtedAt }: RemoteRecord): Doubt | undefined {
  if ((damagedAt ?? 0) > index) return "damaged";
  return (doubtedAt ?? 0) > index ? "pending" : undefined;
}
