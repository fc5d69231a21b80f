/** Replaces the peer network with direct calls, which tests can observe, delay or fail. */

import { totalLength } from "../../node/base/chunks.ts";
import { DepositoError, hasCode } from "../../node/base/errors.ts";
import { unlessAborted } from "../../node/base/flow/abort.ts";
import type { JobStatus, Jobs } from "../../node/base/flow/job.ts";
import type { BlobId, NodeId, WriteSequence } from "../../node/base/ids.ts";
import type { Address, BlobInfo } from "../../node/catalog/model/types.ts";
import type { LocalDisk } from "../../node/maintenance/local-disk.ts";
import type { ReplicaMaintenance } from "../../node/maintenance/replica-maintenance.ts";
import type { Hello } from "../../node/peers/calls/hello.ts";
import { reportLoss } from "../../node/peers/rpc/serve-calls.ts";
import type { BlobRead, PeerClient, SnapshotChunk } from "../../node/peers/types.ts";
import type { BlobSink, LinkedParts, LinkRequest, LocalHolder, LostReplica } from "../../node/storage/local-holder.ts";
import type { SmallBlob, SpaceTerms } from "../../node/storage/types.ts";
import type { UploadHolder } from "../../node/storage/uploads/upload-holder.ts";

/** One call to a holder, local or remote. `bytes` is how many have already passed through this sink or read. */
export interface HolderCall {
  readonly type:
    | "store"
    | "open"
    | "write"
    | "commit"
    | "abort"
    | "read"
    | "read-more"
    | "pull"
    | "copy"
    | "link"
    | "prove"
    | "discard";
  readonly from: NodeId;
  readonly to: NodeId;
  readonly bytes: number;
}

/** The network between the nodes of a test. It sees every call to a holder, and may fail or delay it. */
export interface TestNetwork {
  holder(node: NodeId): LocalHolder;
  uploads(node: NodeId): UploadHolder;
  follower: PeerClient["follower"];
  jobs(node: NodeId): Jobs;
  prune: PeerClient["prune"];
  requests: PeerClient["requests"];
  prove: (node: NodeId, ...args: Parameters<ReplicaMaintenance["prove"]>) => ReturnType<ReplicaMaintenance["prove"]>;
  /** Notifies a node that a peer's read found its replica damaged or missing. */
  reportLost(node: NodeId, lost: LostReplica): void;
  isDown(node: NodeId): boolean;
  before(call: HolderCall): void | Promise<void>;
  /** Per node, the offset in a blob at which reads from that node fail. */
  readonly readFailureOffsets: Map<NodeId, number>;
  /** The node at an address. */
  hello(address: Address): Promise<Hello>;
}

export function unreachable(node: NodeId): DepositoError {
  return new DepositoError("peer-unreachable", `${node} does not answer`);
}

/** Calls to other nodes' holders without a network. */
export class InProcessPeers implements PeerClient {
  readonly #self: NodeId;
  readonly #network: TestNetwork;

  constructor(self: NodeId, network: TestNetwork) {
    this.#self = self;
    this.#network = network;
  }

  async storeSmall(to: NodeId, blobs: readonly SmallBlob[]): Promise<readonly (WriteSequence | undefined)[]> {
    await this.#intercept("store", to);
    const results = await this.#network.holder(to).storeSmall(blobs);
    return results.map((stored) => ("failed" in stored ? undefined : stored.writeSequence));
  }

  async openSink(...[to, blobId, ...rest]: Parameters<PeerClient["openSink"]>): Promise<BlobSink> {
    await this.#intercept("open", to);
    const sink = await this.#network.holder(to).openSink(blobId, ...rest);
    return watchedSink(sink, this.#self, this.#network);
  }

  async readBlob(from: NodeId, blobId: BlobId, range: { readonly start: number; readonly end: number }) {
    await this.#intercept("read", from);
    const chunks = withReadFailure(this.#read(from, blobId, range), range.start, from, this.#network);
    return lendEach(chunks, (bytes) => this.#network.before({ type: "read-more", from: this.#self, to: from, bytes }));
  }

  async *readBlobs(from: NodeId, blobs: readonly BlobInfo[]): AsyncGenerator<BlobRead> {
    for (const { blobId, sizeBytes } of blobs) {
      await this.#intercept("read", from);
      const parts: Uint8Array[] = [];
      try {
        const chunks = this.#read(from, blobId, { start: 0, end: sizeBytes });
        for await (const chunk of withReadFailure(chunks, 0, from, this.#network)) parts.push(chunk);
      } catch (error) {
        if (!(error instanceof DepositoError) || hasCode(error, "peer-unreachable")) throw error;
        yield { failed: hasCode(error, "blob-not-found") ? "blob-not-found" : "blob-damaged" };
        continue;
      }
      yield { bytes: Buffer.concat(parts) };
    }
  }

  /** The counters belong to a node's ports, which these nodes lack. */
  counters(on: NodeId): ReturnType<PeerClient["counters"]> {
    return Promise.reject(unreachable(on));
  }

  async jobs(on: NodeId): Promise<readonly JobStatus[]> {
    if (this.#network.isDown(on)) throw unreachable(on);
    return this.#network.jobs(on).list();
  }

  readonly requests: PeerClient["requests"] = async (on, query, signal) => {
    if (this.#network.isDown(on)) throw unreachable(on);
    return this.#network.requests(on, query, signal);
  };

  readonly prune: PeerClient["prune"] = async (on, isDryRun) => {
    if (this.#network.isDown(on)) throw unreachable(on);
    return this.#network.prune(on, isDryRun);
  };

  async verify(on: NodeId, blobs: readonly BlobInfo[], signal: AbortSignal): Promise<readonly (boolean | null)[]> {
    await this.#intercept("prove", on);
    // As on a real network, an aborted caller does not wait for the other node to finish.
    return unlessAborted(signal, this.#network.prove(on, blobs, signal));
  }

  async requestPull(on: NodeId, from: NodeId, info: BlobInfo, terms?: SpaceTerms): Promise<WriteSequence> {
    await this.#intercept("pull", on);
    return this.#network.holder(on).pull(from, info, undefined, terms);
  }

  async requestCopy(on: NodeId, source: BlobId, info: BlobInfo, terms?: SpaceTerms): Promise<WriteSequence> {
    await this.#intercept("copy", on);
    return this.#network.holder(on).copy(source, info, terms);
  }

  async linkParts(on: NodeId, request: LinkRequest, signal: AbortSignal): Promise<LinkedParts> {
    await this.#intercept("link", on);
    return watchedLink(await this.#network.holder(on).linkParts(request, signal), this.#self, this.#network);
  }

  readonly follower: PeerClient["follower"] = (on) => {
    if (this.#network.isDown(on)) throw unreachable(on);
    return this.#network.follower(on);
  };

  async discard(on: NodeId, blobIds: readonly BlobId[]): Promise<void> {
    await this.#intercept("discard", on);
    await this.#network.holder(on).discard(blobIds);
  }

  uploads(on: NodeId): UploadHolder {
    const call = async <T>(work: (uploads: UploadHolder) => Promise<T>): Promise<T> => {
      if (this.#network.isDown(on)) throw unreachable(on);
      return work(this.#network.uploads(on));
    };
    return {
      create: (info, signal) => call((uploads) => uploads.create(info, signal)),
      status: (key) => call((uploads) => uploads.status(key)),
      append: (key, part) => call((uploads) => uploads.append(key, part)),
      remove: (key) => call((uploads) => uploads.remove(key)),
    };
  }

  hello(address: Address): Promise<Hello> {
    return this.#network.hello(address);
  }
  askToJoin(): Promise<void> {
    throw new Error("not part of these tests");
  }
  snapshotChunk(): Promise<SnapshotChunk> {
    throw new Error("not part of these tests");
  }
  abortCalls(): void {}
  async close(): Promise<void> {}

  /** Like the real peer server, notifies the holder if the read finds its replica damaged or missing. */
  async *#read(
    from: NodeId,
    blobId: BlobId,
    range: { readonly start: number; readonly end: number },
  ): AsyncGenerator<Uint8Array> {
    try {
      yield* await this.#network.holder(from).read(blobId, range);
    } catch (error) {
      reportLoss({ reportLost: (lost) => this.#network.reportLost(from, lost) }, blobId, error);
      throw error;
    }
  }

  async #intercept(type: HolderCall["type"], to: NodeId): Promise<void> {
    if (this.#network.isDown(to)) throw unreachable(to);
    await this.#network.before({ type, from: this.#self, to, bytes: 0 });
  }
}

/** Wraps a node's local holder with the same hooks as calls between nodes. */
export function watchedHolder(self: NodeId, holder: LocalDisk, network: TestNetwork): LocalDisk {
  const intercept = (type: HolderCall["type"]) => network.before({ type, from: self, to: self, bytes: 0 });
  return {
    async openSink(...blob) {
      await intercept("open");
      return watchedSink(await holder.openSink(...blob), self, network);
    },
    async storeSmall(blobs) {
      await intercept("store");
      return holder.storeSmall(blobs);
    },
    async read(blobId, range, buffers) {
      await intercept("read");
      return withReadFailure(await holder.read(blobId, range, buffers), range.start, self, network);
    },
    async pull(...blob) {
      await intercept("pull");
      return holder.pull(...blob);
    },
    async copy(source, info, terms) {
      await intercept("copy");
      return holder.copy(source, info, terms);
    },
    async linkParts(request, signal) {
      await intercept("link");
      return watchedLink(await holder.linkParts(request, signal), self, network);
    },
    async discard(blobIds) {
      await intercept("discard");
      return holder.discard(blobIds);
    },
    blobIds: (after) => holder.blobIds(after),
    startAssembly: (plan) => holder.startAssembly(plan),
    freeBytes: () => holder.freeBytes(),
    blobCount: () => holder.blobCount(),
    missingIds: () => holder.missingIds(),
    get lastWriteSequence() {
      return holder.lastWriteSequence;
    },
    lowestUncommitted: (isNamed) => holder.lowestUncommitted(isNamed),
    collect: (blobIds, upTo) => holder.collect(blobIds, upTo),
    reserve: (bytes, terms) => holder.reserve(bytes, terms),
  };
}

function watchedLink(linked: LinkedParts, from: NodeId, network: TestNetwork): LinkedParts {
  return { ...linked, ...watchedSink({ ...linked, write: async () => undefined }, from, network) };
}

function watchedSink(sink: BlobSink, from: NodeId, network: TestNetwork): BlobSink {
  let bytes = 0;
  let isAborted = false;
  const to = sink.node;
  const intercept = async (type: HolderCall["type"]) => {
    try {
      if (network.isDown(to)) throw unreachable(to);
      await network.before({ type, from, to, bytes });
      if (isAborted && type !== "abort") throw unreachable(to); // the test has held this call until after the abort
    } catch (error) {
      await sink.abort(); // as the holder does when the connection breaks
      throw error;
    }
  };
  return {
    node: to,
    async write(chunks) {
      await intercept("write");
      await sink.write(chunks);
      bytes += totalLength(chunks);
    },
    async commit(...info) {
      await intercept("commit");
      return sink.commit(...info);
    },
    async abort() {
      isAborted = true;
      await intercept("abort");
      await sink.abort();
    },
  };
}

async function* withReadFailure(
  chunks: AsyncIterable<Uint8Array>,
  start: number,
  node: NodeId,
  network: TestNetwork,
): AsyncGenerator<Uint8Array> {
  let at = start;
  for await (const chunk of chunks) {
    const breakAt = network.readFailureOffsets.get(node) ?? Number.POSITIVE_INFINITY;
    const remaining = network.isDown(node) ? 0 : breakAt - at;
    if (remaining < chunk.length) {
      if (remaining > 0) yield chunk.subarray(0, remaining);
      throw unreachable(node);
    }
    yield chunk;
    at += chunk.length;
  }
}

/** Takes each chunk back as a real peer's read does, so that a consumer that keeps one fails its tests. */
async function* lendEach(
  chunks: AsyncIterable<Uint8Array>,
  beforeLaterChunk: (bytes: number) => void | Promise<void>,
): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  for await (const chunk of chunks) {
    if (bytes > 0) await beforeLaterChunk(bytes);
    bytes += chunk.length;
    const lent = new Uint8Array(chunk);
    yield Buffer.from(lent.buffer);
    lent.buffer.transfer(0);
  }
}
