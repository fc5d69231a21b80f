/** The metrics of buckets. Their labels are clients' names, so they are not in the registry that everyone may read. */

import { createMetrics, meterOf } from "../../base/telemetry/metrics.ts";
import type { BucketUsage } from "../../service/read/bucket-usage.ts";

/** Clients can create any number of buckets, and each series costs the monitoring system memory. */
export const maxBucketsInMetrics = 1000;

const kinds = ["current", "versions", "trash", "uploads"] as const;

/** The buckets that get series of their own. */
export function largestBuckets(buckets: readonly BucketUsage[]): readonly BucketUsage[] {
  if (buckets.length <= maxBucketsInMetrics) return buckets;
  const bytesOf = (bucket: BucketUsage) => kinds.reduce((sum, kind) => sum + bucket[kind].bytes, 0);
  return buckets.toSorted((a, b) => bytesOf(b) - bytesOf(a)).slice(0, maxBucketsInMetrics);
}

/** Returns the Prometheus text format. */
export function formatBucketMetrics(buckets: readonly BucketUsage[]): Promise<string> {
  const registry = createMetrics();
  const { labeledGauge } = meterOf(registry);
  const shown = largestBuckets(buckets);
  const labelsOf = ({ clientId, name }: BucketUsage) => ({ client: clientId, bucket: name });
  const byKind = (figure: "files" | "bytes") => () =>
    shown.flatMap((bucket) => kinds.map((kind) => [{ ...labelsOf(bucket), kind }, bucket[kind][figure]] as const));
  labeledGauge("deposito_bucket_files", "Files in each bucket", ["client", "bucket", "kind"], byKind("files"));
  labeledGauge("deposito_bucket_bytes", "The size of a bucket's files", ["client", "bucket", "kind"], byKind("bytes"));
  labeledGauge("deposito_bucket_quota_bytes", "The quota of each bucket that has one", ["client", "bucket"], () =>
    shown.flatMap((bucket) =>
      bucket.quotaBytes === undefined ? [] : [[labelsOf(bucket), bucket.quotaBytes] as const],
    ),
  );
  return registry.metrics();
}
