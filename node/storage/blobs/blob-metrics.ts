import type { DepositoError } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import { type Metrics, meterOf } from "../../base/telemetry/metrics.ts";

/** What the blob store tells of itself at `/metrics`. */
export type BlobMetrics = ReturnType<typeof createBlobMetrics>;

export function createBlobMetrics(metrics: Metrics | undefined) {
  const { counter } = meterOf(metrics);
  const syncs = counter(
    "deposito_blob_syncs_total",
    "Syncs of blob files, of the directories they lie in, and of segments",
    ["of"],
  );
  return {
    commits: counter("deposito_blob_commits_total", "Blobs made durable"),
    damaged: counter("deposito_blob_damaged_total", "Reads that met a blob with a wrong checksum, length or header"),
    unreadable: counter(
      "deposito_blob_unreadable_total",
      "Reads of blobs that the disk refused; the blobs stay where they are and are looked at again",
    ),
    rewrittenBytes: counter(
      "deposito_segment_rewritten_bytes_total",
      "Bytes that were moved to another segment, so that the room of removed blobs came back",
    ),
    fileSyncs: syncs.labels("file"),
    directorySyncs: syncs.labels("directory"),
    segmentSyncs: syncs.labels("segment"),
  };
}

/** Shows what the store holds. */
export function registerUsageGauges(
  metrics: Metrics | undefined,
  usage: () => { readonly files: number; readonly bytes: number },
): void {
  const { gauge } = meterOf(metrics);
  gauge("deposito_blobs", "Blobs on this node's disk", () => usage().files);
  gauge("deposito_blob_bytes", "Plain bytes of the blobs on this node's disk", () => usage().bytes);
}

/** Counts and logs a read that gave wrong bytes, or none. */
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
    logger.warn({ blobId, error: error.message }, "a blob cannot be read now; it stays where it is");
  }
}
