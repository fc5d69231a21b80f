import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { DepositoError, hasCode } from "../../../node/base/errors.ts";
import type { NodeId } from "../../../node/base/ids.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import type { RaftSettings } from "../../../node/base/settings.ts";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { createMetrics } from "../../../node/base/telemetry/metrics.ts";
import { foundingWrites } from "../../../node/catalog/apply/apply.ts";
import { currentLevel } from "../../../node/catalog/model/level.ts";
import type { Founding, MemberInfo } from "../../../node/catalog/model/types.ts";
import { catalogReachesLog } from "../../../node/consensus/log/start-state.ts";
import { StartCounter } from "../../../node/consensus/membership/start-counter.ts";
import { openReplicatedCatalog } from "../../../node/consensus/open-replicated-catalog.ts";
import { defaultTuning, type ReplicationTuning } from "../../../node/consensus/options.ts";
import type { ReplicatedCatalog } from "../../../node/consensus/replicated-catalog.ts";
import { type CatalogReplacement, installIfNewer } from "../../../node/consensus/snapshot/catalog-fetch.ts";
import { pullSnapshot } from "../../../node/consensus/snapshot/pull-snapshot.ts";
import type { Gossip } from "../../../node/consensus/types.ts";
import { Supervisor } from "../../../node/maintenance/leader/supervisor.ts";
import type { PeerFrame, SnapshotChunk, SnapshotCursor } from "../../../node/peers/types.ts";
import type { CatalogStore, DataDirectory, NodeIdentity, OpenedStores } from "../../../node/storage/types.ts";
import { nodeStatus } from "../../support/node-status.ts";
import { SteadyClock } from "../../support/steady-clock.ts";
import { foundingOf, member, openBlankDirectory, openNodeDirectory, temporaryFolder } from "./node-disk.ts";

/** One running node: its disk and its replicated catalog. They are others once it has begun anew on a fetched catalog. */
export interface RunningNode {
  readonly id: NodeId;
  readonly directory: DataDirectory;
  readonly stores: OpenedStores & { readonly catalog: CatalogStore };
  readonly replicated: ReplicatedCatalog;
  readonly supervisor: Supervisor;
  readonly metrics: ReturnType<typeof createMetrics>;
  /** What was reported as fatal, and the first of it as a promise. */
  readonly fatal: unknown[];
  readonly died: Promise<unknown>;
}

export const fastTimings: RaftSettings = { heartbeatMs: 30, electionTimeoutMs: 300 };
/** For groups that keep all of one busy process to themselves, and shall keep their leader all the same. */
export const slowTimings: RaftSettings = { heartbeatMs: 100, electionTimeoutMs: 3000 };
/** Far more than a busy machine needs. */
const timeoutMs = 300_000;

/** Nodes with real disks and the production replication in one process; only the wire between them is the test's. */
export class ReplicationGroup {
  /** Of all nodes: none is given up because the machine lets the process wait. */
  readonly clock = new SteadyClock();
  readonly founding: Founding;
  readonly #folder: string;
  readonly #settings: RaftSettings;
  readonly #graceMs: number;
  readonly #tuning: ReplicationTuning;
  readonly #running = new Map<NodeId, RunningNode>();
  /** Nodes that begin anew, until they have. */
  readonly #restarting = new Map<NodeId, Promise<void>>();
  readonly #disconnected = new Set<NodeId>();
  /** How far ahead the clock is that a node reports; one that is left out reports none. */
  readonly clockOffsets = new Map<NodeId, number>();
  /** What becomes of a frame on its way: how often it arrives, each time after how many milliseconds. */
  deliveryDelays: (from: NodeId, to: NodeId, frame: PeerFrame) => readonly number[] = () => [0];
  /** What arrives in place of a frame. */
  onArrival: (to: NodeId, frame: PeerFrame) => PeerFrame = (_to, frame) => frame;
  /** Called before each chunk of a snapshot leaves its source. */
  onChunk: (from: NodeId, at: SnapshotCursor | undefined) => void | Promise<void> = () => undefined;

  /** Called when a node has stopped, right before a pulled catalog takes the place of the former. */
  onSwitch: (node: NodeId) => void | Promise<void> = () => undefined;

  static async start(
    scope: { after(end: () => Promise<void> | void): void },
    count: number,
    tuning: Partial<ReplicationTuning> = {},
    settings: RaftSettings = fastTimings,
    graceMs = 3_600_000,
    prepare: (group: ReplicationGroup) => void = () => undefined,
  ): Promise<ReplicationGroup> {
    const group = new ReplicationGroup(temporaryFolder(scope), count, settings, graceMs, {
      ...defaultTuning,
      syncEveryEntries: 64,
      keepEntries: 64,
      // What a test cuts off shall need a snapshot, however small the catalog is.
      awayPeerCatalogRatio: 0,
      checkpointEntries: 16,
      quorumTimeoutMs: 5000,
      ...tuning,
    });
    prepare(group);
    // The timers of production do not keep a process alive.
    const keepAlive = setInterval(() => undefined, 1000);
    scope.after(async () => {
      for (const { id } of group.nodes) await group.stop(id);
      clearInterval(keepAlive);
    });
    for (const { id } of group.founding.members) await group.startNode(id);
    return group;
  }

  private constructor(
    folder: string,
    count: number,
    settings: RaftSettings,
    graceMs: number,
    tuning: ReplicationTuning,
  ) {
    this.#folder = folder;
    this.#graceMs = graceMs;
    this.#settings = settings;
    this.#tuning = tuning;
    this.founding = foundingOf(...Array.from({ length: count }, (_, at) => `n${at + 1}`));
  }

  /** Whether a node that lives has room. */
  hasSpace: (node: NodeId) => boolean = () => true;

  /** Whether a node has room for another catalog beside the one that it has. */
  hasSpaceForSnapshot: (node: NodeId) => boolean = () => true;

  /** Whether the others find a node without a catalog too. */
  isAtConfiguredAddress: (node: NodeId) => boolean = () => true;

  /** Whether nodes hear of each other. */
  isGossipEnabled = true;

  /** What the first catalog is made with. */
  createWrites = foundingWrites;

  /** The highest level that each node can follow, where it is not this build's. */
  readonly levels = new Map<NodeId, number>();

  get ids(): readonly NodeId[] {
    return this.founding.members.map(({ id }) => id);
  }

  get nodes(): readonly RunningNode[] {
    return [...this.#running.values()];
  }

  node(id: NodeId): RunningNode {
    const node = this.#running.get(id);
    assert.ok(node, `${id} is not running`);
    return node;
  }

  /** The data directory of a node, to be damaged while it is stopped. */
  folderOf(id: NodeId): string {
    return join(this.#folder, id);
  }

  /** Starts a founder, or a node that was added before. */
  async startNode(id: NodeId): Promise<RunningNode> {
    return this.#run(await openNodeDirectory(this.folderOf(id), this.founding, id, this.createWrites));
  }

  /** Starts a blank node that `coordinator` adds to the group first; what stood in its directory before is gone. */
  async addNode(coordinator: RunningNode, name: string, role: MemberInfo["role"] = "voter"): Promise<RunningNode> {
    const memberInfo = { ...member(name), role };
    rmSync(this.folderOf(memberInfo.id), { recursive: true, force: true });
    const directory = await openBlankDirectory(this.folderOf(memberInfo.id), memberInfo);
    const outcome = await coordinator.replicated.propose({ type: "add-member", member: memberInfo });
    assert.deepEqual(outcome, { type: "done" });
    await directory.join(this.founding.clusterId);
    return this.#run(directory);
  }

  /** As the composition root does it: a catalog that is not there or too old comes from a peer first, and takes effect by running anew. */
  async #run(directory: DataDirectory, previous?: RunningNode): Promise<RunningNode> {
    const opened = await directory.open();
    const { identity } = directory;
    assert.ok(identity, "the directory is claimed");
    const { nodeId: id, incarnation } = identity;
    const self = { id, incarnation };
    const peers = { snapshotChunk: (from: NodeId, at: SnapshotCursor | undefined) => this.#chunk(id, from, at) };
    const { catalog } = opened;
    if (catalog === undefined || !catalogReachesLog(catalog, opened.log)) {
      const pulled = await pullSnapshot({
        self,
        peers,
        sources: () => this.nodes.map((node) => node.id).filter((each) => each !== id),
        createInstaller: () => opened.installCatalog(),
        minIndex: () => opened.log.recovered.base.index,
        clock: this.clock,
        logger: silentLogger,
        signal: new AbortController().signal,
      });
      await this.onSwitch(id);
      await installIfNewer(pulled, undefined);
      await directory.close();
      return this.#run(await openNodeDirectory(this.folderOf(id), this.founding, id, this.createWrites), previous);
    }
    const installCatalog = async () => {
      if (!this.hasSpaceForSnapshot(id)) throw new DepositoError("not-enough-space", "no room for two catalogs");
      return await opened.installCatalog();
    };
    const stores = { ...opened, catalog, installCatalog };
    const fatal: unknown[] = [];
    const died = Promise.withResolvers<unknown>();
    const metrics = createMetrics();
    const onFatal = (error: unknown) => {
      fatal.push(error);
      died.resolve(error);
    };
    const gossipOf = (node: NodeId) => this.#gossipOf(id, node);
    const replicated = await openReplicatedCatalog({
      self: id,
      incarnation,
      boots: directory.boots,
      startCounter: new StartCounter(directory.starts, () => directory.countStart()),
      stores,
      send: (to, frame) => this.#send(id, to, frame),
      queuedBytes: () => 0,
      peers,
      gossipOf,
      isAtConfiguredAddress: (node) => this.isAtConfiguredAddress(node),
      refusal: () => undefined,
      settings: this.#settings,
      clock: this.clock,
      random: systemRandom,
      logger: silentLogger,
      metrics,
      tuning: this.#tuning,
      wasCatalogReplaced: previous !== undefined,
      onFetched: (replacement) => void this.#restartOn(id, replacement).catch(onFatal),
      onFatal,
    });
    const supervisor = new Supervisor({
      self: id,
      cluster: replicated,
      gossipOf,
      graceMs: this.#graceMs,
      limits: { minFreeBytes: 0 },
      clock: this.clock,
      logger: silentLogger,
      onFatal,
    });
    const run = { id, directory, stores, replicated, supervisor, metrics, fatal, died: died.promise };
    const node = previous === undefined ? run : Object.assign(previous, run);
    this.#running.set(id, node);
    replicated.start();
    supervisor.start();
    for (const each of this.nodes) if (each.id !== id) each.replicated.peerConnected(id);
    return node;
  }

  async stop(id: NodeId): Promise<void> {
    await this.#restarting.get(id);
    const node = this.node(id);
    this.#running.delete(id);
    await stopNode(node);
    await node.directory.close();
  }

  async #restartOn(id: NodeId, replacement: CatalogReplacement): Promise<void> {
    const restarted = Promise.withResolvers<void>();
    this.#restarting.set(id, restarted.promise);
    const node = this.node(id);
    try {
      await stopNode(node);
      await this.onSwitch(id);
      await installIfNewer(replacement, node.replicated.applied);
      await node.directory.close();
      await this.#run(await openNodeDirectory(this.folderOf(id), this.founding, id, this.createWrites), node);
    } finally {
      this.#restarting.delete(id);
      restarted.resolve();
    }
  }

  /** Nothing reaches the node, and nothing leaves it. */
  disconnect(id: NodeId): void {
    this.#disconnected.add(id);
  }
  reconnect(id: NodeId): void {
    this.#disconnected.delete(id);
  }

  /** Resolves when one node leads and is followed by all that run and are not cut off; which one. */
  async leader(): Promise<RunningNode> {
    let found: RunningNode | undefined;
    await this.until("a leader is known to all", () => {
      const reachable = this.nodes.filter(({ id }) => !this.#disconnected.has(id));
      const leaders = new Set(reachable.map(({ replicated }) => replicated.raft().leader));
      const [leader] = leaders;
      found = reachable.find(({ id, replicated }) => id === leader && replicated.raft().role === "leader");
      return leaders.size === 1 && found !== undefined;
    });
    return found as RunningNode;
  }

  /** Resolves when all nodes that run have applied what `id` has. */
  async caughtUp(id: NodeId): Promise<void> {
    const { applied } = this.node(id).replicated;
    await this.until(`all have applied ${applied}`, () =>
      this.nodes.every(({ replicated }) => replicated.applied >= applied),
    );
  }

  async until(description: string, isTrue: () => boolean): Promise<void> {
    const deadlineMs = performance.now() + timeoutMs;
    while (!isTrue()) {
      const status = this.nodes.map(({ id, replicated, fatal }) => [id, replicated.raft(), fatal]);
      if (performance.now() > deadlineMs) assert.fail(`never happened: ${description} ${JSON.stringify(status)}`);
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
  }

  #send(from: NodeId, to: NodeId, frame: PeerFrame): void {
    const sender = this.#running.get(from)?.directory.identity;
    for (const delayMs of this.deliveryDelays(from, to, frame)) {
      const deliver = () => {
        if (frame.type === "status" || this.#disconnected.has(from) || this.#disconnected.has(to)) return;
        const arriving = this.onArrival(to, frame);
        if (arriving.type === "status" || !this.#admits(to, sender)) return;
        this.#running.get(to)?.replicated.receive(from, arriving);
      };
      if (delayMs === 0) setImmediate(deliver);
      else setTimeout(deliver, delayMs);
    }
  }

  /** A node hears the members it knows, in the lives it knows of them. */
  #admits(observer: NodeId, sender: NodeIdentity | undefined): boolean {
    const replicated = this.#running.get(observer)?.replicated;
    const members = replicated?.membersByLog(replicated.roster()) ?? [];
    return members.some(({ id, incarnation }) => id === sender?.nodeId && incarnation === sender.incarnation);
  }

  /** What gossip would tell, without its delay. */
  #gossipOf(observer: NodeId, node: NodeId): ReturnType<Gossip["of"]> {
    const replicated = this.#running.get(node)?.replicated;
    if (replicated === undefined) return undefined;
    const { term, last, applied, lostAcks } = replicated.raft();
    const status = nodeStatus(node, {
      build: { version: "1.0.0", level: this.levels.get(node) ?? currentLevel },
      wallMs: this.clockOffsets.has(node) ? this.clock.wallMs() + (this.clockOffsets.get(node) ?? 0) : undefined,
      term,
      match: last.index,
      applied,
      freeBytes: 2,
      takesBytes: this.hasSpace(node),
      lostPromises: lostAcks,
      consensus: replicated.consensus(),
    });
    const isConnected = this.isGossipEnabled && !this.#disconnected.has(node) && !this.#disconnected.has(observer);
    return { status, lastSeenWallMs: 0, alive: node === observer || isConnected };
  }

  async #chunk(to: NodeId, from: NodeId, at: SnapshotCursor | undefined): Promise<SnapshotChunk> {
    await this.onChunk(from, at);
    const source = this.#running.get(from);
    if (source === undefined || this.#disconnected.has(from) || this.#disconnected.has(to))
      throw new DepositoError("peer-unreachable", `${from} does not answer`);
    try {
      return await source.replicated.snapshots.chunk(to, at);
    } catch (error) {
      throw hasCode(error, "node-busy") ? new DepositoError("peer-refused", error.message) : error;
    }
  }
}

async function stopNode({ supervisor, replicated }: RunningNode): Promise<void> {
  await Promise.all([supervisor.stop(), replicated.stop()]);
}
