import type { BlobId, NodeId } from "../base/ids.ts";
import type { FileRecord } from "../catalog/model/types.ts";
import { stayingMembers } from "../catalog/placement/members.ts";
import type { MaintenanceOptions } from "./options.ts";

type SourceOptions = Pick<MaintenanceOptions, "self" | "gossip" | "replication">;

/** The nodes to read a file's bytes from, in the order to try them: those that are said to have them, then all others. */
export function sourcesOf(options: SourceOptions, record: FileRecord): readonly NodeId[] {
  return [...presentSources(options, record), ...otherSources(options, record)];
}

/**
 * The nodes whose replica is present: this one, then live peers, then those that are leaving, which often do because something
 * is wrong with them, then silent ones, which may only be slow to tell of themselves. Each file begins with another of the
 * peers, so that none serves them all.
 */
export function presentSources(options: SourceOptions, { holders, blob }: FileRecord): readonly NodeId[] {
  const present = holders.filter(({ state }) => state === "present").map(({ node }) => node);
  return orderSources(options, blob.blobId, present);
}

/**
 * All other members. Those that are to have a replica may have a damaged one that can be read in part; and after a restore,
 * replicas lie where they were moved since the backup, whatever the record says.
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

/** Of nodes in the order to try them, one and others like it, of which none is better than the next. */
export function bestRankedSources(
  options: Pick<MaintenanceOptions, "gossip" | "replication">,
  sources: readonly NodeId[],
): readonly NodeId[] {
  const rank = sourceRanker(options);
  return sources.filter((node) => rank(node) === rank(sources[0] ?? node));
}

function sourceRanker({
  gossip,
  replication,
}: Pick<MaintenanceOptions, "gossip" | "replication">): (node: NodeId) => number {
  const staying = stayingMembers(replication.members()).map(({ id }) => id);
  return (node) => (gossip.of(node)?.alive !== true ? 2 : staying.includes(node) ? 0 : 1);
}
