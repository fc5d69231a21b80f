/**
 * Deletes the objects of a remote that no file needs: dead ones, and uploads that nobody will finish.
 *
 *   "stored" and dead, "uploading" and abandoned ──retire-objects──► "deleting" ──delete──► forget-objects
 *
 * `decide` alone judges whether an object may go, "deleting" is final, and ids are never reused. So a deletion is right
 * whenever it reaches the remote, even from a deposed leader. If such a leader's PUT arrives after the deletion, its
 * `finish-object` is refused, and the object is unknown (`unknown.ts`). An object that an unknown backup or a copy
 * of this cluster may need stays.
 */

import type { RemoteObject } from "../../catalog/model/remote-types.ts";
import { isNeededByBackup } from "../../catalog/remotes/read-remotes.ts";
import { dataKey } from "../../remote/layout.ts";
import type { RemoteContext } from "./context.ts";
import { sharedUpTo } from "./ownership.ts";
import { currentHolds, type Hold, isHeld, listUploads, storedHolds } from "./unknown.ts";

interface Pass {
  /** It deletes the objects that died at or before this log entry, and those that are abandoned. */
  readonly diedBy: number;
  /** The remote is about to be forgotten, so the rows of the objects that stay go too. */
  readonly isLast: boolean;
  readonly keepsBytes: boolean;
}

export class ObjectCollector {
  readonly #context: RemoteContext;
  /** The applied index at recent scans, oldest first. It tells how long ago an object died, without a wall clock. */
  #marks: { readonly atMs: number; readonly index: number }[] = [];
  #lastPass: Promise<unknown> = Promise.resolve();

  constructor(context: RemoteContext) {
    this.#context = context;
  }

  /** Makes one pass over the object rows, and returns the delay before the next. */
  async collect(): Promise<number> {
    await this.#inTurn({ diedBy: this.#graceIndex(), isLast: false, keepsBytes: false });
    return this.#context.tuning.scanEveryMs;
  }

  /** Makes a pass that does not wait for readers. With `keepsBytes`, it removes only the rows. */
  collectAll({ keepsBytes }: { readonly keepsBytes: boolean }): Promise<void> {
    return this.#inTurn({ diedBy: Number.POSITIVE_INFINITY, isLast: true, keepsBytes });
  }

  /** Passes do not overlap: a late check of the owner would claim a remote that a drain has just freed. */
  #inTurn(how: Pass): Promise<void> {
    const pass = this.#lastPass.then(() => this.#pass(how));
    this.#lastPass = pass.catch(() => undefined);
    return pass;
  }

  async #pass({ diedBy, isLast, keepsBytes }: Pass): Promise<void> {
    const context = this.#context;
    for await (const page of context.objects()) {
      // A drain renews the backups on the other remotes first, and `decide` does not wait for those.
      if (!isLast && !context.isActive) return;
      const unused = page.filter(
        (object) =>
          object.liveBlobs === 0 && (isLast || !isHeld([...storedHolds(context), ...this.#holdsOfCopies()], object)),
      );
      const current = () => unused.flatMap(({ objectId }) => context.object(objectId) ?? []);
      await context.retireObjects(current().flatMap((object) => (this.#isDue(object, diedBy) ? object.objectId : [])));
      const retired = current().filter(({ state }) => state === "deleting");
      if (retired.length === 0) continue;
      const deleted = keepsBytes ? [] : await this.#delete(retired, isLast);
      const objectIds = (isLast ? retired : deleted).map(({ objectId }) => objectId);
      if (objectIds.length > 0) await context.propose({ type: "forget-objects", remoteId: context.id, objectIds });
    }
  }

  /** The last index that was applied at least `readerGraceMs` ago. A new leader starts to wait again. */
  #graceIndex(): number {
    const { clock, tuning, options } = this.#context;
    const nowMs = clock.monotonicMs();
    this.#marks.push({ atMs: nowMs, index: options.replication.applied });
    const lastOld = this.#marks.findLastIndex(({ atMs }) => nowMs - atMs >= tuning.readerGraceMs);
    if (lastOld === -1) return 0;
    this.#marks = this.#marks.slice(lastOld);
    return this.#marks[0]?.index ?? 0;
  }

  #isDue(object: RemoteObject, diedBy: number): boolean {
    const context = this.#context;
    const { objectId, state, blobId, deadAtIndex } = object;
    if (state === "uploading") {
      // A restore by release 0.4 lists the newer backups with index 0. They may refer to the finished object.
      const mayBeNeeded = context.record().backups.some(({ index, at }) => index === 0 && at >= object.createdAt);
      return !mayBeNeeded && !context.isWriting(objectId) && (blobId === undefined || !context.needsUpload(blobId));
    }
    const isDead = state === "stored" && deadAtIndex !== undefined && deadAtIndex <= diedBy;
    return isDead && !isNeededByBackup(context.options.replication.catalog, object);
  }

  #holdsOfCopies(): readonly Hold[] {
    const upTo = sharedUpTo(this.#context.options, this.#context.id);
    return upTo === undefined ? [] : [{ name: this.#context.record().name, upTo }];
  }

  /** Returns the objects that were deleted. */
  async #delete(retired: readonly RemoteObject[], isLast: boolean): Promise<readonly RemoteObject[]> {
    const context = this.#context;
    const { signal } = context;
    const { store } = await (isLast ? context.openForEmptying() : context.openForDeleting());
    const holds = [...(await currentHolds(context)), ...this.#holdsOfCopies()];
    const objects = retired.filter((object) => !isHeld(holds, object));
    for (const { objectId, blobId, uploadId } of objects) {
      if (blobId === undefined) continue;
      // The row lacks an upload whose start was not acknowledged, and some stores list uploads only by their whole key.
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
