/**
 * Orders the nodes from which a file's content can be read, best first. Client reads, replica pulls and proofs all use
 * this order.
 */

import type { BlobId, NodeId } from "../base/ids.ts";
import type { FileRecord } from "../catalog/model/types.ts";
import { stayingMembers } from "../catalog/placement/members.ts";
import type { MaintenanceOptions } from "./options.ts";

type SourceOptions = Pick<MaintenanceOptions, "self" | "gossip" | "delays" | "replication">;

/** All nodes to try, in order: first the holders with a present replica, then all other members. */
export function sourcesOf(options: SourceOptions, record: FileRecord): readonly NodeId[] {
  return [...presentSources(options, record), ...otherSources(options, record)];
}

/**
 * The nodes with a present replica, in this order: this node, live peers, leaving peers (which are often faulty), late
 * peers, and silent peers (which may only be slow to report). The blob id rotates the peers, which spreads the load.
 */
export function presentSources(options: SourceOptions, { holders, blob }: FileRecord): readonly NodeId[] {
  const present = holders.filter(({ state }) => state === "present").map(({ node }) => node);
  return orderSources(options, blob.blobId, present);
}

/**
 * The members without a present replica. A holder whose replica is missing may still have a damaged, partly readable
 * copy. After a restore, any member may have a replica that was moved there since the backup.
 */
export function otherSources(options: SourceOptions, { holders, blob }: FileRecord): readonly NodeId[] {
  const isPresent = (node: NodeId) => holders.some((holder) => holder.node === node && holder.state === "present");
  const listed = holders.map(({ node }) => node).filter((node) => !isPresent(node));
  const members = options.replication.members().map(({ id }) => id);
  const unlisted = members.filter((id) => !holders.some(({ node }) => node === id));
  return [...orderSources(options, blob.blobId, listed), ...orderSources(options, blob.blobId, unlisted)];
}

function orderSources(options: SourceOptions, blobId: BlobId, nodes: readonly NodeId[]): readonly NodeId[] {
  const { self } = options;
  const peers = nodes.filter((node) => node !== self);
  const first = peers.length === 0 ? 0 : Number.parseInt(blobId.slice(0, 8), 16) % peers.length;
  const rotated = [...peers.slice(first), ...peers.slice(0, first)];
  const rank = sourceRanker(options);
  const local = nodes.includes(self) ? [self] : [];
  return [...local, ...rotated.sort((one, other) => rank(one) - rank(other))];
}

/** Those of the ordered `sources` that rank as high as the first. */
export function bestRankedSources(
  options: Pick<MaintenanceOptions, "gossip" | "delays" | "replication">,
  sources: readonly NodeId[],
): readonly NodeId[] {
  const rank = sourceRanker(options);
  return sources.filter((node) => rank(node) === rank(sources[0] ?? node));
}

function sourceRanker({
  gossip,
  delays,
  replication,
}: Pick<MaintenanceOptions, "gossip" | "delays" | "replication">): (node: NodeId) => number {
  const staying = stayingMembers(replication.members()).map(({ id }) => id);
  return (node) => {
    if (gossip.of(node)?.alive !== true) return Number.MAX_SAFE_INTEGER;
    return 2 * delays.lateness(node) + (staying.includes(node) ? 0 : 1);
  };
}
