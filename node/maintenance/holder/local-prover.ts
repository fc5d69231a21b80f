import { hasCode } from "../../base/errors.ts";
import { throttlePages } from "../../base/flow/background-throttle.ts";
import { ByteThrottle } from "../../base/flow/byte-throttle.ts";
import type { BlobInfo } from "../../catalog/model/types.ts";
import { inParallel } from "../../storage/blobs/in-parallel.ts";
import type { LocalHolder, LostReplica } from "../../storage/local-holder.ts";
import type { MaintenanceOptions } from "../options.ts";
import { checkReplica } from "../replica-check.ts";

export interface LocalProverOptions
  extends Pick<MaintenanceOptions, "holder" | "clients" | "clock" | "repair" | "logger"> {
  readonly reportLost: (lost: LostReplica) => void;
}

type Readable = Pick<LocalHolder, "read">;

/** So many small replicas are read in one turn of some milliseconds; a larger one in as many turns as it has chunks. */
const smallBatchSize = 16;
const smallBytes = 64 * 1024;
const readConcurrency = 4;

/**
 * Reads replicas of this node to their end for a node that is about to give up another copy of the same bytes. From the disk: what
 * is kept in memory says nothing of it. Beside clients, it takes no more than a share of this node's time.
 */
export class LocalProver {
  readonly #options: LocalProverOptions;
  readonly #rate: ByteThrottle;

  constructor(options: LocalProverOptions) {
    this.#options = options;
    this.#rate = new ByteThrottle(options.clock, options.repair.maxMiBPerSecond);
  }

  /**
   * Whether each is whole, in the order of `blobs`, or null where it cannot be read now; of one that is not whole, this node is told.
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

  /** What waits for a turn is let go. */
  close(): void {
    this.#rate.close();
  }

  async #isIntact(
    from: Readable,
    blob: BlobInfo,
    takeBytes: (bytes: number) => Promise<boolean>,
  ): Promise<boolean | null> {
    const { logger, reportLost } = this.#options;
    try {
      const condition = await checkReplica(from, blob, takeBytes);
      if (condition === "damaged" || condition === "gone") reportLost({ blobId: blob.blobId, how: condition });
      return condition === "stopped" ? null : condition === "sound";
    } catch (error) {
      if (!hasCode(error, "storage-unreadable")) throw error;
      logger.info({ blob: blob.blobId, err: error }, "a replica cannot be read now, and so proves nothing");
      return null;
    }
  }
}
