/**
 * Brings the backup's objects to one mirror. After one comparison of the whole listing, it follows the rows that the
 * log creates, so a round costs what has changed. It stores nothing: the next leader compares again.
 */

import { asExpectedError, DepositoError } from "../../base/errors.ts";
import type { MirrorId, ObjectId, RemoteBackup, RemoteObject, Suspects } from "../../catalog/model/remote-types.ts";
import { isFinished, isNeededByBackup, isRun, mayRefer } from "../../catalog/remotes/backups.ts";
import { isSwitching } from "../../catalog/remotes/mirrors.ts";
import { table } from "../../catalog/tables/key-space.ts";
import { parseObjectKey } from "../../catalog/tables/remote-keys.ts";
import { isBackupDamage, isReadable } from "../../remote/backups/backup-object.ts";
import { copyRun } from "../../remote/backups/copy-backup.ts";
import { verifyCopy } from "../../remote/backups/runs.ts";
import { dataKey } from "../../remote/layout.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import { checkRun, isKeptRun } from "../remote/check-backup.ts";
import { neededBlobsOf, recordCheck, slicesOf } from "../remote/check-object.ts";
import { differences, hasObject } from "../remote/compare.ts";
import type { RemoteContext } from "../remote/context.ts";
import { copyBlobs, readerOf } from "../remote/copy-object.ts";
import { HistoryReader } from "../remote/history-reader.ts";
import { confirmDamage, type ObjectReader } from "../remote/read-object.ts";
import { mirrorReaders, repairBlobs } from "../remote/repair-from-mirrors.ts";
import { findArchive, noteArchive } from "./archive.ts";
import { noteMirror, openOwnedMirror, requireMirror } from "./open-mirror.ts";

/** Bounds the memory while the mirror is away. With more, the next round compares instead. */
const maxWaiting = 32_768;

export class ObjectCopier {
  readonly #context: RemoteContext;
  readonly #id: MirrorId;
  readonly #unsubscribe: () => void;
  /** The objects that the mirror lacks, or may soon. Undefined if that takes a comparison. */
  #waiting: Set<ObjectId> | undefined;
  /** An object that was sent, and not read back. A listing would take it for good. */
  readonly #unverified = new Set<ObjectId>();
  /** Where a check of the suspects with this index goes on after a failure. */
  #recheck: { readonly index: number; readonly next: ObjectId } | undefined;
  #only: RemoteBackup | undefined;

  constructor(context: RemoteContext, id: MirrorId) {
    this.#context = context;
    this.#id = id;
    this.#unsubscribe = context.options.replication.changes.listen(({ writes }) => {
      for (const { key, isNew } of this.#waiting === undefined ? [] : writes) {
        const row = isNew && key[0] === table.remoteObject ? parseObjectKey(key) : undefined;
        if (row?.remoteId === context.id) this.#wait(row.objectId);
      }
    });
  }

  get needsComparison(): boolean {
    return this.#waiting === undefined;
  }

  forget(): void {
    this.#waiting = undefined;
  }

  close(): void {
    this.#unsubscribe();
  }

  /**
   * Copies what the listing lacks. With `only`, it leaves out the rest of the history until the next comparison.
   * @throws the errors of both stores and of `propose`
   */
  async compare(target: OpenRemote, only?: RemoteBackup): Promise<void> {
    this.#only = only;
    const context = this.#context;
    const history = new HistoryReader(context);
    this.#waiting = new Set(this.#unverified);
    try {
      for await (const difference of differences(context, target.store)) {
        if (difference.type === "archived") await noteArchive(context, this.#id);
        if (difference.type === "absent") await this.#copyAbsent(target, history, difference.object);
      }
    } catch (error) {
      this.forget();
      throw error;
    }
  }

  /**
   * Copies the objects that were waiting at the call. If it returns true, the mirror has every object of
   * the backups that were finished at the call, except what they are marked as lacking.
   * @throws the errors of both stores and of `propose`
   */
  async catchUp(target: OpenRemote): Promise<boolean> {
    if (this.#waiting === undefined) return false;
    const history = new HistoryReader(this.#context);
    for (const objectId of new Set(this.#waiting)) await this.#copyOrWait(target, history, objectId);
    return true;
  }

  /** Reads the suspected objects, and copies the damaged ones again. @throws like `catchUp` */
  async recheck(target: OpenRemote, { objects, index }: Suspects): Promise<void> {
    if (objects === undefined) return;
    const context = this.#context;
    const { first, last } = objects;
    const history = new HistoryReader(context);
    for await (const object of context.objectsFrom(this.#recheck?.index === index ? this.#recheck.next : first)) {
      const { objectId, state, sizeBytes } = object;
      if (objectId > last) break;
      this.#recheck = { index, next: objectId };
      const need = this.#needOf(object);
      if (need === "never" || state !== "stored" || (isRun(object) && sizeBytes === 0)) continue;
      if (await this.#isIntact(target, history, object)) continue;
      if (await findArchive(context, this.#id, dataKey(objectId))) continue;
      // Even one that could wait, because the backups that count already may need it.
      if (!(await this.#copy(target, history, object)) || need === "later") this.#wait(objectId);
    }
  }

  async #isIntact(target: OpenRemote, history: HistoryReader, object: RemoteObject): Promise<boolean> {
    const context = this.#context;
    if (isRun(object)) return await isReadable(() => verifyCopy(target, object.objectId, context.signal));
    const reader = readerOf(context, async () => target);
    for (const slice of slicesOf(context, object, (await neededBlobsOf(context, history, object)).all))
      if ((await confirmDamage(reader, slice)).length > 0) return false;
    return true;
  }

  /** An object that no store has was never there, or is a loss of the backup, whose marks say which points it costs. */
  async #copyAbsent(target: OpenRemote, history: HistoryReader, object: RemoteObject): Promise<void> {
    const context = this.#context;
    const { backups } = requireMirror(context, this.#id).mirror;
    const ids = backups.flatMap((each) => (mayRefer(each, object) && !each.hasDamage ? each.id : []));
    let isLoss = ids.length > 0 && object.sizeBytes > 0;
    const isWanted = this.#needOf(object) === "now";
    try {
      await this.#copyOrWait(target, history, object.objectId);
      if (isLoss && isWanted && !(await hasObject(context, target.store, object)))
        isLoss = context.record().backups.some(({ id, hasDamage }) => hasDamage && ids.includes(id));
    } finally {
      if (isLoss && !context.signal.aborted) await noteMirror(context, this.#id, { hasLoss: true });
    }
  }

  #wait(objectId: ObjectId): void {
    if ((this.#waiting?.add(objectId).size ?? 0) > maxWaiting) this.forget();
  }

  async #copyOrWait(target: OpenRemote, history: HistoryReader, objectId: ObjectId): Promise<void> {
    const object = this.#context.object(objectId);
    const need = object === undefined ? "never" : this.#needOf(object);
    if (object !== undefined && need === "now") this.#unverified.add(objectId);
    const isDone = need === "never" || (object && need === "now" && (await this.#copy(target, history, object)));
    this.#unverified.delete(objectId);
    if (isDone) this.#waiting?.delete(objectId);
    else this.#wait(objectId);
  }

  #needOf(object: RemoteObject): "now" | "later" | "never" {
    const context = this.#context;
    const { state, liveBlobs, liveBytes, sizeBytes, storedAtIndex = 0 } = object;
    if (state !== "stored") return state === "uploading" ? "later" : "never";
    if (liveBlobs === 0 && this.#only !== undefined && !mayRefer(this.#only, object)) return "never";
    if (isRun(object)) return isKeptRun(context, object) ? "now" : "later";
    if (liveBlobs === 0 && !isNeededByBackup(context.options.replication.catalog, object)) return "never";
    const record = context.record();
    if (liveBytes >= sizeBytes || isSwitching(record)) return "now";
    // A dead blob cannot be authenticated until a backup names it. A coming point does so only with its second cover.
    const isLate = record.backups.some(({ isAwaited, index }) => isAwaited && index <= storedAtIndex);
    return isLate || !record.backups.some((each) => isFinished(each) && mayRefer(each, object)) ? "later" : "now";
  }

  /** Returns false if it must be tried again. Damage in the backup is recorded, and holds up no other object. */
  async #copy(target: OpenRemote, history: HistoryReader, object: RemoteObject): Promise<boolean> {
    const context = this.#context;
    const { objectId } = object;
    // A round may take days. While the regular check of the owner succeeds, this sends no request.
    await openOwnedMirror(context, this.#id, 2 * context.tuning.probeEveryMs);
    if (isRun(object)) return await this.#copyRun(target, object);
    const blobs = await neededBlobsOf(context, history, object);
    const others = [context, ...mirrorReaders(context, this.#id)];
    const copy = (sources: readonly ObjectReader[], takesPart: (damaged: typeof blobs.all) => boolean) =>
      copyBlobs({ context, sources, target }, object, blobs.all, takesPart).catch(async (error: unknown) => {
        if (isBackupDamage(error))
          await target.store.delete([dataKey(objectId)], context.signal).catch(asExpectedError);
        throw error;
      });
    const found = await copy(others, () => false);
    if (found.length === 0) return true;
    const damaged = await repairBlobs(context, object, blobs.all, found);
    await recordCheck(context, history, object, blobs, damaged);
    // The next cover may need every blob that is not recorded as damaged.
    const isRecorded = (left: typeof blobs.all) => left.every((blob) => damaged.includes(blob));
    // The first source must answer. That is this mirror, so that a part never replaces one of its intact blobs.
    const sources = [readerOf(context, async () => target), ...others];
    const left = damaged.length === blobs.all.length ? damaged : await copy(sources, isRecorded);
    if (!isRecorded(left))
      throw new DepositoError("remote-damaged", `the backup returns object ${objectId} differently each time`);
    // If the backup returns the rest some day, the log makes the object a suspect.
    return true;
  }

  async #copyRun(target: OpenRemote, run: RemoteObject): Promise<boolean> {
    const context = this.#context;
    try {
      await copyRun({ source: await context.open(), target }, run.objectId, run.sizeBytes, context.signal);
      return true;
    } catch (error) {
      if (!isBackupDamage(error)) throw error;
      // This withdraws the backups that are lost with the run. One that was never written belongs to none.
      await checkRun(context, run);
      if (run.sizeBytes > 0 && isKeptRun(context, run)) throw error;
      return false;
    }
  }
}
