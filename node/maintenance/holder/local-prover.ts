/**
 * Verifies this node's replicas in full, for a node that is about to delete its own copy of the same blobs
 * (`replica-proofs.ts`). It reads from disk, since cached bytes prove nothing, and is throttled while clients are
 * active.
 */

import { throttlePages } from "../../base/flow/background-throttle.ts";
import { ByteThrottle } from "../../base/flow/byte-throttle.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import { inParallel } from "../../storage/blobs/in-parallel.ts";
import type { LocalHolder, LostReplica } from "../../storage/local-holder.ts";
import type { MaintenanceOptions } from "../options.ts";
import { checkReplica } from "../replica-check.ts";

export interface LocalProverOptions extends Pick<MaintenanceOptions, "holder" | "clients" | "clock" | "repair"> {
  readonly reportLost: (lost: LostReplica) => void;
}

type Readable = Pick<LocalHolder, "read">;

/**
 * This many small replicas are read in one throttled step of a few milliseconds. A large replica takes one step per
 * chunk.
 */
const smallBatchSize = 16;
const smallBytes = 64 * 1024;
const readConcurrency = 4;

export class LocalProver {
  readonly #options: LocalProverOptions;
  readonly #rate: ByteThrottle;

  constructor(options: LocalProverOptions) {
    this.#options = options;
    this.#rate = new ByteThrottle(options.clock, options.repair.maxMiBPerSecond);
  }

  /**
   * Returns a verdict for each of `blobs`, in order: true if intact, false if damaged or gone, null if unreadable for
   * now. Every replica that fails is also passed to `reportLost`.
   * @throws the signal's reason.
   */
  async prove(blobs: readonly BlobInfo[], signal: AbortSignal): Promise<readonly (boolean | null)[]> {
    const { holder, clients } = this.#options;
    const throttle = clients.urgentThrottle;
    const throttledReader: Readable = {
      read: async (...args) => throttlePages(throttle, signal, await holder.read(...args)),
    };
    const verdicts: (boolean | null)[] = [];
    while (verdicts.length < blobs.length) {
      const batch = blobs.slice(verdicts.length, verdicts.length + smallBatchSize);
      const [first] = batch;
      if (first === undefined) break;
      if (batch.some(({ sizeBytes }) => sizeBytes > smallBytes)) {
        verdicts.push(await this.#isIntact(throttledReader, first, (bytes) => this.#rate.acquire(bytes)));
        continue;
      }
      const checkBatch = () =>
        inParallel(batch, readConcurrency, (blob) => this.#isIntact(holder, blob, async () => true));
      verdicts.push(...(await throttle.run(signal, checkBatch)));
      await this.#rate.acquire(batch.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0));
    }
    return verdicts;
  }

  /** Releases proofs that are waiting for the rate limit. */
  close(): void {
    this.#rate.close();
  }

  async #isIntact(
    from: Readable,
    blob: BlobInfo,
    takeBytes: (bytes: number) => Promise<boolean>,
  ): Promise<boolean | null> {
    const condition = await checkReplica(from, blob, takeBytes);
    if (condition !== "sound" && condition !== "stopped")
      this.#options.reportLost({ blobId: blob.blobId, how: condition });
    return condition === "stopped" || condition === "unreadable" ? null : condition === "sound";
  }
}
