import type { Clock } from "../base/clock.ts";
import { DepositoError } from "../base/errors.ts";
import type { NodeId } from "../base/ids.ts";
import { invariant } from "../base/invariant.ts";
import type { Address } from "../catalog/types.ts";
import type { SmallBlob } from "../storage/types.ts";
import { answerTo, CallLine, type Dial, type PeerDeadlines, PeerLines } from "./call-lines.ts";
import type { Hello } from "./calls/hello.ts";
import { parseHello } from "./calls/hello.ts";
import { linkParts } from "./calls/links.ts";
import { readBlob, readBlobs } from "./calls/reads.ts";
import { askToCopy, askToPull, discard, prove, store } from "./calls/replicas.ts";
import { RemoteSink } from "./calls/sink.ts";
import { pullSnapshot } from "./calls/snapshot.ts";
import { remoteUploads } from "./calls/uploads.ts";
import type { GroupSecrets } from "./encryption.ts";
import { dial, handshakeOf, nameOf } from "./handshake.ts";
import { SocketLine } from "./line.ts";
import { SmallBlobBatcher, type StagedBlobs } from "./small-blob-batcher.ts";
import type { PeerClient, PeerDirectory, SnapshotChunk, SnapshotCursor } from "./types.ts";

export interface PeerClientOptions extends GroupSecrets {
  readonly directory: PeerDirectory;
  readonly clock: Clock;
  /** Blob bytes in one batch. */
  readonly maxSmallBatchBytes: number;
}

/** Calls over connections that this node dials. */
export function createPeerClient(
  options: PeerClientOptions,
  { handshakeMs, ...deadlines }: PeerDeadlines & { readonly handshakeMs: number } = peerDeadlines,
): PeerClient {
  const handshake = handshakeOf(options, handshakeMs);
  return new CallingPeerClient(
    options,
    async (dialed) => new SocketLine((await dial(handshake, dialed)).socket),
    deadlines,
  );
}

/** Calls to peers (see `types.ts` for what each does, `calls/` for both ends of each). */
export class CallingPeerClient implements PeerClient {
  readonly #options: PeerClientOptions;
  readonly #dial: Dial;
  readonly #deadlines: PeerDeadlines;
  readonly #batchers = new Map<NodeId, SmallBlobBatcher>();
  readonly #lines = new Map<NodeId, PeerLines>();
  readonly #closing = new AbortController();

  constructor(options: PeerClientOptions, dial: Dial, deadlines: PeerDeadlines = peerDeadlines) {
    this.#options = options;
    this.#dial = dial;
    this.#deadlines = deadlines;
  }

  async hello(address: Address): Promise<Hello> {
    const name = nameOf(undefined, address);
    const { signal } = this.#closing;
    const dialed = await this.#dial({ to: undefined, address, purpose: "hello", signal });
    const line = new CallLine({ peer: name, line: dialed, use: "own", clock: this.#options.clock });
    try {
      const { args } = await answerTo(line.call("hello", null), this.#deadlines.progressMs, { signal });
      const hello = typeof args === "string" ? parseHello(args) : undefined;
      if (hello === undefined) throw new DepositoError("peer-refused", `${name} sent a malformed hello`);
      return hello;
    } finally {
      line.close(new DepositoError("peer-unreachable", `${name}: it has said its name`));
    }
  }

  async storeSmall(to: NodeId, blobs: readonly SmallBlob[]): Promise<StagedBlobs> {
    for (const { facts, bytes } of blobs)
      invariant(bytes.length === facts.sizeBytes, () => `${bytes.length} bytes of a blob of ${facts.sizeBytes}`);
    let batcher = this.#batchers.get(to);
    if (batcher === undefined) {
      batcher = new SmallBlobBatcher({
        maxBytes: this.#options.maxSmallBatchBytes,
        post: (all) => store(this.#to(to), all),
      });
      this.#batchers.set(to, batcher);
    }
    return await batcher.store(blobs);
  }

  readonly openSink: PeerClient["openSink"] = (to, blobId, expectedBytes, hasChecksum = false) =>
    RemoteSink.open(this.#to(to), { blobId, expectedBytes, hasChecksum }, this.#options.clock);
  readonly readBlob: PeerClient["readBlob"] = (from, blobId, range, signal) =>
    readBlob(this.#to(from), { blobId, ...range, signal });
  readonly readBlobs: PeerClient["readBlobs"] = (from, blobs, signal) => readBlobs(this.#to(from), blobs, signal);
  readonly prove: PeerClient["prove"] = (on, blobs, signal) => prove(this.#to(on), blobs, signal);
  readonly askToPull: PeerClient["askToPull"] = (on, from, facts) => askToPull(this.#to(on), from, facts);
  readonly askToCopy: PeerClient["askToCopy"] = (on, source, facts) => askToCopy(this.#to(on), source, facts);
  readonly linkParts: PeerClient["linkParts"] = (on, request, signal) =>
    linkParts(this.#to(on), request, { clock: this.#options.clock, signal });
  readonly discard: PeerClient["discard"] = (on, blobIds) => discard(this.#to(on), blobIds);
  readonly uploads: PeerClient["uploads"] = (on) => remoteUploads(this.#to(on));

  snapshotChunk(from: NodeId, at: SnapshotCursor | undefined): Promise<SnapshotChunk> {
    return pullSnapshot(this.#to(from), at);
  }

  giveUp(peer: NodeId): void {
    const error = new DepositoError("peer-unreachable", `node ${peer}: is silent`);
    // Waiting blobs first, or they would be sent as soon as the request under way has failed.
    this.#batchers.get(peer)?.giveUp(error);
    this.#lines.get(peer)?.giveUp(error);
  }

  async close(): Promise<void> {
    this.#closing.abort(new DepositoError("peer-unreachable", "this node is stopping"));
    for (const [peer, lines] of this.#lines)
      lines.giveUp(new DepositoError("peer-unreachable", `node ${peer}: this node is stopping`));
  }

  #to(peer: NodeId): PeerLines {
    let lines = this.#lines.get(peer);
    if (lines === undefined) {
      const { directory, clock } = this.#options;
      lines = new PeerLines({ peer, directory, dial: this.#dial, clock, deadlines: this.#deadlines });
      this.#lines.set(peer, lines);
    }
    return lines;
  }
}

const peerDeadlines = { handshakeMs: 10_000, progressMs: 10_000, commitMs: 120_000 };
