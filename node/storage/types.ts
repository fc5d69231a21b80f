import type { BackupId, BlobId, ClusterId, Incarnation, LogIndex, NodeId, Sha256, Staged, Term } from "../base/ids.ts";
import type { BlobInfo, CatalogReader, CatalogView, Founding, WallMs, Write } from "../catalog/model/types.ts";
import type { Entry, HardState, LogPosition } from "../raft/types.ts";
import type { StoredBlob } from "./blobs/blob-format.ts";
import type { ReadBufferPool } from "./blobs/read-buffer-pool.ts";
import type { HardStateWrites } from "./log/hard-state-file.ts";

/** Which node this data directory belongs to. `clusterId` is undefined until the group is founded or joined. */
export interface NodeIdentity {
  readonly nodeId: NodeId;
  readonly incarnation: Incarnation;
  readonly clusterId: ClusterId | undefined;
}

/**
 * One node's data directory, locked for this process. Its states:
 *
 *   blank ──claim()──► claimed ──found()──► with the first catalog ─────────┬──open()──► in use
 *                              └─join()──► without one: installed after ────┤
 *   restoreDirectory()──► restored ──foundRestored()──► with the backup's ──┘
 *
 * `claim` makes the incarnation durable before peers learn it; `found` writes the founding catalog and an empty log,
 * `join` only the log. Only these create files; later steps fail if one is missing.
 */
export interface DataDirectory {
  readonly path: string;
  /** Undefined: blank. */
  readonly identity: NodeIdentity | undefined;
  /** How often this directory was opened since it was claimed, this time included; durable before it is returned. */
  readonly boots: number;
  /** The same without earlier starts that were never reported, or that peers refused. */
  readonly starts: number;
  readonly hardStateWrites: HardStateWrites;
  /** The backup that the catalog came from, until this node's replicas were compared with it. */
  readonly restored: BackupId | undefined;
  claim(incarnation: Incarnation): Promise<NodeIdentity>;
  bootstrap(founding: Founding, catalog: readonly Write[], base: LogPosition): Promise<void>;
  /**
   * Like `found`, on the catalog of a backup: `change` makes it the first one of the new group, whose log goes on after it.
   * @throws {DepositoError} `backup-damaged` when it cannot be read any more.
   */
  bootstrapFromBackup(founding: Founding, change: (catalog: CatalogView) => readonly Write[]): Promise<void>;
  join(clusterId: ClusterId): Promise<void>;
  open(): Promise<OpenedStores>;
  /** Counts this start durably, before the group learns its number. */
  countStart(): Promise<void>;
  /**
   * Does not count this start, because peers have shown that the directory is an older copy: the next start must find
   * the same.
   */
  markStartRefused(): Promise<void>;
  /** Notes that the replicas on this disk were compared with the catalog of the backup. */
  markReplicasCompared(): Promise<void>;
  /** Closes every store and releases the lock. */
  close(): Promise<void>;
}

export interface OpenedStores {
  readonly log: LogStore;
  /** Undefined: never installed, damaged or missing; get it from a peer with `installCatalog`. Damage was logged. */
  readonly catalog: CatalogStore | undefined;
  /**
   * Starts a fresh catalog beside the current one; `complete` switches to it atomically and removes the old one. A copy is never switched
   * to, and goes when the directory is closed.
   * @throws {DepositoError} `not-enough-space`, where it is to have all that the current one has, `isRewrite`
   */
  installCatalog(options?: { readonly isCopy?: boolean; readonly isRewrite?: boolean }): Promise<CatalogInstaller>;
  /** Marks the current catalog as damaged, durably: the next `open` gives none. */
  markCatalogDamaged(): Promise<void>;
  /** Leaves the directory without a catalog, durably: the next `open` removes the present one. The log stays, and what was promised. */
  discardCatalog(): Promise<void>;
  /** As it is now. Rejects with the system's error. */
  space(): Promise<CatalogSpace>;
}

/** What the catalog takes on its disk, and what is free there. */
export interface CatalogSpace {
  readonly catalogBytes: number;
  readonly freeBytes: number;
}

/** The entries of a log, and their bytes on disk before compression. */
export interface LogSize {
  readonly entries: number;
  readonly sizeBytes: number;
}

/**
 * The replicated log and the hard state on disk. Every method but `read` is called by one owner, one at a time.
 * Any failed write or sync rejects with `storage-failed`, and every later call too: the process must end.
 */
export interface LogStore {
  /** What was found on opening. */
  readonly recovered: {
    readonly hardState: HardState;
    /** The position before the first entry held. */
    readonly base: LogPosition;
    readonly lastIndex: LogIndex;
    /** The first entry of each term, ascending; empty for an empty log. */
    readonly termRuns: readonly LogPosition[];
    /** Entries up to here are committed; perhaps later ones, too. 0: not known. */
    readonly commitIndex: LogIndex;
    /** Whether the log lacks entries that were acknowledged. */
    readonly lostAcks: boolean;
    /** The last entry that may have been acknowledged. Its index is higher than any if the record of it is damaged. */
    readonly promised: LogPosition;
  };
  /** The present size, without trimmed entries. */
  readonly size: LogSize;
  /**
   * Makes term, vote and entries durable. `append` replaces what the log holds from its first index on, and continues it
   * without a gap. Resolves after the last sync; then everything in it may be promised to others.
   * `commitIndex`: entries up to there are committed. It costs nothing with entries, and a write alone.
   */
  persist(change: {
    readonly hardState: HardState | undefined;
    readonly append: readonly Entry[];
    readonly commitIndex?: LogIndex | undefined;
  }): Promise<void>;
  /** Entries from `from` on, in order, at least one if there is one, at most about `maxBytes`; each verified. */
  read(from: LogIndex, maxBytes: number): Promise<readonly Entry[]>;
  /** Removes entries up to `through`, the new base, whose effects are durable in the catalog. */
  trim(through: LogPosition): Promise<void>;
  /** Removes all entries and continues after `base`, because a snapshot covers everything before. Not beside a read. */
  reset(base: LogPosition): Promise<void>;
  /**
   * Notes that peers have restored the lost entries (`recovered.lostAcks`), so that the next start need not doubt
   * this node.
   */
  markAcksRestored(): Promise<void>;
}

/**
 * The catalog on disk: keys in byte order; every value carries a checksum that includes its key.
 * @throws {DepositoError} `catalog-damaged` from any read that meets a wrong checksum; `no-quorum` from any read that goes
 *   on while the catalog is closed, or replaced by one from a peer.
 */
export interface CatalogStore extends CatalogReader {
  /** Makes these rows visible at once. They are written with the next `write`; until then a `kill -9` loses them. */
  put(writes: readonly Write[]): void;
  /**
   * Writes all or nothing, with the rows that were `put` before. With `sync` this and all earlier writes survive a
   * power cut; without it, a `kill -9`. A power cut leaves the state after one of the writes since the last synced one.
   */
  write(writes: readonly Write[], options: { readonly sync: boolean }): Promise<void>;
  /** A frozen view of the present rows; must be closed. */
  snapshot(): Promise<CatalogSnapshot>;
}

export interface CatalogSnapshot extends CatalogReader {
  close(): Promise<void>;
}

export interface CatalogInstaller extends Pick<CatalogReader, "range"> {
  /** @throws {DepositoError} `not-enough-space` before the disk is full; `storage-unreadable` where it does not tell its room */
  write(writes: readonly Write[]): Promise<void>;
  /**
   * Syncs, switches, removes the former catalog. `atTerm` becomes this node's term if that is earlier: leaders of earlier terms may have
   * other entries where the catalog has committed ones, and must not be followed any more.
   */
  complete(atTerm?: Term): Promise<CatalogStore>;
  /** Removes what was written; may be called at any time, also twice. */
  cancel(): Promise<void>;
}

/** A blob with its bytes in memory. */
export interface SmallBlob {
  readonly info: BlobInfo;
  readonly bytes: Uint8Array;
  /** Of the bytes, by `BlockTable`, made when they were hashed: where they have it, they are not hashed again. */
  readonly checksum?: number | undefined;
}

/** What became of one of many. */
export type StoreResult = StoredBlob | { readonly failed: "digest-mismatch" };

/**
 * Whole blobs on this node's disk: staged → synced → visible. `test/storage/blobs/blob-store-conformance.ts` is what every
 * implementation must do.
 */
export interface BlobStore {
  /**
   * Stages a blob; nothing is visible before `commit`. `expectedBytes` is a hint for preallocation. With `hasChecksum`, the commit
   * brings one, and a large blob is not hashed.
   * @throws {DepositoError} `not-enough-space`; from `write` and `commit` too.
   */
  stage(blobId: BlobId, expectedBytes: number | undefined, hasChecksum?: boolean): Promise<BlobWriter>;
  /**
   * Stages a new blob whose bytes lie on this disk already. Older releases cannot read it.
   * @throws {DepositoError} `not-enough-space`; `internal-error` where something of that id is here.
   */
  stageLinked(blobId: BlobId): Promise<LinkingWriter>;
  /** Blobs of at most this size share files. */
  readonly smallBytes: number;
  /**
   * Stages and commits many small blobs with as few syncs as it takes; one result each, in order.
   * @throws {DepositoError} `not-enough-space`: then none of them is kept.
   */
  store(blobs: readonly SmallBlob[]): Promise<readonly StoreResult[]>;
  /** Opens a visible blob. @throws {DepositoError} `blob-not-found`, `blob-damaged` (its header). */
  open(blobId: BlobId): Promise<BlobReader>;
  /**
   * Bytes of a blob as they lie, whatever its header and checksums say: only for who proves them by their sha256.
   * @throws {DepositoError} `blob-not-found`, `blob-damaged`, `storage-unreadable`
   */
  readUnverified(blobId: BlobId, start: number, length: number): Promise<Uint8Array>;
  /**
   * Resolves once a blob that is visible now, if it is, also survives a power cut, and whatever was said of it before: it becomes visible a
   * moment before, or counts again though it was removed.
   * @throws {DepositoError} as `open`; `not-enough-space`, `storage-failed`
   */
  ensureDurable(blobId: BlobId): Promise<void>;
  /** Removes a visible blob; resolves once that is durable; fine if it is not there. */
  remove(blobIds: readonly BlobId[]): Promise<void>;
  /** Visible blobs in id order after `after`, without reading their bytes. */
  list(after: BlobId | undefined, limit: number): Promise<readonly StoredBlob[]>;
  /** The names of the visible blobs in id order after `after`, some thousands at a time at most; nothing of the blobs is read. */
  blobIds(after?: BlobId): AsyncIterable<readonly BlobId[]>;
  /** Of small blobs that are not visible, since what they lay in is not there; `collect` forgets them. */
  missingIds(): AsyncIterable<readonly BlobId[]>;
  /** The highest number given so far: no blob that is visible now was staged with a higher one. */
  readonly lastStaged: Staged;
  /**
   * Removes those of the blobs that were staged at `maxStaged` or before; durable when it resolves. Each is looked at and
   * removed in one, so that a newer one that took its place a moment ago stays.
   */
  collect(blobIds: readonly BlobId[], maxStaged: Staged): Promise<CollectResult>;
  /** Until so much of the disk is free, gives back room also where more has to be moved for it than usual; behind the call. */
  reclaimSpace(freeBytes: number): void;
  /** Whether what lay there at the start is part of `usage` already: a million blobs are counted in some minutes. */
  readonly isCounted: boolean;
  /** Whether a part of the disk could not be read, and blobs may lie there that are not known. */
  readonly hasUnknownBlobs: boolean;
  usage(): { readonly files: number; readonly bytes: number };
  close(): Promise<void>;
}

/** What became of orphaned blobs. */
export interface CollectResult {
  readonly files: number;
  /** Plain bytes of what was removed. */
  readonly bytes: number;
  /** The lowest number among those that were left; undefined: none was. */
  readonly lowestRemaining: Staged | undefined;
}

/**
 * The progress of a node's scrub, which verifies its blobs in rounds, in the order of their ids. Times are by its wall
 * clock.
 */
export interface ScrubProgress {
  readonly roundStartedAt: WallMs;
  /** Blobs up to here were verified in this round; undefined: none yet. */
  readonly cursor: BlobId | undefined;
  /** Undefined: this is the first round. */
  readonly previousRoundStartedAt: WallMs | undefined;
}

/** Keeps the progress on disk. */
export interface ScrubProgressStore {
  /** The last progress of the former process. */
  readonly saved: ScrubProgress | undefined;
  /** Never fails, because lost progress is only repeated. */
  save(progress: ScrubProgress): Promise<void>;
}

/** Writes are sequential: one at a time, each awaited. */
export interface BlobWriter {
  readonly blobId: BlobId;
  /** Takes the next bytes; resolves when they are needed no more, and more may follow. */
  write(chunk: Uint8Array): Promise<void>;
  /**
   * Makes the blob durable and visible: verified, synced, renamed, directory synced. `checksum`: of the right bytes, by `BlockTable`.
   * @throws {DepositoError} `digest-mismatch`, `size-mismatch` (nothing is kept), `storage-failed`.
   */
  commit(expected: { readonly sizeBytes: number; readonly sha256: Sha256 }, checksum?: number): Promise<StoredBlob>;
  /** Removes what was staged; may be called at any time, also twice, also after `commit` (then it does nothing). */
  cancel(): Promise<void>;
}

/** Bytes of a file that are synced, and never change. */
export interface FileExtent {
  readonly path: string;
  readonly offsetBytes: number;
  readonly sizeBytes: number;
}

/** Makes a blob of hard links. It sees every byte, for the checksums, and writes only those that no link covers. */
export interface LinkingWriter extends BlobWriter {
  /** The next bytes given to `write` are those of the extent. False where the file system cannot link it: they are written then. */
  link(extent: FileExtent): Promise<boolean>;
  /**
   * Appends a blob of this store, verified. `onChunk` is awaited for each chunk, before one that `isCopied` is written.
   * @throws {DepositoError} `blob-not-found`, `blob-damaged`, `storage-unreadable`, and what `onChunk` throws.
   */
  append(part: BlobInfo, onChunk: (chunk: Uint8Array, isCopied: boolean) => Promise<void>): Promise<void>;
  /** Ends the bytes, and returns their checksum by `BlockTable`. `commit` needs that of the bytes that were hashed. */
  finish(): number;
}

export interface BlobReader {
  readonly blob: StoredBlob;
  /**
   * The bytes of `[start, end)`, in chunks of up to 1 MiB, each verified before it is handed out.
   * Ends with `blob-damaged` at the first wrong checksum. The reader closes itself when the iteration ends, however it ends.
   * One reader reads one range. With `buffers`, a chunk's bytes are good until the next chunk, or the end, is asked for.
   * @throws {DepositoError} `range-not-satisfiable`, at once.
   */
  read(range: { readonly start: number; readonly end: number }, buffers?: ReadBufferPool): AsyncIterable<Uint8Array>;
  close(): Promise<void>;
}
