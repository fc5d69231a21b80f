/**
 * Lets the removal of an unreachable node finish. Such a node cannot carry out its pending deletions, so the leader
 * drops them from the catalog once other holders have verified their own copies.
 *
 * Every node starts this job, but it acts only on the leader. It does the work of `pending-deletions.ts` on behalf of
 * the unreachable node, and uses the same proofs (`replica-proofs.ts`).
 */

import type { Throttle } from "../../base/flow/background-throttle.ts";
import type { Job } from "../../base/flow/job.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { taskRange } from "../../catalog/tables/keys.ts";
import { taskOfRow } from "../../catalog/tables/read-rows.ts";
import type { MaintenanceOptions } from "../options.ts";
import type { ReplicaProofs } from "./replica-proofs.ts";
import { throttledScan } from "./throttled-scan.ts";

export interface UnreachableNodeRemovalOptions
  extends Pick<MaintenanceOptions, "self" | "replication" | "gossip" | "jobs"> {
  readonly proofs: ReplicaProofs;
  readonly throttle: Throttle;
}

const pollIntervalMs = 1000;

/**
 * Creates the job, which acts only on the leader. A removed node's disk is never read again, so forgetting a
 * replica needs the same proof as deleting it. Without a proof, the removal waits until the node returns or an operator
 * accepts the loss. The proof makes this safe, so the job does not wait for the node to be marked away.
 */
export function createUnreachableNodeRemoval(options: UnreachableNodeRemovalOptions): Job {
  const { replication, jobs } = options;
  return jobs.add({
    name: "node-removal",
    details: () => ({ state: replication.raft().role === "leader" ? "idle" : "standby" }),
    step: async (signal) => {
      for (const member of replication.members())
        if (isBlockingRemoval(options, member)) await forgetDeletions(options, member, signal);
      return pollIntervalMs;
    },
  });
}

function isBlockingRemoval(
  { self, gossip, replication }: UnreachableNodeRemovalOptions,
  { id, state }: MemberRecord,
): boolean {
  const isAlive = id === self || gossip.of(id)?.alive === true;
  if (replication.raft().role !== "leader" || state !== "leaving" || isAlive) return false;
  return (replication.totals().nodes.get(id)?.pendingDeletion ?? 0) > 0;
}

async function forgetDeletions(
  { replication, throttle, proofs }: UnreachableNodeRemovalOptions,
  { id: node, membershipEpoch }: MemberRecord,
  signal: AbortSignal,
): Promise<void> {
  const range = taskRange(node, undefined);
  for await (const tasks of throttledScan({ replication, throttle }, { signal, range, read: taskOfRow })) {
    const pending = tasks.filter(({ state }) => state === "pendingDeletion").map(({ blob }) => blob.blobId);
    // Handle the whole page at once, since each proof request and each command costs round trips.
    await proofs.deleteWhenProven(node, pending, async (blobIds) => {
      signal.throwIfAborted();
      await replication.propose({ type: "forget-replicas", node, membershipEpoch, blobIds });
    });
  }
}
