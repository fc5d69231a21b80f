import type { NodeTotals } from "../../catalog/model/types.ts";
import { noNodeTotals } from "../../catalog/tables/totals.ts";
import type { NodeStatus } from "../../peers/streams/node-status.ts";
import type { BlobStore } from "../../storage/types.ts";

/**
 * What a node tells of its disk. What the catalog says of its `replicas` is known at once after a start; what lies there besides, or
 * does not lie there, only when the disk has been counted.
 */
export function diskUsage(
  blobs: Pick<BlobStore, "isCounted" | "hasUnknownBlobs" | "usage">,
  replicas: NodeTotals = noNodeTotals,
): Pick<NodeStatus, "files" | "bytes" | "isCounted"> {
  const { files, bytes } = blobs.isCounted ? blobs.usage() : { files: replicas.present, bytes: replicas.bytes };
  return { files, bytes, isCounted: blobs.isCounted && !blobs.hasUnknownBlobs };
}
