/** Defines the counters and gauges that the blob store exports at `/metrics`, and logs failed blob reads. */

import type { DepositoError } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { type Metrics, meterOf } from "../../base/telemetry/metrics.ts";

export type BlobMetrics = ReturnType<typeof createBlobMetrics>;

export function createBlobMetrics(metrics: Metrics | undefined) {
  const { counter } = meterOf(metrics);
  const syncs = counter("deposito_blob_syncs_total", "Syncs of blob files, shard directories and segments", ["of"]);
  return {
    commits: counter("deposito_blob_commits_total", "Blobs made durable"),
    damaged: counter("deposito_blob_damaged_total", "Reads that found a blob with a wrong checksum, length or header"),
    unreadable: counter(
      "deposito_blob_unreadable_total",
      "Blob reads that failed with a disk error; the blobs are kept and read again later",
    ),
    rewrittenBytes: counter(
      "deposito_segment_rewritten_bytes_total",
      "Bytes that compaction copied to another segment to reclaim the space of removed blobs",
    ),
    fileSyncs: syncs.labels("file"),
    directorySyncs: syncs.labels("directory"),
    segmentSyncs: syncs.labels("segment"),
  };
}

/** Registers the gauges for the number and total size of the stored blobs. */
export function registerUsageGauges(
  metrics: Metrics | undefined,
  usage: () => { readonly files: number; readonly bytes: number },
): void {
  const { gauge } = meterOf(metrics);
  gauge("deposito_blobs", "Blobs on this node's disk", () => usage().files);
  gauge("deposito_blob_bytes", "Payload bytes of the blobs on this node's disk", () => usage().bytes);
}

/** Counts and logs a read that found damage or failed with a disk error. */
export function recordFailedRead(
  { metrics, logger }: { readonly metrics: BlobMetrics; readonly logger: Logger },
  blobId: BlobId,
  error: DepositoError,
): void {
  if (error.code === "blob-damaged") {
    metrics.damaged.inc();
    logger.error({ blobId, error: error.message }, "a blob is damaged");
  } else {
    metrics.unreadable.inc();
    logger.warn({ blobId, error: error.message }, "a blob is currently unreadable; keeping it");
  }
}
