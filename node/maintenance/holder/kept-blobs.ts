/**
 * Postpones the deletion of the replaced blobs that a coming recovery point still needs.
 *
 * Their space counts as free, so they cause neither a refusal nor an eviction. They may use half of the disk's headroom,
 * because a disk that is full of trash has no other room. Once the writes in flight need more, they go. The leader then
 * finds them gone, and gives up that point.
 */

import type { BlobId } from "../../base/ids.ts";
import type { TaskRow } from "../../catalog/model/types.ts";
import { stayingMembers } from "../../catalog/placement/members.ts";
import { isAwaitedByBackup } from "../../catalog/remotes/backups.ts";
import { headroomBytes, usableBytesOf } from "../disk/capacity.ts";
import type { MaintenanceOptions } from "../options.ts";

export class KeptBlobs {
  readonly #options: Pick<MaintenanceOptions, "self" | "replication" | "holder" | "jobs" | "limits">;
  readonly #tasks = new Map<BlobId, TaskRow>();

  constructor(options: MaintenanceOptions) {
    this.#options = options;
  }

  has(blobId: BlobId): boolean {
    return this.#tasks.has(blobId);
  }

  /** Returns false if the blob is to be deleted now. */
  keep(task: TaskRow): boolean {
    const { replication, jobs } = this.#options;
    if (!isAwaitedByBackup(replication.catalog, task) || !this.#hasRoom()) return false;
    this.#tasks.set(task.blob.blobId, task);
    jobs.temporaryCopies.keptBytes += task.blob.sizeBytes;
    jobs.temporaryCopies.keptBlobs += 1;
    return true;
  }

  /** Returns the blobs that are kept no longer. */
  release(): readonly BlobId[] {
    if (this.#tasks.size === 0) return [];
    const { replication, jobs } = this.#options;
    const hasRoom = this.#hasRoom();
    const released = [...this.#tasks.values()].filter(
      (task) => !hasRoom || !isAwaitedByBackup(replication.catalog, task),
    );
    return released.map(({ blob }) => {
      this.#tasks.delete(blob.blobId);
      jobs.temporaryCopies.keptBytes -= blob.sizeBytes;
      jobs.temporaryCopies.keptBlobs -= 1;
      return blob.blobId;
    });
  }

  #hasRoom(): boolean {
    const { self, replication, holder, jobs, limits } = this.#options;
    // A node is removed only once its disk is empty.
    if (!stayingMembers(replication.members()).some(({ id }) => id === self)) return false;
    const { keptBytes } = jobs.temporaryCopies;
    const usedBytes = (replication.totals().nodes.get(self)?.bytes ?? 0) + keptBytes;
    const freeBytes = holder.freeBytes() - keptBytes;
    return usableBytesOf(freeBytes, limits) > headroomBytes({ freeBytes, usedBytes }) / 2;
  }
}
