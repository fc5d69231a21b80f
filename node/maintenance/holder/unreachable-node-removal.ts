import type { Throttle } from "../../base/flow/background-throttle.ts";
import { PeriodicTask } from "../../base/flow/periodic-task.ts";
import type { MemberRecord } from "../../catalog/model/types.ts";
import { taskRange } from "../../catalog/tables/keys.ts";
import { taskOfRow } from "../../catalog/tables/read-rows.ts";
import type { MaintenanceOptions } from "../options.ts";
import type { ReplicaProofs } from "./replica-proofs.ts";
import { throttledScan } from "./throttled-scan.ts";

export interface UnreachableNodeRemovalOptions
  extends Pick<MaintenanceOptions, "self" | "replication" | "gossip" | "clock" | "logger" | "onFatal"> {
  readonly proofs: ReplicaProofs;
  readonly throttle: Throttle;
}

const pollIntervalMs = 1000;

/**
 * Ends the removal of nodes that are silent, where this node leads. What such a node was to delete it cannot delete, and once it
 * is forgotten its disk is never read again: so what it was to delete is forgotten like copies are deleted, after another holder has
 * proved its own. Where none can, the removal waits for the node, or until an operator accepts the loss.
 * The proof is what makes this safe, so it does not wait for the grace after which a silent node is away.
 */
export function createUnreachableNodeRemoval(options: UnreachableNodeRemovalOptions): PeriodicTask {
  const { replication, clock, logger, onFatal } = options;
  return new PeriodicTask({
    clock,
    onFatal,
    runOnce: async (signal) => {
      for (const member of replication.members())
        if (isBlockingRemoval(options, member)) await forgetDeletions(options, member, signal);
      return pollIntervalMs;
    },
    onFailure: (error) => {
      logger.debug({ err: error }, "what a silent node was to delete is not forgotten yet");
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
  return (replication.totals().nodes.get(id)?.doomed ?? 0) > 0;
}

async function forgetDeletions(
  { replication, throttle, proofs }: UnreachableNodeRemovalOptions,
  { id: node, life }: MemberRecord,
  signal: AbortSignal,
): Promise<void> {
  const range = taskRange(node, undefined);
  for await (const tasks of throttledScan({ replication, throttle }, { signal, range, read: taskOfRow })) {
    const pending = tasks.filter(({ state }) => state === "doomed").map(({ blob }) => blob.blobId);
    // All of a page together: each question and each command costs round trips.
    await proofs.deleteWhenProven(node, pending, async (blobIds) => {
      signal.throwIfAborted();
      await replication.propose({ type: "forget-replicas", node, life, blobIds });
    });
  }
}
