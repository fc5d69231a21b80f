/** Computes the disk usage (blob count and bytes) that a node reports to its peers in its status. */

import type { NodeTotals } from "../../catalog/model/types.ts";
import { noNodeTotals } from "../../catalog/tables/totals.ts";
import type { NodeStatus } from "../../peers/streams/node-status.ts";
import type { BlobStore } from "../../storage/types.ts";

/**
 * Returns the blob store's figures once it has counted the disk. Until then it returns the catalog's totals
 * (`replicas`), which are available right after a start but know nothing of orphaned or vanished blobs.
 */
export function diskUsage(
  blobs: Pick<BlobStore, "isCounted" | "hasUnknownBlobs" | "usage">,
  replicas: NodeTotals = noNodeTotals,
): Pick<NodeStatus, "files" | "bytes" | "isCounted"> {
  const { files, bytes } = blobs.isCounted ? blobs.usage() : { files: replicas.present, bytes: replicas.bytes };
  return { files, bytes, isCounted: blobs.isCounted && !blobs.hasUnknownBlobs };
}
