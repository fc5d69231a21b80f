import type { NodeId } from "../base/ids.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import type { Metrics } from "../base/telemetry/metrics.ts";
import type { MemberInfo } from "../catalog/model/types.ts";
import type { CertificateWatcher } from "../config/certificate-watcher.ts";
import type { Config, NodeConfig } from "../config/config.ts";
import type { ReplicatedCatalog } from "../consensus/replicated-catalog.ts";
import type { CatalogReplacement } from "../consensus/snapshot/catalog-fetch.ts";
import type { InitialCatalogPull } from "../consensus/snapshot/initial-catalog-pull.ts";
import type { ClientTraffic } from "../maintenance/client-traffic.ts";
import type { BlobHolder } from "../maintenance/disk/blob-holder.ts";
import type { Hello } from "../peers/calls/hello.ts";
import type { PeerPortOptions } from "../peers/peer-port.ts";
import type { ClusterSecrets } from "../peers/transport/encryption.ts";
import type { RequestLatencies } from "../service/cluster/request-latencies.ts";
import type { ScanProgressStore } from "../storage/scrub-progress-file.ts";
import type { BlobStore, CatalogStore, OpenedStores, ScrubProgress } from "../storage/types.ts";
import type { UploadStore } from "../storage/uploads/upload-store.ts";
import type { Environment } from "./environment.ts";
import type { CloseServer } from "./network.ts";

export interface NodeOptions {
  readonly config: Config;
  readonly nodeId: NodeId;
  readonly logger: Logger;
  readonly environment: Environment;
  /** Aborted to stop gracefully. */
  readonly stop: AbortSignal;
  /** A bug or a failed disk: ends the process at once, so that nothing more is promised. */
  readonly die: (error: unknown) => void;
}

/** What one run of the node leaves to the next. */
export interface CarryOver {
  /** Ends what answers clients until the next run does. */
  closeStartupServer: CloseServer | undefined;
  /** Whether the next run begins on a catalog that took the place of the present one. */
  hasReplacedCatalog: boolean;
  /** What the doors prove their name with; undefined: they speak HTTP without TLS. */
  readonly certificate: CertificateWatcher | undefined;
}

/** Parts that are created later than the parts that use them. */
export interface LateBindings {
  /** What this node waits for before it belongs to a group. */
  waitReason: string | undefined;
  /** This node's introduction to others. */
  hello: (() => Hello) | undefined;
  replicated: ReplicatedCatalog | undefined;
  /** The members of the group; undefined while this node has no catalog. */
  members: (() => readonly MemberInfo[]) | undefined;
  services: ReturnType<PeerPortOptions["services"]>;
  /** Set while this node has no catalog it can use. */
  firstCatalog: InitialCatalogPull | undefined;
  /** Set when the node ends to begin anew on this. */
  successor: CatalogReplacement | undefined;
  /** False where the catalog came from a backup, until it knows which replicas are not on this disk. */
  isCompared: boolean;
  /** How far the scrub is; undefined before it runs. */
  scrub: (() => ScrubProgress) | undefined;
  /** The door's counts; undefined before it opens. */
  requestStats: RequestLatencies | undefined;
  /** Set when the catalog is damaged: answers from it must end. */
  isCatalogDamaged: boolean;
  /** Set when the data directory is an older copy, or another node's: it must neither vote nor acknowledge anything. */
  isDirectoryForeign: boolean;
}

/** Like `OpenedStores`, with a catalog for certain. */
export type StoresWithCatalog = OpenedStores & { readonly catalog: CatalogStore };

/** This node's blobs, and its free room. */
export interface LocalDisk {
  readonly blobs: BlobStore;
  readonly holder: BlobHolder;
  readonly freeBytes: () => number;
  readonly scrubFile: ScanProgressStore;
  readonly uploadFiles: UploadStore;
}

/** The context of all steps of the composition. */
export interface NodeContext extends NodeOptions {
  readonly nodeConfig: NodeConfig;
  readonly metrics: Metrics;
  readonly clientTraffic: ClientTraffic;
  readonly carryOver: CarryOver;
  readonly late: LateBindings;
  /** Released in the opposite order when the node ends. */
  readonly resources: AsyncDisposableStack;
  readonly fatal: (error: unknown) => void;
  readonly onCatalogFetched: (successor: CatalogReplacement) => void;
}

/** The secrets for proofs of membership, and the mode of encryption. */
export function secretsOf({ secret, otherSecret, peerEncryption }: Config): ClusterSecrets {
  return { secret, otherSecret, peerEncryption };
}
