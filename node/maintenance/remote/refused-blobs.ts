/**
 * The blobs that a remote refuses although it takes other bytes, for example because they do not fit. No recovery
 * point waits for them. Only the leader knows them, and the next leader finds them again.
 */

import type { BlobId } from "../../base/ids.ts";
import type { RemoteId } from "../../catalog/model/remote-types.ts";
import type { RefusedUploads } from "../../remote/traffic.ts";

/** A remote that refuses more is of no use, and gets no point that leaves out the rest. */
const maxBlobs = 4096;
/** The report travels in every status of the leader. */
const maxReportedBlobs = 5;

export class RefusedBlobs {
  readonly #refusals = new Map<BlobId, { readonly remoteId: RemoteId; readonly message: string }>();

  get size(): number {
    return this.#refusals.size;
  }

  has(remoteId: RemoteId, blobId: BlobId): boolean {
    return this.#refusals.get(blobId)?.remoteId === remoteId;
  }

  /** Returns false if the list is full. */
  add(remoteId: RemoteId, blobId: BlobId, message: string): boolean {
    if (this.size >= maxBlobs && !this.#refusals.has(blobId)) return false;
    this.#refusals.set(blobId, { remoteId, message });
    return true;
  }

  retain(remoteId: RemoteId, isStillRefused: (blobId: BlobId) => boolean): void {
    for (const [blobId] of this.#of(remoteId)) if (!isStillRefused(blobId)) this.#refusals.delete(blobId);
  }

  report(remoteId: RemoteId): RefusedUploads | undefined {
    const refusals = this.#of(remoteId);
    const blobIds = refusals.slice(0, maxReportedBlobs).map(([blobId]) => blobId);
    return refusals[0] && { count: refusals.length, blobIds, message: refusals[0][1].message };
  }

  #of(remoteId: RemoteId) {
    return [...this.#refusals].filter(([, refusal]) => refusal.remoteId === remoteId);
  }
}
