import { totalLength } from "../../node/base/chunks.ts";
import { DepositoError, hasCode } from "../../node/base/errors.ts";
import { unlessAborted } from "../../node/base/flow/abort.ts";
import type { BlobId, NodeId, Staged } from "../../node/base/ids.ts";
import type { Address, BlobInfo } from "../../node/catalog/model/types.ts";
import type { LocalDisk } from "../../node/maintenance/local-disk.ts";
import type { ReplicaMaintenance } from "../../node/maintenance/replica-maintenance.ts";
import type { Hello } from "../../node/peers/calls/hello.ts";
import { reportLoss } from "../../node/peers/rpc/serve-calls.ts";
import type { BlobRead, PeerClient, SnapshotChunk } from "../../node/peers/types.ts";
import type { BlobSink, LinkedParts, LinkRequest, LocalHolder, LostReplica } from "../../node/storage/local-holder.ts";
import type { SmallBlob } from "../../node/storage/types.ts";
import type { UploadHolder } from "../../node/storage/uploads/upload-holder.ts";

/** One step on the way to a holder, its own node's too; `bytes` is how many went through this sink or read before. */
export interface HolderCall {
  readonly type:
    | "store"
    | "open"
    | "write"
    | "commit"
    | "abort"
    | "read"
    | "pull"
    | "copy"
    | "link"
    | "prove"
    | "discard";
  readonly from: NodeId;
  readonly to: NodeId;
  readonly bytes: number;
}

/** What stands between the nodes of a test: sees every call to a holder, and may fail it or make it wait. */
export interface Wire {
  holder(node: NodeId): LocalHolder;
  uploads(node: NodeId): UploadHolder;
  prove: (node: NodeId, ...asked: Parameters<ReplicaMaintenance["prove"]>) => ReturnType<ReplicaMaintenance["prove"]>;
  /** Tells a node what a peer's read found wrong there. */
  reportLost(node: NodeId, lost: LostReplica): void;
  isDown(node: NodeId): boolean;
  before(call: HolderCall): void | Promise<void>;
  /** The byte of a blob at which reading it from this node breaks off. */
  readonly breaksReadsAt: Map<NodeId, number>;
  /** The node at an address. */
  hello(address: Address): Promise<Hello>;
}

export function unreachable(node: NodeId): DepositoError {
  return new DepositoError("peer-unreachable", `${node} does not answer`);
}

/** Calls to other nodes' holders without a network. */
export class InProcessPeers implements PeerClient {
  readonly #self: NodeId;
  readonly #wire: Wire;

  constructor(self: NodeId, wire: Wire) {
    this.#self = self;
    this.#wire = wire;
  }

  async storeSmall(to: NodeId, blobs: readonly SmallBlob[]): Promise<readonly (Staged | undefined)[]> {
    await this.#pass("store", to);
    const results = await this.#wire.holder(to).storeSmall(blobs);
    return results.map((stored) => ("failed" in stored ? undefined : stored.staged));
  }

  async openSink(to: NodeId, blobId: BlobId, expectedBytes?: number, hasChecksum?: boolean): Promise<BlobSink> {
    await this.#pass("open", to);
    const sink = await this.#wire.holder(to).openSink(blobId, expectedBytes, hasChecksum);
    return watchedSink(sink, this.#self, this.#wire);
  }

  async readBlob(from: NodeId, blobId: BlobId, range: { readonly start: number; readonly end: number }) {
    await this.#pass("read", from);
    return breaking(this.#read(from, blobId, range), range.start, from, this.#wire);
  }

  async *readBlobs(from: NodeId, blobs: readonly BlobInfo[]): AsyncGenerator<BlobRead> {
    for (const { blobId, sizeBytes } of blobs) {
      await this.#pass("read", from);
      const pieces: Uint8Array[] = [];
      try {
        const chunks = this.#read(from, blobId, { start: 0, end: sizeBytes });
        for await (const chunk of breaking(chunks, 0, from, this.#wire)) pieces.push(chunk);
      } catch (error) {
        if (!(error instanceof DepositoError) || hasCode(error, "peer-unreachable")) throw error;
        yield { failed: hasCode(error, "blob-not-found") ? "blob-not-found" : "blob-damaged" };
        continue;
      }
      yield { bytes: Buffer.concat(pieces) };
    }
  }

  async verify(on: NodeId, blobs: readonly BlobInfo[], signal: AbortSignal): Promise<readonly (boolean | null)[]> {
    await this.#pass("prove", on);
    // As over a real wire, whoever gives up waits for nothing that the other node is still at.
    return unlessAborted(signal, this.#wire.prove(on, blobs, signal));
  }

  async requestPull(on: NodeId, from: NodeId, facts: BlobInfo): Promise<Staged> {
    await this.#pass("pull", on);
    return this.#wire.holder(on).pull(from, facts);
  }

  async requestCopy(on: NodeId, source: BlobId, facts: BlobInfo): Promise<Staged> {
    await this.#pass("copy", on);
    return this.#wire.holder(on).copy(source, facts);
  }

  async linkParts(on: NodeId, request: LinkRequest, signal: AbortSignal): Promise<LinkedParts> {
    await this.#pass("link", on);
    return watchedLink(await this.#wire.holder(on).linkParts(request, signal), this.#self, this.#wire);
  }

  async discard(on: NodeId, blobIds: readonly BlobId[]): Promise<void> {
    await this.#pass("discard", on);
    await this.#wire.holder(on).discard(blobIds);
  }

  uploads(on: NodeId): UploadHolder {
    const ask = async <T>(work: (uploads: UploadHolder) => Promise<T>): Promise<T> => {
      if (this.#wire.isDown(on)) throw unreachable(on);
      return work(this.#wire.uploads(on));
    };
    return {
      create: (facts, left) => ask((uploads) => uploads.create(facts, left)),
      status: (key) => ask((uploads) => uploads.status(key)),
      append: (key, part) => ask((uploads) => uploads.append(key, part)),
      remove: (key) => ask((uploads) => uploads.remove(key)),
    };
  }

  hello(address: Address): Promise<Hello> {
    return this.#wire.hello(address);
  }
  snapshotChunk(): Promise<SnapshotChunk> {
    throw new Error("not part of these tests");
  }
  abortCalls(): void {}
  async close(): Promise<void> {}

  /** As the peer port does it: the node that has the replica is told what is wrong with it. */
  async *#read(
    from: NodeId,
    blobId: BlobId,
    range: { readonly start: number; readonly end: number },
  ): AsyncGenerator<Uint8Array> {
    try {
      yield* await this.#wire.holder(from).read(blobId, range);
    } catch (error) {
      reportLoss({ reportLost: (lost) => this.#wire.reportLost(from, lost) }, blobId, error);
      throw error;
    }
  }

  async #pass(type: HolderCall["type"], to: NodeId): Promise<void> {
    if (this.#wire.isDown(to)) throw unreachable(to);
    await this.#wire.before({ type, from: this.#self, to, bytes: 0 });
  }
}

/** A node's own holder, with the same interference as between nodes. */
export function watchedHolder(self: NodeId, holder: LocalDisk, wire: Wire): LocalDisk {
  const pass = (type: HolderCall["type"]) => wire.before({ type, from: self, to: self, bytes: 0 });
  return {
    async openSink(...blob) {
      await pass("open");
      return watchedSink(await holder.openSink(...blob), self, wire);
    },
    async storeSmall(blobs) {
      await pass("store");
      return holder.storeSmall(blobs);
    },
    async read(blobId, range, buffers) {
      await pass("read");
      return breaking(await holder.read(blobId, range, buffers), range.start, self, wire);
    },
    async pull(from, facts, onBytes) {
      await pass("pull");
      return holder.pull(from, facts, onBytes);
    },
    async copy(source, facts) {
      await pass("copy");
      return holder.copy(source, facts);
    },
    async linkParts(request, signal) {
      await pass("link");
      return watchedLink(await holder.linkParts(request, signal), self, wire);
    },
    async discard(blobIds) {
      await pass("discard");
      return holder.discard(blobIds);
    },
    blobIds: (after) => holder.blobIds(after),
    awayIds: () => holder.awayIds(),
    get lastStaged() {
      return holder.lastStaged;
    },
    lowestUncommitted: (isNamed) => holder.lowestUncommitted(isNamed),
    collect: (blobIds, upTo) => holder.collect(blobIds, upTo),
    reserve: (bytes) => holder.reserve(bytes),
  };
}

function watchedLink(linked: LinkedParts, from: NodeId, wire: Wire): LinkedParts {
  return { ...linked, ...watchedSink({ ...linked, write: async () => undefined }, from, wire) };
}

function watchedSink(sink: BlobSink, from: NodeId, wire: Wire): BlobSink {
  let bytes = 0;
  const to = sink.node;
  const pass = async (type: HolderCall["type"]) => {
    try {
      if (wire.isDown(to)) throw unreachable(to);
      await wire.before({ type, from, to, bytes });
    } catch (error) {
      await sink.abort(); // as the holder does when the connection breaks
      throw error;
    }
  };
  return {
    node: to,
    async write(chunks) {
      await pass("write");
      await sink.write(chunks);
      bytes += totalLength(chunks);
    },
    async commit(...facts) {
      await pass("commit");
      return sink.commit(...facts);
    },
    async abort() {
      await pass("abort");
      await sink.abort();
    },
  };
}

async function* breaking(
  chunks: AsyncIterable<Uint8Array>,
  start: number,
  node: NodeId,
  wire: Wire,
): AsyncGenerator<Uint8Array> {
  let at = start;
  for await (const chunk of chunks) {
    const breakAt = wire.breaksReadsAt.get(node) ?? Number.POSITIVE_INFINITY;
    const left = wire.isDown(node) ? 0 : breakAt - at;
    if (left < chunk.length) {
      if (left > 0) yield chunk.subarray(0, left);
      throw unreachable(node);
    }
    yield chunk;
    at += chunk.length;
  }
}
