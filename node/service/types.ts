import type { OnAbort } from "../base/flow/semaphore.ts";
import type { BlobId, NodeId, Version } from "../base/ids.ts";
import type { Preconditions } from "../catalog/commands/command-types.ts";
import type { FileName } from "../catalog/model/names.ts";
import type {
  CatalogTotals,
  DeleteMarker,
  DepositOutcome,
  FileRecord,
  MemberRecord,
  NodeTotals,
} from "../catalog/model/types.ts";
import type { Replication } from "../consensus/types.ts";
import type { FileState } from "../maintenance/health/file-state.ts";
import type { FilesAtRisk } from "../maintenance/health/risk-counter.ts";
import type { NodeStatus } from "../peers/streams/node-status.ts";
import type { ProgressStatus } from "../raft/types.ts";
import type { FileHealth } from "./health/types.ts";
import type { Grant } from "./request/grant.ts";
import type { RequestIdempotency } from "./request/idempotency.ts";

/** What every change has besides its own facts. */
export interface RequestContext {
  /**
   * Whether the client has left; it may then have asked another node for the same. Left out: nothing waits for the
   * answer.
   */
  readonly isAborted?: (() => boolean) | undefined;
  /** Calls `told` when the client leaves; the result ends that. Left out: as above. */
  readonly onAbort?: OnAbort | undefined;
  /** Whether bytes from the client wait here to be read; left out if that is unknown. */
  readonly hasUnreadBytes?: (() => boolean) | undefined;
  /** Where the client may repeat the request, which then counts once. */
  readonly idempotency?: RequestIdempotency | undefined;
  /** The log refuses the change once the secret that proved this was replaced. */
  readonly grant: Grant;
  /** Orders the change together with those of other files, whose bytes go to the same nodes. */
  readonly batch?: SharedProposer | undefined;
  /** From `authenticateOptimistically`; left out if the read barrier was passed. Called only where that is needed. */
  readonly confirm?: (() => Promise<void>) | undefined;
}

export interface VerifiedFile {
  readonly record: FileRecord;
  readonly health: FileHealth;
}

export interface DepositResult {
  readonly outcome: DepositOutcome;
  readonly record: FileRecord;
}

export interface Retrieval {
  readonly record: FileRecord;
  /** The bytes of `[start, end)` at once, not to be written to, where this door has them in memory. */
  readCached(range: { readonly start: number; readonly end: number }): Uint8Array | undefined;
  /**
   * Verified bytes of `[start, end)` from any replica; continues with another one if that fails. A chunk is valid until
   * the next one, or the end, is asked for.
   * @throws {DepositoError} from the iteration, before the first chunk or in the middle: `not-enough-nodes` when no replica can be read
   *   (on) now, also because the file was replaced and its bytes deleted meanwhile; `file-lost` when no node has one any more.
   */
  read(range: { readonly start: number; readonly end: number }, signal: AbortSignal): AsyncIterable<Uint8Array>;
}

/** A grant by what this node knows, which may be out of date. */
export interface OptimisticGrant {
  readonly grant: Grant;
  /**
   * Passes the read barrier; resolves if the credentials are still valid. Not needed for changes, which the log checks.
   * @throws {DepositoError} `unauthenticated`, `no-quorum`, …
   */
  readonly confirm: () => Promise<void>;
}

/** What a door passes on of a `DELETE /v1/files/{name}`. */
export interface RemoveRequest extends Preconditions, RequestContext {
  /** As in the command `remove`. */
  readonly needsNoFile?: true | undefined;
}

/** `marker`: the delete marker of S3 that the removal has left; not known where the request was repeated. */
export interface RemoveResult {
  readonly marker?: DeleteMarker | undefined;
}

/** What an edit would bring about. */
export interface EditPlan {
  readonly replicas: number;
  readonly bytesToCopy: number;
  readonly bytesToFree: number;
  readonly copyTo: readonly PlannedSpace[];
  readonly freeOn: readonly PlannedSpace[];
}
/** The room that a node has left afterwards; undefined if its free bytes are unknown. */
export interface PlannedSpace {
  readonly node: NodeId;
  readonly roomAfterBytes: number | undefined;
}

/** A learner follows and stores, but does not vote: for ever, or until it has nearly caught up. */
export type Membership = "voter" | "learner" | "leaving";
/** `unknown`: never heard of since this process started. */
export type NodeState = "up" | "down" | "unknown";

/** The progress of a change of membership. */
export interface NodeMembership {
  readonly node: NodeId;
  readonly membership: Membership | "removed";
}

/**
 * A node's state in one word: the change that an operator has ordered; else `away`, if it has been silent for so long
 * that its replicas are made on others; else whether it is up.
 */
export type NodeCondition = "lost" | "leaving" | "draining" | "away" | NodeState;

/** How many replicas a node has, is to make, and is to delete. */
export type NodeReplicas = Pick<NodeTotals, "present" | "missing" | "doomed">;

/** The replicas of all files, each counted by its present state; more may be `present` than are wanted. */
export interface ReplicaTotals {
  readonly wanted: number;
  readonly present: number;
  /** A node is to make them. */
  readonly missing: number;
  /** Missing ones whose node had them, and found them damaged or gone. */
  readonly damaged: number;
  /** Made, on nodes that are out of reach. */
  readonly away: number;
  /** There is no node to make them on. */
  readonly unplaced: number;
}

/** A change in the group, as this node sees it. */
export type ClusterEvent =
  /** What the group lacks of the wanted replicas. */
  | ({ readonly type: "repair" } & Omit<ReplicaTotals, "wanted" | "present"> & FilesAtRisk)
  /** The progress of a node that is being emptied, or is away. */
  | {
      readonly type: "emptying";
      readonly node: NodeId;
      readonly condition: NodeCondition;
      readonly replicas: NodeReplicas;
    }
  | { readonly type: "leader"; readonly leader: NodeId | undefined; readonly term: number }
  | { readonly type: "node"; readonly node: NodeId; readonly state: NodeState }
  | { readonly type: "member"; readonly node: NodeId; readonly membership: Membership | "removed" };

/** The progress of the replicas of one of a client's own files. */
export interface FileEvent {
  readonly type: "file";
  readonly name: FileName;
  readonly version: Version;
  readonly replicas: number;
  readonly present: number;
  readonly missing: number;
  readonly state: FileState;
}

/** How far a follower is, by its leader. */
export interface FollowerProgress extends ProgressStatus {
  /** Entries of the leader's log that the follower has not acknowledged. */
  readonly lagEntries: number;
}

export interface ClusterStatus {
  readonly cluster: string;
  readonly leader: NodeId | undefined;
  readonly term: number;
  readonly commitIndex: number;
  /** The level of the group (`catalog/model/level.ts`). */
  readonly level: number;
  readonly nodes: readonly {
    readonly member: MemberRecord;
    readonly membership: Membership;
    readonly state: NodeState;
    readonly condition: NodeCondition;
    readonly replicas: NodeReplicas;
    readonly status: NodeStatus | undefined;
    /** By the leader's last status; undefined for the leader itself, and without a leader. */
    readonly progress: FollowerProgress | undefined;
    readonly lastSeenWallMs: number | undefined;
  }[];
  readonly totals: CatalogTotals;
  readonly replicas: ReplicaTotals;
  /** `isExact`: no node went away or came back since it was counted. */
  readonly risk: FilesAtRisk & { readonly isExact: boolean };
  /** What only an operator can mend in this group, and how; undefined where no such thing is known. */
  readonly trouble: string | undefined;
}

export interface UnsafeFile extends FileHealth {
  readonly record: FileRecord;
}

/** A page, made from a limited number of records: so it may be short or empty and still have a `next`. */
export interface UnsafePage<Cursor> {
  readonly files: readonly UnsafeFile[];
  /** The last record that was read; undefined at the end. */
  readonly next: Cursor | undefined;
}

export interface PageRequest<Cursor> {
  readonly after: Cursor | undefined;
  readonly limit: number;
  /** Whether the client has left. */
  readonly isAborted: () => boolean;
}

/** A file's place in the order of all: by client, then by name. */
export type FileCursor = Pick<FileRecord, "clientId" | "name">;

export interface UnsafeFilesRequest extends PageRequest<FileCursor> {
  /** Undefined: the files of all clients, for operators. */
  readonly grant: Grant | undefined;
  /** Undefined: in any state but `safe`. */
  readonly state: Exclude<FileState, "safe"> | undefined;
}

export interface HeldFilesRequest extends PageRequest<BlobId> {
  readonly node: NodeId;
}

/** What a new secret is set with. */
export interface SetSecretOptions extends Pick<Partial<RequestContext>, "isAborted"> {
  readonly secret?: string | undefined;
}

/** A client that signs its requests. */
export interface Signer {
  readonly grant: Grant;
  readonly secret: string;
}

/** Puts the commands of one request's files into one log entry. */
export type SharedProposer = Pick<Replication, "propose" | "proposeAll">;
