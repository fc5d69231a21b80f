/**
 * The entry point of the consensus layer. Wires the Raft core, the log and the catalog into one node's replicated
 * catalog, which offers proposals (writes) and read barriers.
 *
 *   propose ─► Proposer ─► (leader's) ConsensusDriver ─► log on a majority ─► Applier ─► outcome ─► Proposer
 *   barrier ─► ReadBarrier ─► ConsensusDriver ─► leader confirmed by a majority ─► Applier has caught up
 *   peers' digests ─► Checkpoints;  too far behind ─► CatalogFetch ─► the node restarts on the new catalog
 */

import type { Clock } from "../base/clock.ts";
import { DepositoError } from "../base/errors.ts";
import { type CommandId, type LogIndex, type NodeId, term } from "../base/ids.ts";
import { Listeners } from "../base/listeners.ts";
import { type CatalogMeta, isRecentCommand, readMeta } from "../catalog/apply/apply.ts";
import { levelOfCommand } from "../catalog/commands/command-layouts.ts";
import { validateProposals } from "../catalog/commands/proposal-codec.ts";
import { hasFeature } from "../catalog/model/level.ts";
import type { CatalogReader, CatalogTotals, MemberRecord, Outcome, TaskRow } from "../catalog/model/types.ts";
import { readRemotes } from "../catalog/remotes/read-remotes.ts";
import { readLevel, readMembers } from "../catalog/tables/read-rows.ts";
import type { Roster } from "../peers/calls/hello.ts";
import type { NodeAlert } from "../peers/streams/node-alert.ts";
import type { ConsensusReport } from "../peers/streams/node-status.ts";
import type { PeerFrame } from "../peers/types.ts";
import { isQuorum } from "../raft/quorum.ts";
import { Raft } from "../raft/raft.ts";
import type {
  Configuration,
  ConsensusCore,
  DesiredMembers,
  Entry,
  Leadership,
  MembershipRefusal,
  RaftOptions,
  RaftStatus,
} from "../raft/types.ts";
import type { CatalogStore } from "../storage/types.ts";
import { withDamageGuard } from "./catalog-damage-guard.ts";
import { ChangeFeed } from "./change-feed.ts";
import { clusterClock, withLaterTimestamps } from "./cluster-clock.ts";
import { EventFeed } from "./event-feed.ts";
import { FileWatch } from "./file-watch.ts";
import { type AppliedBatch, Applier } from "./log/applier.ts";
import { CatalogComparison, type Checkpoint, Checkpoints } from "./log/checkpoints.ts";
import { ConsensusDriver } from "./log/driver.ts";
import { HistoryEraser } from "./log/history-eraser.ts";
import { appliedByOthers, LogRetention, logDemandsOf } from "./log/log-retention.ts";
import { readStartState } from "./log/start-state.ts";
import { LeadershipHandover } from "./membership/leadership-handover.ts";
import { type AppliedMembership, LogMembership } from "./membership/log-membership.ts";
import { MemberList, removedError } from "./membership/member-list.ts";
import { OutdatedDirectoryError } from "./membership/outdated-directory.ts";
import { Readiness } from "./membership/readiness.ts";
import type { StartCounter } from "./membership/start-counter.ts";
import { createReplicationMetrics, type ReplicationMetrics } from "./metrics.ts";
import type { ReplicatedCatalogOptions } from "./options.ts";
import { PendingRequests } from "./requests/pending-requests.ts";
import { stallCause } from "./requests/stall-cause.ts";
import { CatalogFetch, rankSnapshotSources } from "./snapshot/catalog-fetch.ts";
import { SnapshotServer } from "./snapshot/snapshot-server.ts";
import type { ProposalRequest, ProposalResult, Replication } from "./types.ts";

/** Created by `openReplicatedCatalog`. Inactive until `start` is called. */
export class ReplicatedCatalog implements Replication {
  readonly startCounter: StartCounter;
  readonly #options: ReplicatedCatalogOptions;
  readonly #driver: ConsensusDriver;
  readonly #retention: LogRetention;
  readonly #applier: Applier;
  readonly #requests: PendingRequests;
  readonly #fetch: CatalogFetch;
  readonly #handover: LeadershipHandover;
  readonly #readiness: Readiness;
  #isStarted = false;
  readonly #localTaskListeners = new Listeners<readonly TaskRow[]>();
  readonly files = new FileWatch();
  readonly events = new EventFeed();
  readonly changes: ChangeFeed;
  readonly #clusterListeners = new Listeners<void>();
  readonly #syncListeners = new Listeners<void>();
  readonly #stopping = new AbortController();
  readonly #metrics: ReplicationMetrics;
  readonly checkpoints: Checkpoints;
  /** Serves this node's catalog to peers. */
  readonly snapshots: SnapshotServer;
  readonly history: HistoryEraser;
  readonly #memberList: MemberList;
  /** The members according to the log, which is ahead of the catalog. */
  readonly #logMembership: LogMembership;
  readonly #comparison: CatalogComparison;
  readonly #laterClock: Clock;
  #leadership: Leadership;

  /** `unapplied`: the log entries that the catalog has not applied yet. */
  constructor(options: ReplicatedCatalogOptions, core: ConsensusCore, unapplied: readonly Entry[]) {
    this.#options = options;
    this.startCounter = options.startCounter;
    const { clock, random, gossipOf, onFatal, tuning } = options;
    const catalog = withDamageGuard(options.stores.catalog, onFatal);
    const self = { id: options.self, incarnation: options.incarnation };
    const { clusterName } = readMeta(catalog);
    this.changes = new ChangeFeed(readMeta(catalog));
    this.#memberList = new MemberList(self, { clusterName, members: readMembers(catalog) });
    this.#laterClock = clusterClock({ self: self.id, cluster: this, gossipOf, clock }, "later");
    this.checkpoints = new Checkpoints(tuning.checkpointEntries);
    const isKnown = (id: CommandId) => isRecentCommand(catalog, id);
    this.#comparison = new CatalogComparison({
      checkpoints: this.checkpoints,
      peerCount: () => this.members().length - 1,
      logger: options.logger,
      onFatal,
    });
    this.snapshots = new SnapshotServer({
      store: () => this.#applier.catalog,
      term: () => this.raft().term,
      clock,
      random,
      limits: tuning.snapshots,
      onChunk: (chunk) => this.#metrics.snapshotChunkSent(chunk),
    });
    this.#metrics = createReplicationMetrics(options.metrics, {
      raft: () => this.raft(),
      log: () => options.stores.log.size,
      proposals: () => this.#requests.proposals,
      waitingReads: () => this.#requests.waitingReads,
      unwritten: () => this.#driver.unwritten,
      unapplied: () => this.#applier.queued,
      snapshotsServed: () => this.snapshots.logDemands.length,
      isInstalling: () => this.isInstalling,
    });
    if (options.wasCatalogReplaced) this.#metrics.snapshotInstalled();
    this.#leadership = core.status();
    this.#driver = new ConsensusDriver({
      core,
      log: options.stores.log,
      clock,
      maxProposalBatchBytes: tuning.maxProposalBatchBytes,
      onFatal,
      backpressure: () => this.#applier.backpressure,
      // A node that waits to convert its catalog may yet return to a release that does not read the spare.
      mayPutOffFullSync: () => hasFeature(readLevel(catalog), "oneFlush"),
      onSynced: (durationMs, entries) => this.#metrics.logSynced(durationMs, entries),
      send: ({ to, message }) => options.send(to, { type: "raft", message }),
      events: {
        committed: (entries) => this.#applier.enqueue(entries),
        appended: (entries) => this.#logMembership.appended(entries),
        readsConfirmed: (reads) => this.#requests.readsConfirmed(reads),
        readsRefused: (positions) => this.#requests.readsRefused(positions),
        leadership: (change) => this.#leadershipChanged(change),
        snapshotNeeded: (need) => this.#fetch.request(need),
        contradicted: options.onContradicted,
        acksRecovered: () => options.logger.info("the log has recovered all entries that this node had acknowledged"),
      },
    });
    const retention = new LogRetention({
      ...tuning,
      log: options.stores.log,
      diskUsage: () => options.stores.space(),
      demands: () => {
        const after = options.stores.spare.needsLogAfter;
        const ofSpare = after === undefined ? [] : [{ after, isActive: true }];
        return [...ofSpare, ...this.snapshots.logDemands, ...logDemandsOf(this.#peerIds, gossipOf, clock)];
      },
    });
    this.#retention = retention;
    this.history = new HistoryEraser({
      catalog,
      log: options.stores.log,
      retention,
      diskUsage: () => options.stores.space(),
      applied: () => this.applied,
      term: () => this.raft().term,
      trim: (through) => this.#driver.trim(through),
    });
    this.#applier = new Applier({
      ...tuning,
      clock,
      catalog,
      checkpoints: this.checkpoints,
      retention,
      onApplied: (batch) => this.#applied(batch),
      onDecided: (durationMs, entries) => this.#metrics.applied(durationMs, entries),
      onSynced: (index) => {
        void this.#driver.renewSpare(index);
        this.#syncListeners.emit();
      },
      onTrimmable: (through) => void this.#driver.trim(through),
      onFatal,
    });
    this.#logMembership = new LogMembership(this.#appliedMembership, unapplied, isKnown, tuning.commandWindowEntries);
    this.#requests = new PendingRequests({
      ...options,
      applied: () => this.applied,
      timeoutMs: tuning.quorumTimeoutMs,
      extraWaitMs: () =>
        isQuorum(this.configuration(), (node) => node === options.self) ? tuning.soleVoterExtraMs : 0,
      stallCause: () =>
        stallCause({
          members: this.members(),
          configuration: this.configuration(),
          blankNodes: options.blankNodes(),
          isUp: (node) => node === options.self || gossipOf(node)?.alive === true,
        }),
      submit: (proposals) => this.#submit(proposals),
      queuedBytes: () => {
        const { leader } = this.#leadership;
        return leader === undefined ? 0 : options.queuedBytes(leader);
      },
      requestReadIndex: (position) => this.#driver.step({ type: "read", position }),
    });
    this.#fetch = new CatalogFetch({
      ...options,
      self,
      createInstaller: () => options.stores.installCatalog(),
      dropCatalog: () => options.stores.discardCatalog(),
      appliedByOthers: () => appliedByOthers(options.self, this.configuration(), gossipOf),
      catalog: () => catalog,
      applied: () => this.applied,
      commandWindowEntries: tuning.commandWindowEntries,
      sources: (need) => rankSnapshotSources({ ...need, self: options.self, members: this.#peerIds, gossipOf }),
      onFatal: (error) => (error instanceof OutdatedDirectoryError ? options.onContradicted() : onFatal(error)),
      onTransfer: (transfer) => this.#metrics.snapshotReceived(transfer),
    });
    this.#handover = new LeadershipHandover({
      self: options.self,
      clock,
      raft: () => this.raft(),
      transfer: () => this.#driver.step({ type: "transfer-leadership", to: undefined }),
      rejectPending: () => this.#requests.rejectAll(),
    });
    this.#readiness = new Readiness({
      ...options,
      barrier: () => this.barrier(),
      hasMajority: () => isQuorum(this.configuration(), (voter) => gossipOf(voter)?.alive === true),
      isInstalling: () => this.isInstalling,
      hasTakenOver: () => readRemotes(this.catalog).some(({ isOnOwnMachine }) => isOnOwnMachine),
      raft: () => this.raft(),
      signal: this.#stopping.signal,
    });
  }

  /** Does nothing if it has started already. */
  start(): void {
    if (this.#isStarted) return;
    this.#isStarted = true;
    this.#driver.start();
    void this.#readiness.start();
  }

  get caughtUp(): Promise<void> {
    return this.#readiness.caughtUp;
  }

  propose(proposal: ProposalRequest): Promise<Outcome> {
    return new Promise((resolve, reject) =>
      this.#propose(proposal, (result) => (result instanceof DepositoError ? reject(result) : resolve(result))),
    );
  }

  proposeAll(proposals: readonly ProposalRequest[]): Promise<readonly ProposalResult[]> {
    return new Promise((resolve) => {
      const results: ProposalResult[] = [];
      let remaining = proposals.length;
      if (remaining === 0) resolve(results);
      proposals.forEach((proposal, index) => {
        const settle = (result: ProposalResult): void => {
          results[index] = result;
          if (--remaining === 0) resolve(results);
        };
        try {
          this.#propose(proposal, settle);
        } catch (error) {
          if (!(error instanceof DepositoError)) throw error;
          settle(error);
        }
      });
    });
  }

  #propose(proposal: ProposalRequest, settle: (result: ProposalResult) => void): void {
    // A node that does not know the command could never apply it.
    if (levelOfCommand(proposal) > readLevel(this.catalog))
      throw new DepositoError("no-quorum", "the cluster is upgrading and does not take this yet; retry the request");
    this.#requests.propose(withLaterTimestamps(proposal, this.#laterClock.wallMs()), settle);
  }

  barrier(): Promise<void> {
    return this.#requests.barrier();
  }

  get catalog(): CatalogReader & Pick<CatalogStore, "snapshot"> {
    return this.#applier.catalog;
  }

  get applied(): LogIndex {
    return this.#applier.meta.applied.index;
  }

  get meta(): CatalogMeta {
    return this.#applier.meta;
  }

  get epoch(): LogIndex {
    return this.#memberList.epoch;
  }

  get clusterName(): string {
    return this.#applier.meta.clusterName;
  }

  /** The cluster's identity and members, for nodes that are joining or have been removed. */
  roster(): Roster {
    const { clusterId, clusterName, applied } = this.#applier.meta;
    return { clusterId, clusterName, applied: applied.index, members: this.members() };
  }

  /** The members in `roster`, updated with the incarnations in this node's log. */
  membersByLog(roster: Pick<Roster, "applied" | "members">): Roster["members"] {
    return this.#logMembership.overlay(roster);
  }

  totals(): CatalogTotals {
    return this.#applier.meta.totals;
  }

  get #peerIds(): readonly NodeId[] {
    return this.members().flatMap(({ id }) => (id === this.#options.self ? [] : [id]));
  }

  members(): readonly MemberRecord[] {
    return this.#memberList.members;
  }

  configuration(): Configuration {
    return this.#applier.meta.configuration;
  }

  transferLeadership(to: NodeId): void {
    this.#driver.step({ type: "transfer-leadership", to });
  }

  /** Starts a change of the Raft configuration; returns the reason if it did not start. */
  changeMembership(wanted: DesiredMembers): MembershipRefusal | undefined {
    return this.#driver.step({ type: "change-membership", ...wanted }).refusedMembership;
  }

  /** Whether this node is pulling or installing a new catalog from a peer. */
  get isInstalling(): boolean {
    return this.#fetch.isInFlight;
  }

  raft(): RaftStatus {
    return this.#driver.core.status();
  }

  /** A summary of this node's consensus state, for its status. */
  consensus(): ConsensusReport {
    return this.#metrics.report();
  }

  readiness(): { readonly ready: boolean; readonly reasons: readonly string[] } {
    const { reasons } = this.#readiness;
    return { ready: reasons.length === 0, reasons };
  }

  /** Why no leader can be elected, if waiting will not help. */
  quorumAlerts(): readonly NodeAlert[] {
    return this.#readiness.alerts;
  }

  onLocalTasks(listener: (rows: readonly TaskRow[]) => void): () => void {
    return this.#localTaskListeners.add(listener);
  }

  onClusterChange(listener: () => void): () => void {
    return this.#clusterListeners.add(listener);
  }

  onCatalogSynced(listener: () => void): () => void {
    return this.#syncListeners.add(listener);
  }

  /** Syncs the catalog, and writes the log's spare anew. Never resolves if the node stops first. */
  async renewSpareLog(): Promise<void> {
    const { applied } = this;
    await this.#applier.catalog.write([], { sync: true });
    await this.#driver.renewSpare(applied);
  }

  /** Trims all entries that nothing needs any more. Never resolves if the node stops first. */
  async trimLog(): Promise<void> {
    const next = () => this.#retention.trimThrough(this.#applier.synced);
    for (let through = await next(); through !== undefined; through = await next()) await this.#driver.trim(through);
  }

  /** Handles a Raft message or forwarded proposals from a peer. */
  receive(from: NodeId, frame: Exclude<PeerFrame, { type: "status" }>): void {
    switch (frame.type) {
      case "raft":
        this.#driver.step({ type: "message", from, message: frame.message });
        return;
      case "proposals":
        this.#receiveProposals(from, frame.proposals);
        return;
    }
  }

  /**
   * If this node is not the leader, the proposals are dropped, and their coordinator resubmits them to the new leader.
   */
  #receiveProposals(from: NodeId, proposals: readonly Uint8Array[]): void {
    const problem = validateProposals(proposals);
    if (problem === undefined) this.#driver.propose(proposals, from);
    else this.#options.logger.error({ from, error: problem }, "dropped proposals that cannot be decoded");
  }

  /** Compares this node's catalog with a peer's at the same index. */
  compareCheckpoint(peer: NodeId, checkpoint: Checkpoint | undefined): void {
    this.#comparison.compare(peer, checkpoint);
  }

  peerConnected(peer: NodeId): void {
    this.#handover.peerConnected(peer);
    if (peer === this.#leadership.leader) this.#requests.leaderReconnected();
  }

  peerRefused(peer: NodeId): void {
    this.#driver.step({ type: "peer-refused", peer });
    this.#handover.peerRefused(peer);
  }

  /** Call before shutdown. Resolves when another node leads, when no node could be elected, or after `timeoutMs`. */
  handOverLeadership(timeoutMs: number): Promise<void> {
    return this.#handover.run(timeoutMs);
  }

  /** Fails every request that is waiting for a majority. Resolves when all writes have finished. */
  async stop(): Promise<void> {
    const reason = new DepositoError("no-quorum", "this node is stopping");
    this.#stopping.abort(reason);
    this.#requests.rejectAll();
    await this.#fetch.stop(reason);
    await this.snapshots.close();
    await this.#driver.stop();
    await this.#applier.stop();
    this.events.end();
  }

  #submit(proposals: readonly Uint8Array[]): void {
    const { leader } = this.#leadership;
    if (leader === undefined) return; // resubmitted once a leader is known
    if (leader === this.#options.self) this.#driver.propose(proposals, leader);
    else this.#options.send(leader, { type: "proposals", proposals });
  }

  #leadershipChanged(change: Leadership): void {
    const leaderChanged = change.leader !== this.#leadership.leader || change.term !== this.#leadership.term;
    this.#leadership = change;
    this.#options.logger.info(change, "leadership");
    this.#metrics.leadershipChanged(change);
    this.#handover.leadershipChanged(change);
    this.#clusterListeners.emit();
    if (change.leader === undefined || !leaderChanged) return;
    this.#requests.leaderChanged();
  }

  #applied(batch: AppliedBatch): void {
    const { applied, results, tasks } = batch;
    this.changes.notify(batch);
    this.#options.observer?.applied(batch, this.#applier);
    if (batch.rewrittenAt !== undefined) this.#options.onRewritten?.(batch.rewrittenAt);
    if (batch.members !== undefined) this.#membersChanged(batch.members);
    this.#logMembership.applied(this.#appliedMembership);
    if (batch.members !== undefined || batch.configurationChanged || batch.jobsChanged === true)
      this.#clusterListeners.emit();
    this.#driver.step({ type: "applied", index: applied });
    this.#requests.applied(results);
    const localTasks = tasks.filter(({ node }) => node === this.#options.self);
    if (localTasks.length > 0) this.#localTaskListeners.emit(localTasks);
    this.files.notify(batch.fileRows);
    this.events.notify(batch.decided);
  }

  get #appliedMembership(): AppliedMembership {
    const level = readLevel(this.catalog);
    return { applied: this.applied, members: this.members(), configuration: this.configuration(), level };
  }

  #membersChanged(members: readonly MemberRecord[]): void {
    if (this.#memberList.update(members)) return;
    this.#requests.rejectAll();
    this.#options.onFatal(removedError(this.#options.self, this.clusterName));
  }
}

/** Reads the Raft state from the stores, and builds the core on it. The returned catalog is inactive until `start` is called. */
export async function openReplicatedCatalog(options: ReplicatedCatalogOptions): Promise<ReplicatedCatalog> {
  readLevel(options.stores.catalog); // throws on a level that this build does not support, before anything is applied
  const state = await readStartState(options.stores.catalog, options.stores.log);
  const { self: id, settings, clock, random, tuning, observer } = options;
  // In seconds, because a hard-state slot has little space for more digits.
  const termFloor = term(Math.max(0, Math.floor(clock.wallMs() / 1000)));
  const raftOptions: RaftOptions = { id, ...state, ...settings, ...tuning.core, termFloor, random: random.random };
  const core = new Raft(raftOptions);
  const watched = observer?.watch(core, raftOptions, readMeta(options.stores.catalog)) ?? core;
  return new ReplicatedCatalog(options, watched, state.entries);
}
