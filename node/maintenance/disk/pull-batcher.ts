/**
 * Batches pulls of small blobs from peers, for `BlobHolder`: many blobs share one peer call and one write. While a
 * peer's batches are in flight, new pulls from that peer accumulate into the next batch.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import type { NodeId, WriteSequence } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import { type BlobRead, maxBlobsPerRead } from "../../peers/types.ts";
import { inParallel } from "../../storage/blobs/in-parallel.ts";
import type { SmallBlob, SpaceTerms, StoreResult } from "../../storage/types.ts";

export interface PullBatcherOptions {
  /** Returns the blob's staged number if an intact copy is already on this node. */
  readonly findLocal: (info: BlobInfo) => Promise<WriteSequence | undefined>;
  readonly read: (from: NodeId, blobs: readonly BlobInfo[]) => AsyncIterable<BlobRead>;
  readonly store: (blobs: readonly SmallBlob[]) => Promise<readonly StoreResult[]>;
}

interface Waiter extends SpaceTerms {
  readonly info: BlobInfo;
  readonly resolve: (writeSequence: WriteSequence) => void;
  readonly reject: (error: unknown) => void;
}
interface SourceQueue {
  waiting: Waiter[];
  batchesInFlight: number;
}

const maxBatchBytes = 4 * 1024 * 1024;
/** One batch is stored while the next is read. */
const maxBatchesPerSource = 2;
const checkConcurrency = 8;

/**
 * Each caller gets its own result, although the blobs are transferred together:
 *
 *   pull ─┐                       ┌─ already local ─────────────────► a staged number or an error
 *   pull ─┼─► waiting, by source ─┤                                   ▲   for each caller
 *   pull ─┘                       └─ one read ──► one call of `store` ┘
 */
export class PullBatcher {
  readonly #options: PullBatcherOptions;
  readonly #sources = new Map<NodeId, SourceQueue>();

  constructor(options: PullBatcherOptions) {
    this.#options = options;
  }

  /**
   * Resolves once the blob is durable on this node.
   * @throws {DepositoError} `digest-mismatch`, or any read or write error
   */
  pull(from: NodeId, info: BlobInfo, { sparesUndo }: SpaceTerms = {}): Promise<WriteSequence> {
    const source = this.#sourceFor(from);
    return new Promise((resolve, reject) => {
      source.waiting.push({ info, sparesUndo, resolve, reject });
      // Deferred, so that pulls requested in the same tick share a batch.
      if (source.waiting.length === 1) queueMicrotask(() => this.#startBatches(from, source));
    });
  }

  #sourceFor(from: NodeId): SourceQueue {
    let source = this.#sources.get(from);
    if (source === undefined) this.#sources.set(from, (source = { waiting: [], batchesInFlight: 0 }));
    return source;
  }

  #startBatches(from: NodeId, source: SourceQueue): void {
    while (source.waiting.length > 0 && source.batchesInFlight < maxBatchesPerSource) {
      const batch = this.#takeBatch(source);
      source.batchesInFlight += 1;
      void this.#pull(from, source, batch).finally(() => {
        source.batchesInFlight -= 1;
        this.#startBatches(from, source);
      });
    }
  }

  #takeBatch(source: SourceQueue): readonly Waiter[] {
    let count = 0;
    let sizeBytes = 0;
    for (const { info } of source.waiting.slice(0, maxBlobsPerRead)) {
      sizeBytes += info.sizeBytes;
      if (count > 0 && sizeBytes > maxBatchBytes) break;
      count += 1;
    }
    return source.waiting.splice(0, count);
  }

  async #pull(from: NodeId, source: SourceQueue, batch: readonly Waiter[]): Promise<void> {
    const missing = await this.#filterMissing(batch);
    const arrived: (Waiter & SmallBlob)[] = [];
    let read = 0;
    try {
      if (missing.length > 0)
        for await (const blob of this.#options.read(
          from,
          missing.map(({ info }) => info),
        )) {
          const waiting = missing[read++] as Waiter;
          if ("bytes" in blob) arrived.push({ ...waiting, bytes: blob.bytes });
          else
            waiting.reject(new DepositoError(blob.failed, `blob ${waiting.info.blobId} cannot be read from ${from}`));
        }
      invariant(read === missing.length, () => `expected ${missing.length} blobs from the peer, got ${read}`);
    } catch (error) {
      // Fail all pulls queued for an unreachable peer, so that they can try another source at once.
      const others = hasCode(error, "peer-unreachable") ? source.waiting.splice(0) : [];
      for (const { reject } of [...missing.slice(read), ...others]) reject(error);
    }
    await this.#store(arrived);
  }

  /** Resolves the waiters whose blob is already on this node, and returns those that still need a transfer. */
  async #filterMissing(batch: readonly Waiter[]): Promise<readonly Waiter[]> {
    const isMissing = await inParallel(batch, checkConcurrency, async ({ info, resolve, reject }) => {
      try {
        const existing = await this.#options.findLocal(info);
        if (existing !== undefined) resolve(existing);
        return existing === undefined;
      } catch (error) {
        reject(error);
        return false;
      }
    });
    return batch.filter((_, index) => isMissing[index]);
  }

  async #store(arrived: readonly (Waiter & SmallBlob)[]): Promise<void> {
    if (arrived.length === 0) return;
    try {
      const results = await this.#options.store(arrived);
      for (const [index, { info, resolve, reject }] of arrived.entries()) {
        const result = results[index];
        if (result !== undefined && "writeSequence" in result) resolve(result.writeSequence);
        else reject(new DepositoError("digest-mismatch", `the pulled bytes do not match blob ${info.blobId}`));
      }
    } catch (error) {
      // The whole batch does not fit, but single blobs may.
      const retrySingly = hasCode(error, "not-enough-space") && arrived.length > 1;
      if (retrySingly) for (const blob of arrived) await this.#store([blob]);
      else for (const { reject } of arrived) reject(error);
    }
  }
}
