/**
 * The interfaces that higher layers use to talk to other nodes: `PeerStreams` for one-way frames such as Raft messages,
 * and `PeerClient` for request-response calls that move blobs and catalog snapshots.
 */

import type { JobStatus } from "../base/flow/job.ts";
import type { BlobId, ClientId, LogIndex, NodeId, Sha256, Term, WriteSequence } from "../base/ids.ts";
import type { NodeCounters } from "../base/telemetry/node-counters.ts";
import type { RequestLogQuery, RequestLogResponse } from "../base/telemetry/request-record.ts";
import type { FileName } from "../catalog/model/names.ts";
import type { Address, BlobInfo } from "../catalog/model/types.ts";
import type { RaftMessage } from "../raft/types.ts";
import type { BlobSink, LinkedParts, LinkRequest } from "../storage/local-holder.ts";
import type { BlobTally } from "../storage/set-aside.ts";
import type { SmallBlob, SpaceTerms, WriteHints } from "../storage/types.ts";
import type { UploadHolder } from "../storage/uploads/upload-holder.ts";
import type { Hello } from "./calls/hello.ts";
import type { NodeStatus } from "./streams/node-status.ts";

/** One-way frames of the long-lived stream between two nodes. Any of them may be lost. */
export type PeerFrame =
  | { readonly type: "raft"; readonly message: RaftMessage }
  /**
   * Encoded proposals for the leader to append. The coordinator waits until it applies them itself, and resends them if
   * needed.
   */
  | { readonly type: "proposals"; readonly proposals: readonly Uint8Array[] }
  | { readonly type: "status"; readonly status: NodeStatus };

/** The long-lived streams, one to each peer. They connect and reconnect automatically. */
export interface PeerStreams {
  /** Queues the frame for the peer. Drops it and returns false if there is no connection or the queue is full. */
  send(to: NodeId, frame: PeerFrame): boolean;
  isConnected(to: NodeId): boolean;
  /** Bytes queued for the peer and not yet handed to the kernel. */
  queuedBytes(to: NodeId): number;
  close(): Promise<void>;
}

/** The callbacks through which the streams report frames and connection changes. */
export interface PeerStreamEvents {
  frame(from: NodeId, frame: PeerFrame): void;
  connected(peer: NodeId): void;
  /** The peer stopped responding, because its process hangs or the network is partitioned. The connection is closed. */
  silent(peer: NodeId): void;
  /** The connection broke, and the stream is reconnecting. */
  disconnected(peer: NodeId): void;
  /** The peer's host refused a connection, so no process is listening on that port. */
  refused(peer: NodeId): void;
  /** Something that is no member of this cluster answers at the peer's address. */
  stranger?(peer: NodeId, address: Address): void;
}

/** The result of reading one blob. `peer-refused` stands for any other failure; the peer's log has the cause. */
export type BlobRead =
  { readonly bytes: Uint8Array } | { readonly failed: "blob-not-found" | "blob-damaged" | "peer-refused" };

/** The maximum number of blobs in one call. */
export const maxBlobsPerRead = 512;

/** Calls to peers. A call times out if it makes no progress, and every failure has an error code. */
export interface PeerClient {
  hello(address: Address): Promise<Hello>;
  /**
   * Asks the member at `address` to add this blank node, which listens at `peer`.
   * @throws {DepositoError} `peer-refused` with the cluster's reason; `peer-unreachable`
   */
  askToJoin(address: Address, peer: Address): Promise<void>;
  /**
   * Stores small blobs on the peer; concurrent calls share one request. An undefined result means that the blob arrived
   * damaged.
   */
  storeSmall(to: NodeId, blobs: readonly SmallBlob[]): Promise<readonly (WriteSequence | undefined)[]>;
  /**
   * Opens a sink that writes a blob to the peer, which reserves `expectedBytes` of space. For `hasChecksum`, see
   * `LocalHolder.openSink`.
   * @throws {DepositoError} `not-enough-space`, `peer-unreachable`
   */
  openSink(
    to: NodeId,
    blobId: BlobId,
    expectedBytes?: number,
    hasChecksum?: boolean,
    hints?: WriteHints & SpaceTerms,
  ): Promise<BlobSink>;
  /**
   * Reads the verified bytes `[start, end)` of a blob on the peer. A chunk is valid only until the iterator is advanced.
   * @throws `blob-not-found`, `blob-damaged`, `peer-unreachable`, either at once or during iteration.
   */
  readBlob(
    from: NodeId,
    blobId: BlobId,
    range: { readonly start: number; readonly end: number },
    signal: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array>>;
  /**
   * Reads small blobs from the peer, and yields the verified bytes or the failure of each, in order. Pass at most
   * `maxBlobsPerRead` blobs, with no more bytes in total than one batch may have.
   * @throws an error that affects all blobs; `peer-unreachable` may also occur midway.
   */
  readBlobs(from: NodeId, blobs: readonly BlobInfo[], signal: AbortSignal): AsyncIterable<BlobRead>;
  /**
   * Asks `node` to read its replicas of at most `maxBlobsPerRead` blobs in full. Returns, in order, whether each is
   * intact; null if it cannot be read at the moment.
   */
  verify(node: NodeId, blobs: readonly BlobInfo[], signal: AbortSignal): Promise<readonly (boolean | null)[]>;
  /** Asks `node` to copy the blob from the node `from`. Resolves once the copy is durable. */
  requestPull(node: NodeId, from: NodeId, info: BlobInfo, terms?: SpaceTerms): Promise<WriteSequence>;
  /** Asks `node` to create a blob from its own replica of `source`. */
  requestCopy(node: NodeId, source: BlobId, info: BlobInfo, terms?: SpaceTerms): Promise<WriteSequence>;
  /** Runs `LocalHolder.linkParts` on `node`. */
  linkParts(node: NodeId, request: LinkRequest, signal: AbortSignal): Promise<LinkedParts>;
  /** The follower of multipart uploads on `node`. */
  follower(node: NodeId): UploadFollower;
  /** Asks `node` to delete blobs that no command can refer to any more. */
  discard(node: NodeId, blobIds: readonly BlobId[]): Promise<void>;
  /** The counters of `node`, with the traffic of `client`. */
  counters(node: NodeId, client: ClientId | undefined): Promise<NodeCounters>;
  /** The background jobs of `node`. */
  jobs(node: NodeId): Promise<readonly JobStatus[]>;
  /** Reads the request log of `node`. */
  requests(node: NodeId, query: RequestLogQuery, signal: AbortSignal): Promise<RequestLogResponse>;
  /** Runs `ReplicaMaintenance.prune` on `node`. */
  prune(node: NodeId, isDryRun: boolean): Promise<BlobTally | undefined>;
  /** The uploads stored on `node`. Its methods throw the holder's own errors, or `peer-unreachable`. */
  uploads(node: NodeId): UploadHolder;
  /**
   * Fetches the next chunk of a catalog snapshot. Pass the cursor of the previous chunk to resume, or undefined to
   * start.
   */
  snapshotChunk(from: NodeId, cursor: SnapshotCursor | undefined): Promise<SnapshotChunk>;
  /** Fails every call to an unresponsive `peer` with `peer-unreachable`. */
  abortCalls(peer: NodeId): void;
  close(): Promise<void>;
}

/** The hidden file that represents a multipart upload. */
export interface FollowedUpload {
  readonly clientId: ClientId;
  readonly name: FileName;
}

/** A holder that assembles multipart uploads while their parts arrive. */
export interface UploadFollower {
  /** Reports a committed part. Resolves once the holder is close behind that part, or lacks the next one. */
  notePart(upload: FollowedUpload, number: number): Promise<void>;
  /** The masked SHA-256 of the plaintext of encrypted parts, if the holder has hashed exactly these blobs. */
  maskedSha256(upload: FollowedUpload, partIds: readonly BlobId[]): Promise<Sha256 | undefined>;
}

/** A range of catalog rows that the receiver of a snapshot already has. It starts where the previous range ends. */
export interface HeldRange {
  /** The last key in the range. */
  readonly through: Uint8Array;
  /** The digest of the range's rows, in the format of `digestHex`. */
  readonly digest: string;
}

/**
 * The progress of a snapshot transfer. If the source has closed the session, it starts a new one from the first row.
 */
export interface SnapshotCursor {
  readonly session: string;
  /** The last key received. */
  readonly after: Uint8Array;
  /** Ranges that the source can skip if its snapshot has the same rows. */
  readonly held?: readonly HeldRange[] | undefined;
}

export interface SnapshotChunk {
  readonly session: string;
  /** The last applied index when the session started; the same in every chunk. */
  readonly applied: LogIndex;
  /** The source's term at that time: no entry in the snapshot was committed in a later one. */
  readonly term: Term;
  /**
   * Catalog rows in key order, including the meta row and excluding the ranges in `same`. The chunk's checksum is
   * verified.
   */
  readonly rows: readonly { readonly key: Uint8Array; readonly value: Uint8Array }[];
  /** The last key that the chunk covers. */
  readonly through?: Uint8Array | undefined;
  /** The indexes of the cursor's `held` ranges that match the snapshot. */
  readonly same?: readonly number[] | undefined;
  readonly last: boolean;
}

/** Serves snapshot chunks from frozen views of this node's catalog, one view per session. */
export interface SnapshotSource {
  /**
   * Returns the chunk after `cursor`, or the first chunk of a new session if the cursor is absent or unknown. A peer
   * has only one session: starting a new one closes the previous one.
   * @throws {DepositoError} `node-busy` while too many other peers are being served.
   */
  chunk(peer: NodeId, cursor: SnapshotCursor | undefined): Promise<SnapshotChunk>;
}
