/** Finds out which backups a damaged object costs which files, and keeps the marks of those backups up to date. */

import type { BlobId } from "../../base/ids.ts";
import type { RemoteObject } from "../../catalog/model/remote-types.ts";
import type { PackedBlob } from "../../remote/format/sealed-blob.ts";
import type { RemoteContext } from "./context.ts";
import { backupsNeeding, type HistoryReader, type PlacedBackup } from "./history-reader.ts";
import { unlessThinned } from "./rehearsal.ts";

/** For each damaged blob that any backup needs, those backups, oldest first. */
export type Losses = ReadonlyMap<BlobId, readonly PlacedBackup[]>;

/** The backups that count on these blobs of the object. It records nothing. @throws like `reportHistory` */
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
  const [costed, newlyCosted] = [new Set<string>(), new Set<string>()];
  // The object may have been deleted with its last backup during the check.
  if (damaged.size > 0) await context.barrier();
  const current = context.object(objectId);
  const backups = current === undefined ? [] : backupsNeeding(context, current);
  for (const backup of damaged.size > 0 ? await unlessThinned(context, backups) : []) {
    const isMarked = backup.hasDamage === true && backup.damagedObjects?.includes(objectId) !== false;
    for (const { blobId, offset } of await history.entriesIn(backup, object)) {
      if (!damaged.has(offset)) continue;
      const isNews = !isMarked && !live.has(blobId) && !newlyCosted.has(backup.id);
      // A backup made between a loss and the next upload has counted the file as missing. A second report of that loss
      // would put the later points in doubt.
      if (isNews && (await history.isLostIn(backup, object, blobId))) continue;
      if (losses.get(blobId)?.push(backup) === undefined) losses.set(blobId, [backup]);
      costed.add(backup.id);
      if (isNews) newlyCosted.add(backup.id);
    }
  }
  const intactIn = backups
    .filter((each) => each.damagedObjects?.includes(objectId) && !costed.has(each.id) && !history.hasSkipped(each))
    .map(({ id }) => id);
  if (newlyCosted.size > 0)
    context.logger.warn({ objectId, backups: costed.size }, "the remote has lost files of earlier recovery points");
  // Each report of damage costs a new base, so known damage is not reported again.
  if (newlyCosted.size + intactIn.length > 0)
    await context.propose({
      type: "note-backup",
      remoteId: context.id,
      checked: { objectId, damagedIn: [...newlyCosted], intactIn },
    });
  return losses;
}
