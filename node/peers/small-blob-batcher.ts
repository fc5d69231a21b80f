import type { DepositoError } from "../base/errors.ts";
import type { Staged } from "../base/ids.ts";
import type { SmallBlob } from "../storage/types.ts";

/** One for each blob, in their order. Undefined: it arrived damaged. */
export type StagedBlobs = readonly (Staged | undefined)[];

export interface BatcherOptions {
  /** Blob bytes in one request; a larger batch travels alone. */
  readonly maxBytes: number;
  /** Makes one request. */
  readonly post: (blobs: readonly SmallBlob[]) => Promise<StagedBlobs>;
}

interface Waiting extends PromiseWithResolvers<StagedBlobs> {
  readonly blobs: readonly SmallBlob[];
}

const maxBlobs = 512;

/** Keeps one request for small blobs in flight to a peer. The batches that come meanwhile share the next. */
export class SmallBlobBatcher {
  readonly #options: BatcherOptions;
  readonly #waiting: Waiting[] = [];
  #isSending = false;

  constructor(options: BatcherOptions) {
    this.#options = options;
  }

  store(blobs: readonly SmallBlob[]): Promise<StagedBlobs> {
    const { promise, resolve, reject } = Promise.withResolvers<StagedBlobs>();
    this.#waiting.push({ blobs, promise, resolve, reject });
    if (!this.#isSending) void this.#sendAll();
    return promise;
  }

  /** Fails all waiting batches. */
  giveUp(error: DepositoError): void {
    for (const { reject } of this.#waiting.splice(0)) reject(error);
  }

  async #sendAll(): Promise<void> {
    this.#isSending = true;
    await Promise.resolve(); // the batches of several clients begin at the same moment
    while (this.#waiting.length > 0) {
      const batches = this.#takeNext();
      try {
        const results = await this.#options.post(batches.flatMap(({ blobs }) => blobs));
        let at = 0;
        for (const { blobs, resolve } of batches) resolve(results.slice(at, (at += blobs.length)));
      } catch (error) {
        for (const { reject } of batches) reject(error);
      }
    }
    this.#isSending = false;
  }

  #takeNext(): readonly Waiting[] {
    let [taken, count, sizeBytes] = [0, 0, 0];
    for (const { blobs } of this.#waiting) {
      count += blobs.length;
      for (const { bytes } of blobs) sizeBytes += bytes.length;
      if (taken > 0 && (sizeBytes > this.#options.maxBytes || count > maxBlobs)) break;
      taken += 1;
    }
    return this.#waiting.splice(0, taken);
  }
}
