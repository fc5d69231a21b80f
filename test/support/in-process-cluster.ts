/** A cluster inside the test process: real services and blob stores, with a fake log, network and clock. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, type SuiteContext, type TestContext } from "node:test";
import type { Clock } from "../../node/base/clock.ts";
import { DepositoError } from "../../node/base/errors.ts";
import { Jobs } from "../../node/base/flow/job.ts";
import {
  type ClientId,
  type ClusterId,
  type NodeId,
  newClientId,
  newIncarnation,
  parseNodeId,
  writeSequence,
} from "../../node/base/ids.ts";
import { systemRandom } from "../../node/base/random-source.ts";
import type { ClusterSecrets } from "../../node/base/sealing.ts";
import type { RepairSettings } from "../../node/base/settings.ts";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { createMetrics, type Metrics } from "../../node/base/telemetry/metrics.ts";
import { type FileMetadata, pickMetadata } from "../../node/catalog/model/file-metadata.ts";
import { currentLevel } from "../../node/catalog/model/level.ts";
import { parseFileName } from "../../node/catalog/model/names.ts";
import { sizeOf } from "../../node/catalog/model/seal.ts";
import type { Address, FileRecord, MemberInfo } from "../../node/catalog/model/types.ts";
import { readMember, readReplica } from "../../node/catalog/tables/read-rows.ts";
import type { Gossip } from "../../node/consensus/types.ts";
import { SealedSecrets } from "../../node/encryption/sealed-secrets.ts";
import type { ClusterKeys } from "../../node/encryption/types.ts";
import { ClientTraffic } from "../../node/maintenance/client-traffic.ts";
import { BlobHolder } from "../../node/maintenance/disk/blob-holder.ts";
import { comparablePeers } from "../../node/maintenance/health/slow-nodes.ts";
import type { RemoteTuning } from "../../node/maintenance/remote-tuning.ts";
import type { Hello } from "../../node/peers/calls/hello.ts";
import { PeerDelays } from "../../node/peers/peer-delays.ts";
import type { NodeStatus } from "../../node/peers/streams/node-status.ts";
import type { RemoteStore, RemoteStoreSettings } from "../../node/remote/types.ts";
import { createService } from "../../node/service/create-service.ts";
import type { NotificationOptions } from "../../node/service/notifications/types.ts";
import type { PostEvent, ServiceOptions } from "../../node/service/options.ts";
import type { DepositRequest } from "../../node/service/request/file-requests.ts";
import type { Grant } from "../../node/service/request/grant.ts";
import type { RunningService } from "../../node/service/service.ts";
import type { DepositResult } from "../../node/service/types.ts";
import type { StoredBlob } from "../../node/storage/blobs/blob-format.ts";
import { openBlobStore } from "../../node/storage/blobs/blob-store.ts";
import type { CopiedDirectory } from "../../node/storage/copied-directory.ts";
import type { StorageDisk } from "../../node/storage/disk/storage-disk.ts";
import { Incidents } from "../../node/storage/incidents.ts";
import type { LocalHolder, LostReplica } from "../../node/storage/local-holder.ts";
import { SetAside } from "../../node/storage/set-aside.ts";
import { systemDisk } from "../../node/storage/system/system-disk.ts";
import type { BlobStore } from "../../node/storage/types.ts";
import type { UploadHolder } from "../../node/storage/uploads/upload-holder.ts";
import { UploadStore } from "../../node/storage/uploads/upload-store.ts";
import { MemoryRemote } from "../remote/support/memory-remote.ts";
import { createTestRemotes, deriveKeysQuickly } from "../remote/support/test-remotes.ts";
import { hangTimeoutMs } from "./cluster-options.ts";
import { DiskActivity } from "./disk-activity.ts";
import { byClientId, grantOf } from "./grants.ts";
import { InProcessLog, InProcessReplication } from "./in-process-log.ts";
import { type HolderCall, InProcessPeers, type TestNetwork, watchedHolder } from "./in-process-peers.ts";
import { ManualClock } from "./manual-clock.ts";
import { nodeStatus } from "./node-status.ts";
import { neverLate } from "./peer-delays.ts";
import { stagesIn } from "./replicas-on-disk.ts";
import { nextPosition } from "./report-positions.ts";
import { testKeys } from "./test-keys.ts";

export const minFreeBytes = 1_000_000;
export const noPreconditions = { ifMatch: undefined, ifNoneMatch: undefined };

/** One node without consensus or network. Its catalog, blobs on disk, holder and service are real. */
export interface InProcessMember {
  readonly id: NodeId;
  readonly dataDir: string;
  readonly replication: InProcessReplication;
  readonly blobs: BlobStore;
  readonly holder: BlobHolder;
  readonly service: RunningService;
  readonly metrics: Metrics;
  readonly jobs: Jobs;
  readonly delays: PeerDelays;
}

/** Overrides for a deposit; everything else has defaults. */
export type TestDeposit = FileMetadata &
  Partial<Omit<DepositRequest, "body" | "metadata">> & { readonly body?: AsyncIterable<Uint8Array> };

/** Several nodes in one process, with one client registered. */
export class InProcessCluster implements TestNetwork {
  readonly clock = new ManualClock();
  readonly nodes: InProcessMember[] = [];
  readonly calls: HolderCall[] = [];
  readonly fatal: unknown[] = [];
  readonly readFailureOffsets = new Map<NodeId, number>();
  readonly remotes = new Map<NodeId, ReturnType<typeof createTestRemotes>>();
  readonly freeBytes = new Map<NodeId, number>();
  /** Fields of the nodes' status that differ from those of an idle node. */
  readonly statusOverrides = new Map<NodeId, Partial<NodeStatus>>();
  client: ClientId = newClientId();
  secret = "";
  /** A hook that can fail or delay calls to holders; see `HolderCall`. */
  onCall: (call: HolderCall) => void | Promise<void> = () => undefined;
  /** The response to a hello at an address. By default, no node is there. */
  onHello: (address: Address) => Hello = ({ host, port }) => {
    throw new DepositoError("peer-unreachable", `${host}:${port}: no node there`);
  };
  /** The store behind every remote, unless the option `remoteStore` is given. */
  readonly remote = new MemoryRemote();
  readonly #down = new Set<NodeId>();
  readonly incidents = new Map<NodeId, Incidents>();
  readonly #setAside = new Map<NodeId, SetAside>();
  readonly #disks = new DiskActivity();
  readonly #folder: string;
  readonly #options: InProcessClusterOptions;
  readonly #log: InProcessLog;
  readonly #nodeClock: Clock;
  #stopped: Promise<void> | undefined;

  /** The cluster stops after the test, suite or file that called this. A `beforeEach` must pass the test's context. */
  static async start(options: InProcessClusterOptions, t?: SuiteContext | TestContext): Promise<InProcessCluster> {
    const folder = await mkdtemp(join(tmpdir(), "deposito-depot-"));
    const cluster = new InProcessCluster(folder, options);
    const stop = () => cluster.stop();
    if (t !== undefined && "after" in t) t.after(stop);
    else after(stop);
    for (const member of cluster.#log.founding.members) cluster.nodes.push(await cluster.#startNode(member.id));
    const { client, secret } = await cluster.node(0).service.registerClient("tests");
    cluster.client = client.clientId;
    cluster.secret = secret;
    return cluster;
  }

  readonly #sealedSecrets: SealedSecrets | undefined;

  private constructor(folder: string, options: InProcessClusterOptions) {
    const { clusterSecret: secret, otherClusterSecret: otherSecret } = options;
    this.#sealedSecrets = secret === undefined ? undefined : quickSealedSecrets({ secret, otherSecret });
    this.#folder = folder;
    this.#options = options;
    this.#nodeClock = options.clock ?? this.clock;
    const ids = Array.from({ length: options.nodes }, (_, at) => nodeId(`n${at + 1}`));
    this.#log = new InProcessLog({
      clusterId: newIncarnation() as string as ClusterId,
      clusterName: "depot-tests",
      level: options.level ?? currentLevel,
      members: ids.map((id, at) => ({ ...member(id, at, options.hosts?.[at]), zone: options.zones?.[at] ?? `z${at}` })),
    });
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  async #stop(): Promise<void> {
    for (const { service, holder, blobs } of this.nodes) {
      await holder.close();
      await service.close();
      await blobs.close();
    }
    for (const incidents of this.incidents.values()) await incidents.saved();
    await rm(this.#folder, { recursive: true });
    assert.deepEqual(this.fatal, []);
  }

  node(at: number): InProcessMember {
    const node = this.nodes[at];
    assert.ok(node, `no node ${at}`);
    return node;
  }
  /** The client's grant under its current secret. */
  get grant(): Grant {
    return grantOf(this.node(0).replication.catalog, this.client);
  }
  get ids(): readonly NodeId[] {
    return this.nodes.map(({ id }) => id);
  }

  holder(id: NodeId): LocalHolder {
    const node = this.nodes.find((each) => each.id === id);
    assert.ok(node, `no node ${id}`);
    return node.holder;
  }
  uploads(id: NodeId): UploadHolder {
    const node = this.nodes.find((each) => each.id === id);
    assert.ok(node, `no node ${id}`);
    return node.service.localUploads;
  }
  jobs(id: NodeId): Jobs {
    return this.node(this.ids.indexOf(id)).jobs;
  }
  /** Uploads on any node, with node `at` as the coordinator. */
  uploadsAt(at: number): UploadHolder {
    const { service, replication } = this.node(at);
    return byClientId(service, replication.catalog);
  }
  prove: TestNetwork["prove"] = (id, blobs, signal) => {
    const node = this.nodes.find((each) => each.id === id);
    assert.ok(node, `no node ${id}`);
    return node.service.prove(blobs, signal);
  };
  follower: TestNetwork["follower"] = (id) => this.node(this.ids.indexOf(id)).service.follower;
  prune: TestNetwork["prune"] = (id, isDryRun) => this.node(this.ids.indexOf(id)).service.prune(isDryRun);
  requests: TestNetwork["requests"] = async (id, query) =>
    this.node(this.ids.indexOf(id)).service.requests.local.read(query);
  reportLost(id: NodeId, lost: LostReplica): void {
    this.nodes.find((each) => each.id === id)?.service.reportLost(lost);
  }
  /** Changes a file's replica count through the first node. */
  setReplicas(name: string, replicas: number): Promise<FileRecord> {
    return this.node(0).service.edit({
      grant: this.grant,
      name: parseFileName(name),
      metadata: { replicas },
      preconditions: noPreconditions,
    });
  }
  /** Makes the holders report these replicas lost, and deletes the blobs unless `keepsBytes`. */
  async loseReplicas(
    { blob, holders }: Pick<FileRecord, "blob" | "holders">,
    { keepsBytes = false } = {},
  ): Promise<void> {
    const { blobId } = blob;
    for (const { id: node, blobs, replication } of this.nodes) {
      if (!holders.some((holder) => holder.node === node)) continue;
      if (!keepsBytes) await blobs.remove([blobId]);
      const from = { node, membershipEpoch: replication.epoch, position: nextPosition() };
      await replication.propose({ type: "report-replicas", ...from, reports: [{ type: "lost", blobId }] });
    }
  }
  async before(call: HolderCall): Promise<void> {
    if (call.type !== "read-more") this.calls.push(call);
    await this.onCall(call);
  }
  async hello(address: Address): Promise<Hello> {
    return this.onHello(address);
  }
  isDown(node: NodeId): boolean {
    return this.#down.has(node);
  }
  /** Makes the node unreachable: it receives no calls and no log entries. */
  takeDown(at: number): void {
    this.#down.add(this.node(at).id);
    this.node(at).replication.isPartitioned = true;
  }
  bringUp(at: number): void {
    this.#down.delete(this.node(at).id);
    this.node(at).replication.isPartitioned = false;
    this.node(at).replication.catchUp();
  }

  /** Deposits through node `at`. */
  deposit(at: number, name: string, bytes: Uint8Array, overrides: TestDeposit = {}): Promise<DepositResult> {
    return this.node(at).service.deposit({
      grant: this.grant,
      name: parseFileName(name),
      body: chunksOf(bytes),
      declaredBytes: bytes.length,
      declaredSha256: undefined,
      metadata: pickMetadata(overrides),
      preconditions: noPreconditions,
      expectsContinue: false,
      sendContinue: () => undefined,
      ...overrides,
    });
  }

  /** Reads a file, or a range of it, through node `at`. */
  async retrieve(at: number, name: string, range?: { readonly start: number; readonly end: number }): Promise<Buffer> {
    const retrieval = await this.node(at).service.retrieve(this.grant, parseFileName(name));
    const fullRange = { start: 0, end: sizeOf(retrieval.record) };
    const cached = retrieval.readCached(range ?? fullRange);
    if (cached !== undefined) return Buffer.from(cached);
    return collect(retrieval.read(range ?? fullRange, new AbortController().signal));
  }

  record(at: number, name: string): Promise<FileRecord> {
    return this.node(at).service.record(this.grant, parseFileName(name));
  }

  /** Every blob on the disk of node `at`. */
  blobsOn(at: number): Promise<readonly StoredBlob[]> {
    return this.node(at).blobs.list(undefined, 1000);
  }

  /** How many blobs are on all disks, unfinished ones included. */
  async blobCount(): Promise<number> {
    let count = 0;
    for (const [at, { dataDir }] of this.nodes.entries()) {
      count += (await this.blobsOn(at)).length + stagesIn(dataDir).length;
    }
    return count;
  }

  /** Advances the clock until `work` settles, and returns its result. */
  async advanceUntilSettled<Result>(work: Promise<Result>): Promise<Result> {
    let isSettled = false;
    const end = () => {
      isSettled = true;
    };
    work.then(end, end);
    await this.until(() => isSettled, "the work settles");
    return work;
  }

  /** Resolves when the nodes have done all they can without the clock or the test. */
  async settle(): Promise<void> {
    // Deferred work may start another disk call a few turns after the last one ended.
    for (let quietTurns = 0; quietTurns < 3; quietTurns = this.#disks.isIdle ? quietTurns + 1 : 0) {
      await this.#disks.step();
    }
  }

  /** Lets `durationMs` pass in steps, each after the work of the one before. */
  async pass(durationMs: number, stepMs = 100): Promise<void> {
    for (let leftMs = durationMs; leftMs > 0; leftMs -= stepMs) {
      this.clock.advance(Math.min(stepMs, leftMs));
      await this.settle();
    }
  }

  /** Advances the clock until `isTrue`. The clock stands still while a disk is busy. */
  async until(isTrue: () => boolean | Promise<boolean>, description: string): Promise<void> {
    const deadlineMs = performance.now() + hangTimeoutMs;
    while (performance.now() < deadlineMs) {
      if (await isTrue()) return;
      if (this.#disks.isIdle) this.clock.advance(100);
      await this.#disks.step();
    }
    assert.fail(`never happened: ${description}`);
  }

  /** Resolves when every replica of the file is where its record says, and nowhere else. */
  async untilReplicated(name: string, count: number): Promise<void> {
    await this.until(async () => {
      const { holders, blob } = await this.record(0, name);
      const present = holders.filter(({ state }) => state === "present").map((holder) => holder.node);
      if (present.length !== count || holders.length !== count) return false;
      const rows = this.ids.filter((id) => readReplica(this.node(0).replication.catalog, id, blob.blobId));
      const onDisk: NodeId[] = [];
      for (const [at, { id }] of this.nodes.entries()) {
        if ((await this.blobsOn(at)).some(({ blobId }) => blobId === blob.blobId)) onDisk.push(id);
      }
      return [rows, onDisk].every((nodes) => nodes.length === count && nodes.every((id) => present.includes(id)));
    }, `${name} with ${count} replicas`);
  }

  async #startNode(id: NodeId): Promise<InProcessMember> {
    const { path: dataDir, disk } = this.#options.newLocation?.() ?? {
      path: join(this.#folder, id),
      disk: this.#disks.track(systemDisk),
    };
    const onFatal = (error: unknown) => this.fatal.push(error);
    await disk.makeDirectory(dataDir);
    if (this.#options.isRestored) this.statusOverrides.set(id, { isCompared: false });
    const blobs = await openBlobStore({
      dataDir,
      boots: 1,
      disk,
      logger: silentLogger,
      metrics: undefined,
      onFatal,
    });
    await this.#options.prepareBlobs?.(blobs);
    const peers = new InProcessPeers(id, this);
    const freeBytes = () => this.#freeOn(id);
    const clock = this.#nodeClock;
    const logger = silentLogger;
    const replication = new InProcessReplication(id, this.#log);
    const metrics = createMetrics();
    const holder = new BlobHolder({
      self: id,
      blobs,
      peers,
      freeBytes,
      minFreeBytes,
      replicaBytes: () => ({
        usedBytes: this.statusOverrides.get(id)?.bytes ?? blobs.usage().bytes,
        missingBytes: replication.totals().nodes.get(id)?.missingBytes ?? 0,
      }),
      collectionFence: () => readMember(replication.catalog, id)?.collectionFence ?? writeSequence(0),
      clock,
      logger,
    });
    const { clusterSecret, otherClusterSecret: otherSecret, remoteStore = () => this.remote } = this.#options;
    const remotes = createTestRemotes({
      ...(clusterSecret !== undefined && { secret: clusterSecret, otherSecret }),
      clusterId: () => this.#log.founding.clusterId,
      connect: async (settings) => await remoteStore(settings),
      clock,
      metrics,
    });
    this.remotes.set(id, remotes);
    const { isRestored = false } = this.#options;
    const setAside = await SetAside.open({
      dataDir,
      incarnation: newIncarnation(),
      isRestored,
      nowMs: this.clock.wallMs(),
      blobs,
      disk,
      logger,
    });
    this.#setAside.set(id, setAside);
    const incidents = await Incidents.open({ dataDir, disk, logger, clock });
    this.incidents.set(id, incidents);
    const jobs = new Jobs({ clock, logger, onFatal });
    const delays = this.#delaysOf(id, replication);
    const service = createService({
      openid: { configUrl: "https://id.example/.well-known/openid-configuration", clientId: "store" },
      remotes,
      clusterKeys: this.#options.clusterKeys?.(id) ?? testKeys,
      self: id,
      replication,
      holder: watchedHolder(id, holder, this),
      peers,
      delays,
      gossip: this.#gossip(),
      clock,
      clients: new ClientTraffic(clock),
      jobs,
      random: systemRandom,
      logger,
      auditMove: this.#options.auditMove,
      defaultReplicas: this.#options.defaultReplicas ?? 2,
      newClientTrashMs: this.#options.newClientTrashMs ?? 0,
      limits: {
        maxFileBytes: 1024 ** 3,
        uploadIdleMs: 30_000,
        uploadExpiryMs: 3_600_000,
        minFreeBytes,
        ...this.#options.limits,
      },
      repair: { graceMs: 30_000, scrubIntervalHours: 168, maxMiBPerSecond: 64, ...this.#options.repair },
      gc: { collectEveryMs: 60_000, blobsPerPass: 100_000, restMs: this.#options.gcRestMs ?? 0 },
      remoteTuning: this.#options.remoteTuning,
      blobCacheBytes: this.#options.blobCacheBytes ?? 0,
      metrics,
      snapshotCatalog: async () => replication.catalog.snapshot(),
      uploadFiles: await UploadStore.open({ dataDir, disk, logger }),
      sealedSecrets: this.#sealedSecrets,
      postEvent: this.#options.postEvent ?? (() => assert.fail("this test has no webhook")),
      notifications: this.#options.notifications,
      copiedDirectory: this.#options.copiedDirectory?.(id),
      onDiskCompared: this.#options.isRestored ? () => void this.statusOverrides.delete(id) : undefined,
      setAside,
      incidents,
      scanProgress: { saved: undefined, save: async () => undefined },
      freeBytes,
      onFatal,
    });
    if (this.#options.reconciling) service.start();
    return { id, dataDir, replication, blobs, holder, service, metrics, jobs, delays };
  }

  #delaysOf(self: NodeId, replication: InProcessReplication): PeerDelays {
    if (this.#options.noticesDelays !== true) return neverLate();
    return new PeerDelays({
      clock: this.#nodeClock,
      electionTimeoutMs: 500,
      comparablePeers: (peer) => comparablePeers(self, peer, replication.members(), this.#gossip()),
      onSlow: () => undefined,
    });
  }

  #freeOn(node: NodeId): number {
    return this.freeBytes.get(node) ?? 1024 ** 4;
  }

  #gossip(): Gossip {
    return {
      isSilent: (node) => this.isDown(node),
      refreshLocal: () => undefined,
      of: (node) => {
        const found = this.#log.founding.members.find(({ id }) => id === node);
        const replica = this.nodes.find(({ id }) => id === node)?.replication;
        if (found === undefined || replica === undefined) return undefined;
        const freeBytes = this.#freeOn(node);
        const notifications = this.nodes.find(({ id }) => id === node)?.service.notifications.report();
        return {
          status: nodeStatus(node, {
            api: found.api,
            term: replica.raft().term,
            match: replica.applied,
            applied: replica.applied,
            freeBytes,
            takesBytes: freeBytes >= minFreeBytes,
            setAside: this.#setAside.get(node)?.tally,
            incidents: this.incidents.get(node)?.recent(),
            ...(notifications && { notifications }),
            ...this.statusOverrides.get(node),
          }),
          lastSeenWallMs: this.#nodeClock.wallMs(),
          alive: !this.isDown(node),
        };
      },
    };
  }
}

export interface InProcessClusterOptions {
  /** The default version retention of new clients. */
  /** Default: `testKeys` on every node. */
  readonly clusterKeys?: (node: NodeId) => ClusterKeys;
  readonly newClientTrashMs?: number;
  /** Default: no cache, so every read comes from a disk. */
  readonly blobCacheBytes?: number;
  readonly nodes: number;
  /** Default: 2. */
  readonly defaultReplicas?: number;
  /** The zone of each node. Default: a separate zone for each. */
  readonly zones?: readonly string[];
  /** The peer host of each node, which tells its machine. Default: all nodes are on one machine. */
  readonly hosts?: readonly string[];
  /** Whether nodes go on without a late peer. Default: false, so that a test can hold a call while time passes. */
  readonly noticesDelays?: boolean;
  /** Whether the nodes run replica maintenance. Default: false. */
  readonly reconciling?: boolean;
  /** See `GcSettings.restMs`. By default the collector does not rest, so that a test can await its passes. */
  readonly gcRestMs?: number;
  /** Whether the catalog came from a backup, and so may list replicas that do not exist. */
  readonly isRestored?: boolean;
  /** Fills each node's disk before the node starts. */
  readonly prepareBlobs?: (blobs: BlobStore) => Promise<unknown>;
  readonly limits?: { readonly maxFileBytes: number };
  readonly repair?: Partial<RepairSettings>;
  /** Seals the clients' secrets, which S3 needs. Without it, they are not stored. */
  readonly clusterSecret?: string;
  /** A second accepted cluster secret, as during a rotation. */
  readonly otherClusterSecret?: string;
  /** Returns the store behind a remote. Default: the cluster's `remote`. */
  readonly remoteStore?: (settings: RemoteStoreSettings) => RemoteStore | Promise<RemoteStore>;
  readonly remoteTuning?: Partial<RemoteTuning>;
  readonly postEvent?: PostEvent;
  readonly auditMove?: ServiceOptions["auditMove"];
  readonly notifications?: NotificationOptions;
  readonly copiedDirectory?: (node: NodeId) => CopiedDirectory | undefined;
  /** The cluster's level. Default: the current one. */
  readonly level?: number;
  /** The nodes' clock. Default: the cluster's `clock`, which `until` advances. */
  readonly clock?: Clock;
  /** Creates a data directory for each node. Default: in a temporary folder on the real disk. */
  readonly newLocation?: () => { readonly path: string; readonly disk: StorageDisk };
}

/** Seals as the nodes of an `InProcessCluster` do: without scrypt, which would take 100 ms for each cluster. */
export function quickSealedSecrets(secrets: ClusterSecrets): SealedSecrets {
  const sealingKeys = () => deriveKeysQuickly(secrets, "clients' secrets");
  return Object.assign(new SealedSecrets({ ...secrets, random: systemRandom }), { sealingKeys });
}

export async function* chunksOf(bytes: Uint8Array, size = 64 * 1024): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

export async function collect(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const all: Uint8Array[] = [];
  // The next chunk may be read into the same buffer.
  for await (const chunk of chunks) all.push(Uint8Array.from(chunk));
  return Buffer.concat(all);
}

export function someBytes(sizeBytes: number): Buffer {
  return randomBytes(sizeBytes);
}

export function nodeId(text: string): NodeId {
  const id = parseNodeId(text);
  assert.ok(id, `no node id: ${text}`);
  return id;
}

function member(id: NodeId, at: number, peerHost = "127.0.0.1"): Omit<MemberInfo, "zone"> {
  return {
    id,
    incarnation: newIncarnation(),
    role: "voter",
    api: { host: "127.0.0.1", port: 4001 + at },
    peer: { host: peerHost, port: 4101 + at },
  };
}
