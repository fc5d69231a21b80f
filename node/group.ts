import { reachedAt } from "./addresses.ts";
import { repeatedly } from "./base/clock.ts";
import type { DepositoError } from "./base/errors.ts";
import type { NodeId } from "./base/ids.ts";
import { version } from "./base/version.ts";
import type { MemberFacts } from "./catalog/types.ts";
import { GossipTable } from "./consensus/gossip.ts";
import type { MemberDirectory } from "./consensus/member-directory.ts";
import { withoutEffect } from "./consensus/member-list.ts";
import { openReplicatedCatalog } from "./consensus/open-replicated-catalog.ts";
import { OwnPromises } from "./consensus/own-promises.ts";
import { isForgotten, LastReports, lostChangesError, OwnStart, olderCopyError } from "./consensus/own-start.ts";
import type { ReplicatedCatalog } from "./consensus/replicated-catalog.ts";
import { RosterWatch } from "./consensus/roster-watch.ts";
import { type LocalDisk, type NodeContext, secretsOf, type WholeStores } from "./node-context.ts";
import type { AcceptingPeerStreams } from "./peers/peer-streams.ts";
import type { NodeStatus } from "./peers/status.ts";
import type { PeerClient } from "./peers/types.ts";
import type { DataDirectory } from "./storage/types.ts";
import { diskUsage } from "./upkeep/disk/disk-usage.ts";
import { Supervisor } from "./upkeep/leader/supervisor.ts";

const statusEveryMs = 1000;
const maxQueuedFrameBytes = 64 << 20;

/** This node's part in the group. */
export interface Group {
  readonly replicated: ReplicatedCatalog;
  readonly gossip: GossipTable;
  readonly streams: AcceptingPeerStreams;
}

/** Opens the replicated catalog and the streams to the peers; `self` is this node's description of itself. */
export async function joinGroup(
  context: NodeContext,
  parts: {
    readonly directory: Pick<DataDirectory, "boots" | "starts" | "countStart" | "hardStateWrites" | "refuse">;
    readonly self: MemberFacts;
    readonly stores: WholeStores;
    readonly members: MemberDirectory;
    readonly peers: PeerClient;
    readonly disk: LocalDisk;
  },
): Promise<Group> {
  const { own, config, logger, metrics, clients, environment, between, late, resources, fatal, onFetched } = context;
  const { clock, chance, network, tuning, witness } = environment;
  const { directory, self, stores, members, peers, disk } = parts;
  const promises = new OwnPromises(self.incarnation, directory);
  const replicated = await openReplicatedCatalog({
    self: own.id,
    incarnation: self.incarnation,
    boots: directory.boots,
    ownStart: new OwnStart(directory.starts, () => directory.countStart()),
    stores,
    send: (to, frame) => !late.isForeign && streams.send(to, frame),
    queuedBytes: (to) => streams.queuedBytes(to),
    peers,
    heard: (node) => gossip.of(node),
    isAsConfigured: (node) => members.isAsConfigured(node),
    refusal: () => rosters.refusal,
    settings: config.raft,
    clock,
    chance,
    logger,
    metrics,
    tuning,
    witness,
    hasReplaced: between.hasReplaced,
    onFetched,
    onFatal: fatal,
  });
  const ignored = withoutEffect(self, replicated.members());
  if (ignored !== undefined) logger.warn(ignored);
  const gossip = new GossipTable({
    self: own.id,
    clock,
    isConnected: (node) => streams.isConnected(node),
    ownStatus: () => ownStatus(context, replicated, disk),
  });
  const streams = network.peerStreams({
    directory: members,
    ...secretsOf(config),
    clock,
    random: chance.random,
    logger,
    metrics,
    maxQueuedBytes: maxQueuedFrameBytes,
    events: {
      frame: (from, frame) => {
        if (frame.type === "status") {
          const problem = problemBy(from, frame.status);
          if (problem !== undefined) fatal(problem);
          gossip.heardFrom(from, frame.status);
          replicated.compareCheckpoint(from, frame.status.checkpoint);
        } else {
          gossip.heardFrom(from);
          // The peer first reports what it knows of this node, whose directory may be an older copy that must not vote.
          if (!gossip.hasStatusOf(from) || late.isForeign) return;
          if (frame.type === "raft" && frame.message.type === "read-index-request") clients.waitElsewhere();
          replicated.receive(from, frame);
        }
      },
      connected: (peer) => {
        tell(ownStatus(context, replicated, disk), peer);
        replicated.peerConnected(peer);
      },
      silent: (peer) => peers.giveUp(peer),
      disconnected: (peer) => logger.info({ peer }, "connection to peer lost"),
      refused: (peer) => replicated.peerRefused(peer),
    },
  });
  const reports = new LastReports(replicated);
  /** The error if a peer's status shows that this node's data directory, or those of the others, are older copies. */
  const problemBy = (peer: NodeId, { heardReport, heardPromises }: NodeStatus): DepositoError | undefined => {
    const hasForgotten = !gossip.hasStatusOf(peer) && promises.areMoreIn(heardPromises);
    if (hasForgotten || replicated.ownStart.isOlderThan(heardReport, replicated.life)) {
      if (!late.isForeign) directory.refuse().catch(fatal);
      return olderCopyError(own.id);
    }
    return isForgotten(heardReport, reports.of(own.id)) ? lostChangesError(own.id) : undefined;
  };
  const tell = (status: NodeStatus, to: NodeId) => {
    // Sends nothing more, so that the peers' memory of this node also refuses its next start.
    if (late.isForeign) return;
    const heard = gossip.of(to)?.status;
    const memory = { heardReport: reports.of(to), heardPromises: heard?.promises, promises: heard && promises.made };
    streams.send(to, { type: "status", status: Object.assign(memory, status) });
  };
  resources.defer(() => streams.close());
  late.replicated = replicated;
  const rosters = new RosterWatch({
    self,
    own: () => replicated.roster(),
    byLog: (roster) => replicated.membersByLog(roster),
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
    self: own.id,
    group: replicated,
    heard: (node) => gossip.of(node),
    graceMs: config.repair.graceMs,
    limits: config.limits,
    clock,
    logger,
    onFatal: fatal,
  });
  // Together, because the supervisor waits for requests that only the replicated catalog can end.
  resources.defer(async () => {
    await Promise.all([supervisor.stop(), replicated.stop()]);
  });
  resources.defer(() => rosters.stop());
  supervisor.start();
  rosters.start();
  resources.defer(
    repeatedly(clock, statusEveryMs, () => {
      for (const { id } of members.peers()) tell(gossip.own, id);
    }),
  );
  return { replicated, gossip, streams };
}

/** This node's present status. */
function ownStatus(
  { own, config, environment, late, between }: NodeContext,
  replicated: ReplicatedCatalog,
  disk: LocalDisk,
): NodeStatus {
  const { term, last, applied, lostPromises } = replicated.raft();
  const freeBytes = disk.freeBytes();
  const { files, bytes, isCounted } = diskUsage(disk.blobs, replicated.totals().nodes.get(own.id));
  return {
    node: own.id,
    build: { version, level: environment.level },
    api: reachedAt(own.api),
    certificateEndsMs: between.certificate?.current.endsAt.getTime(),
    wallMs: environment.clock.wallMs(),
    term,
    match: last.index,
    applied,
    lostPromises,
    files,
    bytes,
    isCounted,
    isCompared: late.isCompared,
    freeBytes,
    takesBytes: freeBytes >= config.limits.minFreeBytes && !replicated.isInstalling,
    checkpoint: replicated.checkpoints.latest,
    scrub: late.scrub?.(),
    door: late.tally?.report(),
    consensus: replicated.consensus(),
  };
}
