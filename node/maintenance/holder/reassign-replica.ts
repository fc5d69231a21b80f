import type { NodeId } from "../../base/ids.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { placementMembers } from "../../catalog/placement/members.ts";
import type { MaintenanceOptions } from "../options.ts";
import { rankCandidates } from "../replica-ranking.ts";

/**
 * Has another node named for a replica that this one has no room for: no other node may know how large a file still
 * fits here. Answers that node, or undefined when no node that lives has room, or all of them have the file already. `mayOvercommit` is asked
 * before one is named that has more to make than fits: some of that may never come, but if it does, the node hands this one over in its turn.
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
