/** Marks a backup, in the list of a remote or of a mirror, as one that may need a damaged object. */

import { hasFeature } from "../model/level.ts";
import type { ObjectId, RemoteBackup } from "../model/remote-types.ts";
import type { Draft } from "../tables/draft.ts";

/** Every change of a remote writes all its backups, so their rows must stay small. */
const maxDamagedObjects = 16;

export function withDamage(draft: Draft, backup: RemoteBackup, objectId: ObjectId): RemoteBackup {
  const known = backup.hasDamage ? backup.damagedObjects : [];
  const all = known && [...new Set([...known, objectId])];
  const isKept =
    hasFeature(draft.cluster.level, "checkedHistory") && all !== undefined && all.length <= maxDamagedObjects;
  return { ...backup, hasDamage: true, damagedObjects: isKept ? all : undefined, isAcknowledged: undefined };
}
