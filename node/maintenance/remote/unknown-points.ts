/**
 * Handles the *unknown* points on a store: those that the catalog does not list. They were written by the cluster from
 * which this one was restored, by a copy of this cluster, or by this cluster before it was rolled back. New points must
 * outrank them (`rankOf`), so that a restore takes a new point. Unknown points are deleted once they have aged out of
 * the history (decision 80).
 */

import { hasCode } from "../../base/errors.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import type { ObjectId } from "../../catalog/model/remote-types.ts";
import { rankOf } from "../../catalog/remotes/backups.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import { isReadable, type StoredBackup } from "../../remote/backups/backup-object.ts";
import { objectsOfPoint, readStoredPoints, type StoredPoint } from "../../remote/backups/stored-points.ts";
import { dataKey } from "../../remote/layout.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import { hasAgedOut } from "../remote-backup/retention.ts";
import { sharedUpTo } from "../remote-ownership.ts";
import type { RemoteContext } from "./context.ts";
import { currentHolds, isUnknownKey, unknownBackups } from "./unknown.ts";

/** Collects the ids of the objects that some points need, by reading those points instead of the catalog. */
export class NeededObjects {
  readonly ids: Set<ObjectId> = new Set();
  readonly #read = new Set<string>();

  /**
   * Adds the objects of these points to `ids`. Returns false if a point cannot be read, and so may need any object.
   * @throws the errors of `RemoteStore`
   */
  async add(
    { store, keys }: OpenRemote,
    points: readonly Pick<StoredBackup, "id">[],
    signal: AbortSignal,
  ): Promise<boolean> {
    for (const { id } of points.filter((each) => !this.#read.has(each.id))) {
      const read = async () => {
        for await (const { objectId } of objectsOfPoint({ store, keys, id }, signal)) this.ids.add(objectId);
      };
      if (!(await isReadable(read))) return false;
      this.#read.add(id);
    }
    return true;
  }
}

/**
 * The unknown points that are old enough to delete (`hasAgedOut`). `since` is the log entry at which the cluster got
 * the store that holds them.
 */
export function agedOut(
  context: RemoteContext,
  unknown: readonly StoredPoint[],
  since: number,
): readonly StoredPoint[] {
  return unknown.filter(({ cover }) => hasAgedOut(cover, context.record(), since, context.clock.wallMs()));
}

/** Makes the next point of the backup rank above `point`, which a restore would take now. */
export async function outrank(context: RemoteContext, { cover }: StoredPoint): Promise<void> {
  const { catalog } = context.options.replication;
  const minRank = (cover.mark ?? 0) + 1;
  // Only a point with this cluster's id needs outranking: a restore prefers the owner's points to another cluster's.
  const isNeeded = cover.clusterId === readMeta(catalog).clusterId && minRank > (context.record().minRank ?? 0);
  if (isNeeded) await context.propose({ type: "note-backup", remoteId: context.id, minRank });
}

/**
 * Outranks a remote's unknown points, and deletes those that have aged out. Returns how many unknown points are left,
 * including unreadable ones.
 * @throws the errors of `RemoteStore` and of `propose`
 */
export async function ageUnknownPoints(context: RemoteContext): Promise<number> {
  const { options, id, signal } = context;
  const remote = await context.open();
  const stored = await unknownBackups(context, remote.store);
  const { isForeign, isReadOnly } = context.record();
  const isUpgraded = hasFeature(readLevel(options.replication.catalog), "oneKindOfStore");
  if (isForeign || isReadOnly || !isUpgraded) return stored.length;
  const { points } = await readStoredPoints(remote, signal, { stored });
  try {
    for (const point of points.filter(({ cover }) => (cover.mark ?? 0) >= rankOf(context.record()))) {
      await context.openForDeleting();
      await outrank(context, point);
    }
    const { heldUpTo = Number.POSITIVE_INFINITY, doubtedAt = 0 } = context.record();
    const aged = sharedUpTo(options, id) === undefined ? agedOut(context, points, Math.max(heldUpTo, doubtedAt)) : [];
    if (aged.length > 0)
      await deletePoints(
        context,
        aged,
        stored.filter((each) => aged.every((point) => point.id !== each.id)),
      );
    return stored.length - aged.length;
  } catch (error) {
    if (!hasCode(error, "remote-foreign")) throw error;
    return stored.length;
  }
}

/**
 * Deletes `points`, and the unknown objects that they need and `kept` does not. Unknown objects that belong to no point
 * stay, for `remote prune`.
 */
async function deletePoints(
  context: RemoteContext,
  points: readonly StoredBackup[],
  kept: readonly StoredBackup[],
): Promise<void> {
  const { options, id, signal } = context;
  const remote = await context.open();
  const remove = async (keys: readonly string[]) => {
    const unknown = await context.confirmUnused(keys, (view, key) => isUnknownKey(view, id, key));
    if (unknown.length > 0) await (await context.openForEmptying()).store.delete(unknown, signal);
  };
  const [freed, needed] = [new NeededObjects(), new NeededObjects()];
  await freed.add(remote, points, signal);
  const isKnown = await needed.add(remote, kept, signal);
  await remove(points.map(({ key }) => key));
  // No object is deleted while another remote has unknown points, because those may need cold files on this remote.
  const isHeld = (await currentHolds(context)).some(({ name }) => name !== context.record().name);
  const keys = [...freed.ids.difference(needed.ids)].map(dataKey);
  if (isKnown && !isHeld) await remove(keys.filter((key) => isUnknownKey(options.replication.catalog, id, key)));
  context.logger.info({ points: points.length }, "unknown recovery points have aged out");
}
