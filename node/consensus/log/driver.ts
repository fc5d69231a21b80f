/**
 * Connects the pure consensus core with disk, network and time.
 *
 *   frames, timers, rounds of proposals, reads ──► step ──► pending writes ──► one sync ──► messagesAfterSync
 *                                         │                            └──► log-persisted ──► step
 *                                         ├──► messages (promise nothing about the disk: leave at once)
 *                                         └──► committed, reads, leadership ──► DriverEvents
 *
 * All steps during one sync share the next one (group commit).
 */
import type { Clock } from "../../base/clock.ts";
import type { LogIndex, NodeId } from "../../base/ids.ts";
import type { ConsensusCore, Effects, Entry, Envelope, Input, Leadership, LogPosition } from "../../raft/types.ts";
import type { LogStore } from "../../storage/types.ts";
import type { QueueDepth } from "../queue-depth.ts";
import { ProposalBatcher } from "./proposal-batcher.ts";
import { type WriteBatch, WriteQueue } from "./write-queue.ts";

/** What consensus reports. All are called synchronously, in order. */
export interface DriverEvents {
  /** The log goes on with these entries; before they are written, and before any message of the step leaves. */
  appended(entries: readonly Entry[]): void;
  committed(entries: readonly Entry[]): void;
  readsConfirmed(reads: Effects["confirmedReads"]): void;
  readsRefused(positions: readonly number[]): void;
  leadership(change: Leadership): void;
  /** The leader's log contradicts an entry that is committed here. */
  contradicted(at: LogPosition): void;
  snapshotNeeded(need: NonNullable<Effects["snapshotNeeded"]>): void;
  /** The log has again all that this node had acknowledged and its disk had lost. */
  acksRecovered(): void;
}

export interface DriverOptions {
  readonly core: ConsensusCore;
  readonly log: LogStore;
  readonly clock: Clock;
  readonly send: (envelope: Envelope) => void;
  readonly events: DriverEvents;
  /** Called once with the first storage error or bug; nothing is promised afterwards. */
  readonly onFatal: (error: unknown) => void;
  /** Set while the catalog is behind: no more entries are written until it resolves. */
  readonly backpressure: () => Promise<void> | undefined;
  /** Called after each synced write of the log, with its time and its number of entries. */
  readonly onSynced: (durationMs: number, entries: number) => void;
  /** Proposals of so many bytes do not wait for the round under way. */
  readonly maxProposalBatchBytes: number;
}

/** What a step refused. */
export type Refusals = Pick<Effects, "refusedProposals" | "refusedMembership">;
const tooMuchUnwritten: Refusals = { refusedProposals: "too-many-uncommitted", refusedMembership: undefined };
const notLeading: Refusals = { refusedProposals: "not-leader", refusedMembership: "not-leader" };

/** While more bytes wait for this node's own disk, no proposals are taken, even if the other disks are fast. */
const maxUnwrittenBytes = 64 << 20;

/** The commit index is written with the next entries; where none come, it waits no longer than this. */
const maxCommitDelayMs = 1000;

/** A timer that is late by so much shows that this process was busy, or stood still. */
const stallThresholdMs = 20;

/** Steps the core, makes its effects durable, and then sends what depends on them. */
export class ConsensusDriver {
  readonly #options: DriverOptions;
  readonly #core: ConsensusCore;
  readonly #queue = new WriteQueue();
  readonly #batcher: ProposalBatcher;
  readonly #jobs: (() => Promise<void>)[] = [];
  #writing: Promise<void> | undefined;
  /** Whether something was queued since the queue was last checked. */
  #hasNewWrites = false;
  #isBackpressured = false;
  #lastAppended: LogIndex | undefined;
  #lostAcks: boolean;
  #timer: { readonly atMs: number; readonly cancel: () => void } | undefined;
  /** Set while a commit index waits for its own write. */
  #cancelCommitWrite: (() => void) | undefined;
  #stopped = false;
  #failed = false;

  constructor(options: DriverOptions) {
    this.#options = options;
    this.#core = options.core;
    this.#lostAcks = options.core.status().lostAcks;
    this.#batcher = new ProposalBatcher(options.clock, options.maxProposalBatchBytes, (commands, proposers) =>
      this.#append(commands, proposers),
    );
  }

  /** Starts the timers. */
  start(): void {
    this.#armTimer();
  }

  get core(): Pick<ConsensusCore, "status"> {
    return this.#core;
  }

  /** Entries that are not written to the log yet. */
  get unwritten(): QueueDepth {
    return this.#queue.unwritten;
  }

  /** Appends commands if this node leads. They may be lost, which their proposer must notice. */
  propose(commands: readonly Uint8Array[], proposer: NodeId): void {
    this.#batcher.add(commands, proposer);
  }

  /** Gives the core one input and carries out what follows. Does nothing once stopped. */
  step(input: Input): Refusals {
    if (this.#stopped) return notLeading;
    if (input.type === "propose" && this.#queue.unwritten.sizeBytes >= maxUnwrittenBytes) return tooMuchUnwritten;
    try {
      const effects = this.#core.step(this.#options.clock.monotonicMs(), input);
      this.#handleEffects(effects);
      this.#batcher.committed(effects.commitIndex);
      return effects;
    } catch (error) {
      this.#fail(error);
      return notLeading;
    }
  }

  /** Trims the log on disk and then in the core. `through` must be durable in the catalog. */
  trim(through: LogPosition): Promise<void> {
    return this.#enqueueJob(async () => {
      await this.#options.log.trim(through);
      this.step({ type: "trimmed", through: through.index });
    });
  }

  /** Sends and writes nothing more; resolves when the write under way has ended. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#timer?.cancel();
    this.#cancelCommitWrite?.();
    await this.#writing;
  }

  #handleEffects(effects: Effects): void {
    // Writes are queued before the events are called: an event may step again, and its writes must come after.
    if (this.#queue.push(effects)) this.#write();
    const { events } = this.#options;
    this.#lastAppended = effects.append.at(-1)?.index ?? this.#lastAppended;
    if (effects.append.length > 0) events.appended(effects.append);
    for (const envelope of effects.messages) this.#options.send(envelope);
    if (effects.committed.length > 0) {
      events.committed(effects.committed);
      this.#writeCommitSoon();
    }
    for (const load of effects.loads) this.#loadEntries(load);
    if (effects.confirmedReads.length > 0) events.readsConfirmed(effects.confirmedReads);
    if (effects.snapshotNeeded !== undefined) events.snapshotNeeded(effects.snapshotNeeded);
    if (effects.committedConflict !== undefined) events.contradicted(effects.committedConflict);
    if (effects.leadership !== undefined) {
      events.leadership(effects.leadership);
      this.#batcher.finishBatch();
    }
    if (effects.refusedReads.length > 0) events.readsRefused(effects.refusedReads);
    if (this.#lostAcks) this.#persistAcksRecovered();
    this.#armTimer();
  }

  #writeCommitSoon(): void {
    this.#cancelCommitWrite ??= this.#options.clock.after(maxCommitDelayMs, () => {
      this.#cancelCommitWrite = undefined;
      this.#queue.pushCommitIndex(this.#core.status().commitIndex);
      this.#write();
    });
  }

  /** Notes on disk that the log has again all that was promised, so that the next start may vote as usual. */
  #persistAcksRecovered(): void {
    this.#lostAcks = this.#core.status().lostAcks;
    if (this.#lostAcks) return;
    void this.#enqueueJob(() => this.#options.log.markAcksRestored());
    this.#options.events.acksRecovered();
  }

  /** A round of proposals: its last entry, or undefined when it was refused. */
  #append(commands: readonly Uint8Array[], proposers: readonly NodeId[]): LogIndex | undefined {
    const { refusedProposals } = this.step({ type: "propose", commands, proposers });
    return refusedProposals === undefined ? this.#lastAppended : undefined;
  }

  #loadEntries({ to, from, maxBytes }: { to: NodeId; from: LogIndex; maxBytes: number }): void {
    this.#options.log.read(from, maxBytes).then(
      (entries) => this.step({ type: "entries-loaded", to, entries }),
      (error: unknown) => {
        // After a stop the log may be closed during a read that is not awaited any more.
        if (!this.#stopped) this.#fail(error);
      },
    );
  }

  #enqueueJob(job: () => Promise<void>): Promise<void> {
    return new Promise((resolve) => {
      this.#jobs.push(async () => {
        await job();
        resolve();
      });
      this.#write();
    });
  }

  #write(): void {
    this.#hasNewWrites = true;
    if (this.#writing !== undefined || this.#stopped) return;
    this.#writing = this.#writeAll().then(
      () => {
        this.#writing = undefined;
        // Effects that were queued since the last check found a write under way, and wait.
        if (this.#hasNewWrites) this.#write();
      },
      (error: unknown) => {
        this.#writing = undefined;
        this.#fail(error);
      },
    );
  }

  async #writeAll(): Promise<void> {
    while (!this.#stopped) {
      this.#hasNewWrites = false;
      const job = this.#jobs.shift();
      if (job !== undefined) {
        await job();
        continue;
      }
      const batch = this.#takeBatch();
      if (batch === undefined) return;
      await this.#persist(batch);
    }
  }

  /** While the catalog has no room, entries wait, but votes do not. */
  #takeBatch(): WriteBatch | undefined {
    const backpressure = this.#queue.hasEntries ? this.#options.backpressure() : undefined;
    if (backpressure !== undefined && !this.#isBackpressured) {
      this.#isBackpressured = true;
      void backpressure.then(() => {
        this.#isBackpressured = false;
        this.#write();
      });
    }
    return this.#queue.take(backpressure === undefined);
  }

  async #persist({ hardState, append, commitIndex, messages }: WriteBatch): Promise<void> {
    const { clock, log, onSynced, send } = this.#options;
    if (hardState !== undefined || append.length > 0 || commitIndex !== undefined) {
      const startedMs = clock.monotonicMs();
      await log.persist({ hardState, append, commitIndex });
      this.#queue.written(append);
      onSynced(clock.monotonicMs() - startedMs, append.length);
    }
    if (this.#stopped) return;
    for (const envelope of messages) send(envelope);
    const last = append.at(-1);
    if (last === undefined) return;
    this.step({ type: "log-persisted", last: { index: last.index, term: last.term } });
    this.#batcher.synced(last.index);
  }

  /** Keeps one timer. When the deadline moves, the old timer fires and sets the next, which is cheaper than replacing it. */
  #armTimer(): void {
    const { clock } = this.#options;
    const atMs = this.#core.deadlineMs;
    if (this.#stopped || (this.#timer !== undefined && this.#timer.atMs <= atMs)) return;
    this.#timer?.cancel();
    if (atMs === Number.POSITIVE_INFINITY) {
      this.#timer = undefined;
      return;
    }
    const nowMs = clock.monotonicMs();
    // A far deadline has usually moved by then, which is cheapest to find out on a beat.
    const { alignMs = Number.POSITIVE_INFINITY } = clock;
    const wakeMs = atMs - nowMs > alignMs ? atMs - (atMs % alignMs) : atMs;
    const delayMs = Math.max(0, Math.ceil(wakeMs - nowMs));
    const cancel = clock.after(delayMs, () => {
      this.#timer = undefined;
      // Timers come before the network: after a pause, what has arrived meanwhile must not be taken for silence.
      if (clock.monotonicMs() - nowMs - delayMs >= stallThresholdMs) clock.defer(() => this.#tickIfDue());
      else this.#tickIfDue();
    });
    this.#timer = { atMs: wakeMs, cancel };
  }

  #tickIfDue(): void {
    if (this.#options.clock.monotonicMs() >= this.#core.deadlineMs) this.step({ type: "tick" });
    else this.#armTimer();
  }

  /** Also called for a write that fails while this node stops: what was promised before may not be on disk. */
  #fail(error: unknown): void {
    if (this.#failed) return;
    this.#failed = true;
    this.#stopped = true;
    this.#timer?.cancel();
    this.#cancelCommitWrite?.();
    this.#options.onFatal(error);
  }
}
