/** Runs a Raft group in one process, so that consensus can be tested without the service layer or the peer protocol. */

import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { DepositoError, hasCode } from "../../../node/base/errors.ts";
import { Jobs } from "../../../node/base/flow/job.ts";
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
import { defaultTuning, type ReplicationTuning } from "../../../node/consensus/options.ts";
import { openReplicatedCatalog, type ReplicatedCatalog } from "../../../node/consensus/replicated-catalog.ts";
import { type CatalogReplacement, installIfNewer } from "../../../node/consensus/snapshot/catalog-fetch.ts";
import { pullSnapshot } from "../../../node/consensus/snapshot/pull-snapshot.ts";
import type { Gossip } from "../../../node/consensus/types.ts";
import { Supervisor } from "../../../node/maintenance/leader/supervisor.ts";
import type { PeerFrame, SnapshotChunk, SnapshotCursor } from "../../../node/peers/types.ts";
import type { CatalogStore, DataDirectory, NodeIdentity, OpenedStores } from "../../../node/storage/types.ts";
import { nodeStatus } from "../../support/node-status.ts";
import { SteadyClock } from "../../support/steady-clock.ts";
import { foundingOf, member, openBlankDirectory, openNodeDirectory, temporaryFolder } from "./node-disk.ts";

/**
 * A running node: its disk and its replicated catalog. The fields are replaced when it restarts on a pulled catalog.
 */
export interface RunningNode {
  readonly id: NodeId;
  readonly directory: DataDirectory;
  readonly stores: OpenedStores & { readonly catalog: CatalogStore };
  readonly replicated: ReplicatedCatalog;
  readonly supervisor: Supervisor;
  readonly metrics: ReturnType<typeof createMetrics>;
  /** The fatal errors reported so far. `died` resolves with the first. */
  readonly fatal: unknown[];
  readonly died: Promise<unknown>;
}

export const fastTimings: RaftSettings = { heartbeatMs: 30, electionTimeoutMs: 300 };
/** For groups that keep the process busy and must not lose their leader because of that. */
export const slowTimings: RaftSettings = { heartbeatMs: 100, electionTimeoutMs: 3000 };
/** Far more than a busy machine needs. */
const timeoutMs = 300_000;

/** Nodes with real disks and the production replication code in one process. Only the network is simulated. */
export class ReplicationGroup {
  /** Shared by all nodes, so that none times out when the machine stalls the process. */
  readonly clock = new SteadyClock();
  readonly founding: Founding;
  readonly #folder: string;
  readonly #settings: RaftSettings;
  readonly #graceMs: number;
  readonly #tuning: ReplicationTuning;
  readonly #running = new Map<NodeId, RunningNode>();
  /** Restarts in flight, by node. */
  readonly #restarting = new Map<NodeId, Promise<void>>();
  readonly #disconnected = new Set<NodeId>();
  /** The offset of the clock that each node reports. A node without an entry reports no time. */
  readonly clockOffsets = new Map<NodeId, number>();
  /** The delays in milliseconds after which a frame is delivered: none drops it, several duplicate it. */
  deliveryDelays: (from: NodeId, to: NodeId, frame: PeerFrame) => readonly number[] = () => [0];
  /** Can replace a frame on arrival. */
  onArrival: (to: NodeId, frame: PeerFrame) => PeerFrame = (_to, frame) => frame;
  /** Called before a source sends each snapshot chunk. */
  onChunk: (from: NodeId, at: SnapshotCursor | undefined) => void | Promise<void> = () => undefined;

  /** Called when a node has stopped, right before a pulled catalog replaces its current one. */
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
      // A disconnected node should need a snapshot, however small the catalog is.
      awayPeerCatalogRatio: 0,
      checkpointEntries: 16,
      quorumTimeoutMs: 5000,
      ...tuning,
    });
    prepare(group);
    // The production timers do not keep the process alive.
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

  /** Whether a live node has free space for replicas. */
  hasSpace: (node: NodeId) => boolean = () => true;

  /** Whether a node has space for a second catalog. */
  hasSpaceForSnapshot: (node: NodeId) => boolean = () => true;

  /** Whether a peer that has no catalog can find the node. */
  isAtConfiguredAddress: (node: NodeId) => boolean = () => true;

  /** Whether gossip reports other nodes as alive. */
  isGossipEnabled = true;

  /** Builds the initial catalog. */
  createWrites = foundingWrites;

  /** The highest level that each node supports. Defaults to the level of this build. */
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

  /** The data directory of a node, which a test may damage while the node is stopped. */
  folderOf(id: NodeId): string {
    return join(this.#folder, id);
  }

  /** Starts a founding member, or a node that was added earlier. */
  async startNode(id: NodeId): Promise<RunningNode> {
    return this.#run(await openNodeDirectory(this.folderOf(id), this.founding, id, this.createWrites));
  }

  /** Adds a blank node through `coordinator` and starts it. Deletes any previous content of its directory. */
  async addNode(coordinator: RunningNode, name: string, role: MemberInfo["role"] = "voter"): Promise<RunningNode> {
    const memberInfo = { ...member(name), role };
    rmSync(this.folderOf(memberInfo.id), { recursive: true, force: true });
    const directory = await openBlankDirectory(this.folderOf(memberInfo.id), memberInfo);
    const outcome = await coordinator.replicated.propose({ type: "add-member", member: memberInfo });
    assert.deepEqual(outcome, { type: "done" });
    await directory.join(this.founding.clusterId);
    return this.#run(directory);
  }

  /**
   * Starts a node as the composition root does: a missing or outdated catalog is first pulled from a peer, and takes
   * effect through a restart.
   */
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
      if (!this.hasSpaceForSnapshot(id)) throw new DepositoError("not-enough-space", "no space for two catalogs");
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
      alert: () => undefined,
      onContradicted: () => assert.fail("a leader contradicts a committed entry"),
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
      defaultReplicas: 2,
      limits: { minFreeBytes: 0 },
      clock: this.clock,
      logger: silentLogger,
      jobs: new Jobs({ clock: this.clock, logger: silentLogger, onFatal }),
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

  /** Drops all traffic to and from the node. */
  disconnect(id: NodeId): void {
    this.#disconnected.add(id);
  }
  reconnect(id: NodeId): void {
    this.#disconnected.delete(id);
  }

  /** Resolves with the leader once all running, connected nodes follow it. */
  async leader(): Promise<RunningNode> {
    let found: RunningNode | undefined;
    await this.until("all nodes know the leader", () => {
      const reachable = this.nodes.filter(({ id }) => !this.#disconnected.has(id));
      const leaders = new Set(reachable.map(({ replicated }) => replicated.raft().leader));
      const [leader] = leaders;
      found = reachable.find(({ id, replicated }) => id === leader && replicated.raft().role === "leader");
      return leaders.size === 1 && found !== undefined;
    });
    return found as RunningNode;
  }

  /** Resolves when all running nodes have applied everything that `id` has. */
  async caughtUp(id: NodeId): Promise<void> {
    const { applied } = this.node(id).replicated;
    await this.until(`all nodes have applied index ${applied}`, () =>
      this.nodes.every(({ replicated }) => replicated.applied >= applied),
    );
  }

  async until(description: string, isTrue: () => boolean): Promise<void> {
    const deadlineMs = performance.now() + timeoutMs;
    while (!isTrue()) {
      const status = this.nodes.map(({ id, replicated, fatal }) => [id, replicated.raft(), fatal]);
      if (performance.now() > deadlineMs)
        assert.fail(`timed out waiting until ${description} ${JSON.stringify(status)}`);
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

  /** A node accepts frames only from the members it knows, in the incarnations it knows. */
  #admits(observer: NodeId, sender: NodeIdentity | undefined): boolean {
    const replicated = this.#running.get(observer)?.replicated;
    const members = replicated?.membersByLog(replicated.roster()) ?? [];
    return members.some(({ id, incarnation }) => id === sender?.nodeId && incarnation === sender.incarnation);
  }

  /** What gossip would report, without its delay. */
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
      throw new DepositoError("peer-unreachable", `${from} does not respond`);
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
