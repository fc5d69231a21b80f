/** Measures what a data directory holds besides replicas and ballast. */

import { join } from "node:path";
import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { BlobStore } from "../types.ts";
import { classifyName, type Layout } from "./layout.ts";
import { orMissing, type StorageDisk } from "./storage-disk.ts";

interface Sizes {
  /** Includes the headers and the padding of small blobs, which can exceed their content. */
  readonly metadataBytes: number;
  readonly resumableBytes: number;
}

interface Options {
  readonly disk: StorageDisk;
  readonly blobs: Pick<BlobStore, "isCounted" | "packedBytes" | "reclaimableBytes">;
  readonly layout: Layout;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** A large catalog has thousands of files. */
const intervalMs = 60_000;

export class FolderSizes {
  /** Undefined before the first measurement, and on a disk that cannot measure. */
  latest: Sizes | undefined;
  readonly #options: Options;
  #dueMs = Number.NEGATIVE_INFINITY;

  constructor(options: Options) {
    this.#options = options;
  }

  /** Never rejects, because the sizes are only shown. */
  async refreshIfDue(): Promise<void> {
    const { disk, blobs, layout, clock, logger } = this.#options;
    if (disk.folderBytes === undefined || !blobs.isCounted || clock.monotonicMs() < this.#dueMs) return;
    this.#dueMs = clock.monotonicMs() + intervalMs;
    const bytesIn = async (path: string) => (await orMissing(Promise.resolve(disk.folderBytes?.(path)))) ?? 0;
    try {
      const generations = (await disk.names(layout.root)).filter((name) => classifyName(name).type === "generation");
      let metadataBytes = Math.max(
        0,
        (await bytesIn(layout.segments)) - blobs.packedBytes() - blobs.reclaimableBytes(),
      );
      for (const path of [...generations.map((name) => join(layout.root, name)), layout.segmentIndex, layout.replaced])
        metadataBytes += await bytesIn(path);
      for (const path of [layout.spareCatalog, layout.spareLog]) metadataBytes += (await disk.sizeAt(path)) ?? 0;
      this.latest = { metadataBytes, resumableBytes: await bytesIn(layout.uploads) };
    } catch (err) {
      logger.debug({ err }, "the size of the metadata could not be measured");
    }
  }
}
