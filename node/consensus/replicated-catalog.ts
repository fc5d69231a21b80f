/**
 * The replicated catalog of one node: consensus, log, catalog, proposals and reads, put together.
 *
 *   propose ─► Proposer ─► (leader's) ConsensusDriver ─► log on a majority ─► Applier ─► outcome ─► Proposer
 *   barrier ─► ReadBarrier ─► ConsensusDriver ─► leader confirmed by a majority ─► Applier has caught up
 *   digests of the peers ─► Checkpoints;  too far behind ─► CatalogFetch ─► the node begins anew
 */
import type { Clock } from "../base/clock.ts";
import { DepositoError } from "../base/errors.ts";
import type { CommandId, LogIndex, NodeId } from "../base/ids.ts";
import { Listeners } from "../base/listeners.ts";
import { isRecentCommand, readMeta } from "../catalog/apply.ts";
import { problemOfProposals } from "../catalog/codec.ts";
import { levelOfCommand } from "../catalog/command-layouts.ts";
import { holdsAt } from "../catalog/level.ts";
import { readLevel, readMembers } from "../catalog/tables.ts";
import type { CatalogReader, CatalogTotals, MemberRecord, Outcome, TaskRow } from "../catalog/types.ts";
import type { Roster } from "../peers/calls/hello.ts";
import type { ConsensusReport } from "../peers/status.ts";
import type { PeerFrame } from "../peers/types.ts";
import { isQuorum } from "../raft/quorum.ts";
import type {
  Configuration,
  ConsensusCore,
  Entry,
  Leadership,
  MembershipRefusal,
  RaftStatus,
  WantedMembers,
} from "../raft/types.ts";
import type { CatalogStore } from "../storage/types.ts";
import { agreedTime, withLaterStamps } from "./agreed-time.ts";
import { type AppliedBatch, Applier } from "./applier.ts";
import { CatalogComparison } from "./catalog-comparison.ts";
import { CatalogFetch } from "./catalog-fetch.ts";
import { type Checkpoint, Checkpoints } from "./checkpoints.ts";
import { Departure } from "./departure.ts";
import { ConsensusDriver } from "./driver.ts";
import { FileWatch } from "./file-watch.ts";
import { heldByOthers, LogRetention, needsOf } from "./log-retention.ts";
import { MemberList, removedError } from "./member-list.ts";
import { type AppliedGroup, MembersByLog } from "./members-by-log.ts";
import { createReplicationMetrics, type ReplicationMetrics } from "./metrics.ts";
import type { ReplicatedCatalogOptions } from "./options.ts";
import { lostChangesError, type OwnStart } from "./own-start.ts";
import { Readiness } from "./readiness.ts";
import { Requests } from "./requests.ts";
import { SnapshotServer } from "./snapshot-source.ts";
import { snapshotSources } from "./snapshot-sources.ts";
import type { Order, Replication, Settled } from "./types.ts";
import { watchCatalog } from "./watched-catalog.ts";

/** Made by `openReplicatedCatalog`; nothing moves before `start`. */
export class ReplicatedCatalog implements Replication {
  readonly ownStart: OwnStart;
  readonly #options: ReplicatedCatalogOptions;
  readonly #driver: ConsensusDriver;
  readonly #applier: Applier;
  readonly #requests: Requests;
  readonly #fetch: CatalogFetch;
  readonly #departure: Departure;
  readonly #readiness: Readiness;
  readonly #ownTasks = new Listeners<readonly TaskRow[]>();
  readonly files = new FileWatch();
  readonly #changes = new Listeners<void>();
  readonly #stopping = new AbortController();
  readonly #metrics: ReplicationMetrics;
  readonly checkpoints: Checkpoints;
  /** For the peers that pull this node's catalog. */
  readonly snapshots: SnapshotServer;
  readonly #memberList: MemberList;
  /** The members by the log, which is ahead of the catalog. */
  readonly #membersByLog: MembersByLog;
  readonly #comparison: CatalogComparison;
  readonly #laterClock: Clock;
  #leadership: Leadership;

  /** `unapplied`: what the log holds beyond the catalog. */
  constructor(options: ReplicatedCatalogOptions, core: ConsensusCore, unapplied: readonly Entry[]) {
    this.#options = options;
    this.ownStart = options.ownStart;
    const { clock, chance, heard, onFatal, tuning } = options;
    const catalog = watchCatalog(options.stores.catalog, onFatal);
    const self = { id: options.self, incarnation: options.incarnation };
    const { clusterName } = readMeta(catalog);
    this.#memberList = new MemberList(self, { clusterName, members: readMembers(catalog) });
    this.#laterClock = agreedTime({ group: this, heard, clock }, "later");
    this.checkpoints = new Checkpoints(tuning.checkpointEntries);
    const isKnown = (id: CommandId) => isRecentCommand(catalog, id);
    this.#comparison = new CatalogComparison({
      checkpoints: this.checkpoints,
      others: () => this.members().length - 1,
      logger: options.logger,
      onFatal,
    });
    this.snapshots = new SnapshotServer({
      store: () => this.#applier.catalog,
      term: () => this.raft().term,
      clock,
      chance,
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
      snapshotsServed: () => this.snapshots.needs.length,
      isInstalling: () => this.isInstalling,
    });
    if (options.hasReplaced) this.#metrics.snapshotInstalled();
    this.#leadership = core.status();
    this.#driver = new ConsensusDriver({
      core,
      log: options.stores.log,
      clock,
      fullRoundBytes: tuning.fullRoundBytes,
      onFatal,
      room: () => this.#applier.room,
      onSynced: (durationMs, entries) => this.#metrics.logSynced(durationMs, entries),
      send: ({ to, message }) => options.send(to, { type: "raft", message }),
      events: {
        committed: (entries) => this.#applier.enqueue(entries),
        logged: (entries) => this.#membersByLog.logged(entries),
        readsConfirmed: (reads) => this.#requests.readsConfirmed(reads),
        readsRefused: (positions) => this.#requests.readsRefused(positions),
        leadership: (change) => this.#leadershipChanged(change),
        snapshotNeeded: (need) => this.#fetch.begin(need),
        contradicted: () => onFatal(lostChangesError(options.self)),
        refilled: () => options.logger.info("the log has all again that this node ever promised to keep"),
      },
    });
    this.#applier = new Applier({
      ...tuning,
      clock,
      catalog,
      checkpoints: this.checkpoints,
      retention: new LogRetention({
        ...tuning,
        room: () => options.stores.room(),
        needs: () => [...this.snapshots.needs, ...needsOf(this.#others, heard, clock)],
      }),
      onApplied: (batch) => this.#applied(batch),
      onDecided: (durationMs, entries) => this.#metrics.applied(durationMs, entries),
      onTrimmable: (through) => void this.#driver.trim(through),
      onFatal,
    });
    this.#membersByLog = new MembersByLog(this.#group, unapplied, isKnown, tuning.commandWindowEntries);
    this.#requests = new Requests({
      ...options,
      applied: () => this.applied,
      timeoutMs: tuning.quorumTimeoutMs,
      submit: (proposals) => this.#submit(proposals),
      queuedBytes: () => {
        const { leader } = this.#leadership;
        return leader === undefined ? 0 : options.queuedBytes(leader);
      },
      ask: (position) => this.#driver.step({ type: "read", position }),
    });
    this.#fetch = new CatalogFetch({
      ...options,
      self,
      begin: () => options.stores.installCatalog(),
      giveUp: () => options.stores.giveUpCatalog(),
      heldByOthers: () => heldByOthers(options.self, this.configuration(), heard),
      catalog: () => catalog,
      applied: () => this.applied,
      commandWindowEntries: tuning.commandWindowEntries,
      sources: (need) => snapshotSources({ ...need, self: options.self, members: this.#others, heard }),
      onTransfer: (transfer) => this.#metrics.snapshotReceived(transfer),
    });
    this.#departure = new Departure({
      self: options.self,
      clock,
      raft: () => this.raft(),
      transfer: () => this.#driver.step({ type: "transfer-leadership", to: undefined }),
      giveUp: () => this.#requests.giveUp(),
    });
    this.#readiness = new Readiness({
      ...options,
      barrier: () => this.barrier(),
      hasMajority: () => isQuorum(this.configuration(), (voter) => heard(voter)?.alive === true),
      isInstalling: () => this.isInstalling,
      raft: () => this.raft(),
      signal: this.#stopping.signal,
    });
  }

  start(): void {
    this.#driver.start();
    void this.#readiness.reach();
  }

  get caughtUp(): Promise<void> {
    return this.#readiness.caughtUp;
  }

  propose(order: Order): Promise<Outcome> {
    return new Promise((resolve, reject) =>
      this.#propose(order, (result) => (result instanceof DepositoError ? reject(result) : resolve(result))),
    );
  }

  proposeAll(orders: readonly Order[]): Promise<readonly Settled[]> {
    return new Promise((resolve) => {
      const results: Settled[] = [];
      let open = orders.length;
      if (open === 0) resolve(results);
      orders.forEach((order, at) => {
        const settle = (result: Settled): void => {
          results[at] = result;
          if (--open === 0) resolve(results);
        };
        try {
          this.#propose(order, settle);
        } catch (error) {
          if (!(error instanceof DepositoError)) throw error;
          settle(error);
        }
      });
    });
  }

  #propose(order: Order, settle: (result: Settled) => void): void {
    const level = readLevel(this.catalog);
    // A node that does not know the command could never apply it.
    if (levelOfCommand(order) > level)
      throw new DepositoError("no-quorum", `the group is being upgraded, and does not take this yet: ask again`);
    const hasTwoTimes = holdsAt(level, "commands have an expiry time");
    this.#requests.propose(hasTwoTimes ? withLaterStamps(order, this.#laterClock.wallMs()) : order, settle);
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

  get life(): LogIndex {
    return this.#memberList.life;
  }

  get clusterName(): string {
    return this.#applier.meta.clusterName;
  }

  /** The group as this node knows it, for nodes that are not in it yet, or not any more. */
  roster(): Roster {
    const { clusterId, clusterName, applied } = this.#applier.meta;
    return { clusterId, clusterName, applied: applied.index, members: this.members() };
  }

  /** The members by `roster`, in the incarnations that this node's log has. */
  membersByLog(roster: Pick<Roster, "applied" | "members">): Roster["members"] {
    return this.#membersByLog.over(roster);
  }

  totals(): CatalogTotals {
    return this.#applier.meta.totals;
  }

  get #others(): readonly NodeId[] {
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
  changeMembership(wanted: WantedMembers): MembershipRefusal | undefined {
    return this.#driver.step({ type: "change-membership", ...wanted }).refusedMembership;
  }

  /** Whether this node is getting a new catalog from a peer. */
  get isInstalling(): boolean {
    return this.#fetch.isUnderWay;
  }

  raft(): RaftStatus {
    return this.#driver.core.status();
  }

  /** This node's report of its part in consensus. */
  consensus(): ConsensusReport {
    return this.#metrics.report();
  }

  readiness(): { readonly ready: boolean; readonly reasons: readonly string[] } {
    const { reasons } = this.#readiness;
    return { ready: reasons.length === 0, reasons };
  }

  trouble(): string | undefined {
    return this.#readiness.trouble;
  }

  onOwnTasks(listener: (rows: readonly TaskRow[]) => void): () => void {
    return this.#ownTasks.add(listener);
  }

  onGroupChange(listener: () => void): () => void {
    return this.#changes.add(listener);
  }

  /** Handles a peer's frame for consensus. */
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

  /** If this node does not lead any more, they are lost here, and their door sends them again to the new leader. */
  #receiveProposals(from: NodeId, proposals: readonly Uint8Array[]): void {
    const problem = problemOfProposals(proposals);
    if (problem === undefined) this.#driver.propose(proposals, from);
    else this.#options.logger.error({ from, error: problem }, "proposals that cannot be decoded: dropped");
  }

  /** Compares this node's catalog with a peer's at the same index. */
  compareCheckpoint(peer: NodeId, checkpoint: Checkpoint | undefined): void {
    this.#comparison.compare(peer, checkpoint);
  }

  peerConnected(peer: NodeId): void {
    this.#departure.peerConnected(peer);
    if (peer === this.#leadership.leader) this.#requests.leaderReconnected();
  }

  peerRefused(peer: NodeId): void {
    this.#driver.step({ type: "peer-refused", peer });
    this.#departure.peerRefused(peer);
  }

  /** This node will stop: resolves when another one leads, when none could, or after `withinMs`. */
  handOver(withinMs: number): Promise<void> {
    return this.#departure.begin(withinMs);
  }

  /** Gives up every request that waits for a majority here; resolves when nothing is written any more. */
  async stop(): Promise<void> {
    const reason = new DepositoError("no-quorum", "this node is stopping");
    this.#stopping.abort(reason);
    this.#requests.giveUp();
    await this.#fetch.stop(reason);
    await this.snapshots.close();
    await this.#driver.stop();
    await this.#applier.stop();
  }

  #submit(proposals: readonly Uint8Array[]): void {
    const { leader } = this.#leadership;
    if (leader === undefined) return; // they wait for one
    if (leader === this.#options.self) this.#driver.propose(proposals, leader);
    else this.#options.send(leader, { type: "proposals", proposals });
  }

  #leadershipChanged(change: Leadership): void {
    const leaderChanged = change.leader !== this.#leadership.leader || change.term !== this.#leadership.term;
    this.#leadership = change;
    this.#options.logger.info(change, "leadership");
    this.#metrics.leadershipChanged(change);
    this.#departure.leadershipChanged(change);
    this.#changes.tell();
    if (change.leader === undefined || !leaderChanged) return;
    this.#requests.leaderFound();
  }

  #applied(batch: AppliedBatch): void {
    const { applied, results, tasks } = batch;
    this.#options.witness?.applied(batch, this.#applier);
    if (batch.members !== undefined) this.#membersChanged(batch.members);
    this.#membersByLog.applied(this.#group);
    if (batch.members !== undefined || batch.configured) this.#changes.tell();
    this.#driver.step({ type: "applied", index: applied });
    this.#requests.applied(results);
    const own = tasks.filter(({ node }) => node === this.#options.self);
    if (own.length > 0) this.#ownTasks.tell(own);
    this.files.changed(batch.fileRows);
  }

  get #group(): AppliedGroup {
    const level = readLevel(this.catalog);
    return { applied: this.applied, members: this.members(), configuration: this.configuration(), level };
  }

  #membersChanged(members: readonly MemberRecord[]): void {
    if (this.#memberList.update(members)) return;
    this.#requests.giveUp();
    this.#options.onFatal(removedError(this.#options.self, this.clusterName));
  }
}
