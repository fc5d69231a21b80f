/**
 * The reserve of free space that a restricted key may not use. When a disk is nearly full, the leader evicts the
 * undo history (noncurrent versions) of any folder and any client (`maintenance/leader/eviction.ts`). A restricted key
 * must not be able to trigger that, so for such a key a disk counts as full slightly earlier.
 *
 * A coordinator knows only each disk's last measurement. So the holder, which sees every write to its disk, also checks
 * a restricted key's files, copies and parts of resumable uploads (`maintenance/disk/space-budget.ts`).
 */

import type { NodeId } from "../../base/ids.ts";
import { storingMembers } from "../../catalog/placement/members.ts";
import { readClient } from "../../catalog/tables/read-rows.ts";
import { type DiskSpace, headroomBytes, usableBytesOf } from "../../maintenance/disk/capacity.ts";
import type { ServiceOptions } from "../options.ts";
import type { Grant } from "../request/grant.ts";

export type ReserveOptions = Pick<ServiceOptions, "self" | "replication" | "gossip" | "freeBytes">;

export type Writer = Pick<Grant, "clientId" | "hasFullAccess">;

/** Returns the bytes that the key must leave free on each node, or undefined if it may use all the space. */
export function reserveFor(options: ReserveOptions, grant: Writer): ((node: NodeId) => number) | undefined {
  if (grant.hasFullAccess) return undefined;
  const { replication } = options;
  // The totals do not separate undo history from S3 versions, so other clients' S3 versions count as undo history here.
  const { versionBytes = 0 } = readClient(replication.catalog, grant.clientId) ?? {};
  if ((replication.totals().noncurrent?.bytes ?? 0) <= versionBytes) return undefined;
  return (node) => headroomBytes(diskOf(options, node));
}

/** The bytes that the key may still cause on the fullest node that is heard from; undefined if it may use all the space. */
export function roomFor(options: ReserveOptions & Pick<ServiceOptions, "limits">, grant: Grant): number | undefined {
  const reserveOf = reserveFor(options, grant);
  if (reserveOf === undefined) return undefined;
  const { self, replication, gossip, limits } = options;
  const rooms = storingMembers(replication.members())
    .filter(({ id }) => id === self || gossip.of(id) !== undefined)
    .map(({ id }) => {
      const { missingBytes = 0 } = replication.totals().nodes.get(id) ?? {};
      return usableBytesOf(diskOf(options, id).freeBytes, limits) - missingBytes - reserveOf(id);
    });
  return Math.max(0, Math.min(...rooms));
}

export function diskOf({ self, replication, gossip, freeBytes }: ReserveOptions, node: NodeId): DiskSpace {
  const status = gossip.of(node)?.status;
  const usedBytes = status?.bytes ?? replication.totals().nodes.get(node)?.bytes ?? 0;
  return { usedBytes, freeBytes: node === self ? freeBytes() : (status?.freeBytes ?? 0) };
}
