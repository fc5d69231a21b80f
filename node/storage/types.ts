/**
 * The interfaces that the storage layer offers to the rest of the node: the data directory, the Raft log store, the
 * catalog store and the blob store, each with its durability guarantees.
 */

import type { BufferAccount } from "../base/buffer-pool.ts";
import type { BackupId, BlobId, ClusterId, Incarnation, LogIndex, NodeId, Term, WriteSequence } from "../base/ids.ts";
import type { BlobInfo, CatalogReader, CatalogView, Founding, WallMs, Write } from "../catalog/model/types.ts";
import type { Entry, HardState, LogPosition } from "../raft/types.ts";
import type { BlockTable, CallerChecksum, Checksums, StoredBlob } from "./blobs/blob-format.ts";
import type { HardStateWrites } from "./log/hard-state-file.ts";
import type { Outdated } from "./log/hard-state-slot.ts";

/** The node that owns a data directory. `clusterId` is undefined until the node bootstraps or joins a cluster. */
export interface NodeIdentity {
  readonly nodeId: NodeId;
  readonly incarnation: Incarnation;
  readonly clusterId: ClusterId | undefined;
}

/**
 * One node's data directory, locked by this process. Its states:
 *
 *   blank ──claim()──► claimed ──bootstrap()──► has the first catalog ──────────────────┬──open()──► in use
 *                              └─join()──► has no catalog; one is installed later ──────┤
 *   restoreDirectory()──► restored ──bootstrapFromBackup()──► has the backup's catalog ─┘
 *
 * `claim` makes the incarnation durable before peers learn it. `bootstrap` writes the first catalog and an empty log;
 * `join` writes only the log. Only these steps create the files, and later steps fail if one is missing.
 */
export interface DataDirectory {
  readonly path: string;
  /** Undefined while the directory is blank. */
  readonly identity: NodeIdentity | undefined;
  /**
   * How many times the directory has been opened since it was claimed, including this time. Durable before it is
   * returned.
   */
  readonly boots: number;
  /** `boots`, minus earlier starts that were never reported to the cluster. */
  readonly starts: number;
  readonly hardStateWrites: HardStateWrites;
  /**
   * The backup that the catalog was restored from. Cleared once this node's replicas are reconciled with that catalog.
   */
  readonly restored: BackupId | undefined;
  /** Set if an earlier start has found that no node may run on this directory. */
  readonly outdated: Outdated | undefined;
  claim(incarnation: Incarnation): Promise<NodeIdentity>;
  bootstrap(founding: Founding, catalog: readonly Write[], base: LogPosition): Promise<void>;
  /**
   * Like `bootstrap`, but starts from a restored catalog. `change` returns the writes that turn it into the new
   * cluster's first catalog. The new log continues after its last applied entry.
   * @throws {DepositoError} `backup-damaged` if the restored catalog is damaged.
   */
  bootstrapFromBackup(founding: Founding, change: (catalog: CatalogView) => readonly Write[]): Promise<void>;
  join(clusterId: ClusterId): Promise<void>;
  open(): Promise<OpenedStores>;
  /** Counts this start durably. Call it before reporting the start number to the cluster. */
  countStart(): Promise<void>;
  /**
   * Durably sets `outdated`. Only a restore clears it, or `--separate` if the reason is a conflict with another store.
   */
  markOutdated(reason: Outdated | undefined): Promise<void>;
  /** Records that the replicas on this disk have been reconciled with the backup's catalog. */
  markReplicasCompared(): Promise<void>;
  /** Writes all copies of the hard state again. */
  renewHardState(): Promise<void>;
  /** Closes every store and releases the lock. */
  close(): Promise<void>;
}

export interface OpenedStores {
  readonly log: LogStore;
  /**
   * Undefined if the catalog was never installed, or is damaged or missing; fetch one from a peer with
   * `installCatalog`. Any damage has been logged.
   */
  readonly catalog: CatalogStore | undefined;
  /**
   * Starts a new catalog next to the current one. The installer's `complete` switches to it atomically and removes the
   * old one. With `isCopy` there is no switch, and the copy is deleted when the directory is closed. `isRewrite` means
   * that the rows come from the current catalog. `beforeSwitch` may change the new catalog, and must sync its changes.
   * @throws {DepositoError} `not-enough-space` if a second catalog of the current size would not fit.
   */
  installCatalog(options?: {
    readonly isCopy?: boolean;
    readonly isRewrite?: boolean;
    readonly beforeSwitch?: (catalog: CatalogStore) => Promise<void>;
  }): Promise<CatalogInstaller>;
  /** Durably marks the current catalog as damaged, so that the next `open` returns no catalog. */
  markCatalogDamaged(): Promise<void>;
  /**
   * Use it when `catalog` is undefined. Opens the catalog that was marked as damaged, and clears that mark if `verify`
   * resolves.
   * @throws {DepositoError} `catalog-damaged`; any error from `verify`
   */
  recheckCatalog(verify: (catalog: CatalogStore) => Promise<void>): Promise<void>;
  /**
   * Durably drops the current catalog and its spare; the next `open` deletes the catalog's files. The log and the
   * acknowledged position are kept.
   */
  discardCatalog(options?: { readonly isDamaged?: boolean }): Promise<void>;
  /** Measures the current disk usage. @throws {DepositoError} `storage-unreadable` */
  space(): Promise<CatalogSpace>;
}

/** The catalog's size on disk, and the free space on that disk. */
export interface CatalogSpace {
  readonly catalogBytes: number;
  readonly freeBytes: number;
}

/** The number of entries in a log, and their uncompressed size on disk. */
export interface LogSize {
  readonly entries: number;
  readonly sizeBytes: number;
}

/**
 * The Raft log and hard state on disk. A single owner calls all methods except `read` and `eraseTrimmed`, one call at
 * a time. After a failed write or sync, that call and all later ones reject with `storage-failed`, and the process must
 * exit.
 */
export interface LogStore {
  /** The state recovered from disk when the log was opened. */
  readonly recovered: {
    readonly hardState: HardState;
    /** The position before the first stored entry. */
    readonly base: LogPosition;
    readonly lastIndex: LogIndex;
    /** The first entry of each term, ascending; empty for an empty log. */
    readonly termRuns: readonly LogPosition[];
    /** Entries up to this index are committed; later ones may be too. 0 if unknown. */
    readonly commitIndex: LogIndex;
    /** Whether the log lacks entries that were acknowledged. */
    readonly lostAcks: boolean;
    /**
     * The last entry that may have been acknowledged. If the record of it is damaged, the index is the maximum
     * possible.
     */
    readonly promised: LogPosition;
  };
  /**
   * Whether the log reaches the acknowledged position that the hard-state file has now. False if the disk lost entries.
   */
  readonly hasAckedEntries: boolean;
  /** The current size, excluding trimmed entries. */
  readonly size: LogSize;
  /** The last index that is followed by at least `sizeBytes` of entries; the base if the log is smaller. */
  indexBeforeLast(sizeBytes: number): LogIndex;
  /** The position of a stored entry or of the base. */
  positionAt(index: LogIndex): LogPosition;
  /**
   * Makes the term, vote and entries durable. `append` overwrites the log from its first index on, and must not leave a
   * gap. Resolves after the last sync; the caller may then acknowledge the change to peers.
   *
   * With `mayPutOffFullSync`, entries take one flush. The next call without entries or vote then syncs LevelDB, and saves
   * `commitIndex`. Until that call, a power cut leaves a directory that releases before 0.9 would misread.
   */
  persist(change: {
    readonly hardState: HardState | undefined;
    readonly append: readonly Entry[];
    readonly commitIndex?: LogIndex | undefined;
    readonly mayPutOffFullSync?: boolean;
  }): Promise<void>;
  /** Returns verified entries in order, starting at `from`: up to about `maxBytes`, but at least one if any exists. */
  read(from: LogIndex, maxBytes: number): Promise<readonly Entry[]>;
  /**
   * Removes entries up to `through`, which becomes the new base. Their effects must already be durable in the catalog.
   */
  trim(through: LogPosition): Promise<void>;
  /** Rewrites the log's spare without the entries up to `durable`, which the catalog has synced. */
  renewSpare(durable: LogIndex): Promise<void>;
  /** Removes the trimmed entries from the files, as `LevelDbHandle.eraseDeleted` does. */
  eraseTrimmed(signal: AbortSignal): Promise<boolean>;
  /** Removes all entries and continues after `base`, which a snapshot covers. Must not run concurrently with `read`. */
  reset(base: LogPosition): Promise<void>;
  /**
   * Records that peers have restored the lost entries (`recovered.lostAcks`), so that the next start trusts the log
   * again.
   */
  markAcksRestored(): Promise<void>;
}

/**
 * The catalog on disk. Keys are sorted bytewise, and every value has a checksum that also covers its key.
 * @throws {DepositoError} `catalog-damaged` from any read that finds a wrong checksum; `no-quorum` from a read that is
 * in flight when the catalog is closed or replaced by a peer's snapshot.
 */
export interface CatalogStore extends CatalogReader {
  /** Makes the rows visible immediately. The next `write` stores them; until then, a `kill -9` loses them. */
  put(writes: readonly Write[]): void;
  /**
   * Atomically writes these rows and those from earlier `put` calls. With `sync`, this and all earlier writes survive a
   * power cut; without it, they only survive a `kill -9`. After a power cut, the catalog is in the state after the last
   * synced write or after some later write.
   */
  write(writes: readonly Write[], options: { readonly sync: boolean }): Promise<void>;
  /** Syncs all rows, and removes their earlier values from the files, as `LevelDbHandle.eraseDeleted` does. */
  eraseDeleted(signal: AbortSignal): Promise<boolean>;
  /** Returns a point-in-time view of the rows. The caller must close it. */
  snapshot(): Promise<CatalogSnapshot>;
}

export interface CatalogSnapshot extends CatalogReader {
  close(): Promise<void>;
}

export interface CatalogInstaller extends Pick<CatalogReader, "range"> {
  /**
   * @throws {DepositoError} `not-enough-space` before the disk fills up; `storage-unreadable` if the free space cannot
   * be determined
   */
  write(writes: readonly Write[]): Promise<void>;
  /**
   * Syncs the new catalog, switches to it, and removes the previous one. Raises this node's term to `atTerm` if it is
   * lower: a leader of an earlier term may have entries that conflict with those committed in this catalog, so the node
   * must not follow it.
   */
  complete(atTerm?: Term): Promise<CatalogStore>;
  /** Removes what was written. Idempotent, and may be called at any time. */
  cancel(): Promise<void>;
}

/** What a holder must check before it accepts a write. */
export interface SpaceTerms {
  /** Refuse the write if it could fill the disk so far that undo history is evicted. Nodes of 0.10 ignore this. */
  readonly sparesUndo?: boolean | undefined;
}

/** A blob with its bytes in memory. */
export interface SmallBlob extends SpaceTerms {
  readonly info: BlobInfo;
  readonly bytes: Uint8Array;
  /**
   * The `BlockTable` checksum, computed when the bytes were hashed. If the bytes match it, they are not hashed again.
   */
  readonly checksum?: number | undefined;
}

export type StoreResult = StoredBlob | { readonly failed: "digest-mismatch" };

/** Hints that affect only the speed of a write or of later reads, and never the result. */
export interface WriteHints {
  /** This node will read the blob within seconds, so its bytes stay in the page cache. */
  readonly isReadSoon?: boolean | undefined;
}

/**
 * The blobs on this node's disk. A blob is staged, then synced, and only then visible. Every implementation must pass
 * `test/storage/blobs/blob-store-conformance.ts`.
 */
export interface BlobStore {
  /**
   * Stages a blob, which is invisible until `commit`. `expectedBytes` is a hint for preallocation. With `hasChecksum`,
   * the caller passes a checksum to `commit`, and a large blob is not hashed.
   * @throws {DepositoError} `not-enough-space`, which `write` and `commit` may also throw.
   */
  stage(
    blobId: BlobId,
    expectedBytes: number | undefined,
    hasChecksum?: CallerChecksum,
    hints?: WriteHints,
  ): Promise<BlobWriter>;
  /**
   * Stages a new blob made of hard links to bytes that are already on this disk. Older releases cannot read such a
   * blob.
   * @throws {DepositoError} `not-enough-space`; `internal-error` if files with that id already exist.
   */
  stageLinked(blobId: BlobId): Promise<LinkingWriter>;
  /** Blobs up to this size are packed into segments. */
  readonly maxSegmentBlobBytes: number;
  /**
   * Stages and commits a batch of small blobs with as few syncs as possible. Returns one result per blob, in order.
   * @throws {DepositoError} `not-enough-space`, in which case no blob is kept.
   */
  store(blobs: readonly SmallBlob[]): Promise<readonly StoreResult[]>;
  /** Opens a visible blob. @throws {DepositoError} `blob-not-found`; `blob-damaged` if its header is damaged. */
  open(blobId: BlobId): Promise<BlobReader>;
  /** False if `open` would not find this blob of up to `maxSegmentBlobBytes`. It opens no file. */
  mayHoldSmall(blobId: BlobId): boolean;
  /**
   * Yields the verified bytes of a blob that will be part of a linked blob, and adds them to that blob's `table`. A
   * chunk is valid only until the iterator is advanced. With `skipsBlocks`, a block whose stored CRC is all that the
   * table needs is not read, verified or yielded.
   * @throws {DepositoError} `blob-not-found`, `blob-damaged`, `storage-unreadable`
   */
  readPart(part: BlobInfo, table?: BlockTable, skipsBlocks?: boolean): AsyncIterable<Uint8Array>;
  /**
   * Reads a blob's bytes without checking its header or checksums. The caller must verify them by their digest.
   * @throws {DepositoError} `blob-not-found`, `blob-damaged`, `storage-unreadable`
   */
  readUnverified(blobId: BlobId, start: number, length: number): Promise<Uint8Array>;
  /**
   * If the blob is visible, resolves once it would also survive a power cut. Visibility alone does not guarantee this.
   * A blob becomes visible just before it is durable. A removed blob can also reappear, while its segment still has the
   * record of that removal.
   * @throws {DepositoError} the errors of `open`; `not-enough-space`, `storage-failed`
   */
  ensureDurable(blobId: BlobId): Promise<void>;
  /** Removes visible blobs, ignoring those that do not exist. Resolves once the removal is durable. */
  remove(blobIds: readonly BlobId[]): Promise<void>;
  /** Lists visible blobs in id order, starting after `after`, without reading their content. */
  list(after: BlobId | undefined, limit: number): Promise<readonly StoredBlob[]>;
  /**
   * Yields the ids of visible blobs in order, starting after `after`, in batches of at most a few thousand. Reads no
   * blob.
   */
  blobIds(after?: BlobId): AsyncIterable<readonly BlobId[]>;
  /** Yields the ids of small blobs that are invisible because their segment is missing. `collect` forgets them. */
  missingIds(): AsyncIterable<readonly BlobId[]>;
  /**
   * Reads only the header of a blob, even of one that `missingIds` yields.
   * @throws {DepositoError} `blob-not-found`, `blob-damaged`, `storage-unreadable`
   */
  headerOf(blobId: BlobId): Promise<StoredBlob>;
  /**
   * Returns a write sequence number that no existing blob exceeds and every later one does, even if the record of the
   * issued numbers is lost or older than the blobs. Call it before any blob is written.
   * @throws {DepositoError} `storage-unreadable`, `not-enough-space`, `storage-failed`
   */
  separateEarlierBlobs(): Promise<WriteSequence>;
  /** The highest write sequence number issued so far. No visible blob has a higher one. */
  readonly lastWriteSequence: WriteSequence;
  /**
   * Removes each of the given blobs whose write sequence number is at most `maxWriteSequence`; durable when it
   * resolves. The check and the removal are atomic for each blob, so a newer blob that has just replaced it is kept.
   */
  collect(blobIds: readonly BlobId[], maxWriteSequence: WriteSequence): Promise<CollectResult>;
  /** Compacts segments in the background, more aggressively than usual, until `freeBytes` of the disk are free. */
  reclaimSpace(freeBytes: number): void;
  /** The part of `usage` that lies in segments. */
  packedBytes(): number;
  /** An estimate of the space that `reclaimSpace` can free. */
  reclaimableBytes(): number;
  /**
   * Compacts every segment that holds a blob removed before this call, including the open segment. Resolves to false if
   * one may remain: the blobs are not counted yet, a segment cannot be read or copied, or the store is closing.
   */
  eraseRemoved(): Promise<boolean>;
  /** Removes the digests of removed blobs from the segment index, as `LevelDbHandle.eraseDeleted` does. */
  eraseIndex(signal: AbortSignal): Promise<boolean>;
  /**
   * Whether `usage` already includes the blobs that existed at startup. Counting a million blobs takes a few minutes.
   */
  readonly isCounted: boolean;
  /** Whether part of the disk could not be read, so that it may hold blobs unknown to the store. */
  readonly hasUnknownBlobs: boolean;
  usage(): { readonly files: number; readonly bytes: number };
  close(): Promise<void>;
}

/** The result of garbage-collecting orphaned blobs. */
export interface CollectResult {
  readonly files: number;
  /** The content size of the removed blobs. */
  readonly bytes: number;
  /** The lowest write sequence number among the blobs that were kept; undefined if none was kept. */
  readonly lowestRemaining: WriteSequence | undefined;
}

/**
 * The progress of a node's scrub, which verifies all its blobs in repeated rounds, in id order. Times come from the
 * node's wall clock.
 */
export interface ScrubProgress {
  readonly roundStartedAt: WallMs;
  /** The last blob verified in this round; undefined if there is none yet. */
  readonly cursor: BlobId | undefined;
  /** Undefined during the first round. */
  readonly previousRoundStartedAt: WallMs | undefined;
}

/** Keeps the scrub's progress on disk. */
export interface ScrubProgressStore {
  /** The progress that the previous process saved last. */
  readonly saved: ScrubProgress | undefined;
  /**
   * The time at which the last completed check of the catalog was due: `roundStartedAt` plus a whole number of the
   * intervals between checks. Saved with the progress.
   */
  catalogCheckedInRound?: WallMs | undefined;
  /** The age of the round, which a wall clock that was set back cannot tell. Saved with the progress. */
  elapsedMs?: number | undefined;
  /** Never fails, because losing the progress only repeats some work. */
  save(progress: ScrubProgress): Promise<void>;
}

export type ExpectedContent = Pick<BlobInfo, "sizeBytes" | "sha256">;

/** Writes one staged blob. The caller awaits each call before the next. */
export interface BlobWriter {
  readonly blobId: BlobId;
  /** Appends a chunk. Resolves when the caller may reuse its memory and write more. */
  write(chunk: Uint8Array): Promise<void>;
  /**
   * Makes the blob durable and visible: verifies it, syncs it, renames it, and syncs the directory. `checksum` is the
   * expected `BlockTable` checksum.
   * @throws {DepositoError} `digest-mismatch`, `size-mismatch` (nothing is kept), `storage-failed`.
   */
  commit(expected: ExpectedContent, checksum?: number): Promise<StoredBlob>;
  /** Removes what was staged. Idempotent, and may be called at any time; does nothing after `commit`. */
  cancel(): Promise<void>;
}

/** A byte range of a file. The bytes are synced and immutable. */
export interface FileExtent {
  readonly path: string;
  readonly offsetBytes: number;
  readonly sizeBytes: number;
}

/** Builds a blob from hard links. The writer writes only the bytes that no link covers. */
export interface LinkingWriter extends BlobWriter {
  /**
   * Declares that the next bytes passed to `write` are those of `extent`. Returns false if the file system cannot link
   * the file; the bytes are then written normally.
   */
  link(extent: FileExtent): Promise<boolean>;
  /**
   * Makes other blobs of this store the whole content. The caller has computed their `checksums` with `readPart`, so
   * only a part that cannot be linked is read. `onCopy` is called before each write of such a part's bytes.
   * @throws {DepositoError} `blob-not-found`, `blob-damaged`, `storage-unreadable`; any error from `onCopy`.
   */
  join(parts: readonly BlobInfo[], checksums: Checksums, onCopy: (sizeBytes: number) => void): Promise<void>;
}

/** Bytes `[start, end)` of a blob. */
export interface BlobRange {
  readonly start: number;
  readonly end: number;
  /** The caller authenticates each byte before it uses it, and reports damage. The blocks' CRCs are then not checked. */
  readonly isAuthenticated?: boolean;
}

export interface BlobReader {
  readonly blob: StoredBlob;
  /**
   * Yields the bytes of `[start, end)` in verified chunks of up to 1 MiB, and throws `blob-damaged` at the first wrong
   * checksum. A reader serves one range, and closes itself when the iteration ends for any reason. With `buffers`, a
   * chunk is valid only until the iterator is advanced.
   * @throws {DepositoError} `range-not-satisfiable`, immediately.
   */
  read(range: BlobRange, buffers?: BufferAccount): AsyncIterable<Uint8Array>;
  close(): Promise<void>;
}
