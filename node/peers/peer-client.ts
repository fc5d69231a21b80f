/**
 * The calling side of peer RPC. Implements `PeerClient` (documented in `types.ts`) with one connection pool per peer;
 * the individual calls are in `calls/`.
 */

import type { Clock } from "../base/clock.ts";
import { DepositoError } from "../base/errors.ts";
import type { NodeId } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import type { Address } from "../catalog/model/types.ts";
import type { SmallBlob } from "../storage/types.ts";
import { askToJoinCall } from "./calls/ask-to-join.ts";
import { readCounters } from "./calls/counters.ts";
import { remoteFollower } from "./calls/follow-upload.ts";
import { type Hello, parseHello } from "./calls/hello.ts";
import { listJobs } from "./calls/jobs.ts";
import { linkParts } from "./calls/link-parts.ts";
import { requestPrune } from "./calls/prune.ts";
import { readBlob, readBlobs } from "./calls/read-blobs.ts";
import { RemoteSink } from "./calls/remote-sink.ts";
import { discard, requestCopy, requestPull, store, verify } from "./calls/replicas.ts";
import { readRequests } from "./calls/requests.ts";
import { SmallBlobBatcher, type StagedBlobs } from "./calls/small-blob-batcher.ts";
import { pullSnapshot } from "./calls/snapshot.ts";
import { remoteUploads } from "./calls/uploads.ts";
import type { PeerDirectory } from "./peer-directory.ts";
import { awaitResponse, CallConnection, ConnectionPool, type Dial, type PeerDeadlines } from "./rpc/connection-pool.ts";
import { SocketConnection } from "./transport/connection.ts";
import type { ClusterSecrets } from "./transport/encryption.ts";
import { createHandshakeContext, describePeer, dial } from "./transport/handshake.ts";
import type { PeerClient, SnapshotChunk, SnapshotCursor } from "./types.ts";

export interface PeerClientOptions extends ClusterSecrets {
  readonly directory: PeerDirectory;
  readonly clock: Clock;
  /** The maximum blob bytes in one batch of small blobs. */
  readonly maxSmallBatchBytes: number;
}

/** Creates a `PeerClient` that dials peers over TCP. */
export function createPeerClient(
  options: PeerClientOptions,
  { handshakeMs, ...deadlines }: PeerDeadlines & { readonly handshakeMs: number } = peerDeadlines,
): PeerClient {
  const handshake = createHandshakeContext(options, handshakeMs);
  return new RpcPeerClient(
    options,
    async (target) => new SocketConnection((await dial(handshake, target)).socket),
    deadlines,
  );
}

/** A `PeerClient` over whatever connections `dial` opens. */
export class RpcPeerClient implements PeerClient {
  readonly #options: PeerClientOptions;
  readonly #dial: Dial;
  readonly #deadlines: PeerDeadlines;
  readonly #batchers = new Map<NodeId, SmallBlobBatcher>();
  readonly #pools = new Map<NodeId, ConnectionPool>();
  readonly #closing = new AbortController();

  constructor(options: PeerClientOptions, dial: Dial, deadlines: PeerDeadlines = peerDeadlines) {
    this.#options = options;
    this.#dial = dial;
    this.#deadlines = deadlines;
  }

  async hello(address: Address): Promise<Hello> {
    const args = await this.#callAsStranger(address, "hello", null);
    const hello = typeof args === "string" ? parseHello(args) : undefined;
    if (hello === undefined)
      throw new DepositoError("peer-refused", `${describePeer(undefined, address)} sent a malformed hello`);
    return hello;
  }

  async askToJoin(address: Address, { host, port }: Address): Promise<void> {
    await this.#callAsStranger(address, askToJoinCall, { host, port });
  }

  async storeSmall(to: NodeId, blobs: readonly SmallBlob[]): Promise<StagedBlobs> {
    for (const { info, bytes } of blobs)
      invariant(
        bytes.length === info.sizeBytes,
        () => `expected a blob of ${info.sizeBytes} bytes, got ${bytes.length}`,
      );
    let batcher = this.#batchers.get(to);
    if (batcher === undefined) {
      batcher = new SmallBlobBatcher({
        maxBytes: this.#options.maxSmallBatchBytes,
        send: (batch) => store(this.#poolFor(to), batch),
      });
      this.#batchers.set(to, batcher);
    }
    return await batcher.store(blobs);
  }

  readonly openSink: PeerClient["openSink"] = (to, blobId, expectedBytes, hasChecksum = false, hints = {}) =>
    RemoteSink.open(this.#poolFor(to), { blobId, expectedBytes, hasChecksum, ...hints }, this.#options.clock);
  readonly readBlob: PeerClient["readBlob"] = (from, blobId, range, signal) =>
    readBlob(this.#poolFor(from), { blobId, ...range, signal });
  readonly readBlobs: PeerClient["readBlobs"] = (from, blobs, signal) => readBlobs(this.#poolFor(from), blobs, signal);
  readonly verify: PeerClient["verify"] = (node, blobs, signal) => verify(this.#poolFor(node), blobs, signal);
  readonly requestPull: PeerClient["requestPull"] = (node, ...blob) => requestPull(this.#poolFor(node), ...blob);
  readonly requestCopy: PeerClient["requestCopy"] = (node, ...blob) => requestCopy(this.#poolFor(node), ...blob);
  readonly linkParts: PeerClient["linkParts"] = (node, request, signal) =>
    linkParts(this.#poolFor(node), request, { clock: this.#options.clock, signal });
  readonly follower: PeerClient["follower"] = (node) => remoteFollower(this.#poolFor(node));
  readonly discard: PeerClient["discard"] = (node, blobIds) => discard(this.#poolFor(node), blobIds);
  readonly counters: PeerClient["counters"] = (node, client) => readCounters(this.#poolFor(node), client);
  readonly jobs: PeerClient["jobs"] = (node) => listJobs(this.#poolFor(node));
  readonly requests: PeerClient["requests"] = (node, query, signal) => readRequests(this.#poolFor(node), query, signal);
  readonly prune: PeerClient["prune"] = (node, isDryRun) => requestPrune(this.#poolFor(node), isDryRun);
  readonly uploads: PeerClient["uploads"] = (node) => remoteUploads(this.#poolFor(node));

  snapshotChunk(from: NodeId, cursor: SnapshotCursor | undefined): Promise<SnapshotChunk> {
    return pullSnapshot(this.#poolFor(from), cursor);
  }

  abortCalls(peer: NodeId): void {
    const error = new DepositoError("peer-unreachable", `node ${peer}: stopped responding`);
    // Fail the queued blobs first, or they would be sent as soon as the request in flight fails.
    this.#batchers.get(peer)?.failAll(error);
    this.#pools.get(peer)?.abortAll(error);
  }

  async close(): Promise<void> {
    this.#closing.abort(new DepositoError("peer-unreachable", "this node is stopping"));
    for (const [peer, pool] of this.#pools)
      pool.abortAll(new DepositoError("peer-unreachable", `node ${peer}: this node is stopping`));
  }

  /** Makes one call on a connection of its own, for which this node need not be a member. */
  async #callAsStranger(address: Address, call: string, args: unknown): Promise<unknown> {
    const name = describePeer(undefined, address);
    const { signal } = this.#closing;
    const dialed = await this.#dial({ to: undefined, address, purpose: "hello", signal });
    const connection = new CallConnection({ peer: name, connection: dialed, kind: "own", clock: this.#options.clock });
    try {
      return (await awaitResponse(connection.call(call, args), this.#deadlines.progressMs, { signal })).args;
    } finally {
      connection.close(new DepositoError("peer-unreachable", `${name}: the ${call} call has finished`));
    }
  }

  #poolFor(peer: NodeId): ConnectionPool {
    let pool = this.#pools.get(peer);
    if (pool === undefined) {
      const { directory, clock } = this.#options;
      pool = new ConnectionPool({ peer, directory, dial: this.#dial, clock, deadlines: this.#deadlines });
      this.#pools.set(peer, pool);
    }
    return pool;
  }
}

const peerDeadlines = { handshakeMs: 10_000, progressMs: 10_000, commitMs: 120_000 };
