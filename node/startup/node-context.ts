/** The options of a node, and the state that `node.ts` shares with the startup steps in this folder. */

import type { SpareCatalog } from "../backup/spare-catalog.ts";
import type { Jobs } from "../base/flow/job.ts";
import type { NodeId } from "../base/ids.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import type { Metrics } from "../base/telemetry/metrics.ts";
import type { Address, CatalogView, MemberInfo } from "../catalog/model/types.ts";
import type { CertificateWatcher } from "../config/certificate-watcher.ts";
import type { Config, NodeConfig } from "../config/config.ts";
import type { RepeatedSetting } from "../config/repeated-settings.ts";
import type { RequestedSettings } from "../consensus/membership/member-list.ts";
import type { ReplicatedCatalog } from "../consensus/replicated-catalog.ts";
import type { CatalogReplacement } from "../consensus/snapshot/catalog-fetch.ts";
import type { InitialCatalogPull } from "../consensus/snapshot/initial-catalog-pull.ts";
import type { OperatorKey } from "../encryption/operator-key.ts";
import type { ClientTraffic } from "../maintenance/client-traffic.ts";
import type { BlobHolder } from "../maintenance/disk/blob-holder.ts";
import type { Hello } from "../peers/calls/hello.ts";
import type { MemberIntroduction } from "../peers/invitations/inquiry.ts";
import type { PeerPortOptions } from "../peers/peer-port.ts";
import type { NodeAlert } from "../peers/streams/node-alert.ts";
import type { NodeStatus } from "../peers/streams/node-status.ts";
import type { ClusterSecrets } from "../peers/transport/encryption.ts";
import type { Invitations } from "../service/cluster/invitations.ts";
import type { Target } from "../service/notifications/target.ts";
import type { ChangeListener } from "../service/request/audit-changes.ts";
import type { Service } from "../service/service.ts";
import type { BackupCoverage } from "../storage/backup-coverage.ts";
import type { CopiedDirectory } from "../storage/copied-directory.ts";
import type { ErasureFile } from "../storage/erasure-file.ts";
import type { Incidents } from "../storage/incidents.ts";
import type { NotifiedFile } from "../storage/notified-file.ts";
import type { Repairs } from "../storage/repairs.ts";
import type { SavedCounts } from "../storage/saved-counts.ts";
import type { ScanProgressStore } from "../storage/scrub-progress-file.ts";
import type { SetAside } from "../storage/set-aside.ts";
import type { BlobStore, CatalogStore, OpenedStores } from "../storage/types.ts";
import type { UploadStore } from "../storage/uploads/upload-store.ts";
import type { Environment } from "./environment.ts";
import type { FeatureReport } from "./feature-report.ts";
import type { CloseServer } from "./network.ts";

export interface NodeOptions {
  readonly config: Config;
  /** What the files of settings had more than once when the process started. */
  readonly repeatedSettings?: readonly RepeatedSetting[] | undefined;
  /** The targets that `DEPOSITO_NOTIFY` names. */
  readonly notifyTargets?: readonly Target[];
  /** Given by a caller that repairs files of its own. */
  readonly repairs?: Repairs | undefined;
  readonly nodeId: NodeId;
  /** The arguments that select this node in a command such as `deposito salvage`, for messages. */
  readonly commandArguments?: readonly string[] | undefined;
  readonly logger: Logger;
  readonly environment: Environment;
  /** Aborted to stop gracefully. */
  readonly stop: AbortSignal;
  /** Exits the process immediately after a bug or a disk failure, so that nothing more is acknowledged. */
  readonly die: (error: unknown) => void;
  /** Makes changes that clients rely on, such as the root key. See `prepare-service.ts` for when it runs. */
  readonly prepare?: ((service: Service, onChange: ChangeListener) => Promise<void>) | undefined;
  /** Called when the client-facing ports have opened, also after a restart within the process. */
  readonly onServing?: (() => void) | undefined;
  /** Called with what the cluster has stored about this node, at the start and whenever that may have changed. */
  readonly onOwnRecord?: ((record: MemberInfo) => void) | undefined;
  /** Set by `deposito lend`, whose only user may learn how much space is left. */
  readonly isLent?: boolean | undefined;
  /** The faults of this machine that lie outside the node. The node stays ready. */
  readonly machineAlerts?: (() => readonly NodeAlert[]) | undefined;
  /** The role, zone and machine that the operator gave, if `config` has values that nobody asked for. */
  readonly requestedSettings?: RequestedSettings | undefined;
  /** Called before the node takes part in its cluster. The node exits with the error that it throws. */
  readonly checkCatalog?: ((catalog: CatalogView) => Promise<void>) | undefined;
  /** The peer address of the previous start, if the directory may have been on another machine then. */
  readonly formerAddress?: Address | undefined;
  /** `config.nodes` does not come from a cluster file, so it does not tell where the operator wants the peers. */
  readonly hasDerivedNodes?: boolean;
  /** Peer addresses to which members have moved. */
  readonly contacts?: readonly Address[] | undefined;
  readonly succession?: SuccessionOptions | undefined;
  /** The hosts of all machines, if the server was started with a list of its peers. */
  readonly listedHosts?: readonly string[] | undefined;
  /** With it, the node invites blank machines, and watches the listed ones. */
  readonly list?: ListedPeers | undefined;
  /** Called when the node has caught up with the cluster, unless it is being removed then. */
  readonly onCaughtUp?: (() => void) | undefined;
}

export interface ListedPeer {
  /** `host:port`, as in the machine's URLs. */
  readonly name: string;
  readonly peer: Address;
}

export interface ListedPeers {
  readonly machines: readonly ListedPeer[];
  /** The name of this node's machine. */
  readonly own: string;
  readonly secret: ListSecret;
}

/** What the machines of a list share before they have a cluster secret (`peers/invitations/inquiry.ts`). */
export interface ListSecret {
  readonly text: string;
  /** The root key from which `text` was made, if it was. */
  readonly rootKey?: { readonly id: string; readonly secret: string };
}

/** What a node's directory does not tell about its store, for when it meets another (`store-meetings.ts`). */
export interface SuccessionOptions {
  /** This node has lately founded its store on an empty directory, perhaps where a member has lost its disk. */
  readonly isNewlyFounded?: boolean;
  /** The operator wants no second store. */
  readonly isExisting?: boolean;
  /** The operator keeps this store, whichever other there is. */
  readonly isSeparate?: boolean | undefined;
  /** The operator says so at this start. It concerns the present standby, and not one that is added later. */
  readonly leavesStandby?: boolean | undefined;
  /** The root password in the environment. */
  readonly rootSecret?: string | undefined;
}

/** State that survives a restart of the node within the process. */
export interface CarryOver {
  /** Closes the server that responds to clients between two runs. */
  closeStartupServer: CloseServer | undefined;
  /** Whether the next run starts on a catalog that replaced the current one. */
  hasReplacedCatalog: boolean;
  /** How many runs have ended because their metadata was damaged. */
  damageCount: number;
  /** The TLS certificate of the client-facing ports. Undefined if they serve plain HTTP. */
  readonly certificate: CertificateWatcher | undefined;
}

/** Components and state that become available later than the components that use them. */
export interface LateBindings {
  /** Why startup is waiting or still in progress. Reported to clients. */
  waitReason: string | undefined;
  /** Builds the response to a peer's `hello` call. */
  hello: (() => Hello) | undefined;
  replicated: ReplicatedCatalog | undefined;
  /** The members of the cluster. Undefined while this node has no catalog. */
  members: (() => readonly MemberInfo[]) | undefined;
  services: ReturnType<PeerPortOptions["services"]>;
  /** Set while this node joins a cluster of which it has never had a catalog. */
  isNewcomer?: boolean;
  /** Set while this node has no usable catalog and is fetching one. */
  initialCatalogPull: InitialCatalogPull | undefined;
  /** The catalog to switch to. Set when the node shuts down in order to restart with it. */
  catalogReplacement: CatalogReplacement | undefined;
  /** False after a restore from backup, until the node has determined which replicas are missing from its disk. */
  isCompared: boolean;
  /** What the service adds to this node's status. Absent until the service exists. */
  serviceStatus?: () => FeatureReport & Pick<NodeStatus, "scrub" | "door" | "remotes" | "trustedPrograms" | "trouble">;
  /** Absent while this node has no catalog. */
  findCaller?: PeerPortOptions["findGuest"];
  /** Absent while this node has no catalog, and without a list of peers. */
  greet?: (caller: MemberIntroduction) => MemberIntroduction;
  /** Absent until the node serves. */
  inviter?: {
    readonly service: Pick<Service, "signer" | "remotes">;
    readonly invitations: Pick<Invitations, "issue">;
    readonly meetings: { readonly alert: NodeAlert | undefined };
  };
  diskName?: string | undefined;
  /** Set when the catalog is damaged. Requests in flight are then cut off instead of drained. */
  isCatalogDamaged: boolean;
  /**
   * Set when the data directory is a stale copy or belongs to another node. The node must then not vote or acknowledge.
   */
  isDirectoryForeign: boolean;
}

/** `OpenedStores` whose catalog is known to exist. */
export type StoresWithCatalog = OpenedStores & { readonly catalog: CatalogStore; readonly spare: SpareCatalog };

/** This node's local storage: blobs, free space, scrub progress and unfinished uploads. */
export interface LocalDisk {
  readonly blobs: BlobStore;
  readonly holder: BlobHolder;
  readonly freeBytes: () => number;
  readonly measuredReplicaBytes: () => number | undefined;
  readonly reclaimableBytes: () => number;
  readonly totalBytes: () => number;
  readonly inodesPercent: () => number;
  readonly incidents: Incidents;
  readonly overhead: () => NodeStatus["overhead"];
  readonly scrubFile: ScanProgressStore;
  readonly setAside: SetAside;
  readonly erasureFile: ErasureFile;
  readonly notifiedFile: NotifiedFile;
  readonly counts: SavedCounts;
  readonly coverage: BackupCoverage;
  readonly uploadFiles: UploadStore;
  readonly copied: CopiedDirectory | undefined;
}

/** The context passed to every startup step. */
export interface NodeContext extends NodeOptions {
  readonly nodeConfig: NodeConfig;
  /** The node's own encryption key, and during a rotation the other one after it. */
  readonly operatorKeys: readonly OperatorKey[];
  readonly metrics: Metrics;
  readonly clientTraffic: ClientTraffic;
  readonly jobs: Jobs;
  readonly repairs: Repairs;
  readonly carryOver: CarryOver;
  readonly late: LateBindings;
  /** Disposed in reverse order when the node shuts down. */
  readonly resources: AsyncDisposableStack;
  readonly fatal: (error: unknown) => void;
  readonly onCatalogFetched: (catalogReplacement: CatalogReplacement) => void;
}

/** Extracts the secrets that prove cluster membership, and the peer encryption mode. */
export function secretsOf({ secret, otherSecret, peerEncryption }: Config): ClusterSecrets {
  return { secret, otherSecret, peerEncryption };
}
