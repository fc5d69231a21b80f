/**
 * The startup step that connects a node to its cluster on every start. Wires up the replicated catalog (Raft), the peer
 * streams, status gossip and the leader's supervisor, and detects a stale data directory.
 */

import { repeatEvery } from "../base/clock.ts";
import type { DepositoError } from "../base/errors.ts";
import type { NodeId } from "../base/ids.ts";
import { version } from "../base/version.ts";
import type { MemberInfo } from "../catalog/model/types.ts";
import { advertisedAddress } from "../config/port-settings.ts";
import { AckWatermark } from "../consensus/membership/ack-watermark.ts";
import { GossipTable } from "../consensus/membership/gossip-table.ts";
import type { MemberDirectory } from "../consensus/membership/member-directory.ts";
import { ignoredSettingsWarning } from "../consensus/membership/member-list.ts";
import { RosterWatch } from "../consensus/membership/roster-watch.ts";
import {
  LastReports,
  lostChangesError,
  peerLostReport,
  StartCounter,
  staleDirectoryError,
} from "../consensus/membership/start-counter.ts";
import { openReplicatedCatalog } from "../consensus/open-replicated-catalog.ts";
import type { ReplicatedCatalog } from "../consensus/replicated-catalog.ts";
import { diskUsage } from "../maintenance/disk/disk-usage.ts";
import { Supervisor } from "../maintenance/leader/supervisor.ts";
import type { NodeStatus } from "../peers/streams/node-status.ts";
import type { AcceptingPeerStreams } from "../peers/streams/peer-streams.ts";
import type { PeerClient } from "../peers/types.ts";
import type { DataDirectory } from "../storage/types.ts";
import { type LocalDisk, type NodeContext, type StoresWithCatalog, secretsOf } from "./node-context.ts";

const statusEveryMs = 1000;
/** Bounds the rate of early statuses, and is longer than `GossipTable` caches one. */
const earlyStatusMs = 50;
const maxQueuedFrameBytes = 64 << 20;

/** The components through which this node takes part in the cluster. */
export interface ClusterParticipation {
  readonly replicated: ReplicatedCatalog;
  readonly gossip: GossipTable;
  readonly streams: AcceptingPeerStreams;
  readonly members: MemberDirectory;
  readonly sendStatusSoon: () => void;
}

/** Opens the replicated catalog and the streams to the peers. `self` is this node's member information. */
export async function joinCluster(
  context: NodeContext,
  parts: {
    readonly directory: Pick<DataDirectory, "boots" | "starts" | "countStart" | "hardStateWrites" | "markStartRefused">;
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
  const acks = new AckWatermark(self.incarnation, directory);
  const replicated = await openReplicatedCatalog({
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
  const ignoredSettings = ignoredSettingsWarning(self, replicated.members(), context.impliedSettings);
  if (ignoredSettings !== undefined) logger.warn(ignoredSettings);
  const reportOwnRecord = (): void =>
    context.onOwnRecord?.(replicated.members().find(({ id }) => id === self.id) ?? self);
  resources.defer(replicated.onClusterChange(reportOwnRecord));
  reportOwnRecord();
  const gossip = new GossipTable({
    self: nodeConfig.id,
    clock,
    isConnected: (node) => streams.isConnected(node),
    buildLocalStatus: () => buildLocalStatus(context, replicated, disk),
  });
  const streams = network.peerStreams({
    directory: members,
    ...secretsOf(config),
    clock,
    random: random.random,
    logger,
    metrics,
    maxQueuedBytes: maxQueuedFrameBytes,
    events: {
      frame: (from, frame) => {
        if (frame.type === "status") {
          const problem = detectStaleDirectory(from, frame.status);
          if (problem !== undefined) fatal(problem);
          gossip.markSeen(from, frame.status);
          replicated.compareCheckpoint(from, frame.status.checkpoint);
        } else {
          gossip.markSeen(from);
          // Ignore a peer until its status has arrived. The status may show that this node's directory is a stale copy,
          // which must not vote.
          if (!gossip.hasStatusOf(from) || late.isDirectoryForeign) return;
          if (frame.type === "raft" && frame.message.type === "read-index-request") clientTraffic.noteRemoteActivity();
          replicated.receive(from, frame);
        }
      },
      connected: (peer) => {
        sendStatus(buildLocalStatus(context, replicated, disk), peer);
        replicated.peerConnected(peer);
      },
      silent: (peer) => peers.abortCalls(peer),
      disconnected: (peer) => logger.info({ peer }, "connection to peer lost"),
      refused: (peer) => replicated.peerRefused(peer),
    },
  });
  const reports = new LastReports(replicated);
  /**
   * Returns an error if a peer's status shows that this node's data directory, or those of the other nodes, are stale
   * copies.
   */
  const detectStaleDirectory = (
    peer: NodeId,
    { heardReport, heardPromises }: NodeStatus,
  ): DepositoError | undefined => {
    const hasForgotten = !gossip.hasStatusOf(peer) && acks.isBehind(heardPromises);
    if (hasForgotten || replicated.startCounter.isOlderThan(heardReport, replicated.epoch)) {
      if (!late.isDirectoryForeign) directory.markStartRefused().catch(fatal);
      return staleDirectoryError(nodeConfig.id);
    }
    return peerLostReport(heardReport, reports.of(nodeConfig.id)) ? lostChangesError(nodeConfig.id) : undefined;
  };
  const sendStatus = (status: NodeStatus, to: NodeId) => {
    // A stale node sends no status, so that the peers keep what they know about it and its next start is refused too.
    if (late.isDirectoryForeign) return;
    const peerStatus = gossip.of(to)?.status;
    const peerHistory = {
      heardReport: reports.of(to),
      heardPromises: peerStatus?.promises,
      promises: peerStatus && acks.current,
    };
    streams.send(to, { type: "status", status: Object.assign(peerHistory, status) });
  };
  resources.defer(() => streams.close());
  late.replicated = replicated;
  const rosters = new RosterWatch({
    self,
    localRoster: () => replicated.roster(),
    membersByLog: (roster) => replicated.membersByLog(roster),
    hasLeader: () => replicated.raft().leader !== undefined,
    addresses: () => members.addresses(),
    hello: (address) => peers.hello(address),
    clock,
    logger,
    onFatal: fatal,
  });
  late.members = () => rosters.members();
  late.hello = () => ({ self, roster: replicated.roster() });
  const supervisor = new Supervisor({
    self: nodeConfig.id,
    cluster: replicated,
    gossipOf: (node) => gossip.of(node),
    graceMs: config.repair.graceMs,
    defaultReplicas: config.defaultReplicas,
    limits: config.limits,
    clock,
    logger,
    onFatal: fatal,
  });
  // Stopped concurrently: the supervisor waits for requests that only stopping the replicated catalog aborts.
  resources.defer(async () => {
    await Promise.all([supervisor.stop(), replicated.stop()]);
  });
  resources.defer(() => rosters.stop());
  supervisor.start();
  rosters.start();
  let cancelEarlyStatus: (() => void) | undefined;
  const sendStatuses = () => {
    for (const { id } of members.peers()) sendStatus(gossip.localStatus, id);
  };
  const sendStatusSoon = () => {
    cancelEarlyStatus ??= clock.after(earlyStatusMs, () => {
      cancelEarlyStatus = undefined;
      sendStatuses();
    });
  };
  resources.defer(() => cancelEarlyStatus?.());
  resources.defer(repeatEvery(clock, statusEveryMs, sendStatuses));
  return { replicated, gossip, streams, members, sendStatusSoon };
}

/** Builds the status that this node gossips to its peers. */
function buildLocalStatus(
  { nodeConfig, config, environment, late, carryOver }: NodeContext,
  replicated: ReplicatedCatalog,
  disk: LocalDisk,
): NodeStatus {
  const { term, last, applied, lostAcks } = replicated.raft();
  const freeBytes = disk.freeBytes();
  const remotes = late.remotes?.states() ?? [];
  const trustedPrograms = late.trustedPrograms?.() ?? [];
  const { files, bytes, isCounted } = diskUsage(disk.blobs, replicated.totals().nodes.get(nodeConfig.id));
  return {
    node: nodeConfig.id,
    build: { version, level: environment.level },
    api: advertisedAddress(nodeConfig.api),
    certificateEndsMs: carryOver.certificate?.current.expiresAt.getTime(),
    wallMs: environment.clock.wallMs(),
    term,
    match: last.index,
    applied,
    lostPromises: lostAcks,
    files,
    bytes,
    isCounted,
    isCompared: late.isCompared,
    freeBytes,
    takesBytes: freeBytes >= config.limits.minFreeBytes && !replicated.isInstalling,
    checkpoint: replicated.checkpoints.latest,
    scrub: late.scrub?.(),
    door: late.requestStats?.report(),
    ...(remotes.length > 0 && { remotes }),
    ...(trustedPrograms.length > 0 && { trustedPrograms }),
    consensus: replicated.consensus(),
  };
}
