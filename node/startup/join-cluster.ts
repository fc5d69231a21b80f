/**
 * The startup step that connects a node to its cluster on every start. Wires up the replicated catalog (Raft), the peer
 * streams, status gossip and the leader's jobs. It also sets up five watchers:
 *
 * - `copies` detects that this node, or its leader, runs on an older copy of its data directory.
 * - `twins` detects two processes with one node's identity.
 * - `rosters` learns of membership changes that this node has missed, including its own removal.
 * - `meetings` decides what happens when another store answers at a member's address.
 * - `listed` asks the machines in the configured list of peers on which no member is known to run.
 *
 * The components need each other, so many callbacks name a constant that is declared further down. Components that were
 * built before this step get theirs through `context.late`.
 */

import { repeatEvery } from "../base/clock.ts";
import type { NodeId } from "../base/ids.ts";
import { memoryBudgets } from "../base/memory-budgets.ts";
import type { MemberInfo } from "../catalog/model/types.ts";
import { readUsedInvitations } from "../catalog/tables/invitations.ts";
import { clusterClock } from "../consensus/cluster-clock.ts";
import { AckWatermark } from "../consensus/membership/ack-watermark.ts";
import { CopyDetector } from "../consensus/membership/copy-detector.ts";
import { GossipTable } from "../consensus/membership/gossip-table.ts";
import type { MemberDirectory } from "../consensus/membership/member-directory.ts";
import { ignoredSettingsWarning } from "../consensus/membership/member-list.ts";
import { OutdatedDirectoryError } from "../consensus/membership/outdated-directory.ts";
import { RosterWatch } from "../consensus/membership/roster-watch.ts";
import { StartCounter } from "../consensus/membership/start-counter.ts";
import { TwinWatch } from "../consensus/membership/twin-watch.ts";
import { openReplicatedCatalog, type ReplicatedCatalog } from "../consensus/replicated-catalog.ts";
import { spaceDeficit } from "../maintenance/disk/capacity.ts";
import { LevelBackup } from "../maintenance/disk/level-backup.ts";
import { findReplacements, type ListView } from "../maintenance/health/listed-members.ts";
import { comparablePeers } from "../maintenance/health/slow-nodes.ts";
import { Supervisor } from "../maintenance/leader/supervisor.ts";
import { Conversion } from "../migrations/conversion.ts";
import { PeerDelays } from "../peers/peer-delays.ts";
import type { NodeAlert } from "../peers/streams/node-alert.ts";
import type { NodeStatus } from "../peers/streams/node-status.ts";
import type { AcceptingPeerStreams } from "../peers/streams/peer-streams.ts";
import type { PeerClient } from "../peers/types.ts";
import { isSoleVoter } from "../raft/configuration.ts";
import type { DataDirectory } from "../storage/types.ts";
import { ListWatch } from "./list-watch.ts";
import { buildLocalStatus } from "./local-status.ts";
import { type LocalDisk, type NodeContext, type StoresWithCatalog, secretsOf } from "./node-context.ts";
import { StoreMeetings } from "./store-meetings.ts";

const statusEveryMs = 1000;
/**
 * The delay of `sendStatusSoon`, which bounds the rate of extra statuses. It is longer than `GossipTable` caches this
 * node's status, so the status that is sent has the news.
 */
const earlyStatusMs = 50;

/** The components through which this node takes part in the cluster. */
export interface ClusterParticipation {
  readonly replicated: ReplicatedCatalog;
  readonly gossip: GossipTable;
  readonly delays: PeerDelays;
  readonly streams: AcceptingPeerStreams;
  readonly members: MemberDirectory;
  readonly meetings: StoreMeetings;
  readonly levelBackup: LevelBackup;
  readonly conversion: Conversion;
  /** Not started yet, because its jobs need a converted catalog. */
  readonly supervisor: Supervisor;
  /** Sends this node's status to all peers without waiting for the next regular one. */
  readonly sendStatusSoon: () => void;
  /**
   * False if this node is the only voter, until each other member has sent a status or counts as silent or lost. A sole
   * voter could serve at once, but a running member must first get the chance to show that the voter's directory is an
   * older copy.
   */
  readonly mayLead: () => boolean;
}

/** Opens the replicated catalog and the streams to the peers. `self` is this node's member information. */
export async function joinCluster(
  context: NodeContext,
  parts: {
    readonly directory: Pick<DataDirectory, "boots" | "starts" | "countStart" | "hardStateWrites" | "restored">;
    readonly self: MemberInfo;
    readonly stores: StoresWithCatalog;
    readonly members: MemberDirectory;
    readonly peers: PeerClient;
    readonly disk: LocalDisk;
  },
): Promise<ClusterParticipation> {
  const {
    nodeConfig,
    config,
    logger,
    metrics,
    clientTraffic,
    environment,
    carryOver,
    late,
    resources,
    fatal,
    onCatalogFetched,
  } = context;
  const { clock, random, network, tuning, observer } = environment;
  const { directory, self, stores, members, peers, disk } = parts;
  const startedAtMs = Math.round(clock.wallMs());
  const alerts = (): readonly NodeAlert[] =>
    [
      copies.alert,
      twins.alerts,
      meetings.alert,
      listed?.survey.alerts,
      replicated.quorumAlerts(),
      context.machineAlerts?.(),
    ].flatMap((found) => found ?? []);
  const delays = new PeerDelays({
    clock,
    electionTimeoutMs: environment.normalDelayMs ?? config.raft.electionTimeoutMs,
    comparablePeers: (peer) => comparablePeers(self.id, peer, replicated.members(), gossip),
    onSlow: (peer, kind) => {
      logger.warn({ peer, kind }, "a peer is much slower than the others");
      sendStatusSoon();
    },
  });
  const currentStatus = (): NodeStatus => {
    const slowPeers = delays.slowPeers();
    return {
      ...buildLocalStatus(context, replicated, disk, startedAtMs, alerts()),
      ...(conversion.progress !== undefined && { conversion: conversion.progress }),
      ...(slowPeers.length > 0 && { slowPeers }),
    };
  };
  const levelBackup = await LevelBackup.open({
    dataDir: nodeConfig.dataDir,
    disk: environment.disk,
    snapshotCatalog: () => replicated.catalog.snapshot(),
    async hasRoom() {
      const { catalogBytes, freeBytes } = await stores.space();
      // A conversion cannot wait for space, so its backup may take half of the reserve, as a spare may.
      if (!conversion.isDone) return freeBytes - catalogBytes > config.limits.minFreeBytes / 2;
      const space = { freeBytes: disk.holder.freeBytes(), usedBytes: disk.blobs.usage().bytes };
      return spaceDeficit(space, config.limits) + catalogBytes <= 0;
    },
    onSaved: (backedUpAt) => disk.coverage.raise({ backedUpAt }),
    clients: clientTraffic,
    jobs: context.jobs,
    clock,
    logger,
  });
  resources.defer(() => levelBackup.close());
  const twins = new TwinWatch(clock, logger);
  const replicated: ReplicatedCatalog = await openReplicatedCatalog({
    self: nodeConfig.id,
    incarnation: self.incarnation,
    boots: directory.boots,
    startCounter: new StartCounter(directory.starts, () => directory.countStart()),
    stores,
    send: (to, frame) => !late.isDirectoryForeign && streams.send(to, frame),
    queuedBytes: (to) => streams.queuedBytes(to),
    peers,
    gossipOf: (node) => gossip.of(node),
    isAtConfiguredAddress: (node) => members.isAtConfiguredAddress(node),
    refusal: () => rosters.refusal,
    blankNodes: () => [...rosters.blankNodes, ...(listed?.blankNodes() ?? [])],
    onContradicted: () => copies.contradicted(),
    onRewritten: (rewrittenAt) => disk.coverage.raise({ rewrittenAt }),
    settings: config.raft,
    clock,
    random,
    logger,
    metrics,
    tuning,
    observer,
    wasCatalogReplaced: carryOver.hasReplacedCatalog,
    onFetched: onCatalogFetched,
    onFatal: fatal,
  });
  const ignoredSettings = ignoredSettingsWarning(self, replicated.members(), context.requestedSettings);
  if (ignoredSettings !== undefined) logger.warn(ignoredSettings);
  const reportOwnRecord = (): void =>
    context.onOwnRecord?.(replicated.members().find(({ id }) => id === self.id) ?? self);
  resources.defer(replicated.onClusterChange(reportOwnRecord));
  reportOwnRecord();
  const meetings: StoreMeetings = new StoreMeetings(context, {
    replicated,
    gossipOf: (node) => gossip.of(node),
    self,
    isRestored: directory.restored !== undefined,
  });
  late.findCaller = (identity) => meetings.findCaller(identity);
  const gossip: GossipTable = new GossipTable({
    self: nodeConfig.id,
    clock,
    isConnected: (node) => streams.isConnected(node),
    buildLocalStatus: currentStatus,
  });
  const listView: ListView = {
    gossipOf: (node) => gossip.of(node),
    peerAddressOf: (member) => members.withLastKnownAddress(member).peer,
  };
  const { list } = context;
  const listed: ListWatch | undefined = list && new ListWatch(context, { ...listView, list, self, replicated, peers });
  if (listed !== undefined) late.greet = (caller) => listed.greet(caller);
  const isReplaced = (node: NodeId) =>
    findReplacements(replicated.members(), listView).some(({ replaced }) => replaced.id === node);
  const conversion: Conversion = new Conversion({
    ...listView,
    cluster: replicated,
    levelBackup,
    defaultReplicas: config.defaultReplicas,
    limits: config.limits,
    clock: clusterClock({ ...listView, self: self.id, cluster: replicated, clock }),
    jobs: context.jobs,
    logger,
  });
  const streams = network.peerStreams({
    directory: members,
    ...secretsOf(config),
    clock,
    random: random.random,
    logger,
    metrics,
    delays,
    maxQueuedBytes: memoryBudgets().backlogBytes,
    events: {
      frame: (from, frame) => {
        if (frame.type === "status") return receiveStatus(from, frame.status);
        gossip.markSeen(from);
        // Neither this node nor the peer may vote or acknowledge before it has checked, with the other's status, that
        // its own directory is not an older copy.
        if (!gossip.isChecked(from) || late.isDirectoryForeign) return;
        if (frame.type === "raft" && copies.isForeignTerm(frame.message.term)) return;
        if (frame.type === "raft" && frame.message.type === "read-index-request") clientTraffic.noteRemoteActivity();
        replicated.receive(from, frame);
      },
      connected: (peer) => {
        sendStatus(currentStatus(), peer);
        replicated.peerConnected(peer);
      },
      silent: (peer) => peers.abortCalls(peer),
      disconnected: (peer) => logger.info({ peer }, "connection to peer lost"),
      refused: (peer) => {
        delays.forget(peer);
        replicated.peerRefused(peer);
      },
      stranger: (peer, address) => {
        // Something that does not accept this node answers at the peer's address. If that is the member that has
        // replaced the peer, it belongs to this store, and a meeting would only cost both nodes a read barrier.
        if (!isReplaced(peer)) meetings.call(peer, address);
      },
    },
  });
  const copies = new CopyDetector({
    self: nodeConfig.id,
    replicated,
    acks: new AckWatermark(self.incarnation, directory, stores.log.recovered.promised),
    gossipOf: (node) => gossip.of(node),
    logger,
    onOutdated: (reason) => fatal(new OutdatedDirectoryError(nodeConfig.id, reason)),
    onRefuted: () => sendStatusToAll(),
  });
  const receiveStatus = (from: NodeId, status: NodeStatus): void => {
    const isFirst = !copies.hasCheckedWith(from);
    twins.note(from, status.startedAtMs);
    copies.check(from, status);
    if (late.isDirectoryForeign) return;
    gossip.markSeen(from, status);
    if (status.coverage !== undefined) disk.coverage.raise(status.coverage);
    if (isFirst) sendStatus(currentStatus(), from);
    // Compare the catalogs' digests only at the same applied term. After the history has forked, the digests differ
    // although neither catalog is damaged, and neither node must discard its own.
    const { term } = replicated.meta.applied;
    if ((status.appliedTerm ?? term) === term) replicated.compareCheckpoint(from, status.checkpoint);
  };
  const sendStatus = (status: NodeStatus, to: NodeId) => {
    if (late.isDirectoryForeign) return;
    streams.send(to, { type: "status", status: Object.assign(copies.fieldsFor(to), status) });
  };
  const sendStatusToAll = (): void => {
    for (const { id } of members.peers()) sendStatus(gossip.localStatus, id);
  };
  resources.defer(() => streams.close());
  late.replicated = replicated;
  const lastInvited = () => readUsedInvitations(replicated.catalog).lastNumber;
  const rosters = new RosterWatch({
    self,
    lastInvited,
    localRoster: () => replicated.roster(),
    membersByLog: (roster) => replicated.membersByLog(roster),
    hasLeader: () => replicated.raft().leader !== undefined,
    addresses: () => [...members.addresses(), ...(listed?.survey.contacts ?? [])],
    contacts: context.contacts,
    hello: (address) => peers.hello(address),
    clock,
    logger,
    onFatal: fatal,
  });
  late.members = () => rosters.members();
  late.hello = () => ({ self, roster: { ...replicated.roster(), lastInvited: lastInvited() } });
  const supervisor = new Supervisor({
    saveLevelBackup: () => levelBackup.save(),
    snapshotCatalog: () => replicated.catalog.snapshot(),
    signal: context.stop,
    self: nodeConfig.id,
    cluster: replicated,
    onEvicted: (count) => disk.incidents.add("evictedVersions", count),
    ...listView,
    graceMs: config.repair.graceMs,
    limits: config.limits,
    clock,
    logger,
    jobs: context.jobs,
  });
  // Stopped concurrently: the first two wait for requests that only stopping the replicated catalog aborts.
  resources.defer(async () => {
    await levelBackup.close();
    await Promise.all([conversion.stop(), supervisor.stop(), replicated.stop()]);
  });
  resources.defer(() => rosters.stop());
  rosters.start();
  let cancelEarlyStatus: (() => void) | undefined;
  const sendStatusSoon = () => {
    cancelEarlyStatus ??= clock.after(earlyStatusMs, () => {
      cancelEarlyStatus = undefined;
      sendStatusToAll();
    });
  };
  resources.defer(() => cancelEarlyStatus?.());
  resources.defer(repeatEvery(clock, statusEveryMs, sendStatusToAll));
  const hasHeardOthers = () =>
    replicated
      .members()
      .every(({ id, state }) => state === "lost" || gossip.of(id) !== undefined || gossip.isSilent(id));
  const mayLead = () => !isSoleVoter(replicated.raft().configuration, nodeConfig.id) || hasHeardOthers();
  return {
    replicated,
    gossip,
    delays,
    streams,
    members,
    meetings,
    levelBackup,
    conversion,
    supervisor,
    sendStatusSoon,
    mayLead,
  };
}
