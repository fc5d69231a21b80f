/** Test nodes with a real peer port, streams and client on loopback, and in-memory services behind them. */

import { createHash } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo, Server } from "node:net";
import { BufferAccount } from "../../../node/base/buffer-pool.ts";
import { type Clock, systemClock } from "../../../node/base/clock.ts";
import { DepositoError } from "../../../node/base/errors.ts";
import {
  type BlobId,
  type ClusterId,
  type Incarnation,
  logIndex,
  type NodeId,
  newBlobId,
  newIncarnation,
  parseClusterId,
  parseNodeId,
  parseSha256,
  term,
} from "../../../node/base/ids.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import type { Address, BlobInfo, MemberInfo } from "../../../node/catalog/model/types.ts";
import { createPeerClient } from "../../../node/peers/peer-client.ts";
import type { PeerDirectory } from "../../../node/peers/peer-directory.ts";
import { createPeerPort, type PeerPortOptions } from "../../../node/peers/peer-port.ts";
import type { PeerDeadlines } from "../../../node/peers/rpc/connection-pool.ts";
import type { PeerServices } from "../../../node/peers/rpc/serve-calls.ts";
import { type AcceptingPeerStreams, SocketPeerStreams } from "../../../node/peers/streams/peer-streams.ts";
import type { PeerEncryption } from "../../../node/peers/transport/encryption.ts";
import type { PeerClient, PeerFrame, PeerStreamEvents, SnapshotSource } from "../../../node/peers/types.ts";
import type { LocalHolder, LostReplica } from "../../../node/storage/local-holder.ts";
import type { UploadHolder } from "../../../node/storage/uploads/upload-holder.ts";
import { neverLate } from "../../support/peer-delays.ts";
import { MemoryHolder } from "./memory-holder.ts";

export const testClusterId: ClusterId = ok(parseClusterId("11111111-2222-3333-4444-555555555555"));
export const secret = "the secret of this group";

/** Returns the value, or throws if it is undefined. */
export function ok<T>(value: T | undefined): T {
  if (value === undefined) throw new Error("no value");
  return value;
}

export function nodeId(text: string): NodeId {
  return ok(parseNodeId(text));
}

export function blobInfoOf(bytes: Uint8Array, blobId: BlobId = newBlobId()): BlobInfo {
  const sha256 = ok(parseSha256(createHash("sha256").update(bytes).digest("hex")));
  return { blobId, sizeBytes: bytes.length, sha256 };
}

/** The members and their addresses, shared by all nodes of a test. */
export class PeerCluster {
  readonly clusterId: ClusterId | undefined = testClusterId;
  readonly members = new Map<NodeId, { incarnation: Incarnation; address: Address }>();

  add(name: string): NodeId {
    const id = nodeId(name);
    this.members.set(id, { incarnation: newIncarnation(), address: { host: "127.0.0.1", port: 9 } });
    return id;
  }

  /** The cluster as `self` sees it. `overrides` changes its own identity. */
  directory(self: NodeId, overrides: Partial<PeerDirectory["self"]> = {}): PeerDirectory {
    const identity = { nodeId: self, incarnation: ok(this.members.get(self)).incarnation, clusterId: this.clusterId };
    return {
      self: { ...identity, ...overrides },
      peers: () => [...this.members].filter(([id]) => id !== self).map(([id, { address }]) => ({ id, address })),
      isMember: (node, incarnation) => this.members.get(node)?.incarnation === incarnation,
      reportUnreachable: () => undefined,
    };
  }

  record(id: NodeId): MemberInfo {
    const { incarnation, address } = ok(this.members.get(id));
    return { id, incarnation, role: "voter", zone: "a", api: address, peer: address };
  }
}

export interface TestNode {
  readonly id: NodeId;
  readonly server: Server;
  readonly holder: MemoryHolder;
  readonly streams: AcceptingPeerStreams;
  readonly events: RecordedEvents;
  readonly lost: readonly LostReplica[];
  readonly fatal: readonly unknown[];
  client(options?: ClientOptions): PeerClient;
  close(): Promise<void>;
}

interface ClientOptions {
  readonly deadlines?: Partial<PeerDeadlines & { readonly handshakeMs: number }>;
  readonly directory?: PeerDirectory;
  readonly secret?: string;
  readonly clock?: Clock;
}

export interface NodeOverrides {
  readonly follower?: PeerServices["follower"];
  /** The clock of the peer port. */
  readonly clock?: Clock;
  readonly streamClock?: Clock;
  readonly holder?: LocalHolder;
  readonly snapshots?: SnapshotSource;
  readonly services?: PeerPortOptions["services"];
  readonly unavailableError?: () => DepositoError;
  readonly maxQueuedBytes?: number;
  readonly secret?: string;
  readonly otherSecret?: string;
  readonly peerEncryption?: PeerEncryption;
  readonly directory?: PeerDirectory;
  readonly counters?: PeerServices["counters"];
  readonly jobs?: PeerServices["jobs"];
  readonly requests?: PeerServices["requests"];
  readonly prune?: PeerServices["prune"];
  readonly prove?: PeerServices["verify"];
  readonly uploads?: UploadHolder;
  readonly uploadIdleMs?: number;
}

const noSnapshots: SnapshotSource = {
  chunk: async () => ({ session: "00".repeat(16), applied: logIndex(0), term: term(0), rows: [], last: true }),
};

const rejectNotFound = () => Promise.reject(new DepositoError("upload-not-found", "there are no uploads here"));
const noUploads: UploadHolder = {
  create: rejectNotFound,
  status: rejectNotFound,
  append: rejectNotFound,
  remove: rejectNotFound,
};

/** Starts one node of the cluster: its peer port, and its streams to the others. */
export async function startNode(cluster: PeerCluster, id: NodeId, overrides: NodeOverrides = {}): Promise<TestNode> {
  const directory = overrides.directory ?? cluster.directory(id);
  const holder = new MemoryHolder(id);
  const events = new RecordedEvents();
  const lost: LostReplica[] = [];
  const fatal: unknown[] = [];
  const { otherSecret, peerEncryption } = overrides;
  const secrets = { secret: overrides.secret ?? secret, otherSecret, peerEncryption };
  const streams = new SocketPeerStreams({
    directory,
    ...secrets,
    events,
    clock: overrides.streamClock ?? systemClock,
    random: () => 0.5,
    logger: silentLogger,
    metrics: undefined,
    delays: neverLate(),
    maxQueuedBytes: overrides.maxQueuedBytes ?? 4 * 1024 * 1024,
  });
  const services = {
    holder: overrides.holder ?? holder,
    verify: overrides.prove ?? (async (blobs) => blobs.map(() => true)),
    counters:
      overrides.counters ??
      (() => {
        throw new Error("unexpected call for counters");
      }),
    jobs: overrides.jobs ?? (() => []),
    requests: overrides.requests ?? (() => ({})),
    follower: overrides.follower ?? { notePart: async () => undefined, maskedSha256: async () => undefined },
    prune: overrides.prune ?? (async () => undefined),
    uploads: overrides.uploads ?? noUploads,
    snapshots: overrides.snapshots ?? noSnapshots,
    streams,
    buffers: new BufferAccount("readers"),
    reportLost: (replica: LostReplica) => void lost.push(replica),
  };
  const port = createPeerPort({
    directory,
    ...secrets,
    hello: () => ({ self: cluster.record(id), roster: undefined }),
    services: overrides.services ?? (() => services),
    unavailableError:
      overrides.unavailableError ?? (() => new DepositoError("no-quorum", "this node is still starting")),
    clock: overrides.clock ?? systemClock,
    logger: silentLogger,
    uploadIdleMs: overrides.uploadIdleMs ?? 30_000,
    fatal: (error) => fatal.push(error),
  });
  const { server } = port;
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  ok(cluster.members.get(id)).address = { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
  const clients: PeerClient[] = [];
  return {
    id,
    server,
    holder,
    streams,
    events,
    lost,
    fatal,
    client(options = {}) {
      const client = createPeerClient(
        {
          directory: options.directory ?? directory,
          ...secrets,
          ...(options.secret === undefined ? {} : { secret: options.secret }),
          clock: options.clock ?? systemClock,
          maxSmallBatchBytes: 8 * 1024 * 1024,
        },
        { handshakeMs: 3_000, progressMs: 10_000, commitMs: 60_000, ...options.deadlines },
      );
      clients.push(client);
      return client;
    },
    async close() {
      await Promise.all(clients.map((client) => client.close()));
      await streams.close();
      if (server.listening) await port.close();
    },
  };
}

export type RecordedEvent =
  | { readonly type: "frame"; readonly from: NodeId; readonly frame: PeerFrame }
  | { readonly type: "connected" | "silent" | "disconnected" | "refused"; readonly peer: NodeId };

/** Records the events on a node's streams, and lets a test wait for them. */
export class RecordedEvents implements PeerStreamEvents {
  readonly all: RecordedEvent[] = [];
  #waiters: (() => void)[] = [];

  frame(from: NodeId, frame: PeerFrame): void {
    this.#add({ type: "frame", from, frame });
  }
  connected(peer: NodeId): void {
    this.#add({ type: "connected", peer });
  }
  silent(peer: NodeId): void {
    this.#add({ type: "silent", peer });
  }
  disconnected(peer: NodeId): void {
    this.#add({ type: "disconnected", peer });
  }
  refused(peer: NodeId): void {
    this.#add({ type: "refused", peer });
  }

  count(type: RecordedEvent["type"]): number {
    return this.all.filter((event) => event.type === type).length;
  }

  /** Resolves once `count` events of `type` have happened since the start. */
  async until(type: RecordedEvent["type"], count = 1): Promise<void> {
    while (this.count(type) < count) await new Promise<void>((resolve) => this.#waiters.push(resolve));
  }

  #add(event: RecordedEvent): void {
    this.all.push(event);
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const resolve of waiters) resolve();
  }
}
