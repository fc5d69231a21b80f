import type { BackupId } from "../base/ids.ts";
import { logIndex } from "../base/ids.ts";
import { restoredWrites } from "../catalog/apply/founding.ts";
import type { CatalogView, Founding, Write } from "../catalog/model/types.ts";
import { digestHex } from "../catalog/tables/digest.ts";
import { keyText } from "../catalog/tables/keys.ts";
import { metaWrite, readMeta } from "../catalog/tables/meta.ts";
import { backupId, damagedBackupError } from "./format.ts";

/** More entries than a group writes after a useful backup: ten thousand a second for ten months. */
const indexGap = 2 ** 38;

/**
 * The writes that make the catalog of a backup the first one of a new group, the same on every seed. Its index begins
 * far above all that the former group can have reached since, and differs for each new group: so no version, and no tag
 * made of one, ever names two states of a file, even if one backup is restored twice.
 * @throws {DepositoError} `backup-damaged`: the catalog was prepared for another group.
 */
export function restoredCatalogWrites(catalog: CatalogView, restored: BackupId, founding: Founding): readonly Write[] {
  const meta = readMeta(catalog);
  // A start that was killed right after this write comes here again.
  if (meta.clusterId === founding.clusterId) return [];
  if (backupId({ ...meta, digest: digestHex(meta.digest) }) !== restored)
    throw damagedBackupError(
      "another group was begun on this copy of it, and not with this node: restore the node again",
    );
  const index = logIndex(meta.applied.index + indexGap + indexOffsetOf(founding));
  const shiftedMeta = metaWrite({ ...meta, applied: { ...meta.applied, index } });
  const metaKeyText = keyText(shiftedMeta.key);
  return restoredWrites(
    { get: (key) => (keyText(key) === metaKeyText ? shiftedMeta.value : catalog.get(key)) },
    founding,
  );
}

/** A number from 0 to `indexGap`, derived from the group's id, which is a digest of random incarnations. */
function indexOffsetOf({ clusterId }: Founding): number {
  return Number.parseInt(clusterId.replaceAll("-", "").slice(0, 12), 16) % indexGap;
}
