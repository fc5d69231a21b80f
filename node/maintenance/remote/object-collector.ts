/**
 * Deletes the objects of a remote that no file needs: dead ones, and uploads that nobody will finish.
 *
 *   "stored" and dead, "uploading" and abandoned ──retire-objects──► "deleting" ──delete──► forget-objects
 *
 * An object is dead once none of its blobs is in use. Only the log can retire an object, "deleting" is final, and ids
 * are never reused. So a DELETE is safe however late it reaches the remote, even from a deposed leader. If such a
 * leader's PUT arrives after the DELETE, the log refuses its `finish-object`, and the object has no row (`unknown.ts`).
 *
 * A hold keeps a dead object on the remote for a reader that the catalog does not track: a backup that the catalog does
 * not list, or a copy of this cluster that uses the same remote.
 *
 * An object goes only after a check of the whole catalog has shown it as retired. One check serves all objects that
 * were retired before it, so the larger the catalog is, the longer the objects gather.
 */

import type { ObjectId, RemoteObject } from "../../catalog/model/remote-types.ts";
import { isNeededByBackup, isRun } from "../../catalog/remotes/backups.ts";
import { readObject, readRemote } from "../../catalog/remotes/read-remotes.ts";
import { dataKey } from "../../remote/layout.ts";
import { uploadLimits } from "../../remote/types.ts";
import { listUploads } from "../../remote/upload-stream.ts";
import { maxSuspects } from "../confirm-unused.ts";
import { openOwned, sharedUpTo } from "../remote-ownership.ts";
import type { RemoteContext } from "./context.ts";
import { currentHolds, type Hold, isHeld, storedHolds } from "./unknown.ts";

interface Pass {
  /** The pass deletes the objects that died at or before this log index. Abandoned uploads are deleted regardless. */
  readonly diedByIndex: number;
  /** The cluster is about to forget the remote, so even an object that a hold keeps on the remote loses its row. */
  readonly isEmptying: boolean;
  /** The pass removes only rows, and deletes nothing on the remote. */
  readonly keepsBytes: boolean;
  /** Otherwise the pass deletes only the objects that the last check of the catalog has confirmed. */
  readonly mayCheck: boolean;
}

export class ObjectCollector {
  readonly #context: RemoteContext;
  /** The applied index at recent scans, oldest first. It tells how long ago an object died, without a wall clock. */
  #scans: { readonly atMs: number; readonly index: number }[] = [];
  #lastPass: Promise<unknown> = Promise.resolve();
  /** A pass that fails leaves `#passDueMs` as it is, so it is retried before the next check is due. */
  #passDueMs = Number.NEGATIVE_INFINITY;
  #checkDueMs = Number.NEGATIVE_INFINITY;
  /** The applied index at which a file or a backup needed every object. Until it changes, no row is read. */
  #settledAt: number | undefined;
  /** The last objects that a verified catalog showed as retired, so that a retry needs no new verification. */
  #confirmed: ReadonlySet<ObjectId> = new Set();

  constructor(context: RemoteContext) {
    this.#context = context;
  }

  /** Makes a pass over the object rows if one is due, and returns the delay before the next. */
  async collect(): Promise<number> {
    const { clock, tuning } = this.#context;
    const diedByIndex = this.#graceIndex();
    if (this.#settledAt === this.#context.options.replication.applied) return tuning.scanEveryMs;
    const nowMs = clock.monotonicMs();
    const mayCheck = nowMs >= Math.max(this.#passDueMs, this.#checkDueMs) || (await this.#wasFullLately());
    if (mayCheck || nowMs >= this.#passDueMs)
      await this.#queuePass({ diedByIndex, isEmptying: false, keepsBytes: false, mayCheck });
    return tuning.scanEveryMs;
  }

  async #wasFullLately(): Promise<boolean> {
    const { clock, tuning } = this.#context;
    const { lastError } = await this.#context.open();
    return lastError?.code === "remote-full" && Math.abs(clock.wallMs() - lastError.at) < tuning.readerGraceMs;
  }

  /** Empties the remote, without the grace period for readers. With `keepsBytes`, only the rows are removed. */
  collectAll({ keepsBytes }: { readonly keepsBytes: boolean }): Promise<void> {
    return this.#queuePass({ diedByIndex: Number.POSITIVE_INFINITY, isEmptying: true, keepsBytes, mayCheck: true });
  }

  /**
   * Runs one pass at a time. A pass checks who owns the remote before it deletes, and claims a remote without an owner.
   * An overlapping pass could therefore claim a remote that a drain has just released.
   */
  #queuePass(how: Pass): Promise<void> {
    const pass = this.#lastPass.then(() => this.#pass(how));
    this.#lastPass = pass.catch(() => undefined);
    return pass;
  }

  async #pass(how: Pass): Promise<void> {
    const { diedByIndex, isEmptying } = how;
    const context = this.#context;
    const { applied, catalog } = context.options.replication;
    const retiredPages: (readonly RemoteObject[])[] = [];
    let retiredCount = 0;
    let hasDeleted = false;
    let isSettled = true;
    for await (const page of context.objects()) {
      // Regular passes stop during a drain. Backups on other remotes may need these objects until the drain has renewed
      // those backups, and the log does not check that.
      if (!isEmptying && !context.isActive) return;
      isSettled &&= page.every(
        (object) => object.liveBlobs > 0 || (object.state === "stored" && isNeededByBackup(catalog, object)),
      );
      const unused = page.filter(
        (object) =>
          object.liveBlobs === 0 &&
          (isEmptying || !isHeld([...storedHolds(context), ...this.#holdsOfCopies()], object)),
      );
      const current = () => unused.flatMap(({ objectId }) => context.object(objectId) ?? []);
      await context.retireObjects(
        current().flatMap((object) => (this.#shouldRetire(object, diedByIndex) ? object.objectId : [])),
      );
      const retired = current().filter(({ state }) => state === "deleting");
      if (retired.length === 0) continue;
      hasDeleted = true;
      retiredPages.push(retired);
      retiredCount += retired.length;
      if (retiredCount < maxSuspects) continue;
      await this.#forget(retiredPages.splice(0), how);
      retiredCount = 0;
    }
    await this.#forget(retiredPages, how);
    const pauseMs = context.pauseAfterScanMs(context.totals().objects, hasDeleted ? this.#minGatherMs : 0);
    this.#passDueMs = Math.max(context.clock.monotonicMs() + pauseMs, this.#checkDueMs);
    if (isSettled) this.#settledAt = applied;
  }

  /** A deletion takes three listings, however many objects it has. So they gather, unless the remote needs their room. */
  get #minGatherMs(): number {
    return this.#context.tuning.readerGraceMs / 2;
  }

  /** Damage that hides a row shows its earlier value, in which a stored object looks like an abandoned upload. */
  async #forget(pages: readonly (readonly RemoteObject[])[], how: Pass): Promise<void> {
    const { isEmptying, keepsBytes, mayCheck } = how;
    const context = this.#context;
    const suspects = pages.flat().map(({ objectId }) => objectId);
    if (mayCheck && !suspects.every((objectId) => this.#confirmed.has(objectId))) {
      this.#confirmed = new Set(
        await context.confirmUnused(
          suspects,
          // The retirement rested on the remote's list of backups, so that lookup is verified too.
          (view, objectId) =>
            readRemote(view, context.id) !== undefined && readObject(view, context.id, objectId)?.state === "deleting",
        ),
      );
      const { files } = context.options.replication.totals();
      this.#checkDueMs = context.clock.monotonicMs() + context.pauseAfterScanMs(files, this.#minGatherMs);
    }
    for (const page of pages) {
      if (!isEmptying && !context.isActive) return;
      const retired = page.filter(({ objectId }) => this.#confirmed.has(objectId));
      if (retired.length === 0) continue;
      const deleted = keepsBytes ? [] : await this.#delete(retired, isEmptying);
      const objectIds = (isEmptying ? retired : deleted).map(({ objectId }) => objectId);
      if (objectIds.length > 0) await context.propose({ type: "forget-objects", remoteId: context.id, objectIds });
    }
  }

  /**
   * Returns the last index that was applied at least `readerGraceMs` ago. An object that died later is kept, because a
   * download may still be reading it. The scans are only in memory, so a new leader waits for the whole period again.
   */
  #graceIndex(): number {
    const { clock, tuning, options } = this.#context;
    const nowMs = clock.monotonicMs();
    this.#scans.push({ atMs: nowMs, index: options.replication.applied });
    const lastOld = this.#scans.findLastIndex(({ atMs }) => nowMs - atMs >= tuning.readerGraceMs);
    if (lastOld === -1) return 0;
    this.#scans = this.#scans.slice(lastOld);
    return this.#scans[0]?.index ?? 0;
  }

  #shouldRetire(object: RemoteObject, diedByIndex: number): boolean {
    const context = this.#context;
    const { objectId, state, blobId, deadAtIndex } = object;
    if (state === "uploading") {
      // A restore by release 0.4 lists the newer backups with index 0. They may refer to the finished object.
      const mayBeNeeded = context.record().backups.some(({ index, at }) => index === 0 && at >= object.createdAt);
      return !mayBeNeeded && !context.isWriting(objectId) && (blobId === undefined || !context.needsUpload(blobId));
    }
    const isDead = state === "stored" && deadAtIndex !== undefined && deadAtIndex <= diedByIndex;
    return isDead && !isNeededByBackup(context.options.replication.catalog, object);
  }

  #holdsOfCopies(): readonly Hold[] {
    const upTo = sharedUpTo(this.#context.options, this.#context.id);
    return upTo === undefined ? [] : [{ name: this.#context.record().name, upTo }];
  }

  /** Returns the objects that were deleted. */
  async #delete(retired: readonly RemoteObject[], isEmptying: boolean): Promise<readonly RemoteObject[]> {
    const context = this.#context;
    const { signal } = context;
    await (isEmptying ? context.openForEmptying() : context.openForDeleting());
    const holdsOfBackups = await currentHolds(context);
    // Another remote can take minutes to list its backups, and this one may have a new owner by then. After a quick
    // listing, the check above still counts.
    const { store } = await openOwned(context.options, context.id, signal, context.tuning.probeEveryMs);
    const holds = [...holdsOfBackups, ...this.#holdsOfCopies()];
    const objects = retired.filter((object) => !isHeld(holds, object));
    for (const { objectId, uploadId } of objects.filter(mayHaveParts)) {
      // If the response that started a multipart upload was lost, the row lacks that upload's id, so the remote is
      // asked too. Each key is listed by itself, because some stores do not list uploads by prefix.
      const key = dataKey(objectId);
      const listed = (await listUploads(store, key, signal)).filter((upload) => upload.key === key);
      const uploadIds = new Set([...listed.map((upload) => upload.uploadId), ...(uploadId ? [uploadId] : [])]);
      for (const id of uploadIds) await store.abortUpload(key, id, signal);
    }
    await store.delete(
      objects.map(({ objectId }) => dataKey(objectId)),
      signal,
    );
    return objects;
  }
}

/** Whether the object was never finished, or is a run whose repair may have been cut off. */
function mayHaveParts(object: RemoteObject): boolean {
  return object.blobId !== undefined || (isRun(object) && object.sizeBytes >= uploadLimits.minPartBytes);
}
