/** Finds the buckets that another MinIO replicates to. Only the source has that setting, but it marks what it sends. */

import type { StoredObject } from "../format/types.ts";
import type { Problem } from "../problems.ts";

/** Undefined if no version of the key came by replication. */
export function replicaProblem({ bucket, versions }: StoredObject): Problem | undefined {
  const isReplica = versions.some(
    ({ headers, internal }) =>
      headers["x-amz-replication-status"] === "REPLICA" ||
      Buffer.from(internal["x-minio-internal-replica-status"] ?? []).toString() === "REPLICA",
  );
  if (!isReplica) return undefined;
  const reason =
    "another MinIO has replicated to it, and deposito takes no such uploads: remove the rule there with " +
    "mc replicate rm, and copy with mc mirror";
  return { kind: "replica", subject: `bucket ${bucket}`, reason };
}
