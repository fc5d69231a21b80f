/**
 * The `Service` interface: every operation that a client or an operator can perform, independent of the protocol. The
 * HTTP API and the S3 API both call it, and `create-service.ts` implements it.
 */

import type { ClientId } from "../base/ids.ts";
import type { FileName } from "../catalog/model/names.ts";
import type { Action } from "../catalog/model/rights.ts";
import type { ClientRecord, FileRecord } from "../catalog/model/types.ts";
import type { BucketTotals } from "../catalog/tables/bucket-totals.ts";
import type { Requester } from "../consensus/types.ts";
import type { ClusterKeys } from "../encryption/types.ts";
import type { ReplicaMaintenance } from "../maintenance/replica-maintenance.ts";
import type { UploadFollower } from "../peers/types.ts";
import type { LocalHolder, LostReplica } from "../storage/local-holder.ts";
import type { ScrubProgress } from "../storage/types.ts";
import type { UploadHolder } from "../storage/uploads/upload-holder.ts";
import type { KeyOperations } from "./access/access-keys.ts";
import type { RegisterClientContext } from "./access/authentication.ts";
import type { ClientEdit, ClientPage, ClientPageRequest } from "./access/client-admin.ts";
import type { FolderLinkOperations } from "./access/folder-links.ts";
import type { GroupOperations } from "./access/groups.ts";
import type { GuessLimit, Sender } from "./access/guess-limit.ts";
import type { PolicyOperations } from "./access/policies.ts";
import type { UserOperations } from "./access/users.ts";
import type { BatchOperations } from "./batch/types.ts";
import type { ClusterEvent } from "./cluster/cluster-events.ts";
import type { Monitoring } from "./cluster/monitoring.ts";
import type { ClusterOperations } from "./cluster/operations.ts";
import type { Subscribe } from "./events/listen.ts";
import type { WebhookOperations } from "./events/webhooks.ts";
import type { BucketOperations } from "./folders/buckets.ts";
import type { FolderMoves } from "./folders/folder-moves.ts";
import type { PublicationOperations } from "./folders/publications.ts";
import type { RuleOperations } from "./folders/rules.ts";
import type { HealthOperations } from "./health/operations.ts";
import type { StopAnnouncement, StopForecast } from "./health/server-stop.ts";
import type { ClusterStatus } from "./health/types.ts";
import type { MultipartOperations } from "./multipart/operations.ts";
import type { NotificationOperations } from "./notifications/notifier.ts";
import type { BucketUsage, BucketUsageRequest } from "./read/bucket-usage.ts";
import type { ListPage, ListRequest, UsagePage } from "./read/list-types.ts";
import type { BackupStatus, RemoteOperations } from "./remotes/types.ts";
import type { DepositRequest, EditRequest, FileOperations } from "./request/file-requests.ts";
import type { Grant, Proof } from "./request/grant.ts";
import type { ClusterRequests } from "./request-log/cluster-requests.ts";
import type { SpaceOperations } from "./space/operations.ts";
import type { SpaceLeft } from "./space/space-left.ts";
import type {
  DepositResult,
  EditPlan,
  OptimisticGrant,
  ReplicaEvent,
  Retrieval,
  SetSecretOptions,
  Signer,
} from "./types.ts";
import type { UploadRouter } from "./uploads/upload-router.ts";
import type { VersionOperations } from "./versions/operations.ts";
import type { DavLocks } from "./webdav/dav-locks.ts";

/**
 * Operations throw `DepositoError`s whose codes are the API's error slugs.
 *
 * A client's request is `authenticate` followed by one operation. `authenticate` passes the read barrier, and the
 * operation reads the catalog afterwards. That one barrier makes the whole request linearizable, so no operation passes
 * a second one.
 *
 * A write needs no barrier, because the log decides it. It may start with `authenticateOptimistically`, and then passes
 * the barrier only if necessary (`request/run-change.ts`). An operator's changes need none for the same reason.
 * `clusterStatus` and `clusterEvents` need none because they report this node's own view.
 */
export interface Service extends FileOperations, KeyOperations, BatchOperations, ClusterOperations, HealthOperations {
  /** @throws `invalid-header`: a client with the given id exists, but now has a different secret. */
  registerClient(
    label: string | undefined,
    context?: RegisterClientContext,
  ): Promise<{ readonly client: ClientRecord; readonly secret: string }>;
  /** @throws `unauthenticated`, for an unknown client and a wrong secret alike; `too-many-requests`, see `guesses`. */
  authenticate(credentials: Proof, sender?: Sender): Promise<Grant>;
  /** Skips the read barrier if this node already knows the client. For operations that accept `confirm`. */
  authenticateOptimistically(credentials: Proof, sender?: Sender): Promise<OptimisticGrant>;
  readonly users: UserOperations;
  readonly folderLinks: FolderLinkOperations;
  readonly groups: GroupOperations;
  readonly policies: PolicyOperations;
  readonly clusterKeys: ClusterKeys;
  /** Limits the guesses at chosen secrets. The two methods above apply it; whoever uses `signer` must do so too. */
  readonly guesses: Pick<GuessLimit, "gate">;
  /** Whether the grant's request may go on, according to this node's catalog. See `Grant.revalidate`. */
  isValid(grant: Grant): boolean;
  /**
   * Returns the grant for an S3 access key, and the secret that verifies its signatures. Passes the read barrier.
   * Undefined if there is no such client.
   * @throws {DepositoError} `unauthenticated`: the secret is unknown until the client has used it with the HTTP API
   */
  signer(accessKey: string): Promise<Signer | undefined>;
  /** Replaces the client's secret, by default with a random one. Setting the current secret changes nothing. */
  rotateSecret(grant: Grant, context?: SetSecretOptions): Promise<{ readonly secret: string }>;
  /** Like `rotateSecret`, but called by an operator for a client that has lost its secret. */
  resetSecret(clientId: ClientId, context?: SetSecretOptions): Promise<{ readonly secret: string }>;
  /** Lists clients in id order, starting after `after`. For operators. */
  clients(page: ClientPageRequest): Promise<ClientPage>;
  /**
   * Omitted fields are unchanged. An empty label or a quota of 0 removes that setting.
   * @throws {DepositoError} `client-not-found`
   */
  editClient(clientId: ClientId, edit: ClientEdit, requester?: Requester): Promise<ClientRecord>;
  readonly publications: PublicationOperations;
  /**
   * The stored result of a retried deposit, without comparing its bytes. Undefined if the deposit is still to be done.
   */
  storedDeposit(request: Pick<DepositRequest, "grant" | "name" | "idempotency">): Promise<DepositResult | undefined>;
  /** Resumable uploads, whichever node stores them. */
  readonly uploads: Pick<UploadRouter, keyof UploadRouter>;
  readonly buckets: BucketOperations;
  readonly multipart: MultipartOperations;
  readonly space: SpaceOperations;
  spaceLeft(grant: Grant, folder: string): SpaceLeft;
  /** The stored totals of a bucket, or undefined: see `bucketTotalsFor`. */
  bucketTotals(grant: Grant, bucket: string): BucketTotals | undefined;
  /** The buckets of one client or of all, whatever the caller's rights. */
  allBucketUsage(request: BucketUsageRequest): Promise<readonly BucketUsage[]>;
  readonly rules: RuleOperations;
  readonly moves: Pick<FolderMoves, keyof FolderMoves>;
  readonly davLocks: Pick<DavLocks, keyof DavLocks>;
  readonly remotes: RemoteOperations;
  readonly webhooks: WebhookOperations;
  readonly notifications: NotificationOperations;
  readonly versions: VersionOperations;
  retrieve(grant: Grant, name: FileName): Promise<Retrieval>;
  /** See `requireLookup` for `purpose`. */
  record(grant: Grant, name: FileName, purpose?: Action): Promise<FileRecord>;
  /** See `read/look-up.ts` for both. */
  findFile(grant: Grant, name: FileName): FileRecord | undefined;
  hasFolder(grant: Grant, folder: string): Promise<boolean>;
  /** A dry run of `edit`: returns its effect or throws its refusal, and changes nothing. */
  planEdit(request: EditRequest): Promise<EditPlan>;
  /** @throws {DepositoError} `upload-aborted` if the client disconnects. */
  list(request: ListRequest): Promise<ListPage>;
  /** The storage used by the files that `list` would return, per folder. @throws as `list` */
  usage(request: ListRequest): Promise<UsagePage>;
  clusterStatus(): Promise<ClusterStatus>;
  /** What a restore would bring back of the store, a client's files, or a bucket: see `backupStatus`. */
  backupStatus(grant?: Grant, bucket?: string): BackupStatus | undefined;
  /** Call it before showing the problems: see `FetchedFacts.refresh`. */
  refreshFacts(clientId?: ClientId): Promise<void>;
  /** The same for a scrape: see `FetchedFacts.refreshLocal`. */
  refreshLocalFacts(): Promise<void>;
  readonly monitoring: Monitoring;
  readonly requests: ClusterRequests;
  /** See `health/server-stop.ts`. */
  forecastStop(): Promise<StopForecast>;
  readonly stopAnnouncement: StopAnnouncement;
  /**
   * Calls `listener` with the current cluster state and then with each change. Returns a function that unsubscribes.
   */
  clusterEvents(listener: (event: ClusterEvent) => void): () => void;
  /** Reports the replication progress of the client's own files. Returns a function that unsubscribes. */
  replicaEvents(grant: Grant, listener: (event: ReplicaEvent) => void, onLost?: () => void): () => void;
  /** See `events/listen.ts`. */
  fileChanges(grant: Grant, prefix: string): Subscribe;
}

/** The service, plus what only the node itself uses: start, shutdown, and the maintenance of its own replicas. */
export interface RunningService extends Service {
  /** Starts the background work. Call it once the catalog is readable. No event is sent before `prepared` resolves. */
  start(prepared?: Promise<void>): void;
  /** Reports a local replica that another node failed to read. */
  reportLost(lost: LostReplica): void;
  /** This node's blob store as peers use it for their clients. These calls take priority over background work. */
  readonly peerHolder: LocalHolder;
  readonly follower: UploadFollower;
  /** See `ReplicaMaintenance.prove`. */
  readonly prove: ReplicaMaintenance["prove"];
  /** See `ReplicaMaintenance.prune`. */
  readonly prune: ReplicaMaintenance["prune"];
  /** The uploads stored on this node. */
  readonly localUploads: UploadHolder;
  /** See `GuessLimit.trustedPrograms`. */
  trustedPrograms(): readonly string[];
  /** The progress of this node's scrub. */
  scrub(): ScrubProgress;
  /** Stops starting new work, and resolves when the work in flight on this node's disk has finished. */
  close(): Promise<void>;
}
