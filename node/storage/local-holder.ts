import type { BlobId, NodeId, Sha256, Staged } from "../base/ids.ts";
import type { BlobInfo } from "../catalog/model/types.ts";
import type { ReadBufferPool } from "./blobs/read-buffer-pool.ts";
import type { FileExtent, SmallBlob, StoreResult } from "./types.ts";

/** Writes one blob to the disk of this node or of a peer. The caller awaits each call before the next. */
export interface BlobSink {
  readonly node: NodeId;
  /** Writes the next chunks; resolves when their memory may be reused, and more may be written. */
  write(chunks: readonly Uint8Array[]): Promise<void>;
  /**
   * Resolves once the copy is durable there. `checksum`: of the bytes, by `BlockTable`, where the sink was opened for one.
   * @throws {DepositoError} `peer-unreachable`, `digest-mismatch`, `not-enough-space`.
   */
  commit(info: BlobInfo, checksum?: number): Promise<Staged>;
  /** Gives up; nothing is kept there. May be called at any time, also twice. */
  abort(): Promise<void>;
}

/** A new blob that is to consist of blobs which a holder has. */
export interface LinkRequest {
  readonly blobId: BlobId;
  readonly parts: readonly BlobInfo[];
  /** Whether this holder computes the sha256 of the whole. */
  readonly hashes: boolean;
}

/** Parts that a holder has verified and linked. Nothing is visible before `commit`, and one of `commit` and `abort` must follow. */
export interface LinkedParts extends Omit<BlobSink, "write"> {
  /** Of the whole, by `BlockTable`. */
  readonly checksum: number;
  /** Undefined where it was not asked for. */
  readonly sha256: Sha256 | undefined;
}

/** A replica on this node's disk that a reader found damaged or gone. */
export interface LostReplica {
  readonly blobId: BlobId;
  readonly how: "damaged" | "gone";
}

/** This node's blobs, for its own door and for its peers. */
export interface LocalHolder {
  /**
   * With `hasChecksum`, the commit brings one: the bytes were hashed already, and need not be hashed here again. The first bytes may
   * then lie in a `spool` on this node's disk, which is linked instead of written again where that is possible.
   * @throws {DepositoError} `not-enough-space` below the low-water mark.
   */
  openSink(
    blobId: BlobId,
    expectedBytes: number | undefined,
    hasChecksum?: boolean,
    spool?: FileExtent,
  ): Promise<BlobSink>;
  /** @throws {DepositoError} `blob-not-found`, `blob-damaged`, `not-enough-space`; the signal's reason. Nothing is kept then. */
  linkParts(request: LinkRequest, signal: AbortSignal): Promise<LinkedParts>;
  /**
   * Stores small blobs; calls that wait together share their syncs. One result each, in order.
   * @throws {DepositoError} `not-enough-space` (none is kept), `too-many-requests` when too much waits for the disk already.
   */
  storeSmall(blobs: readonly SmallBlob[]): Promise<readonly StoreResult[]>;
  /**
   * With `buffers`, a chunk is valid until the next one, or the end, is asked for.
   * @throws {DepositoError} `blob-not-found`, `blob-damaged`, at once or in the middle.
   */
  read(
    blobId: BlobId,
    range: { readonly start: number; readonly end: number },
    buffers?: ReadBufferPool,
  ): Promise<AsyncIterable<Uint8Array>>;
  /**
   * Copies a blob from a peer, verified and synced; returns at once if it is here already and commands may still name
   * it. With this node as `from`, an existing blob gets a new number, so that commands may name it. `onBytes` reports
   * the progress of a large one.
   */
  pull(from: NodeId, info: BlobInfo, onBytes?: (bytes: number) => void): Promise<Staged>;
  /**
   * Makes another blob with the bytes of one that is here, verified and synced.
   * @throws {DepositoError} `blob-not-found`, `blob-damaged`, `digest-mismatch`, `not-enough-space`; nothing is kept then.
   */
  copy(source: BlobId, info: BlobInfo): Promise<Staged>;
  discard(blobIds: readonly BlobId[]): Promise<void>;
}
