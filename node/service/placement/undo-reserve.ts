/**
 * A nearly full disk costs undo history (`maintenance/leader/eviction.ts`), in any folder and of any client. A limited key must not be
 * able to cause that, so for it a disk is full a little earlier.
 */
import { DepositoError } from "../../base/errors.ts";
import type { NodeId } from "../../base/ids.ts";
import { readClient } from "../../catalog/tables/read-rows.ts";
import { type DiskSpace, headroomBytes } from "../../maintenance/disk/capacity.ts";
import type { ServiceOptions } from "../options.ts";
import type { Grant } from "../request/grant.ts";

export type ReserveOptions = Pick<ServiceOptions, "self" | "replication" | "gossip" | "freeBytes">;

/** The bytes of each node's free space that this key may not take; undefined: it may take all. */
export function reserveFor(options: ReserveOptions, grant: Grant): ((node: NodeId) => number) | undefined {
  if (grant.hasFullAccess) return undefined;
  const { replication } = options;
  // The totals do not tell the undo history from the versions of S3, so those of other clients count as undo history here.
  const { versionBytes = 0 } = readClient(replication.catalog, grant.clientId) ?? {};
  if ((replication.totals().noncurrent?.bytes ?? 0) <= versionBytes) return undefined;
  return (node) => headroomBytes(diskOf(options, node));
}

export function reserveRefusal(): DepositoError {
  return new DepositoError(
    "not-enough-space",
    "a disk is nearly full, and a limited key may not push out the undo history: make room, or use the client's own secret",
  );
}

function diskOf({ self, replication, gossip, freeBytes }: ReserveOptions, node: NodeId): DiskSpace {
  const status = gossip.of(node)?.status;
  const usedBytes = status?.bytes ?? replication.totals().nodes.get(node)?.bytes ?? 0;
  return { usedBytes, freeBytes: node === self ? freeBytes() : (status?.freeBytes ?? 0) };
}
