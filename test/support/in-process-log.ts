/** Replaces Raft with a shared in-memory log, for tests that run in one process. */

import { asExpectedError, DepositoError } from "../../node/base/errors.ts";
import { type CommandId, type LogIndex, logIndex, type NodeId, newCommandId, term } from "../../node/base/ids.ts";
import { Listeners } from "../../node/base/listeners.ts";
import { applyEntries, type CatalogMeta, foundingWrites } from "../../node/catalog/apply/apply.ts";
import type { Command } from "../../node/catalog/commands/command-types.ts";
import { encodeProposal } from "../../node/catalog/commands/proposal-codec.ts";
import type { CatalogTotals, Founding, MemberRecord, Outcome, TaskRow } from "../../node/catalog/model/types.ts";
import { readMembers } from "../../node/catalog/tables/read-rows.ts";
import { ChangeFeed } from "../../node/consensus/change-feed.ts";
import { EventFeed } from "../../node/consensus/event-feed.ts";
import { FileWatch } from "../../node/consensus/file-watch.ts";
import { StartCounter } from "../../node/consensus/membership/start-counter.ts";
import type { ProposalRequest, ProposalResult, Replication } from "../../node/consensus/types.ts";
import type { Configuration, Entry, RaftStatus } from "../../node/raft/types.ts";
import { MapCatalog } from "./map-catalog.ts";
import { nextPosition } from "./report-positions.ts";

/** A log that commits at once: every connected replica applies an entry before its proposer gets the outcome. */
export class InProcessLog {
  readonly founding: Founding;
  readonly createWrites: typeof foundingWrites;
  readonly entries: Entry[] = [];
  readonly replicas: InProcessReplication[] = [];

  constructor(founding: Founding, createWrites = foundingWrites) {
    this.founding = founding;
    this.createWrites = createWrites;
  }

  append(data: Uint8Array, kind: Entry["kind"] = "command"): LogIndex {
    const index = logIndex(this.entries.length + 2); // the founding catalog stands for index 1
    this.entries.push({ index, term: term(1), kind, data });
    for (const replica of this.replicas) replica.catchUp();
    return index;
  }
}

/** One node's applied catalog, through the production `applyEntries`. */
export class InProcessReplication implements Replication {
  readonly #catalog = new MapCatalog();
  /** While partitioned, the node cannot propose, pass a read barrier or apply entries. */
  isPartitioned = false;
  barriers = 0;
  readonly files = new FileWatch();
  readonly events = new EventFeed();
  readonly proposed: Command[] = [];
  /** Intercepts each proposal. It may throw before or after calling `propose`. */
  intercept: (command: Command, propose: () => Outcome) => Outcome | Promise<Outcome> = (_, propose) => propose();
  readonly #self: NodeId;
  readonly #log: InProcessLog;
  readonly #listeners = new Set<(rows: readonly TaskRow[]) => void>();
  readonly #clusterListeners = new Listeners<void>();
  /** The leader: this node, unless a test says otherwise. */
  #leader: NodeId | undefined;
  /** The targets of requested leadership transfers, in order. A test may carry one out. */
  readonly transfers: NodeId[] = [];
  #meta: CatalogMeta;

  constructor(self: NodeId, log: InProcessLog) {
    this.#self = self;
    this.#leader = self;
    this.#log = log;
    const { writes, meta } = log.createWrites(log.founding);
    this.#catalog.write(writes);
    this.#meta = meta;
    log.replicas.push(this);
    this.catchUp();
  }

  async propose({ requester: { id = newCommandId(), isAborted } = {}, ...command }: ProposalRequest): Promise<Outcome> {
    if (isAborted?.() === true) throw new DepositoError("upload-aborted", "the client went away");
    this.proposed.push(command);
    return this.intercept(command, () => {
      this.#requireQuorum();
      this.#outcomes.delete(id);
      const index = this.#log.append(encodeProposal({ id, basis: this.applied, command }));
      const outcome = this.#outcomes.get(id);
      if (outcome === undefined) throw new Error(`entry ${index} was decided before it was proposed here`);
      return outcome;
    });
  }

  proposeAll(requests: readonly ProposalRequest[]): Promise<readonly ProposalResult[]> {
    // As in the real proposer, requests with the id of a pending one share its outcome.
    const pending = new Map<unknown, Promise<ProposalResult>>();
    return Promise.all(
      requests.map((request) => {
        const id = request.requester?.id ?? request;
        const result = pending.get(id) ?? this.propose(request).catch(asExpectedError);
        pending.set(id, result);
        return result;
      }),
    );
  }

  async barrier(): Promise<void> {
    this.barriers += 1;
    this.#requireQuorum();
    this.catchUp();
  }

  /** Applies everything that this replica has not seen yet, one entry at a time. */
  catchUp(): void {
    while (!this.isPartitioned && this.applied - 1 < this.#log.entries.length) {
      const entry = this.#log.entries[this.applied - 1] as Entry;
      const applied = applyEntries(this.#catalog, this.#meta, [entry]);
      const { writes, meta, results, tasks, fileRows, members, configured, jobsChanged } = applied;
      this.#catalog.write(writes);
      this.#meta = meta;
      this.changes.notify({ ...applied, applied: meta.applied.index });
      for (const { id: decided, outcome } of results) this.#outcomes.set(decided, outcome);
      if (members !== undefined || configured || jobsChanged) this.#clusterListeners.emit();
      this.files.notify(fileRows);
      this.events.notify(applied.decided);
      const localTasks = tasks.filter(({ node }) => node === this.#self);
      if (localTasks.length > 0) for (const listener of this.#listeners) listener(localTasks);
    }
  }

  readonly history = { isErasingCatalog: false };
  #changes: ChangeFeed | undefined;
  get changes(): ChangeFeed {
    return (this.#changes ??= new ChangeFeed(this.#meta));
  }
  get catalog(): MapCatalog {
    return this.#catalog;
  }
  get applied(): LogIndex {
    return this.#meta.applied.index;
  }
  caughtUp: Promise<void> = Promise.resolve();
  readonly startCounter = new StartCounter(nextPosition(), async () => undefined);
  get epoch(): LogIndex {
    const epoch = this.members().find(({ id }) => id === this.#self)?.membershipEpoch;
    if (epoch === undefined) throw new Error(`${this.#self} is not a member`);
    return epoch;
  }
  totals(): CatalogTotals {
    return this.#meta.totals;
  }
  members(): readonly MemberRecord[] {
    return readMembers(this.#catalog);
  }
  configuration(): Configuration {
    return this.#meta.configuration;
  }
  transferLeadership(to: NodeId): void {
    this.transfers.push(to);
  }
  onClusterChange(listener: () => void): () => void {
    return this.#clusterListeners.add(listener);
  }
  /** Changes the leader; undefined means none. */
  setLeader(leader: NodeId | undefined): void {
    this.#leader = leader;
    this.#clusterListeners.emit();
  }
  raft(): RaftStatus {
    const { applied, configuration } = this.#meta;
    return {
      role: this.#leader === this.#self ? "leader" : "follower",
      term: term(1),
      leader: this.#leader,
      commitIndex: applied.index,
      applied: applied.index,
      last: applied,
      configuration,
      lostAcks: false,
      progress: new Map(),
    };
  }

  readiness() {
    return { ready: true, reasons: [] };
  }
  onLocalTasks(listener: (rows: readonly TaskRow[]) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** The outcomes of the commands applied here, by command id. */
  readonly #outcomes = new Map<CommandId, Outcome>();

  #requireQuorum(): void {
    if (this.isPartitioned) throw new DepositoError("no-quorum", "this node is cut off");
  }
}
