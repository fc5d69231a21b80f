/**
 * The blobs that a snapshot of the catalog lists as not uploaded, and where they have gone since. The upload jobs send
 * them first, even those whose files have been replaced, of which the present catalog knows nothing.
 */

import type { BlobId } from "../../base/ids.ts";
import { memoryBudgets } from "../../base/memory-budgets.ts";
import type { ObjectEntry, RemoteId, RemoteObject, RemoteTask } from "../../catalog/model/remote-types.ts";
import type { CatalogReader, CatalogView, FileRecord } from "../../catalog/model/types.ts";
import { readObject, readRemotes, remoteTaskOfRow } from "../../catalog/remotes/read-remotes.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { readBlob, readFileByBlob } from "../../catalog/tables/read-rows.ts";
import { remoteTaskRange } from "../../catalog/tables/remote-keys.ts";

interface AwaitedBlob extends RemoteTask {
  /** Since when no node could read it, on the monotonic clock. */
  unreadableSinceMs?: number;
}

export interface LateUpload extends ObjectEntry, Pick<RemoteObject, "remoteId" | "objectId"> {}

export class AwaitedBlobs {
  readonly waiting = new Map<BlobId, AwaitedBlob>();
  readonly uploaded: LateUpload[] = [];
  /** Counts the objects and parts that were sent for these blobs. */
  progress = 0;
  /** Whether a blob is no longer waited for, although it was not uploaded. */
  hasGaps = false;
  #view: CatalogView | undefined;
  /** The uploads that end before the snapshot has been read. */
  #early: LateUpload[] = [];

  /**
   * Reads the blobs from the snapshot, those for the remote `ownId` first. Returns false if it has too many of those.
   * A blob that no node has is not waited for.
   */
  async find(view: CatalogReader, ownId: RemoteId): Promise<boolean> {
    const others = readRemotes(view).filter(({ id, state }) => id !== ownId && state === "active");
    const fits = await this.#addTasks(view, ownId);
    for (const { id } of others) await this.#addTasks(view, id);
    this.#view = view;
    this.noteUploads(this.#early.splice(0));
    return fits;
  }

  waitingBytesFor(id: RemoteId): number {
    return this.waiting.values().reduce((sum, { remoteId, sizeBytes }) => sum + (remoteId === id ? sizeBytes : 0), 0);
  }

  needs(remoteId: RemoteId, blobId: BlobId): boolean {
    return this.waiting.get(blobId)?.remoteId === remoteId;
  }

  /** The file that an awaited blob belonged to in the snapshot. */
  fileOf(blobId: BlobId): FileRecord | undefined {
    return this.waiting.has(blobId) ? this.#view && readFileByBlob(this.#view, blobId) : undefined;
  }

  leaveOut(blobId: BlobId): void {
    if (this.waiting.delete(blobId)) this.hasGaps = true;
  }

  noteUploads(uploads: readonly LateUpload[]): void {
    const view = this.#view;
    if (view === undefined) return void this.#early.push(...uploads);
    for (const upload of uploads) {
      const { remoteId, objectId, blobId } = upload;
      // If the snapshot has the object, its file has refused that copy, or found it damaged.
      if (!this.needs(remoteId, blobId) || (readObject(view, remoteId, objectId)?.state ?? "uploading") !== "uploading")
        continue;
      this.waiting.delete(blobId);
      this.uploaded.push(upload);
      this.progress += 1;
    }
  }

  notePart(blobId: BlobId): void {
    const blob = this.waiting.get(blobId);
    if (blob === undefined) return;
    delete blob.unreadableSinceMs;
    this.progress += 1;
  }

  noteUnreadable(blobId: BlobId, nowMs: number): void {
    const blob = this.waiting.get(blobId);
    if (blob !== undefined) blob.unreadableSinceMs ??= nowMs;
  }

  async #addTasks(view: CatalogReader, remoteId: RemoteId): Promise<boolean> {
    for await (const rows of rangePages({ catalog: view }, remoteTaskRange(remoteId, "missing")))
      for (const task of rows.map(remoteTaskOfRow)) {
        if (readBlob(view, task.blobId)?.present.length === 0) continue;
        if (this.waiting.size >= memoryBudgets().awaitedBlobs) return false;
        this.waiting.set(task.blobId, task);
      }
    return true;
  }
}
