import type { BlobId, ClientId, NodeId } from "../base/ids.ts";
import type { FileName } from "../catalog/model/names.ts";
import type { Address, ClientRecord, FileRecord } from "../catalog/model/types.ts";
import type { Requester } from "../consensus/types.ts";
import type { ReplicaMaintenance } from "../maintenance/replica-maintenance.ts";
import type { LocalHolder, LostReplica } from "../storage/local-holder.ts";
import type { ScrubProgress } from "../storage/types.ts";
import type { UploadHolder } from "../storage/uploads/upload-holder.ts";
import type { KeyOperations } from "./access/access-keys.ts";
import type { RegisterClientContext } from "./access/authentication.ts";
import type { ClientEdit, ClientPage, ClientPageRequest } from "./access/client-admin.ts";
import type { BatchOperations } from "./batch/types.ts";
import type { BucketOperations } from "./folders/buckets.ts";
import type { PublicationOperations } from "./folders/publications.ts";
import type { RuleOperations } from "./folders/rules.ts";
import type { FileHealth, HealthView } from "./health/types.ts";
import type { WhatIf, WhatIfRequest } from "./health/what-if.ts";
import type { ListPage, ListRequest, UsagePage } from "./read/list-types.ts";
import type { DepositRequest, EditRequest } from "./request/file-requests.ts";
import type { Credentials, Grant } from "./request/grant.ts";
import type { MembershipContext } from "./request/propose-once.ts";
import type {
  ClusterEvent,
  ClusterStatus,
  DepositResult,
  EditPlan,
  FileCursor,
  FileEvent,
  HeldFilesRequest,
  NodeMembership,
  OptimisticGrant,
  RemoveRequest,
  RemoveResult,
  Retrieval,
  SetSecretOptions,
  Signer,
  UnsafeFilesRequest,
  UnsafePage,
  VerifiedFile,
} from "./types.ts";
import type { ClientUploads } from "./uploads/client-uploads.ts";
import type { VersionOperations } from "./versions/operations.ts";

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
    context?: RegisterClientContext,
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
  clients(page: ClientPageRequest): Promise<ClientPage>;
  /** Omitted terms stay; an empty label or a quota of 0 removes it. @throws {DepositoError} `client-not-found` */
  editClient(clientId: ClientId, edit: ClientEdit, requester?: Requester): Promise<ClientRecord>;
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
