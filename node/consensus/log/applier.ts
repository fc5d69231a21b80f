/**
 * Applies committed Raft entries to the catalog, in order and in batches. Changes are visible at once, but the catalog
 * is synced to disk only every `syncEveryEntries` entries or `syncEveryBytes`. After a crash, the rest is replayed from the Raft log.
 *
 * A checkpoint here is a log index at which nodes compare their catalogs (`checkpoints.ts`). It does not imply a sync.
 */

import type { Clock } from "../../base/clock.ts";
import { type LogIndex, logIndex } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { applyEntries, type CatalogMeta, type CommandResult, readMeta } from "../../catalog/apply/apply.ts";
import type { DecidedChange } from "../../catalog/events/file-events.ts";
import type { MemberRecord, TaskRow } from "../../catalog/model/types.ts";
import type { Entry, LogPosition } from "../../raft/types.ts";
import type { CatalogStore } from "../../storage/types.ts";
import type { AppliedRows } from "../change-feed.ts";
import { depthOf, type QueueDepth } from "../queue-depth.ts";
import { type ApplyLimits, ApplyQueue } from "./apply-queue.ts";
import type { Checkpoints } from "./checkpoints.ts";
import type { LogRetention } from "./log-retention.ts";

/** The changes of one applied batch, reported after they are visible in the catalog. */
export interface AppliedBatch extends AppliedRows {
  readonly results: readonly CommandResult[];
  readonly tasks: readonly TaskRow[];
  readonly decided: readonly DecidedChange[];
  /** The last of the entries that gave an existing version another blob. */
  readonly rewrittenAt: LogIndex | undefined;
  /** The new member list, if this batch changed it. */
  readonly members: readonly MemberRecord[] | undefined;
  /** Whether this batch changed the Raft configuration. */
  readonly configurationChanged: boolean;
  /** Whether this batch changed something that starts jobs. */
  readonly jobsChanged?: boolean;
}

export interface ApplierOptions extends ApplyLimits {
  readonly clock: Clock;
  readonly catalog: CatalogStore;
  readonly checkpoints: Checkpoints;
  readonly onApplied: (batch: AppliedBatch) => void;
  /** Called with the time that a batch took to apply, and its entry count. */
  readonly onDecided: (durationMs: number, entries: number) => void;
  readonly retention: LogRetention;
  /** Called when the catalog is durable and the log can be trimmed up to `through`. */
  readonly onTrimmable: (through: LogPosition) => void;
  /** Called when the catalog is durable up to `index`. */
  readonly onSynced?: (index: LogIndex) => void;
  readonly onFatal: (error: unknown) => void;
  /** The catalog is synced, and the log trimmed, after this many entries or bytes. */
  readonly syncEveryEntries: number;
  readonly syncEveryBytes: number;
  readonly commandWindowEntries: number;
}

/** A larger LevelDB write would block the event loop for too long. */
const maxUnwrittenRows = 2000;
/** After this long, the applier yields to the event loop so that heartbeats and requests can run. */
const maxTickMs = 10;

/** The catalog's only writer. */
export class Applier {
  readonly #options: ApplierOptions;
  #meta: CatalogMeta;
  readonly #queue: ApplyQueue;
  #running: Promise<void> | undefined;
  #stopped = false;
  /** The first batch is synced, or a node that often restarts would never trim its log. */
  #syncedIndex = Number.NEGATIVE_INFINITY;
  #unsyncedBytes = 0;
  /** Row writes since the last flush. A row that several commands change counts each time. */
  #unwrittenRows = 0;

  constructor(options: ApplierOptions) {
    this.#options = options;
    this.#queue = new ApplyQueue(options);
    this.#meta = readMeta(options.catalog);
  }

  get meta(): CatalogMeta {
    return this.#meta;
  }

  get catalog(): CatalogStore {
    return this.#options.catalog;
  }

  /** The catalog is durable at least up to this entry. */
  get synced(): LogIndex {
    return logIndex(Math.max(0, this.#syncedIndex));
  }

  /** The committed entries that are waiting to be applied. */
  get queued(): QueueDepth {
    return this.#queue.depth;
  }

  /** Set while the queue is full. Resolves when the queue has capacity again or the applier stops. */
  get backpressure(): Promise<void> | undefined {
    return this.#stopped ? undefined : this.#queue.backpressure;
  }

  enqueue(entries: readonly Entry[]): void {
    this.#queue.push(entries);
    if (!this.#stopped) this.#running ??= this.#run();
  }

  /** Resolves when the current apply has finished. Nothing is applied afterwards. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#queue.release();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { clock, checkpoints, syncEveryEntries, syncEveryBytes } = this.#options;
    // Deferred, because the step that emitted these entries is still running, and applying them can trigger another
    // step.
    await Promise.resolve();
    try {
      let tickStartedMs = clock.monotonicMs();
      while (!this.#stopped && this.#queue.first !== undefined) {
        const startedMs = clock.monotonicMs();
        if (startedMs - tickStartedMs > maxTickMs) {
          await new Promise<void>((resolve) => clock.defer(resolve));
          tickStartedMs = clock.monotonicMs();
          continue;
        }
        this.#applyBatch(startedMs);
        // Flush only once per many entries, because some rows change with every file. The log can replay the others.
        const { index } = this.#meta.applied;
        const sync = index - this.#syncedIndex >= syncEveryEntries || this.#unsyncedBytes >= syncEveryBytes;
        if (sync || checkpoints.isAt(index) || this.#unwrittenRows >= maxUnwrittenRows) await this.#flush(index, sync);
      }
    } catch (error) {
      this.#stopped = true;
      this.#queue.release();
      this.#options.onFatal(error);
    }
    this.#running = undefined;
  }

  #applyBatch(startedMs: number): void {
    const { catalog, clock, commandWindowEntries } = this.#options;
    const entries = this.#nextEntries();
    const applied = applyEntries(catalog, this.#meta, entries, commandWindowEntries);
    catalog.put(applied.writes);
    this.#unwrittenRows += applied.writes.length;
    this.#options.onDecided(clock.monotonicMs() - startedMs, entries.length);
    this.#meta = applied.meta;
    this.#options.checkpoints.record(this.#meta);
    this.#options.onApplied({
      applied: this.#meta.applied.index,
      results: applied.results,
      tasks: applied.tasks,
      fileRows: applied.fileRows,
      ruleRows: applied.ruleRows,
      writes: applied.writes,
      changedAt: applied.changedAt,
      decided: applied.decided,
      rewrittenAt: applied.rewrittenAt,
      members: applied.members,
      configurationChanged: applied.configured,
      jobsChanged: applied.jobsChanged,
    });
    this.#unsyncedBytes += depthOf(entries).sizeBytes;
  }

  /** The next batch. It never crosses a checkpoint, so all nodes compute digests at the same indexes. */
  #nextEntries(): readonly Entry[] {
    const next = this.#meta.applied.index + 1;
    const { first } = this.#queue;
    invariant(first?.index === next, () => `expected to apply entry ${next}, found ${first?.index}`);
    const count = this.#options.checkpoints.nextAfter(this.#meta.applied.index) - this.#meta.applied.index;
    return this.#queue.take(count);
  }

  async #flush(index: LogIndex, sync: boolean): Promise<void> {
    const { catalog, retention, onTrimmable } = this.#options;
    this.#unwrittenRows = 0;
    await catalog.write([], { sync });
    if (!sync) return;
    this.#syncedIndex = index;
    this.#unsyncedBytes = 0;
    this.#options.onSynced?.(index);
    const through = await retention.trimThrough(index);
    if (through !== undefined) onTrimmable(through);
  }
}
