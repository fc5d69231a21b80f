/**
 * A mirror as `remote verify` and the scrub see it. Both take the blobs' ids from the mirror's own points, so they need
 * the backup only to repair what they find damaged.
 *
 * A point's *cover* is its own object, which names the *runs* that hold its rows (`remote/backups/runs.ts`).
 */

import { asExpectedError } from "../../base/errors.ts";
import type { MirrorId, ObjectId, RemoteObject, RemoteRecord } from "../../catalog/model/remote-types.ts";
import { type FinishedBackup, isWhole, mayRefer } from "../../catalog/remotes/backups.ts";
import { mirrorAsRemote } from "../../catalog/remotes/mirrors.ts";
import { backupKey, isReadable } from "../../remote/backups/backup-object.ts";
import { copyBackup, copyRun } from "../../remote/backups/copy-backup.ts";
import { copiesOf, verifyCopy } from "../../remote/backups/runs.ts";
import type { PackedBlob } from "../../remote/format/sealed-blob.ts";
import { dataKey, dataPrefix, isAbsent } from "../../remote/layout.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import { type ReadsRuns, readPoint } from "../remote/check-backup.ts";
import type { NeededBlobs } from "../remote/check-object.ts";
import type { CheckedStore } from "../remote/checked-store.ts";
import type { RemoteContext } from "../remote/context.ts";
import { copyBlobs, readerOf } from "../remote/copy-object.ts";
import { type Losses, lossesOf } from "../remote/history-damage.ts";
import { type HistoryCache, HistoryReader, type PlacedBackup } from "../remote/history-reader.ts";
import type { ObjectReader } from "../remote/read-object.ts";
import { mirrorReaders } from "../remote/repair-from-mirrors.ts";
import { findArchive } from "./archive.ts";
import { noteMirror, openMirror, openOwnedMirror, requireMirror } from "./open-mirror.ts";

/** How many objects the walk takes from each source at a time. */
const batchObjects = 256;

export class CheckedMirror implements CheckedStore {
  readonly context: RemoteContext;
  readonly reader: ObjectReader;
  readonly #id: MirrorId;

  constructor(context: RemoteContext, id: MirrorId) {
    this.context = context;
    this.reader = readerOf(context, () => openMirror(context, id));
    this.#id = id;
  }

  record(): RemoteRecord {
    return mirrorAsRemote(requireMirror(this.context, this.#id));
  }

  openOwned(): Promise<OpenRemote> {
    return openOwnedMirror(this.context, this.#id);
  }

  history(cache?: HistoryCache): HistoryReader {
    return new HistoryReader(this.context, cache, this);
  }

  /**
   * Yields the objects that the mirror's points need, by id. For the points that the backup still lists, the objects
   * come from the catalog. For the points that the backup has expired, they are read from those points themselves.
   */
  async *objectsFrom(history: HistoryReader, first: ObjectId | undefined): AsyncGenerator<RemoteObject, void> {
    for (let from = first; ;) {
      const objects = new Map<ObjectId, RemoteObject>();
      for (const point of history.points().filter(({ id }) => this.#isExpired(id)))
        for (const object of await history.objectsIn(point, from, batchObjects + 1))
          objects.set(object.objectId, object);
      let rows = 0;
      for await (const object of this.context.objectsFrom(from)) {
        if (!this.#needsRow(object)) continue;
        objects.set(object.objectId, object);
        if (++rows > batchObjects) break;
      }
      const sorted = [...objects.values()].sort((one, other) => (one.objectId < other.objectId ? -1 : 1));
      yield* sorted.slice(0, batchObjects);
      from = sorted[batchObjects]?.objectId;
      if (from === undefined) return;
    }
  }

  async checkCover({ id }: FinishedBackup, readsRuns: ReadsRuns): Promise<boolean> {
    const { context } = this;
    const mirror = await this.reader.open();
    const read = () => readPoint(context, mirror, id, readsRuns);
    if (await isReadable(read)) return true;
    await context.barrier();
    const { backups } = this.record();
    if (backups.every((each) => each.id !== id)) return true;
    // An expired point's cover may be absent without damage, because the leader deletes it before recording the
    // deletion. The leader never deletes the cover of the mirror's newest whole point.
    const mayBeDeleted = this.#isExpired(id) && backups.findLast(isWhole)?.id !== id;
    if (mayBeDeleted && (await isAbsent(mirror.store, backupKey(id), context.signal))) return true;
    await this.#repair([backupKey(id), dataPrefix], async (target) =>
      copyBackup({ source: await context.open(), target, id }, context.signal),
    );
    if (!(await isReadable(read))) await noteMirror(context, this.#id, { damagedCover: id });
    return false;
  }

  async checkRun(history: HistoryReader, run: RemoteObject): Promise<boolean> {
    const { context } = this;
    const mirror = await this.reader.open();
    const isIntact = (copy: ObjectId) => isReadable(() => verifyCopy(mirror, copy, context.signal));
    if (await isIntact(run.objectId)) return true;
    await context.barrier();
    const points = await history.pointsWith(run);
    // The damage does not matter if no point needs the run. `pointsWith` misses a point whose cover is damaged, so the
    // run's row in the catalog is asked too.
    if (points.length === 0 && (run.sizeBytes === 0 || !this.#needsRow(context.object(run.objectId)))) return true;
    // Each run is stored twice, and either copy is enough for a restore.
    const hasCopy = await isIntact(copiesOf(run.objectId).find((id) => id !== run.objectId) ?? run.objectId);
    await this.#repair([dataKey(run.objectId)], async (target) =>
      copyRun({ source: hasCopy ? mirror : await context.open(), target }, run.objectId, run.sizeBytes, context.signal),
    );
    if (!hasCopy && !(await isIntact(run.objectId))) await this.#noteDamage(run, points);
    return false;
  }

  async finishCheck(
    history: HistoryReader,
    object: RemoteObject,
    { all }: NeededBlobs,
    found: readonly PackedBlob[],
  ): Promise<Losses | undefined> {
    if (found.length === 0) return new Map();
    const { context } = this;
    await context.barrier();
    // The object is not damaged if no point needs it any more: the leader may have deleted it with its last point.
    if (!this.#needsRow(context.object(object.objectId)) && (await lossesOf(history, object, found)).size === 0)
      return undefined;
    const sources = [this.reader, context, ...mirrorReaders(context, this.#id)];
    const isBetter = (left: readonly PackedBlob[]) => left.every((blob) => found.includes(blob));
    const left = await this.#repair([dataKey(object.objectId)], (target) =>
      copyBlobs({ context, sources, target }, object, all, isBetter),
    );
    const losses = await lossesOf(history, object, left ?? found);
    if (left?.length !== 0) await this.#noteDamage(object, [...losses.values()].flat());
    return losses;
  }

  #isExpired(id: string): boolean {
    return this.context.record().backups.every((each) => each.id !== id);
  }

  #needsRow(row: RemoteObject | undefined): boolean {
    return row?.state === "stored" && this.record().backups.some((each) => mayRefer(each, row));
  }

  /**
   * Records damage that was not repaired. If the catalog still has the object's row, the leader will copy the object
   * again. Otherwise `points` are marked as damaged, and stay so until they are deleted.
   */
  async #noteDamage({ objectId }: RemoteObject, points: readonly PlacedBackup[]): Promise<void> {
    const { context } = this;
    if (this.#needsRow(context.object(objectId)))
      return await noteMirror(context, this.#id, { damagedObject: objectId });
    for (const id of new Set(points.map((each) => each.id))) await noteMirror(context, this.#id, { damagedCover: id });
  }

  /**
   * Runs `write` to repair the mirror, and returns its result. Returns undefined if the repair fails, or is skipped
   * because an object under `prefixes` is archived. A failure is only logged, so the caller still reports the damage.
   */
  async #repair<Result>(
    prefixes: readonly string[],
    write: (target: OpenRemote) => Promise<Result>,
  ): Promise<Result | undefined> {
    try {
      if (await findArchive(this.context, this.#id, ...prefixes)) return undefined;
      return await write(await this.openOwned());
    } catch (error) {
      this.context.signal.throwIfAborted();
      this.context.logger.warn({ err: asExpectedError(error) }, "could not repair a damaged object of a mirror");
      return undefined;
    }
  }
}
