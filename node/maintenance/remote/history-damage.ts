/**
 * Finds the backups that have lost files with a damaged object, and keeps their marks of damage up to date.
 *
 * For example, an object holds `a.txt` and `b.txt`, and `a.txt` is deleted on Tuesday. On Friday, a check finds the bytes
 * of `a.txt` damaged. Monday's backup needs those bytes, so it is marked with the object's id. Wednesday's backup needs
 * only `b.txt`, and is not marked. If a later check finds the object intact, Monday's backup loses the mark.
 */

import type { BlobId } from "../../base/ids.ts";
import type { RemoteObject } from "../../catalog/model/remote-types.ts";
import type { PackedBlob } from "../../remote/format/sealed-blob.ts";
import type { RemoteContext } from "./context.ts";
import { backupsNeeding, type HistoryReader, type PlacedBackup } from "./history-reader.ts";
import { unlessThinned } from "./rehearsal.ts";

/** For each damaged blob that any backup needs, those backups, oldest first. */
export type Losses = ReadonlyMap<BlobId, readonly PlacedBackup[]>;

/** Finds the backups that need these blobs of the object, and records nothing. @throws like `reportHistory` */
export async function lossesOf(
  history: HistoryReader,
  object: RemoteObject,
  blobs: readonly PackedBlob[],
): Promise<Losses> {
  const offsets = new Set(blobs.map(({ offset }) => offset));
  const losses = new Map<BlobId, PlacedBackup[]>();
  for (const backup of offsets.size > 0 ? history.backupsNeeding(object) : [])
    for (const { blobId, offset } of await history.entriesIn(backup, object))
      if (offsets.has(offset) && !(await history.isLostIn(backup, object, blobId)))
        losses.getOrInsert(blobId, []).push(backup);
  return losses;
}

/**
 * Records a complete check of the object. `damaged` has offsets, because a revert gives the same bytes another blob id.
 * The blobs in `live` belong to files, and `report-remote` has marked their backups already.
 * @throws the errors of `RemoteStore` and of `propose`
 */
export async function reportHistory(
  context: RemoteContext,
  history: HistoryReader,
  object: RemoteObject,
  { damaged, live }: { readonly damaged: ReadonlySet<number>; readonly live: ReadonlySet<BlobId> },
): Promise<Losses> {
  const { objectId } = object;
  const losses = new Map<BlobId, PlacedBackup[]>();
  /** The ids of the backups that need a damaged blob. */
  const damagedIn = new Set<string>();
  /** Those of `damagedIn` whose damage the catalog does not know yet. */
  const newlyDamagedIn = new Set<string>();
  // The object may have been deleted with its last backup during the check.
  if (damaged.size > 0) await context.barrier();
  const current = context.object(objectId);
  const backups = current === undefined ? [] : backupsNeeding(context, current);
  for (const backup of damaged.size > 0 ? await unlessThinned(context, backups) : []) {
    // A mark that lists no objects stands for all of them.
    const isMarked = backup.hasDamage === true && backup.damagedObjects?.includes(objectId) !== false;
    for (const { blobId, offset } of await history.entriesIn(backup, object)) {
      if (!damaged.has(offset)) continue;
      const isUnreported = !isMarked && !live.has(blobId) && !newlyDamagedIn.has(backup.id);
      // A backup made between a loss and the next upload has counted the file as missing. A second report of that loss
      // would put the later points in doubt.
      if (isUnreported && (await history.isLostIn(backup, object, blobId))) continue;
      losses.getOrInsert(blobId, []).push(backup);
      damagedIn.add(backup.id);
      if (isUnreported) newlyDamagedIn.add(backup.id);
    }
  }
  const intactIn = backups
    .filter((each) => each.damagedObjects?.includes(objectId) && !damagedIn.has(each.id) && !history.hasSkipped(each))
    .map(({ id }) => id);
  if (newlyDamagedIn.size > 0)
    context.logger.warn({ objectId, backups: damagedIn.size }, "the remote has lost files of earlier recovery points");
  // After each report of damage, the next backup must be written in full. So known damage is not reported again.
  if (newlyDamagedIn.size + intactIn.length > 0)
    await context.propose({
      type: "note-backup",
      remoteId: context.id,
      checked: { objectId, damagedIn: [...newlyDamagedIn], intactIn },
    });
  return losses;
}
