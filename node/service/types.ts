import type { OnAbort } from "../base/flow/semaphore.ts";
import type { BlobId, ClientId, NodeId, Version } from "../base/ids.ts";
import type { FileName } from "../catalog/model/names.ts";
import type {
  Address,
  CatalogTotals,
  ClientRecord,
  Command,
  DepositOutcome,
  FileRecord,
  MemberRecord,
  NodeTotals,
  Preconditions,
} from "../catalog/model/types.ts";
import type { DeleteMarker } from "../catalog/versions/history-entries.ts";
import type { Requester } from "../consensus/types.ts";
import type { FileState } from "../maintenance/health/file-state.ts";
import type { FilesAtRisk } from "../maintenance/health/risk-counter.ts";
import type { ReplicaMaintenance } from "../maintenance/replica-maintenance.ts";
import type { NodeStatus } from "../peers/streams/node-status.ts";
import type { ProgressStatus } from "../raft/types.ts";
import type { LocalHolder, LostReplica } from "../storage/local-holder.ts";
import type { ScrubProgress } from "../storage/types.ts";
import type { UploadHolder } from "../storage/uploads/upload-holder.ts";
import type { KeyOperations } from "./access/access-keys.ts";
import type { BatchOperations, SharedProposer } from "./batch/types.ts";
import type { BucketOperations } from "./folders/buckets.ts";
import type { PublicationOperations } from "./folders/publications.ts";
import type { RuleOperations } from "./folders/rules.ts";
import type { FileHealth, HealthView } from "./health/types.ts";
import type { WhatIf, WhatIfRequest } from "./health/what-if.ts";
import type { ListPage, ListRequest, UsagePage } from "./read/list-types.ts";
import type { DepositRequest, EditRequest } from "./request/file-requests.ts";
import type { Grant } from "./request/grant.ts";
import type { RequestIdempotency } from "./request/idempotency.ts";
import type { MembershipContext } from "./request/propose-once.ts";
import type { ClientUploads } from "./uploads/client-uploads.ts";
import type { VersionOperations } from "./versions/operations.ts";

export type * from "./read/list-types.ts";
export type * from "./request/file-requests.ts";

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

/** A client's id and secret. Checking the same object again costs less. */
export interface Credentials {
  readonly clientId: string;
  readonly secret: string;
}

/**
 * Everything a depositor or operator can do, without HTTP. Every verb throws `DepositoError`s whose codes are the
 * contract's slugs.
 *
 * A depositor's request is `authenticate` and then one verb. `authenticate` passes the read barrier, and the verb reads
 * the catalog after it: one barrier makes the whole request linearizable, so no verb passes a second one. A change needs
 * none, because the log decides it: after `authenticateOptimistically` it passes the barrier itself if it must (`run-change.ts`).
 * `clusterStatus` and `clusterEvents` need none: they tell how this node sees things. Neither do an operator's changes:
 * they are decided in the log.
 */
export interface Service extends KeyOperations, BatchOperations {
  /** @throws `invalid-header`: the client of these credentials exists, and has another secret now. */
  registerClient(
    label: string | undefined,
    context?: Pick<RequestContext, "isAborted"> & { readonly credentials?: Credentials | undefined },
  ): Promise<{ readonly client: ClientRecord; readonly secret: string }>;
  /** @throws `unauthenticated`: the same for an unknown client and a wrong secret. */
  authenticate(credentials: Credentials): Promise<Grant>;
  /** For verbs that take `confirm`: does not wait for the barrier where this node knows the client already. */
  authenticateOptimistically(credentials: Credentials): Promise<OptimisticGrant>;
  /** Whether the secret that proved it still opens anything, as far as this node has applied. */
  isValid(grant: Grant): boolean;
  /**
   * What the client with this access key may do, and the secret that checks its signatures, behind the read barrier.
   * Undefined: no client.
   * @throws {DepositoError} `unauthenticated`: the secret is unknown until the client has used it with the HTTP API
   */
  signer(accessKey: string): Promise<Signer | undefined>;
  /** The new secret is random if left out; setting the one that the client has changes nothing. */
  rotateSecret(grant: Grant, context?: SetSecretOptions): Promise<{ readonly secret: string }>;
  /** The same for a client that has lost its own, by operators. */
  resetSecret(clientId: ClientId, context?: SetSecretOptions): Promise<{ readonly secret: string }>;
  /** Clients by id after `after`, for operators. */
  clients(page: {
    readonly after: ClientId | undefined;
    readonly limit: number;
  }): Promise<{ readonly clients: readonly ClientRecord[]; readonly next: ClientId | undefined }>;
  /** Omitted terms stay; an empty label or a quota of 0 removes it. @throws {DepositoError} `client-not-found` */
  editClient(
    clientId: ClientId,
    edit: Pick<Extract<Command, { type: "edit-client" }>, "label" | "quotaBytes" | "isDisabled">,
    requester?: Requester,
  ): Promise<ClientRecord>;
  readonly publications: PublicationOperations;
  deposit(request: DepositRequest): Promise<DepositResult>;
  /** The result of a repeated deposit, whatever its bytes; undefined if it was not carried out. */
  storedDeposit(request: Pick<DepositRequest, "grant" | "name" | "idempotency">): Promise<DepositResult | undefined>;
  /** Uploads in parts, on any node. */
  readonly uploads: ClientUploads;
  readonly buckets: BucketOperations;
  readonly rules: RuleOperations;
  readonly versions: VersionOperations;
  retrieve(grant: Grant, name: FileName): Promise<Retrieval>;
  record(grant: Grant, name: FileName): Promise<FileRecord>;
  /** The standing of a file whose record one of these verbs returned. */
  health(record: FileRecord): FileHealth;
  /** The same for many files, by the present state of the nodes. */
  healthView(): HealthView;
  /**
   * The standing of a file after each of its nodes has read its replica to the end, with its present record.
   * @throws {DepositoError} `file-not-found`: it was removed meanwhile; the signal's reason
   */
  verify(record: FileRecord, signal: AbortSignal): Promise<VerifiedFile>;
  edit(request: EditRequest): Promise<FileRecord>;
  /**
   * Waits until a file has all replicas that `record` wants, or is changed again; at most `withinMs`, or until `signal`
   * aborts. Returns its present record.
   */
  whenReplicated(
    record: FileRecord,
    until: { readonly withinMs: number; readonly signal: AbortSignal },
  ): Promise<FileRecord>;
  /** The effect of an `edit`, or its refusal; changes nothing. */
  planEdit(request: EditRequest): Promise<EditPlan>;
  remove(name: FileName, request: RemoveRequest): Promise<RemoveResult>;
  /** @throws {DepositoError} `upload-aborted` once the client has left. */
  list(request: ListRequest): Promise<ListPage>;
  /** What the files take that `list` would find, folder by folder. @throws likewise */
  usage(request: ListRequest): Promise<UsagePage>;
  clusterStatus(): Promise<ClusterStatus>;
  /** Files that are not safe, of one client or of all. @throws {DepositoError} `upload-aborted` once the client has left. */
  unsafeFiles(request: UnsafeFilesRequest): Promise<UnsafePage<FileCursor>>;
  /** As `whatIf` of `what-if.ts`. */
  whatIf(request: WhatIfRequest): Promise<WhatIf>;
  /** Files that keep a node from being emptied until an operator acts. @throws likewise, and `node-not-found` */
  heldFiles(request: HeldFilesRequest): Promise<UnsafePage<BlobId>>;
  /** Calls `listener` with the present state of the group, and then with each change, until the result is called. */
  clusterEvents(listener: (event: ClusterEvent) => void): () => void;
  /** Reports the progress of the replicas of the client's own files, until the result is called. */
  fileEvents(grant: Grant, listener: (event: FileEvent) => void): () => void;
  addMember(id: NodeId, peer: Address, context?: MembershipContext): Promise<NodeMembership>;
  removeMember(id: NodeId, options: MembershipContext & { readonly acceptLoss: boolean }): Promise<NodeMembership>;
  drainMember(id: NodeId, options: MembershipContext & { readonly cancel: boolean }): Promise<NodeMembership>;
  moveLeadership(to: NodeId): Promise<{ readonly term: number }>;
  raiseLevel(): Promise<{ readonly level: number }>;
}

/** The depot of a running node, with the upkeep of the replicas on its own disk. */
export interface RunningService extends Service {
  /** Starts the upkeep of this node's replicas; called once the catalog can be read. */
  start(): void;
  /** Called with a replica that was found damaged or gone while another node read it. */
  reportLost(lost: LostReplica): void;
  /** This node's disk, for the clients of peers, which have priority over its own background work. */
  readonly peerHolder: LocalHolder;
  /** As `ReplicaMaintenance` has it. */
  readonly prove: ReplicaMaintenance["prove"];
  /** The uploads that this node itself keeps. */
  readonly localUploads: UploadHolder;
  /** The progress of this node's scrub. */
  scrub(): ScrubProgress;
  /** Starts nothing new; resolves when what is under way on this node's disk has ended. */
  close(): Promise<void>;
}
