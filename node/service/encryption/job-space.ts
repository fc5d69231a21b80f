/** Finds the nodes that have room for the encrypted copies, so that the job never causes an eviction. */

import { DepositoError } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import { hasRoomForOptionalWork } from "../../maintenance/disk/capacity.ts";
import type { ServiceOptions } from "../options.ts";
import { diskOf } from "../placement/undo-reserve.ts";

/** The copies would fit, but only at the cost of the trash. */
export class NoRoomError extends DepositoError {
  constructor(nodes: readonly NodeId[]) {
    super(
      "not-enough-space",
      `the job waits, because a second copy would nearly fill the disk of ${nodes.join(", ")}: free up space or add a node`,
    );
  }
}

/** Judges by the node's last report, the replicas that it has gained since it measured, and its pending pulls. */
export function hasRoomForCopy(options: ServiceOptions, node: NodeId, sizeBytes: number): boolean {
  const { replication, gossip, limits } = options;
  const { bytes = 0, missingBytes = 0 } = replication.totals().nodes.get(node) ?? {};
  const disk = diskOf(options, node);
  // The catalog can know of a finished pull before the next report does.
  const replicaBytes = Math.max(bytes, disk.usedBytes);
  const gainedBytes = Math.max(0, replicaBytes - (gossip.of(node)?.status.measuredReplicaBytes ?? replicaBytes));
  return hasRoomForOptionalWork(disk, gainedBytes + missingBytes + sizeBytes, limits);
}
