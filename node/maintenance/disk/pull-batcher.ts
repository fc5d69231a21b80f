import { DepositoError, hasCode } from "../../base/errors.ts";
import type { NodeId, Staged } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import { type BlobRead, maxBlobsPerRead } from "../../peers/types.ts";
import { inParallel } from "../../storage/blobs/in-parallel.ts";
import type { SmallBlob, StoreResult } from "../../storage/types.ts";

export interface PullBatcherOptions {
  /** The number of the blob if all of it is here already. */
  readonly findLocal: (info: BlobInfo) => Promise<Staged | undefined>;
  readonly read: (from: NodeId, blobs: readonly BlobInfo[]) => AsyncIterable<BlobRead>;
  readonly store: (blobs: readonly SmallBlob[]) => Promise<readonly StoreResult[]>;
}

interface Waiter {
  readonly info: BlobInfo;
  readonly resolve: (staged: Staged) => void;
  readonly reject: (error: unknown) => void;
}
interface SourceQueue {
  waiting: Waiter[];
  batchesInFlight: number;
}

const maxBatchBytes = 4 * 1024 * 1024;
/** One is stored while the next is read. */
const maxBatchesPerSource = 2;
const checkConcurrency = 8;

/**
 * Small blobs from peers, many in one call: while batches of a peer are under way, the next one gathers.
 *
 *   pull ─┐                       ┌─ here already ──────────────────► each caller its own number, or
 *   pull ─┼─► waiting, by source ─┤                                   ▲   its own failure
 *   pull ─┘                       └─ one read ──► one call of `store` ┘
 */
export class PullBatcher {
  readonly #options: PullBatcherOptions;
  readonly #sources = new Map<NodeId, SourceQueue>();

  constructor(options: PullBatcherOptions) {
    this.#options = options;
  }

  /** Resolves once the blob is durable here. @throws {DepositoError} what reading and storing throw, `digest-mismatch` */
  pull(from: NodeId, info: BlobInfo): Promise<Staged> {
    const source = this.#sourceFor(from);
    return new Promise((resolve, reject) => {
      source.waiting.push({ info, resolve, reject });
      // Pulls of the same moment travel together.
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
      invariant(read === missing.length, () => `${read} of ${missing.length} blobs were read`);
    } catch (error) {
      // A node that is out of reach holds up no other, when others have the same.
      const others = hasCode(error, "peer-unreachable") ? source.waiting.splice(0) : [];
      for (const { reject } of [...missing.slice(read), ...others]) reject(error);
    }
    await this.#store(arrived);
  }

  /** Answers those whose blob is here. */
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
        if (result !== undefined && "staged" in result) resolve(result.staged);
        else reject(new DepositoError("digest-mismatch", `what was pulled is not blob ${info.blobId}`));
      }
    } catch (error) {
      // Where there is no room for all of them there may be for one.
      const retrySingly = hasCode(error, "not-enough-space") && arrived.length > 1;
      if (retrySingly) for (const blob of arrived) await this.#store([blob]);
      else for (const { reject } of arrived) reject(error);
    }
  }
}
