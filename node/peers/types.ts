import type { BlobId, LogIndex, NodeId, Staged, Term } from "../base/ids.ts";
import type { Address, BlobInfo } from "../catalog/model/types.ts";
import type { RaftMessage } from "../raft/types.ts";
import type { BlobSink, LinkedParts, LinkRequest } from "../storage/local-holder.ts";
import type { SmallBlob } from "../storage/types.ts";
import type { UploadHolder } from "../storage/uploads/upload-holder.ts";
import type { Hello } from "./calls/hello.ts";
import type { NodeStatus } from "./streams/node-status.ts";

/** One-way frames of the long-lived stream between two nodes. Any of them may be lost. */
export type PeerFrame =
  | { readonly type: "raft"; readonly message: RaftMessage }
  /** Encoded proposals for the leader to append; the door waits for its own apply, and sends them again if it must. */
  | { readonly type: "proposals"; readonly proposals: readonly Uint8Array[] }
  | { readonly type: "status"; readonly status: NodeStatus };

/** The long-lived streams, one to each peer, connected and reconnected by themselves. */
export interface PeerStreams {
  /** Queues the frame for the peer; false when there is no connection or its queue is full, and the frame is dropped. */
  send(to: NodeId, frame: PeerFrame): boolean;
  isConnected(to: NodeId): boolean;
  /** Bytes of frames for the peer that the kernel has not taken yet. */
  queuedBytes(to: NodeId): number;
  close(): Promise<void>;
}

/** The events of the streams. */
export interface PeerStreamEvents {
  frame(from: NodeId, frame: PeerFrame): void;
  connected(peer: NodeId): void;
  /** The peer has not answered for long: its process hangs, or the network is cut. The connection is given up. */
  silent(peer: NodeId): void;
  /** The connection broke; a new one is being tried. */
  disconnected(peer: NodeId): void;
  /** A connection was refused by the peer's host: no process listens there. */
  refused(peer: NodeId): void;
}

/** One blob of those asked for. `peer-refused`: for another reason, which the peer's log has. */
export type BlobRead =
  | { readonly bytes: Uint8Array }
  | { readonly failed: "blob-not-found" | "blob-damaged" | "peer-refused" };

/** The most blobs in one call. */
export const maxBlobsPerRead = 512;

/** Calls to peers. Every call has a deadline for progress and fails with a code. */
export interface PeerClient {
  hello(address: Address): Promise<Hello>;
  /** Stores small blobs there; calls that wait together travel in one request. Undefined: that blob arrived damaged. */
  storeSmall(to: NodeId, blobs: readonly SmallBlob[]): Promise<readonly (Staged | undefined)[]>;
  /**
   * The peer sets room aside for `expectedBytes`. `hasChecksum`: as `LocalHolder.openSink`.
   * @throws {DepositoError} `not-enough-space`, `peer-unreachable`
   */
  openSink(to: NodeId, blobId: BlobId, expectedBytes?: number, hasChecksum?: boolean): Promise<BlobSink>;
  /** Verified bytes `[start, end)` of a blob there. @throws `blob-not-found`, `blob-damaged`, `peer-unreachable`, at once or in the middle. */
  readBlob(
    from: NodeId,
    blobId: BlobId,
    range: { readonly start: number; readonly end: number },
    signal: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array>>;
  /**
   * Small blobs from there, each verified, or its error, in the order of `blobs`: at most `maxBlobsPerRead`, with no
   * more bytes together than a batch may have. @throws what they all fail with, `peer-unreachable` also in the middle.
   */
  readBlobs(from: NodeId, blobs: readonly BlobInfo[], signal: AbortSignal): AsyncIterable<BlobRead>;
  /**
   * Has `node` read its replicas to their end; returns whether each is whole, in the order of `blobs`, at most
   * `maxBlobsPerRead`.
   */
  verify(node: NodeId, blobs: readonly BlobInfo[], signal: AbortSignal): Promise<readonly (boolean | null)[]>;
  /** Asks `node` to copy the blob from `from`; resolves once it is durable there. */
  requestPull(node: NodeId, from: NodeId, info: BlobInfo): Promise<Staged>;
  /** Asks `node` to make a blob with the bytes of its own replica of `source`. Nodes of older releases refuse it. */
  requestCopy(node: NodeId, source: BlobId, info: BlobInfo): Promise<Staged>;
  /** As `LocalHolder.linkParts`, on that node. Nodes of older releases refuse it. */
  linkParts(node: NodeId, request: LinkRequest, signal: AbortSignal): Promise<LinkedParts>;
  /** Asks to remove blobs that no command can name any more. */
  discard(node: NodeId, blobIds: readonly BlobId[]): Promise<void>;
  /** The uploads that are kept there. Fails with `peer-unreachable` besides what the holder itself fails with. */
  uploads(node: NodeId): UploadHolder;
  /** The next chunk of a catalog snapshot. Resumable: `session` and `after` of the chunk before; both undefined to begin. */
  snapshotChunk(from: NodeId, cursor: SnapshotCursor | undefined): Promise<SnapshotChunk>;
  /** Fails every call to a silent `peer` with `peer-unreachable`. */
  abortCalls(peer: NodeId): void;
  close(): Promise<void>;
}

/** Rows of a catalog that a node has, from the end of the range before on. */
export interface HeldRange {
  /** The last key in it. */
  readonly through: Uint8Array;
  /** As `digestHex` writes it. */
  readonly digest: string;
}

/** The progress of a snapshot transfer. A server that has ended the session answers with a new one, from the start. */
export interface SnapshotCursor {
  readonly session: string;
  /** The last key received. */
  readonly after: Uint8Array;
  /** What need not be sent where the snapshot has the same. Older releases pass it over. */
  readonly held?: readonly HeldRange[] | undefined;
}

export interface SnapshotChunk {
  readonly session: string;
  /** The last applied entry when the session began; the same in every chunk. */
  readonly applied: LogIndex;
  /** The source's term at that time: no entry in the snapshot was committed in a later one. */
  readonly term: Term;
  /** The rows of the catalog in key order, including its meta row, without those of `same`. The chunk's checksum was verified. */
  readonly rows: readonly { readonly key: Uint8Array; readonly value: Uint8Array }[];
  /** The key up to which the chunk goes; older releases leave it out. */
  readonly through?: Uint8Array | undefined;
  /** Which of the ranges that were asked about are the same. */
  readonly same?: readonly number[] | undefined;
  readonly last: boolean;
}

/** Where a node's snapshot chunks come from: frozen views of its catalog, one per session. */
export interface SnapshotSource {
  /**
   * The chunk after `cursor` for `peer`, or the first one. A session it does not know is answered with a new one, from the
   * start. A peer has one session: with a new one, its former one ends.
   * @throws {DepositoError} `node-busy` while too many others are being served.
   */
  chunk(peer: NodeId, cursor: SnapshotCursor | undefined): Promise<SnapshotChunk>;
}
