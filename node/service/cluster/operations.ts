/** What an operator does to the cluster as a whole: its members, its leader, its level and the store's settings. */

import type { NodeId } from "../../base/ids.ts";
import type { Address } from "../../catalog/model/types.ts";
import type { MemberSettings } from "../../catalog/placement/members.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import type { StoreSettingsChange } from "../../catalog/tables/store-settings.ts";
import type { ReplicaMaintenance } from "../../maintenance/replica-maintenance.ts";
import { countPlainFiles, requestEncryption } from "../encryption/plain-files.ts";
import { clusterJobs } from "../jobs/cluster-jobs.ts";
import type { Consent } from "../request/consent.ts";
import type { MembershipContext } from "../request/propose-once.ts";
import type { FileCursor } from "../types.ts";
import { encryptionKeyOperations } from "./encryption-keys.ts";
import { moveLeadership } from "./leadership.ts";
import { addMember, drainMember, raiseLevel, removeMachine, removeMember, setMember } from "./members.ts";
import { pruneNode } from "./prune-node.ts";
import type { RemovalOptions } from "./removal-consequences.ts";
import { setStoreSettings } from "./store-settings.ts";

type Removal = MembershipContext & { readonly acceptLoss: boolean };

export type ClusterOperations = ReturnType<typeof clusterOperations>;

export function clusterOperations(options: RemovalOptions, localReplicas: ReplicaMaintenance) {
  return {
    clusterName: () => readMeta(options.replication.catalog).clusterName,
    clusterJobs: () => clusterJobs(options),
    addMember: (id: NodeId, peer: Address, context?: MembershipContext) => addMember(options, id, peer, context),
    removeMember: (id: NodeId, how: Removal) => removeMember(options, id, how),
    /** Removes all nodes of a machine. Returns those that have yet to leave. */
    removeMachine: (machine: string, how: Removal) => removeMachine(options, machine, how),
    setMember: (id: NodeId, settings: MemberSettings, context?: MembershipContext) =>
      setMember(options, id, settings, context),
    drainMember: (id: NodeId, how: MembershipContext & { readonly cancel: boolean }) => drainMember(options, id, how),
    pruneNode: (id: NodeId, isDryRun: boolean) => pruneNode(options, localReplicas, id, isDryRun),
    moveLeadership: (to: NodeId) => moveLeadership(options, to),
    setStoreSettings: (change: StoreSettingsChange, context?: MembershipContext) =>
      setStoreSettings(options, change, context),
    encryptionKeys: encryptionKeyOperations(options),
    plainFiles: (after: FileCursor | undefined) => countPlainFiles(options, after),
    requestEncryption: (isRunning: boolean, consent?: Consent) => requestEncryption(options, isRunning, consent),
    raiseLevel: () => raiseLevel(options),
  };
}
