/** Finds the backups on remotes that a rotation, or the encryption of existing files, has left as they were. */

import type { RemoteBackup } from "../../catalog/model/remote-types.ts";
import type { CatalogView, WallMs } from "../../catalog/model/types.ts";
import { isWhole, listedBackups } from "../../catalog/remotes/backups.ts";
import { readRemotes } from "../../catalog/remotes/read-remotes.ts";
import { type OperatorKeyLabel, readClusterKeys } from "../../catalog/tables/cluster-keys.ts";
import { readEncryptionRun } from "../../catalog/tables/encryption-run.ts";

interface Cause {
  readonly reason: "earlier-key" | "plain-files";
  /** Any of them restores the backup. Empty for plain files, and if the backup has not recorded its keys. */
  readonly keys: readonly OperatorKeyLabel[];
}

/** One remote's backups with the same cause. */
export interface EarlierBackups extends Cause {
  readonly remote: string;
  /** Both are absent for backups that this cluster does not know, which only a prune removes. */
  readonly oldestAt?: WallMs;
  readonly newestAt?: WallMs;
  /** Without a later point, they cannot all be forgotten. */
  readonly hasLaterPoint: boolean;
}

/** `rewrittenAt` is the last log entry that replaced a plain blob; 0 if no node knows of one, as after a restore. */
export function earlierBackups(view: CatalogView, rewrittenAt: number): readonly EarlierBackups[] {
  const plainBefore = rewrittenAt || (readEncryptionRun(view)?.since ?? 0);
  return readRemotes(view).flatMap(({ name: remote, backups, unknown }) => {
    const lastPointAt = backups.findLast(isWhole)?.at ?? 0;
    const groups = new Map<string, EarlierBackups>();
    const add = ({ at }: RemoteBackup, cause: Cause) => {
      const id = JSON.stringify(cause);
      const oldestAt = Math.min(at, groups.get(id)?.oldestAt ?? at);
      const newestAt = Math.max(at, groups.get(id)?.newestAt ?? at);
      groups.set(id, { remote, ...cause, oldestAt, newestAt, hasLaterPoint: lastPointAt > newestAt });
    };
    for (const backup of listedBackups({ backups })) {
      const keys = earlierKeysOf(view, backup);
      if (keys !== undefined) add(backup, { reason: "earlier-key", keys });
      if (backup.index < plainBefore) add(backup, { reason: "plain-files", keys: [] });
    }
    const ofUnknown = (reason: Cause["reason"], applies: boolean) =>
      applies && (unknown?.backups ?? 0) > 0 ? [{ remote, reason, keys: [], hasLaterPoint: true }] : [];
    return [
      ...groups.values(),
      ...ofUnknown("earlier-key", readClusterKeys(view).revision > 1),
      ...ofUnknown("plain-files", plainBefore > 0),
    ];
  });
}

/** Undefined if the backup needs no key, or the newest one opens it. */
function earlierKeysOf(view: CatalogView, { summary }: RemoteBackup): Cause["keys"] | undefined {
  const { revision, keys } = readClusterKeys(view);
  // The first revision replaces no key.
  if (summary?.keyFingerprints === undefined) return revision > 1 ? [] : undefined;
  const { keyNames, keyFingerprints } = summary;
  const newest = keys.at(-1)?.wraps.at(-1)?.fingerprint ?? "";
  if (keyFingerprints.length === 0 || keyFingerprints.includes(newest)) return undefined;
  return keyFingerprints.map((fingerprint, at) => ({ name: keyNames[at] ?? "", fingerprint }));
}
