/**
 * Turns the catalog of a backup into the initial catalog of a new cluster, for disaster recovery. Called by
 * `startup/bootstrap.ts`.
 */

import type { BackupId } from "../base/ids.ts";
import { logIndex } from "../base/ids.ts";
import { restoredWrites } from "../catalog/apply/founding.ts";
import type { CatalogView, Founding, Write } from "../catalog/model/types.ts";
import { digestHex } from "../catalog/tables/digest.ts";
import { keyText } from "../catalog/tables/keys.ts";
import { metaWrite, readMeta } from "../catalog/tables/meta.ts";
import { backupId, damagedBackupError } from "./format.ts";

/** More entries than a cluster writes while a backup is still useful: ten thousand per second for ten months. */
const indexGap = 2 ** 38;

/**
 * Returns the writes that convert the catalog; they are identical on every seed node. The new log index starts far
 * above any index that the old cluster can have reached, and differs for each new cluster. So a version, or an ETag
 * derived from it, never refers to two states of a file, even if a backup is restored twice.
 * @throws {DepositoError} `backup-damaged`: the catalog was already converted for another cluster.
 */
export function restoredCatalogWrites(catalog: CatalogView, restored: BackupId, founding: Founding): readonly Write[] {
  const meta = readMeta(catalog);
  // The writes are already applied if an earlier start was killed right after making them.
  if (meta.clusterId === founding.clusterId) return [];
  if (backupId({ ...meta, digest: digestHex(meta.digest) }) !== restored)
    throw damagedBackupError(
      "this copy was already used to found another cluster, without this node: restore the node again",
    );
  const index = logIndex(meta.applied.index + indexGap + indexOffsetOf(founding));
  const shiftedMeta = metaWrite({ ...meta, applied: { ...meta.applied, index } });
  const metaKeyText = keyText(shiftedMeta.key);
  return restoredWrites(
    { get: (key) => (keyText(key) === metaKeyText ? shiftedMeta.value : catalog.get(key)) },
    founding,
  );
}

/** Returns a number below `indexGap`, derived from the cluster id, which is a digest of random incarnations. */
function indexOffsetOf({ clusterId }: Founding): number {
  return Number.parseInt(clusterId.replaceAll("-", "").slice(0, 12), 16) % indexGap;
}
