import type { BlobInfo } from "../catalog/model/types.ts";
import type { LostReplica } from "../storage/local-holder.ts";
import type { CatalogSnapshot, ScrubProgress } from "../storage/types.ts";
import { GarbageCollector } from "./holder/garbage-collector.ts";
import { LocalProver } from "./holder/local-prover.ts";
import { Reconciler } from "./holder/reconciler.ts";
import { ReplicaProofs } from "./holder/replica-proofs.ts";
import { replaceUnreadableReplica, Scrub } from "./holder/scrub.ts";
import { createUnreachableNodeRemoval } from "./holder/unreachable-node-removal.ts";
import type { MaintenanceOptions } from "./options.ts";

export interface ReplicaMaintenanceOptions extends MaintenanceOptions {
  /** The applied catalog as it stands now; must be closed. */
  readonly snapshotCatalog: () => Promise<CatalogSnapshot>;
}

/** What looks after the replicas of one node, from `start` to `close`. */
export interface ReplicaMaintenance {
  start(): void;
  close(): Promise<void>;
  /** Told of a replica that a reader found damaged or gone. */
  readonly reportLost: (lost: LostReplica) => void;
  /** Whether each is whole here, read from the disk to its end, in the order of `blobs`; null: it cannot be read now. @throws the signal's reason. */
  prove(blobs: readonly BlobInfo[], signal: AbortSignal): Promise<readonly (boolean | null)[]>;
  /** How far the verifying of this node's replicas is. */
  scrubProgress(): ScrubProgress;
}

export function createReplicaMaintenance(options: ReplicaMaintenanceOptions): ReplicaMaintenance {
  const { clients, replication, scrubRecord: record, onReplicasCompared: onCompared } = options;
  const { backgroundThrottle: throttle, urgentThrottle, slowThrottle } = clients;
  const localProver = new LocalProver({ ...options, reportLost: (lost) => void reconciler.reportLost(lost) });
  const proofs = new ReplicaProofs({ ...options, localProver });
  const reconciler = new Reconciler({ ...options, proofs });
  const collector = new GarbageCollector({
    ...options,
    proofs,
    throttle: slowThrottle,
    urgentThrottle,
    reportGone: (blobIds) => reconciler.reportGone(blobIds),
  });
  const nodeRemoval = createUnreachableNodeRemoval({ ...options, proofs, throttle: urgentThrottle });
  const scrub = new Scrub({
    ...options,
    throttle,
    record,
    onCompared,
    reportLost: (lost) => reconciler.reportLost(lost),
    replaceUnreadable: (blobId) => replaceUnreadableReplica(options, blobId),
  });
  return {
    start: () => {
      reconciler.start();
      nodeRemoval.start();
      // Until then the catalog may be older than what this node deleted before it was killed, and that would be missed.
      void replication.caughtUp.then(() => {
        collector.start();
        scrub.start();
      });
    },
    close: async () => {
      localProver.close();
      proofs.close();
      await Promise.all([reconciler, nodeRemoval, collector, scrub].map((worker) => worker.close()));
    },
    reportLost: (lost) => void reconciler.reportLost(lost),
    prove: (blobs, signal) => localProver.prove(blobs, signal),
    scrubProgress: () => scrub.progress,
  };
}
