/**
 * Interfaces for writing and reading replicas. `LocalHolder` gives access to the blobs on this node, and `BlobSink`
 * streams one blob to this node or to a peer. Coordinators and the handlers of peer requests use both.
 *
 * `BlobHolder` in `maintenance/disk/blob-holder.ts` implements `LocalHolder`, through the wider interface `LocalDisk`.
 * The sink for a peer is in `peers/calls/remote-sink.ts`.
 */

import type { BufferAccount } from "../base/buffer-pool.ts";
import { hasCode } from "../base/errors.ts";
import type { BlobId, NodeId, Sha256, WriteSequence } from "../base/ids.ts";
import type { BlobInfo } from "../catalog/model/types.ts";
import { type CallerChecksum } from "./blobs/blob-format.ts";
import type { BlobRange, FileExtent, SmallBlob, SpaceTerms, StoreResult, WriteHints } from "./types.ts";

/** Writes one blob to the disk of this node or of a peer. The caller awaits each call before the next. */
export interface BlobSink {
  readonly node: NodeId;
  /** Writes the next chunks. Resolves when the caller may reuse their memory and write more. */
  write(chunks: readonly Uint8Array[]): Promise<void>;
  /**
   * Syncs the copy, and resolves once it is durable on `node`. This is not a Raft commit. `checksum` is the
   * `BlockTable` checksum of the bytes; pass it if the sink was opened with `hasChecksum`.
   * @throws {DepositoError} `peer-unreachable`, `digest-mismatch`, `not-enough-space`.
   */
  commit(info: BlobInfo, checksum?: number): Promise<WriteSequence>;
  /** Discards what was written. Idempotent, and may be called at any time. */
  abort(): Promise<void>;
}

export interface SinkHints extends WriteHints, SpaceTerms {
  /**
   * A local file that holds the first bytes. If the caller has already hashed them, the file is hard-linked instead of
   * rewritten where possible.
   */
  readonly spool?: FileExtent | undefined;
}

/** A request to build a new blob by concatenating blobs that the holder already has. */
export interface LinkRequest {
  readonly blobId: BlobId;
  readonly parts: readonly BlobInfo[];
  /** Whether this holder computes the digest of the new blob. */
  readonly hashes: boolean;
  /** That digest is a CRC instead of a SHA-256. */
  readonly usesCrc?: boolean;
}

/**
 * Parts that a holder has verified and linked. The new blob is invisible until `commit`. The caller must call `commit`
 * or `abort`.
 */
export interface LinkedParts extends Omit<BlobSink, "write"> {
  /** The `BlockTable` checksum of the new blob. */
  readonly checksum: number;
  /** Undefined unless the request set `hashes`. */
  readonly sha256: Sha256 | undefined;
}

/** A replica on this node's disk that a reader failed to read. */
export interface LostReplica {
  readonly blobId: BlobId;
  readonly how: "damaged" | "gone" | "unreadable";
}

/** What the error of a read says about the replica; undefined if the read failed for another reason. */
export function lossOf(error: unknown): LostReplica["how"] | undefined {
  if (hasCode(error, "blob-damaged")) return "damaged";
  if (hasCode(error, "blob-not-found")) return "gone";
  return hasCode(error, "storage-unreadable") ? "unreadable" : undefined;
}

/** Access to this node's blobs, for requests that it coordinates and for requests from peers. */
export interface LocalHolder {
  /**
   * Opens a sink on this node's disk. `CallerChecksum` says how the bytes are verified.
   * @throws {DepositoError} `not-enough-space` below the low-water mark.
   */
  openSink(
    blobId: BlobId,
    expectedBytes: number | undefined,
    hasChecksum?: CallerChecksum,
    hints?: SinkHints,
  ): Promise<BlobSink>;
  /**
   * @throws {DepositoError} `blob-not-found`, `blob-damaged`, `not-enough-space`; or the signal's reason. Nothing is
   * kept on failure.
   */
  linkParts(request: LinkRequest, signal: AbortSignal): Promise<LinkedParts>;
  /**
   * Stores small blobs and returns one result per blob, in order. Concurrent calls share syncs (group commit).
   * @throws {DepositoError} `not-enough-space` (no blob is kept); `too-many-requests` if the write queue is full.
   */
  storeSmall(blobs: readonly SmallBlob[]): Promise<readonly StoreResult[]>;
  /**
   * Streams a byte range of a blob. With `buffers`, a chunk is valid only until the iterator is advanced.
   * @throws {DepositoError} `blob-not-found`, `blob-damaged`, `storage-unreadable`, either immediately or mid-stream.
   */
  read(blobId: BlobId, range: BlobRange, buffers?: BufferAccount): Promise<AsyncIterable<Uint8Array>>;
  /**
   * Copies a blob from a peer, verifies it and syncs it. Returns immediately if the blob is already here and commands
   * may still refer to it. If `from` is this node, the existing blob gets a new staging number, so that commands may
   * refer to it. `onBytes` reports the progress of a large blob.
   */
  pull(from: NodeId, info: BlobInfo, onBytes?: (bytes: number) => void, terms?: SpaceTerms): Promise<WriteSequence>;
  /**
   * Copies a local blob to a new blob id, and verifies and syncs the copy.
   * @throws {DepositoError} `blob-not-found`, `blob-damaged`, `digest-mismatch`, `not-enough-space`. Nothing is kept on
   * failure.
   */
  copy(source: BlobId, info: BlobInfo, terms?: SpaceTerms): Promise<WriteSequence>;
  discard(blobIds: readonly BlobId[]): Promise<void>;
}
