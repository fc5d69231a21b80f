/**
 * Merges concurrent writes of small blobs to one peer into a single `store` call. The peer client has one batcher per
 * peer.
 */

import type { DepositoError } from "../../base/errors.ts";
import type { WriteSequence } from "../../base/ids.ts";
import type { SmallBlob } from "../../storage/types.ts";

/** One result per blob, in order: the sequence number of its durable copy, or undefined if it arrived damaged. */
export type StagedBlobs = readonly (WriteSequence | undefined)[];

export interface BatcherOptions {
  /** The maximum blob bytes per request. A batch that exceeds it is sent alone. */
  readonly maxBytes: number;
  readonly send: (blobs: readonly SmallBlob[]) => Promise<StagedBlobs>;
}

interface PendingBatch extends PromiseWithResolvers<StagedBlobs> {
  readonly blobs: readonly SmallBlob[];
}

const maxBlobs = 512;

/** Keeps at most one request in flight. Batches that arrive in the meantime share the next request. */
export class SmallBlobBatcher {
  readonly #options: BatcherOptions;
  #pending: PendingBatch[] = [];
  #isSending = false;

  constructor(options: BatcherOptions) {
    this.#options = options;
  }

  store(blobs: readonly SmallBlob[]): Promise<StagedBlobs> {
    const { promise, resolve, reject } = Promise.withResolvers<StagedBlobs>();
    this.#pending.push({ blobs, promise, resolve, reject });
    if (!this.#isSending) void this.#sendAll();
    return promise;
  }

  /** Rejects all batches that have not been sent yet. */
  failAll(error: DepositoError): void {
    for (const { reject } of this.#pending.splice(0)) reject(error);
  }

  async #sendAll(): Promise<void> {
    this.#isSending = true;
    await Promise.resolve(); // collect the batches that other clients submit in the same tick
    while (this.#pending.length > 0) {
      const batches = this.#takeNext();
      try {
        const results = await this.#options.send(batches.flatMap(({ blobs }) => blobs));
        let offset = 0;
        for (const { blobs, resolve } of batches) resolve(results.slice(offset, (offset += blobs.length)));
      } catch (error) {
        for (const { reject } of batches) reject(error);
      }
    }
    this.#isSending = false;
  }

  #takeNext(): readonly PendingBatch[] {
    const taken = new Set<PendingBatch>();
    let [count, sizeBytes] = [0, 0];
    const sparesUndo = this.#pending[0]?.blobs[0]?.sparesUndo === true;
    for (const batch of this.#pending) {
      const { blobs } = batch;
      // The peer refuses a call as a whole, and other blobs must not share the refusal of a restricted key's.
      if ((blobs[0]?.sparesUndo === true) !== sparesUndo) continue;
      count += blobs.length;
      for (const { bytes } of blobs) sizeBytes += bytes.length;
      if (taken.size > 0 && (sizeBytes > this.#options.maxBytes || count > maxBlobs)) break;
      taken.add(batch);
    }
    this.#pending = this.#pending.filter((batch) => !taken.has(batch));
    return [...taken];
  }
}
