/**
 * Derives the size of every cache, pool and queue of a node, and the growth of its heap, from one memory limit. Like
 * the heap and the buffer pool, the limit belongs to the process: it is set once, before a node starts. So read a budget
 * where it is used, and not while a module loads.
 */

const mebibyte = 1 << 20;
/** From this limit on, every budget has its full size. */
export const ampleBytes = 1024 * mebibyte;
/** What no budget covers: code, the heap's live objects, a hash thread, and what the allocator keeps. */
const fixedBytes = 160 * mebibyte;
/** The least in which a node withstands an overload. It then has no memory to spare for speed. */
export const minNodeBytes = 256 * mebibyte;
const minShare = 1 / 16;

export interface MemoryLimit {
  readonly sizeBytes: number;
  /** Whether the operator has given the node a limit. Otherwise the node has only found its container's. */
  readonly isChosen: boolean;
  /** For the log, if the setting has a second reading. */
  readonly warning?: string;
}

export type MemoryBudgets = Readonly<ReturnType<typeof budgetsFor>>;

/** The budgets of a node under a limit. They shrink in proportion, each down to what it needs to work. */
export function budgetsFor({ sizeBytes, isChosen }: MemoryLimit = { sizeBytes: ampleBytes, isChosen: false }) {
  const share = Math.min(1, Math.max(minShare, (sizeBytes - fixedBytes) / (ampleBytes - fixedBytes)));
  const spareBytes = Math.max(0, sizeBytes - minNodeBytes);
  const count = (full: number, least = 1) => Math.max(least, Math.round(full * share));
  const mebibytes = (full: number, least = 1) => count(full, least) * mebibyte;
  // Work beyond an admission limit may be refused. A load of many small requests fits in a small
  // container, so these limits fall only if the operator asks for that.
  const admitted = (full: number, least = 1) => (isChosen ? count(full, least) : full);
  return {
    /** Open connections on one port. Each may hold one read of 64 KiB before its request is admitted or refused. */
    connections: admitted(8192),
    requestsInFlight: admitted(2000, 900),
    /**
     * For requests that wait for a slot. One client gets half, which at full size holds 2,000 large uploads. It shrinks
     * faster than the rest, because `requestsInFlight` shrinks more slowly.
     */
    waitingBytes: mebibytes(448 * share),
    /** For transfers that complete without waiting for a client. */
    transferBytes: mebibytes(32, 4),
    /** For buffers that a slow client can hold indefinitely. A listing must fit into the fifth that transfers leave. */
    clientBufferBytes: admitted(64, 20) * mebibyte,
    /** The most that one request reserves of that. A request that asked for more than all would wait forever. */
    maxReservationBytes: admitted(24, 6) * mebibyte,
    /**
     * For large pieces of bodies. One client gets half, which at full size suits the ten parts of the AWS CLI, and at
     * least four uploads.
     */
    pieceBytes: mebibytes(20, 8),
    /** What the buffer pool keeps while nobody uses it. */
    idleBufferBytes: mebibytes(32),
    /** For each queue in front of a disk, a peer or the readers of events. They fill only while those fall behind. */
    backlogBytes: admitted(64, 16) * mebibyte,
    /** For proposals that wait for their commit, and again for entries that wait to be applied. */
    pendingEntryBytes: admitted(32, 8) * mebibyte,
    auditBacklogBytes: admitted(16, 4) * mebibyte,
    /** One event loop cannot receive bytes faster than four threads hash them. From two on, MD5 gets one more. */
    hashThreads: count(4),

    /** For small files that this node recently received from or sent to clients. */
    blobCacheBytes: mebibytes(32),
    entryCacheBytes: mebibytes(16),
    cachedRows: count(32_768),
    /** For keys, policies and folders. A tenant has about five, and at full size 10,000 tenants fit. */
    cachedSettingRows: count(131_072 * share, 2048),
    /** For each of the caches of compiled policies, of keys' principals and of their summaries. */
    policyCacheBytes: mebibytes(48 * share, 2),
    /** For each of the caches that spare a request the work of opening a secret, or of deriving a signing key. */
    cachedSecrets: count(16_384),
    /** Without its entry, a password may have to be hashed again, which is slow on purpose. */
    verifiedSecrets: count(100_000, 10_000),
    /** The changed keys that a node remembers for its next backup to a remote. Beyond that, it sends all rows. */
    changedKeys: count(262_144, 65_536),
    /** The most uploads that a recovery point waits for. A longer backlog must shrink first. */
    awaitedBlobs: count(16_384, 4096),
    /** For each reader that looks up rows in many backups on a remote. */
    runCacheBytes: mebibytes(32, 8),
    segmentIndex: { writeBufferBytes: mebibytes(8), cacheBytes: mebibytes(32) },
    databases: {
      logWriteBufferBytes: mebibytes(16),
      logCacheBytes: mebibytes(8),
      catalogWriteBufferBytes: mebibytes(8),
      catalogCacheBytes: mebibytes(64),
      /** Used while installing a whole catalog, where a larger buffer means less compaction. */
      installWriteBufferBytes: mebibytes(32),
    },

    /** By how much the heap and the buffers may grow between two full collections. */
    heapGrowthPercent: count(200, 30),
    /** Above this much buffer memory, collections start earlier. */
    earlyGcBytes: mebibytes(160, 48),
    /** They then start at this percentage of the allowed growth. The larger that growth, the smaller its part. */
    earlyGcPercent: Math.min(30, Math.round(4 / share)),
    /** The most for each of the two halves of V8's young generation. Undefined leaves the size to V8. */
    semiSpaceBytes: share < 1 / 2 ? Math.min(8, 1 + Math.floor(spareBytes / (16 * mebibyte))) * mebibyte : undefined,
    /** How long an idle server keeps what makes its next requests fast: optimized code, threads and connections. */
    keepWarmMs: share === 1 ? 600_000 : 60_000,
  };
}

let budgets: MemoryBudgets = budgetsFor();

/** The budgets of each node in this process. */
export function memoryBudgets(): MemoryBudgets {
  return budgets;
}

/** Call it before a node starts. Undefined means no limit. */
export function setMemoryLimit(limit: MemoryLimit | undefined): void {
  budgets = budgetsFor(limit);
}
