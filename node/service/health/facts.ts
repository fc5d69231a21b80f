/**
 * All that one node knows of the cluster's health, as one plain record. The forecast and the problems are pure
 * functions of it. A fact that could not be had is undefined, which never counts as good.
 */

import type { ClientId, NodeId } from "../../base/ids.ts";
import type { Limits } from "../../base/settings.ts";
import type { CatalogTotals, MemberRecord, NodeTotals } from "../../catalog/model/types.ts";
import type { UnconfirmedOptOut } from "../../catalog/remotes/opt-outs.ts";
import type { StoreSettings } from "../../catalog/tables/store-settings.ts";
import type { LowSpace } from "../../maintenance/disk/capacity.ts";
import type { KeyView } from "../../maintenance/health/key-state.ts";
import type { UploadCounts } from "../../maintenance/health/placement-counts.ts";
import type { FilesAtRisk, UnreadableCounts } from "../../maintenance/health/risk-counter.ts";
import type { SlowScrub } from "../../maintenance/scrub-progress.ts";
import type { NodeStatus } from "../../peers/streams/node-status.ts";
import type { ProgressStatus } from "../../raft/types.ts";
import type { RefusedDeposit } from "../../storage/incidents.ts";
import type { WebhookStatus } from "../events/webhooks.ts";
import type { Shortage } from "../placement/refused-deposits.ts";
import type { RemoteStatus } from "../remotes/remote-status.ts";
import type { Allowances } from "./allowances.ts";
import type { FailureCost } from "./failure-cost.ts";
import type { Quorums } from "./forecast.ts";
import type { PeerListFacts } from "./peer-list.ts";
import type { TranslatedPolicy } from "./translated-policies.ts";

/**
 * A learner follows the log and stores replicas but does not vote, either permanently or until it has nearly caught up.
 */
export type Membership = "voter" | "learner" | "leaving";

/** `unknown`: no contact with the node since this process started. */
export type NodeState = "up" | "down" | "unknown";

/**
 * A node's state in one word. A change that an operator requested takes precedence. Next comes `away`: the node has
 * been silent for so long that its replicas are recreated on other nodes. Otherwise it is the `NodeState`.
 */
export type NodeCondition = "lost" | "leaving" | "draining" | "away" | NodeState;

/** How many replicas a node has, must still create, and must still delete. */
export type NodeReplicas = Pick<NodeTotals, "present" | "missing" | "pendingDeletion">;

/** The replicas of all files, counted by state. `present` may exceed `wanted`. */
export interface ReplicaTotals {
  readonly wanted: number;
  readonly present: number;
  /** Assigned to a node that has yet to create them. */
  readonly missing: number;
  /** The missing replicas that their node once had, and found damaged or gone. */
  readonly damaged: number;
  /** Stored on unreachable nodes. */
  readonly away: number;
  /** Wanted, but no node is available for them. */
  readonly unplaced: number;
}

/** A follower's replication progress, as its leader sees it. */
export interface FollowerProgress extends Omit<ProgressStatus, "isCaughtUp"> {
  /** Entries of the leader's log that the follower has not acknowledged. */
  readonly lagEntries: number;
}

export interface NodeFacts {
  readonly member: MemberRecord;
  readonly membership: Membership;
  readonly state: NodeState;
  readonly condition: NodeCondition;
  readonly replicas: NodeReplicas;
  readonly status: NodeStatus | undefined;
  /** From the leader's last status. Undefined for the leader itself, and if there is no leader. */
  readonly progress: FollowerProgress | undefined;
  readonly lastSeenWallMs: number | undefined;
}

export interface Facts {
  /** The node that gathered the facts. */
  readonly self: NodeId;
  readonly nowMs: number;
  readonly limits: Pick<Limits, "minFreeBytes">;
  readonly cluster: string;
  readonly leader: NodeId | undefined;
  readonly term: number;
  readonly commitIndex: number;
  /** The cluster's level (`catalog/model/level.ts`). */
  readonly level: number;
  readonly nodes: readonly NodeFacts[];
  readonly totals: CatalogTotals;
  /** The number of current files. It includes the hidden files of multipart uploads until `uploads` is known. */
  readonly files: number;
  /** How many of `files` are known to be folder markers. */
  readonly folderMarkers: number;
  readonly uploads: UploadCounts | undefined;
  readonly settings: StoreSettings;
  readonly replicas: ReplicaTotals;
  /** `isExact`: no node has gone away or returned since the files were counted. */
  readonly risk: FilesAtRisk & { readonly isExact: boolean };
  readonly unreadable: UnreadableCounts;
  /** The cluster's encryption keys. The last one encrypts new files. */
  readonly keys: readonly KeyView[];
  readonly quorums: Quorums;
  readonly failureCost: FailureCost;
  readonly peerList: PeerListFacts;
  /** As each node last reported it. */
  readonly lowSpace: LowSpace<NodeId>;
  readonly refusals: readonly RefusedDeposit[];
  readonly shortages: readonly Shortage[];
  /** As of the last refresh for an operator. */
  readonly allowances: Allowances;
  /** The problems of the previous status. A listed problem ends only well below its threshold. */
  readonly listed: readonly { readonly code: string; readonly subject: string; readonly owner?: ClientId }[];
  readonly slowScrub: SlowScrub | undefined;
  readonly remotes: readonly RemoteStatus[];
  /** As of the last `FetchedFacts.refresh`, like the next. */
  readonly webhooks: readonly WebhookStatus[];
  /** The folders of each client's buckets that everyone may write. */
  readonly writableBuckets: ReadonlyMap<ClientId, readonly string[]>;
  /** As of the last refresh for an operator. */
  readonly translatedPolicies: readonly TranslatedPolicy[];
  /** The first few, as of the last refresh for an operator. */
  readonly unconfirmedOptOuts: readonly UnconfirmedOptOut[];
}
