/** The settings of the S3 door. */
export interface S3Settings {
  /** Domains that take a bucket's name in front: `photos.s3.example.org`. */
  readonly domains: readonly string[];
  /** The replica count of S3's own storage classes. */
  readonly storageClasses: Readonly<Record<string, number>>;
}

/** The time limits of consensus. */
export interface RaftSettings {
  readonly heartbeatMs: number;
  readonly electionTimeoutMs: number;
}

/** The pace of repair and verification. */
export interface RepairSettings {
  /** A node silent for longer counts as lost. */
  readonly graceMs: number;
  readonly scrubIntervalHours: number;
  /** What repair may read or write on one node. */
  readonly maxMiBPerSecond: number;
}

/** How often a node removes its orphaned blobs. */
export interface GcSettings {
  /**
   * The least time between two garbage collections. An orphaned blob is kept that long, because the deposit that it belongs
   * to may not be in the log yet.
   */
  readonly collectEveryMs: number;
}

export const defaultGcSettings: GcSettings = { collectEveryMs: 10 * 60_000 };

/** The memory for small files that a door received or sent lately. */
export const defaultBlobCacheBytes = 32 << 20;

/** Room that LevelDB needs to merge its tables, and that freeing the room of small blobs needs. */
export const defaultMinFreeBytes = 256 << 20;

/** What a node refuses. */
export interface Limits {
  readonly maxFileBytes: number;
  /** A request whose body pauses for longer ends. */
  readonly uploadIdleMs: number;
  /** An upload in parts that pauses for longer is deleted. */
  readonly uploadExpiryMs: number;
  /** Below this much free space a node takes no new bytes. */
  readonly minFreeBytes: number;
}
