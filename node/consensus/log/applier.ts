import type { Clock } from "../../base/clock.ts";
import type { LogIndex } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import { applyEntries, type CatalogMeta, type CommandResult, readMeta } from "../../catalog/apply/apply.ts";
import type { MemberRecord, TaskRow } from "../../catalog/model/types.ts";
import type { ChangedRow } from "../../catalog/tables/overlay.ts";
import type { Entry, LogPosition } from "../../raft/types.ts";
import type { CatalogStore } from "../../storage/types.ts";
import { depthOf, type QueueDepth } from "../queue-depth.ts";
import { type ApplyLimits, ApplyQueue } from "./apply-queue.ts";
import type { Checkpoints } from "./checkpoints.ts";
import type { LogRetention } from "./log-retention.ts";

/** What one apply changed; reported once the catalog shows it. */
export interface AppliedBatch {
  readonly applied: LogIndex;
  readonly results: readonly CommandResult[];
  readonly tasks: readonly TaskRow[];
  readonly fileRows: readonly ChangedRow[];
  /** The members, when this apply changed them. */
  readonly members: readonly MemberRecord[] | undefined;
  /** Whether this apply brought another configuration. */
  readonly configurationChanged: boolean;
}

export interface ApplierOptions extends ApplyLimits {
  readonly clock: Clock;
  readonly catalog: CatalogStore;
  readonly checkpoints: Checkpoints;
  readonly onApplied: (batch: AppliedBatch) => void;
  /** Called with the time that it took to decide so many entries. */
  readonly onDecided: (durationMs: number, entries: number) => void;
  readonly retention: LogRetention;
  /** The catalog is durable, and the log is to be trimmed up to here. */
  readonly onTrimmable: (through: LogPosition) => void;
  readonly onFatal: (error: unknown) => void;
  /** The catalog is synced, and the log trimmed, after this many entries. */
  readonly syncEveryEntries: number;
  readonly commandWindowEntries: number;
}

/** Giving more to LevelDB at once would hold the event loop up. */
const maxUnwrittenRows = 2000;
/** After it, heartbeats and requests have their turn. */
const maxTickMs = 10;

/**
 * Applies committed entries to the catalog, in order, many at a time; its only writer. Changes are visible at once, and
 * on disk with the next checkpoint.
 */
export class Applier {
  readonly #options: ApplierOptions;
  #meta: CatalogMeta;
  readonly #queue: ApplyQueue;
  #running: Promise<void> | undefined;
  #stopped = false;
  #syncedIndex: LogIndex;
  /** Those of many commands change the same rows, and count each time. */
  #unwrittenRows = 0;

  constructor(options: ApplierOptions) {
    this.#options = options;
    this.#queue = new ApplyQueue(options);
    this.#meta = readMeta(options.catalog);
    this.#syncedIndex = this.#meta.applied.index;
  }

  get meta(): CatalogMeta {
    return this.#meta;
  }

  get catalog(): CatalogStore {
    return this.#options.catalog;
  }

  /** What is committed and waits to be applied. */
  get queued(): QueueDepth {
    return this.#queue.depth;
  }

  /** Set while too much waits already: resolves once there is room for more, or this is stopped. */
  get backpressure(): Promise<void> | undefined {
    return this.#stopped ? undefined : this.#queue.backpressure;
  }

  enqueue(entries: readonly Entry[]): void {
    this.#queue.push(entries);
    this.#run();
  }

  /** Resolves when the apply under way has ended; nothing is applied afterwards. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#queue.release();
    await this.#running;
  }

  #run(): void {
    if (this.#running !== undefined || this.#stopped) return;
    // Later, because the core is in the middle of the step that handed out these entries, and applying may cause the
    // next step.
    this.#running = Promise.resolve()
      .then(() => this.#applyAll())
      .then(
        () => {
          this.#running = undefined;
          // Entries that were queued since the last check found an apply under way, and wait.
          if (this.#queue.first !== undefined) this.#run();
        },
        (error: unknown) => {
          this.#running = undefined;
          this.#stopped = true;
          this.#queue.release();
          this.#options.onFatal(error);
        },
      );
  }

  async #applyAll(): Promise<void> {
    const { catalog, clock, commandWindowEntries } = this.#options;
    let tickStartedMs = clock.monotonicMs();
    while (!this.#stopped && this.#queue.first !== undefined) {
      const startedMs = clock.monotonicMs();
      if (startedMs - tickStartedMs > maxTickMs) {
        await new Promise<void>((resolve) => clock.defer(resolve));
        tickStartedMs = clock.monotonicMs();
        continue;
      }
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
        members: applied.members,
        configurationChanged: applied.configured,
      });
      this.#options.retention.applied(this.#meta.applied, depthOf(entries).sizeBytes);
      await this.#flushIfDue(catalog);
    }
  }

  /** Never across a checkpoint, so that every node has a digest at exactly the same indexes. */
  #nextEntries(): readonly Entry[] {
    const next = this.#meta.applied.index + 1;
    const { first } = this.#queue;
    invariant(first?.index === next, () => `apply of ${first?.index} where ${next} is due`);
    const count = this.#options.checkpoints.nextAfter(this.#meta.applied.index) - this.#meta.applied.index;
    return this.#queue.take(count);
  }

  /** Writes rows that change with every file only once for many entries; until then they can be restored from the log. */
  async #flushIfDue(catalog: CatalogStore): Promise<void> {
    const { checkpoints, retention, onTrimmable, syncEveryEntries } = this.#options;
    const { index } = this.#meta.applied;
    const sync = index - this.#syncedIndex >= syncEveryEntries;
    if (!sync && !checkpoints.isAt(index) && this.#unwrittenRows < maxUnwrittenRows) return;
    this.#unwrittenRows = 0;
    await catalog.write([], { sync });
    if (!sync) return;
    this.#syncedIndex = index;
    const through = await retention.trimThrough(index);
    if (through !== undefined) onTrimmable(through);
  }
}
