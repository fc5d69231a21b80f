/** The dependencies and tuning parameters of `ReplicatedCatalog`, with the default limits and timeouts. */

import type { SpareCatalog } from "../backup/spare-catalog.ts";
import type { Clock } from "../base/clock.ts";
import type { Incarnation, NodeId } from "../base/ids.ts";
import { memoryBudgets } from "../base/memory-budgets.ts";
import type { RandomSource } from "../base/random-source.ts";
import type { RaftSettings } from "../base/settings.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import type { Metrics } from "../base/telemetry/metrics.ts";
import type { CatalogMeta } from "../catalog/apply/apply.ts";
import { commandWindowEntries } from "../catalog/model/limits.ts";
import type { PeerClient, PeerFrame } from "../peers/types.ts";
import type { ConsensusCore, RaftOptions } from "../raft/types.ts";
import type { CatalogStore, OpenedStores } from "../storage/types.ts";
import type { AppliedBatch, Applier } from "./log/applier.ts";
import type { ApplyLimits } from "./log/apply-queue.ts";
import { checkpointEntries } from "./log/checkpoints.ts";
import type { RetentionLimits } from "./log/log-retention.ts";
import type { StartCounter } from "./membership/start-counter.ts";
import type { CatalogReplacement } from "./snapshot/catalog-fetch.ts";
import { type ChunkLimits, defaultChunkLimits } from "./snapshot/snapshot-server.ts";
import type { Gossip } from "./types.ts";

export interface ReplicatedCatalogOptions {
  readonly self: NodeId;
  readonly incarnation: Incarnation;
  /** How many times this node has started. Makes read positions unique across restarts. */
  readonly boots: number;
  readonly startCounter: StartCounter;
  readonly stores: Pick<OpenedStores, "log" | "installCatalog" | "discardCatalog" | "space"> & {
    readonly catalog: CatalogStore;
    readonly spare: Pick<SpareCatalog, "needsLogAfter">;
  };
  readonly send: (to: NodeId, frame: PeerFrame) => void;
  /** The bytes of frames that are queued for sending to a node. */
  readonly queuedBytes: (to: NodeId) => number;
  readonly peers: Pick<PeerClient, "snapshotChunk">;
  /** A node's last status. */
  readonly gossipOf: Gossip["of"];
  /** Whether `node` is at its configured address, so that it can be reached without a catalog. */
  readonly isAtConfiguredAddress: (node: NodeId) => boolean;
  /** Why the other nodes refuse this node, if they do. */
  readonly refusal: () => string | undefined;
  /** The members in whose place something runs with an empty disk. */
  readonly blankNodes: () => readonly NodeId[];
  /** Called when the leader lacks an entry that this node has committed. Nothing has been overwritten. */
  readonly onContradicted: () => void;
  /** Called with the index of an applied entry that gave an existing version another blob. */
  readonly onRewritten?: (index: number) => void;
  readonly settings: RaftSettings;
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly logger: Logger;
  readonly metrics: Metrics | undefined;
  readonly tuning: ReplicationTuning;
  /** Undefined in production. */
  readonly observer?: ReplicationObserver | undefined;
  /** Whether the catalog has just replaced a previous one. */
  readonly wasCatalogReplaced: boolean;
  /** Called when a replacement catalog is ready. The node must stop, and restart on the replacement. */
  readonly onFetched: (replacement: CatalogReplacement) => void;
  /**
   * Called on a bug or storage failure; the process must exit. `catalog-damaged` calls for a new catalog from a peer.
   */
  readonly onFatal: (error: unknown) => void;
}

/** Lets the simulator check consensus and catalog after every step. */
export interface ReplicationObserver {
  /** Wraps `core`, which starts with the options `from` on this catalog. The wrapper must forward every call. */
  watch(core: ConsensusCore, from: RaftOptions, catalog: CatalogMeta): ConsensusCore;
  /** The batch is now visible in the catalog. */
  applied(batch: AppliedBatch, to: Pick<Applier, "meta" | "catalog">): void;
  /** The catalog was replaced by a peer's; `watch` is called next. */
  installed(): void;
  /** A node without a usable catalog received one from a peer; `watch` is called next. */
  firstCatalogInstalled(): void;
}

/** Intervals, timeouts and limits of replication. */
export interface ReplicationTuning extends RetentionLimits, ApplyLimits {
  /** The catalog is synced, and the log trimmed, after this many entries or bytes. One entry may hold 256 files. */
  readonly syncEveryEntries: number;
  readonly syncEveryBytes: number;
  /** Catalog digests are compared at every multiple of this index. Must be the same on all nodes. */
  readonly checkpointEntries: number;
  /** A command's id is remembered for this many entries, for deduplication. Must be the same on all nodes. */
  readonly commandWindowEntries: number;
  readonly snapshots: ChunkLimits;
  /** How long a client's request may wait for a majority. */
  readonly quorumTimeoutMs: number;
  /** How much longer it waits on the only voter, whose disk may be spinning up. No other node could answer sooner. */
  readonly soleVoterExtraMs: number;
  /** Once this many bytes of proposals are queued, they do not wait for the previous batch to commit. */
  readonly maxProposalBatchBytes: number;
  /** Limits of the Raft core. */
  readonly core: Pick<RaftOptions, "maxAppendBytes" | "maxInflightAppends" | "maxUncommittedBytes" | "maxCachedBytes">;
}

export const defaultTuning: ReplicationTuning = {
  syncEveryEntries: 8192,
  syncEveryBytes: 8 << 20,
  keepEntries: 8192,
  keepBytes: 8 << 20,
  activePeerBytes: 1 << 30,
  activePeerCatalogRatio: 4,
  awayPeerCatalogRatio: 0.25,
  maxUnappliedEntries: 65_536,
  get maxUnappliedBytes() {
    return memoryBudgets().pendingEntryBytes;
  },
  checkpointEntries,
  commandWindowEntries,
  snapshots: defaultChunkLimits,
  quorumTimeoutMs: 5000,
  soleVoterExtraMs: 25_000,
  maxProposalBatchBytes: 1 << 20,
  get core() {
    const { backlogBytes: maxUncommittedBytes, entryCacheBytes: maxCachedBytes } = memoryBudgets();
    return { maxAppendBytes: 64 << 10, maxInflightAppends: 16, maxUncommittedBytes, maxCachedBytes };
  },
};
