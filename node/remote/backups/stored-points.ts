/**
 * Reads which recovery points a remote holds, which of them a restore takes, and which objects they need. This needs no
 * catalog: each point has a *cover* on the remote that describes it.
 */

import type { RowPages } from "../../backup/format.ts";
import type { DepositoError } from "../../base/errors.ts";
import type { ClusterId } from "../../base/ids.ts";
import type { ObjectId, RemoteId, RemoteObject } from "../../catalog/model/remote-types.ts";
import { defaultBackup } from "../../catalog/remotes/backups.ts";
import { objectOfRow } from "../../catalog/remotes/read-remotes.ts";
import { objectRange } from "../../catalog/tables/remote-keys.ts";
import { isAbsent } from "../layout.ts";
import {
  type BackupCover,
  type BackupObject,
  isBackupDamage,
  listBackupObjects,
  type ReadableBackup,
  readBackupObject,
  readTwice,
  type StoredBackup,
} from "./backup-object.ts";
import { openRemoteBackup } from "./open-backup.ts";
import { copiesOf, type Run } from "./runs.ts";

export type StoredPoint = StoredBackup & { readonly cover: BackupCover };

export interface StoredPoints {
  /** From the newest to the oldest. */
  readonly points: readonly StoredPoint[];
  /** The covers that these keys cannot read. */
  readonly damaged: readonly (StoredBackup & { readonly error: DepositoError })[];
}

interface Reading {
  /** The cluster that the store's `owner` object names. That cluster's points count as the newest. */
  readonly ownerId?: ClusterId | undefined;
  /** The covers to read. Default: all. */
  readonly stored?: readonly StoredBackup[];
  /** An earlier result. Its covers are not read again, unless their size has changed. */
  readonly earlier?: StoredPoints | undefined;
}

/** Reads the covers of the store's points, and sorts the points. @throws the errors of `RemoteStore` */
export async function readStoredPoints(
  { store, keys }: Omit<BackupObject, "id">,
  signal: AbortSignal,
  { ownerId, stored, earlier }: Reading = {},
): Promise<StoredPoints> {
  const points: StoredPoint[] = [];
  const damaged: StoredPoints["damaged"][number][] = [];
  for (const backup of stored ?? (await listBackupObjects(store, signal))) {
    const { id, key, sizeBytes } = backup;
    const known = earlier?.points.find((each) => each.id === id && each.sizeBytes === sizeBytes);
    try {
      const read = () => readBackupObject({ store, keys, id }, signal, async (cover) => cover);
      points.push({ ...backup, cover: known?.cover ?? (await readTwice(read)) });
    } catch (error) {
      if (!isBackupDamage(error)) throw error;
      // A cover that is gone is not damaged: a running cluster may have expired the point since the listing.
      if (!(await isAbsent(store, key, signal))) damaged.push({ ...backup, error });
    }
  }
  // The log index alone cannot order the points. The cluster from which the owner took the store over may have kept
  // running, and a rollback repeats log indexes. So the owner's points come first, and then the higher mark.
  const isOwners = ({ cover }: StoredPoint) => Number(cover.clusterId === ownerId);
  points.sort(
    (a, b) => isOwners(b) - isOwners(a) || (b.cover.mark ?? 0) - (a.cover.mark ?? 0) || b.cover.index - a.cover.index,
  );
  return { points, damaged };
}

/**
 * The point that a restore takes, unless it is asked for another. The candidates are the points of the cluster that
 * wrote the newest one, and the point that this cluster inherited from the store's previous owner (`lastPointId`).
 */
export function defaultPoint(newestFirst: readonly StoredPoint[]): StoredPoint | undefined {
  const newest = newestFirst[0]?.cover;
  const ofCluster = newestFirst.filter(
    ({ id, cover }) => cover.clusterId === newest?.clusterId || id === newest?.lastPointId,
  );
  const cover = defaultBackup(ofCluster.map((each) => each.cover).toReversed());
  return ofCluster.find((each) => each.cover === cover);
}

/**
 * Yields, in id order, the objects in this store that hold the point's files and runs. The objects are described as the
 * catalog knew them when the point was made, so the point's newest run has the size 0.
 * @throws {DepositoError} as `openRemoteBackup`
 */
export async function* objectsOfPoint(
  backup: ReadableBackup,
  signal: AbortSignal,
  after?: ObjectId,
): AsyncGenerator<RemoteObject, void> {
  const { cover, rowsIn } = await openRemoteBackup(backup, signal);
  yield* neededObjects(cover.runs ?? [], rowsIn(objectRange(cover.remoteId as RemoteId, after)));
}

/** Like `objectsOfPoint`, for a reader that has opened the point: `pages` are its object rows. */
export async function* neededObjects(runs: readonly Run[], pages: RowPages): AsyncGenerator<RemoteObject, void> {
  const copies = new Set(runs.flatMap(({ id }) => copiesOf(id)));
  for await (const rows of pages)
    yield* rows.map(objectOfRow).filter(({ objectId, liveBlobs }) => liveBlobs > 0 || copies.has(objectId));
}
