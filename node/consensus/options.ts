import type { Clock } from "../base/clock.ts";
import type { Incarnation, NodeId } from "../base/ids.ts";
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

/** What a replicated catalog is made from. */
export interface ReplicatedCatalogOptions {
  readonly self: NodeId;
  readonly incarnation: Incarnation;
  /** How often this node was started: makes read positions unique. */
  readonly boots: number;
  readonly startCounter: StartCounter;
  readonly stores: Pick<OpenedStores, "log" | "installCatalog" | "discardCatalog" | "space"> & {
    readonly catalog: CatalogStore;
  };
  readonly send: (to: NodeId, frame: PeerFrame) => void;
  /** Bytes of frames that wait for the link to that node. */
  readonly queuedBytes: (to: NodeId) => number;
  readonly peers: Pick<PeerClient, "snapshotChunk">;
  /** A node's last status. */
  readonly gossipOf: Gossip["of"];
  /** Whether this node finds that one without a catalog too. */
  readonly isAtConfiguredAddress: (node: NodeId) => boolean;
  /** Why the other nodes refuse this one, where they do. */
  readonly refusal: () => string | undefined;
  readonly settings: RaftSettings;
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly logger: Logger;
  readonly metrics: Metrics | undefined;
  readonly tuning: ReplicationTuning;
  /** Undefined in production. */
  readonly observer?: ReplicationObserver | undefined;
  /** Whether the catalog has just taken the place of another one. */
  readonly wasCatalogReplaced: boolean;
  /** The node must end, and begin anew on this. */
  readonly onFetched: (replacement: CatalogReplacement) => void;
  /** A bug or a storage failure: the process must end. `catalog-damaged` asks for a new catalog from the peers. */
  readonly onFatal: (error: unknown) => void;
}

/** Lets the simulator check consensus and catalog after every step. */
export interface ReplicationObserver {
  /** Wraps `core`, which starts `from` there over this catalog. The wrapper must pass every call on. */
  watch(core: ConsensusCore, from: RaftOptions, catalog: CatalogMeta): ConsensusCore;
  /** The catalog shows these entries. */
  applied(batch: AppliedBatch, to: Pick<Applier, "meta" | "catalog">): void;
  /** The catalog was replaced by a peer's; `watch` is called next. */
  installed(): void;
  /** A node without a usable catalog got one from a peer; `watch` is called next. */
  firstCatalogInstalled(): void;
}

/** Intervals, time limits and bounds of replication. */
export interface ReplicationTuning extends RetentionLimits, ApplyLimits {
  /** The catalog is synced, and the log trimmed, after this many entries. */
  readonly syncEveryEntries: number;
  /** Catalog digests are compared at every multiple of this; the same on all nodes. */
  readonly checkpointEntries: number;
  /** A command is remembered for this many entries; the same on all nodes. */
  readonly commandWindowEntries: number;
  readonly snapshots: ChunkLimits;
  /** A client's request waits no longer than this for a majority. */
  readonly quorumTimeoutMs: number;
  /** Proposals of so many bytes do not wait until the former ones are committed. */
  readonly maxProposalBatchBytes: number;
  /** Bounds of the consensus core. */
  readonly core: Pick<RaftOptions, "maxAppendBytes" | "maxInflightAppends" | "maxUncommittedBytes" | "maxCachedBytes">;
}

export const defaultTuning: ReplicationTuning = {
  syncEveryEntries: 8192,
  keepEntries: 8192,
  activePeerBytes: 1 << 30,
  activePeerCatalogRatio: 4,
  awayPeerCatalogRatio: 0.25,
  maxUnappliedEntries: 65_536,
  maxUnappliedBytes: 32 << 20,
  checkpointEntries,
  commandWindowEntries,
  snapshots: defaultChunkLimits,
  quorumTimeoutMs: 5000,
  maxProposalBatchBytes: 1 << 20,
  core: { maxAppendBytes: 64 << 10, maxInflightAppends: 16, maxUncommittedBytes: 64 << 20, maxCachedBytes: 16 << 20 },
};
