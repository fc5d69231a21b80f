/**
 * Types and defaults of the settings that the layers receive. They are declared here because the layers may not import
 * `node/config/`, which parses the configuration file.
 */

/** The settings of the S3 API. */
export interface S3Settings {
  /** Domains for virtual-hosted requests, where the bucket name is a subdomain: `photos.s3.example.org`. */
  readonly domains: readonly string[];
  /** Maps S3 storage classes to replica counts. */
  readonly storageClasses: Readonly<Record<string, number>>;
  /** The region that buckets report. Signatures may name any region. */
  readonly region?: string | undefined;
  /** The origins that the default CORS headers allow, each with at most one `*`. If omitted, all origins. */
  readonly corsOrigins?: readonly string[] | undefined;
  /** Whether S3 sends `Access-Control-Allow-Credentials`. If omitted, only for requests without signs of a proxy. */
  readonly corsCredentials?: boolean | undefined;
  /** Whether public ACLs work in every bucket. If omitted, only in a bucket that has asked for them. */
  readonly publicAcls?: boolean | undefined;
  /** Whether MinIO's scrape paths need no token. */
  readonly publicMetrics?: boolean | undefined;
}

/** Raft's timing. */
export interface RaftSettings {
  readonly heartbeatMs: number;
  readonly electionTimeoutMs: number;
}

/** The timing and bandwidth of repair and scrub. */
export interface RepairSettings {
  /** A node that is silent for longer than this counts as lost. */
  readonly graceMs: number;
  readonly scrubIntervalHours: number;
  /** The bandwidth limit for repair's reads and writes on one node. */
  readonly maxMiBPerSecond: number;
}

/** How often a node removes its orphaned blobs. */
export interface GcSettings {
  /**
   * The minimum time between two garbage collections. An orphaned blob is kept that long, because its deposit may not
   * be in the log yet.
   */
  readonly collectEveryMs: number;
  /** A pass ends after this many blobs in a row that are in order, and the next one resumes there. */
  readonly blobsPerPass: number;
  /** The longer pause while nothing changes. It ends, because a replica can vanish without a change. */
  readonly restMs?: number;
}

export const defaultGcSettings: GcSettings = { collectEveryMs: 10 * 60_000, blobsPerPass: 100_000, restMs: 86_400_000 };

/** Free space reserved for LevelDB's compactions and for reclaiming the space of small blobs. */
export const defaultMinFreeBytes = 256 << 20;

/** The limits that a node enforces on uploads. */
export interface Limits {
  readonly maxFileBytes: number;
  /** A request is aborted if its body stalls for longer than this. */
  readonly uploadIdleMs: number;
  /** An upload in parts is deleted if it is idle for longer than this. */
  readonly uploadExpiryMs: number;
  /** A node with less free space than this accepts no new data. */
  readonly minFreeBytes: number;
}
