/**
 * Deletes on a mirror what the backup's log has freed: first covers, then objects.
 *
 * A *cover* is a point's own object. The catalog keeps an object's row while any point in the backup's list needs the
 * object. The mirror may have other points too, and those are read to learn which objects they need. An object that has
 * no row, and that none of those points needs, is *surplus*.
 */

import { unthrottled } from "../../base/flow/background-throttle.ts";
import type { MirrorId, ObjectId } from "../../catalog/model/remote-types.ts";
import { isWhole } from "../../catalog/remotes/backups.ts";
import type { FoundMirror } from "../../catalog/remotes/mirrors.ts";
import { readObject } from "../../catalog/remotes/read-remotes.ts";
import { backupKey, type StoredBackup } from "../../remote/backups/backup-object.ts";
import { defaultPoint } from "../../remote/backups/stored-points.ts";
import { dataKey, dataPrefix, listObjects } from "../../remote/layout.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import { freeReserve } from "../../remote/reserve-objects.ts";
import type { RemoteStore } from "../../remote/types.ts";
import { abortUploads, listUploads } from "../../remote/upload-stream.ts";
import { maxSuspects } from "../confirm-unused.ts";
import type { MaintenanceOptions } from "../options.ts";
import { RemoteContext } from "../remote/context.ts";
import { datedBackups, type PrunedPage, type PruneRequest } from "../remote/prune.ts";
import { idInKey, isUnknownKey } from "../remote/unknown.ts";
import { agedOut, NeededObjects } from "../remote/unknown-points.ts";
import { requireUnshared, sharedUpTo } from "../remote-ownership.ts";
import { noteMirror, openOwnedMirror, requireMirror } from "./open-mirror.ts";
import { expiredIds, knownIds, MirrorSurveyor } from "./survey-mirror.ts";

/**
 * Whether the mirror has a *lasting* point: a whole one that the backup has not expired. If the mirror has undamaged
 * whole points, one of those must be lasting. Also true if neither the mirror nor the backup has a whole point.
 */
export function hasLastingPoint(found: FoundMirror): boolean {
  const whole = found.mirror.backups.filter(isWhole);
  const expired = expiredIds(found);
  const keepsOne = (backups: typeof whole) => backups.length === 0 || backups.some(({ id }) => !expired.includes(id));
  if (whole.length === 0) return !found.backup.backups.some(isWhole);
  return keepsOne(whole) && keepsOne(whole.filter(({ hasDamage }) => !hasDamage));
}

/**
 * The id of the mirror's newest undamaged point, if the backup has a later one. Pruning spares this point, so that a
 * restore from the mirror does not fall back to an older one.
 */
export function outdatedPointId({ backup, mirror }: FoundMirror): string | undefined {
  const newest = mirror.backups.findLast((each) => isWhole(each) && !each.hasDamage);
  return backup.backups.some((each) => isWhole(each) && each.index > (newest?.index ?? 0)) ? newest?.id : undefined;
}

export class MirrorPruner {
  readonly #context: RemoteContext;
  readonly #id: MirrorId;
  readonly #surveyor: MirrorSurveyor;
  #needsCollection = true;
  #unknownBackups = 0;
  /**
   * The surplus that is confirmed and not yet deleted. A retry reuses this list, and does not check the catalog again.
   */
  #surplus: readonly ObjectId[] = [];

  constructor(context: RemoteContext, id: MirrorId, surveyor: MirrorSurveyor) {
    this.#context = context;
    this.#id = id;
    this.#surveyor = surveyor;
  }

  get isDue(): boolean {
    const found = requireMirror(this.#context, this.#id);
    const hasFreed = expiredIds(found).some((id) => id !== outdatedPointId(found));
    return (this.#isCollectionDue || hasFreed) && hasLastingPoint(found) && this.#isUnshared;
  }

  /**
   * Whether the objects must be listed to find the surplus. That also becomes due when the number of unknown covers
   * falls, as after `remote prune`, so that their objects do not wait for the daily listing.
   */
  get #isCollectionDue(): boolean {
    const { unknownBackups = 0 } = requireMirror(this.#context, this.#id).mirror;
    this.#needsCollection ||= unknownBackups < this.#unknownBackups;
    this.#unknownBackups = unknownBackups;
    return this.#needsCollection;
  }

  get #isUnshared(): boolean {
    return sharedUpTo(this.#context.options, this.#id) === undefined;
  }

  /** Makes the next pass list the objects. */
  collectSoon(): void {
    this.#needsCollection = true;
    this.#surplus = [];
  }

  /**
   * Deletes the expired covers and the surplus objects, if that is due. Normally that waits for a lasting point. With
   * `isFull` it does not wait: the point that a restore takes is kept, and the other expired ones are deleted.
   * @throws the errors of `RemoteStore` and of `propose`
   */
  async prune({ isFull }: { readonly isFull: boolean }): Promise<void> {
    const context = this.#context;
    const { signal } = context;
    if (!(isFull ? this.#isUnshared : this.isDue)) return;
    const isCollecting = this.#needsCollection || isFull;
    const needed = new NeededObjects();
    if (isCollecting && this.#surplus.length === 0) {
      const remote = await openOwnedMirror(context, this.#id);
      if (await needed.add(remote, (await this.#divide(remote, isFull)).kept, signal))
        this.#surplus = await findSurplus(context, remote.store, needed.ids);
    }
    // Check the owner and divide the covers again, because listing the objects may have taken long.
    const remote = await openOwnedMirror(context, this.#id);
    const { freedIds, kept, hasOneLeft } = await this.#divide(remote, isFull);
    const knowsNeeds = (this.#surplus.length > 0 || hasOneLeft) && (await needed.add(remote, kept, signal));
    // Reading the points may have taken long too. If it has not, this sends no request.
    await openOwnedMirror(context, this.#id, context.tuning.probeEveryMs);
    if (!this.#isUnshared || (hasOneLeft && !knowsNeeds)) return;
    if (freedIds.length > 0) {
      await remote.store.delete(freedIds.map(backupKey), signal);
      await noteMirror(context, this.#id, { deleted: freedIds });
      if (requireMirror(context, this.#id).mirror.unknownBackups !== undefined) await this.#surveyor.survey(remote);
    }
    if (knowsNeeds) await remote.store.delete(this.#surplus.filter((id) => !needed.ids.has(id)).map(dataKey), signal);
    if (isCollecting) await abortAbandoned(context, remote.store);
    if (isCollecting) this.#needsCollection = hasOneLeft || (knowsNeeds && this.#surplus.length >= maxSuspects);
    this.#surplus = [];
  }

  /**
   * Divides the covers that the backup does not list into those to delete (`freedIds`) and those that stay (`kept`).
   * `hasOneLeft` means that the mirror is full and has no lasting point, so a restore may depend on a point in `kept`.
   */
  async #divide(
    remote: OpenRemote,
    isFull: boolean,
  ): Promise<{
    readonly freedIds: readonly string[];
    readonly kept: readonly StoredBackup[];
    readonly hasOneLeft: boolean;
  }> {
    const context = this.#context;
    const { stored, unknownPoints } = await this.#surveyor.survey(remote);
    const found = requireMirror(context, this.#id);
    const since = Math.max(this.#id, found.mirror.doubtedAt ?? 0);
    const ids = [...expiredIds(found), ...agedOut(context, unknownPoints, since).map(({ id }) => id)];
    const hasOneLeft = isFull && !hasLastingPoint(found);
    const spared: (string | undefined)[] = hasOneLeft || hasLastingPoint(found) ? [outdatedPointId(found)] : [...ids];
    const undamaged = found.mirror.backups.findLast((each) => isWhole(each) && !each.hasDamage);
    if (hasOneLeft) spared.push(undamaged?.id, defaultPoint(await this.#surveyor.points(remote, stored))?.id);
    const freedIds = ids.filter((id) => !spared.includes(id));
    const kept = stored.filter(
      ({ id }) => !freedIds.includes(id) && found.backup.backups.every((each) => each.id !== id),
    );
    return { freedIds, kept, hasOneLeft };
  }
}

/**
 * Lists objects that have no row and are not `needed`, and stops at the page that reaches `maxSuspects`. Returns those
 * whose row a verified snapshot of the catalog lacks too.
 */
async function findSurplus(
  context: RemoteContext,
  store: RemoteStore,
  needed: ReadonlySet<ObjectId>,
): Promise<readonly ObjectId[]> {
  const suspects: ObjectId[] = [];
  for await (const listed of listObjects(store, dataPrefix, context.signal)) {
    const ids = listed.flatMap(({ key }) => idInKey(dataPrefix, key) ?? []);
    if (suspects.push(...ids.filter((id) => !needed.has(id) && context.object(id) === undefined)) >= maxSuspects) break;
  }
  return await context.confirmUnused(suspects, (view, id) => readObject(view, context.id, id) === undefined);
}

/** Aborts the uploads of objects that the log has freed, and those that a former backup had under way. */
async function abortAbandoned(context: RemoteContext, store: RemoteStore): Promise<void> {
  for (const { key, uploadId } of await listUploads(store, dataPrefix, context.signal)) {
    const objectId = idInKey(dataPrefix, key);
    if (objectId !== undefined && context.object(objectId)?.state !== "stored")
      await store.abortUpload(key, uploadId, context.signal);
  }
}

/** Deletes all that this cluster has put there, for `remote remove --delete`. Unknown backups stay, with all objects. */
export async function emptyMirror(context: RemoteContext, id: MirrorId): Promise<void> {
  const { signal } = context;
  const remote = await openUnshared(context, id);
  const { store } = remote;
  const { unknown } = await new MirrorSurveyor(context, id).survey(remote);
  // Emptying may take hours. Meanwhile, another cluster can take the mirror over, or an operator can cancel the removal.
  const mayGoOn = async () => {
    await openUnshared(context, id);
    return requireMirror(context, id).mirror.state === "emptying";
  };
  if (!(await mayGoOn())) return;
  const ids = knownIds(requireMirror(context, id));
  await noteMirror(context, id, { hasLoss: true });
  await store.delete(ids.map(backupKey), signal);
  for await (const objects of unknown.length === 0 ? listObjects(store, dataPrefix, signal) : []) {
    if (!(await mayGoOn())) return;
    await store.delete(
      objects.flatMap(({ key }) => (idInKey(dataPrefix, key) === undefined ? [] : key)),
      signal,
    );
  }
  await abortUploads(store, dataPrefix, signal);
  await freeReserve(store, signal);
  if (unknown.length === 0) await remote.releaseOwner(signal);
  // Applying the command stops this job, so the outcome is awaited without its signal.
  await context.options.replication.propose({ type: "note-mirror", mirrorId: id, step: "forget" });
}

/** Deletes the unknown covers, for `remote prune`. The leader then deletes the objects that only they needed. */
export async function pruneMirror(
  options: MaintenanceOptions,
  { backup, mirror: { id, name } }: FoundMirror,
  { isDryRun, signal }: PruneRequest,
): Promise<PrunedPage> {
  const context = new RemoteContext(options, { ...backup, name }, signal);
  const remote = await openOwnedMirror(context, id);
  const surveyor = new MirrorSurveyor(context, id);
  const { unknown, unknownPoints } = await surveyor.survey(remote);
  if (!isDryRun && unknown.length > 0) {
    const keys = unknown.map(({ key }) => key);
    const confirmed = await context.confirmUnused(keys, (view, key) => isUnknownKey(view, id, key), unthrottled);
    // That has read the whole catalog, so the first check of the owner may be long ago.
    await (await openUnshared(context, id)).store.delete(confirmed, signal);
    await surveyor.survey(remote);
  }
  return { backups: datedBackups(unknown, unknownPoints), objects: 0, bytes: 0, keptFor: [], next: undefined };
}

/** @throws {DepositoError} like `openOwnedMirror` and `requireUnshared` */
async function openUnshared(context: RemoteContext, id: MirrorId): Promise<OpenRemote> {
  const remote = await openOwnedMirror(context, id);
  requireUnshared(context.options, id);
  return remote;
}
