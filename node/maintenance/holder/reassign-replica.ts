/**
 * Hands a missing replica over to another node when it does not fit on this node's disk. The reconciler does this
 * itself, because only this node knows exactly how much still fits.
 */

import type { NodeId } from "../../base/ids.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { placementMembers } from "../../catalog/placement/members.ts";
import type { MaintenanceOptions } from "../options.ts";
import { rankCandidates } from "../replica-ranking.ts";

/**
 * Returns the new holder, or undefined if every live node lacks space or is already a holder.
 *
 * If `mayOvercommit` agrees, the new holder may be a node whose pending pulls exceed its free space. Some of those
 * pulls may never happen; if they do, that node hands this replica on again.
 * @throws {DepositoError} what `propose` throws
 */
export async function reassignReplica(
  { self, replication, gossip, limits }: Pick<MaintenanceOptions, "self" | "replication" | "gossip" | "limits">,
  record: FileRecord,
  mayOvercommit: () => boolean,
): Promise<NodeId | undefined> {
  const others = placementMembers(replication.members()).filter(({ id }) => id !== self);
  const capacity = { gossipOf: (node: NodeId) => gossip.of(node), totals: replication.totals(), limits };
  const { fit, overcommitted } = rankCandidates(record, others, capacity);
  const isNotHolder = (node: NodeId) => !record.holders.some((holder) => holder.node === node);
  const target = fit.find(isNotHolder) ?? overcommitted.find((node) => isNotHolder(node) && mayOvercommit());
  if (target === undefined) return undefined;
  const { clientId, name, blob, holders } = record;
  const otherPending = holders
    .filter(({ node, state }) => state === "missing" && node !== self)
    .map(({ node }) => node);
  const files = [{ clientId, name, blobId: blob.blobId, ranking: [...otherPending, target] }];
  const outcome = await replication.propose({ type: "reassign-replicas", files });
  if (outcome.type === "refused") throw refusalError(outcome);
  return target;
}
