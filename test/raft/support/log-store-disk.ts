/** A disk model that writes in the same steps as the real log store, and can lose synced data. */

import { logIndex, type Term } from "../../../node/base/ids.ts";
import { type WriteBatch, WriteQueue } from "../../../node/consensus/log/write-queue.ts";
import { isUpToDateWith } from "../../../node/raft/log-position.ts";
import type { Configuration, Entry, LogPosition } from "../../../node/raft/types.ts";
import type { Disk, DiskWrites, PendingWrite } from "./sim-node.ts";

/** What a power cut or a disk that ignores syncs may lose, in addition to unsynced data. */
export interface Loss {
  /** How many of the latest log writes are lost, although each was synced. */
  readonly logWrites: number;
  /** Whether the newest slot of the hard-state file is lost. */
  readonly slot: boolean;
  /** How many of the latest catalog writes are lost. They are not synced individually. */
  readonly catalogWrites: number;
}

type Slot = Pick<Disk, "hardState" | "acknowledged" | "commitIndex">;
type Catalog = { readonly applied: LogPosition; readonly configuration: Configuration };

/** How many previous states are kept for a loss to revert to. */
const maxPrevious = 6;

/**
 * Writes as the real stores do. The driver's own queue merges pending writes, and each batch reaches the disk in the
 * steps of `node/storage/log/log-store.ts`. The process may crash between any two steps.
 */
export class LogStoreDiskWrites implements DiskWrites {
  readonly #disk: Disk;
  #queue = new WriteQueue();
  #inFlight: { readonly batch: WriteBatch; readonly steps: Iterator<void> } | undefined;
  /** The first index and the entry count of each pending write. */
  #touched: { readonly from: number; readonly count: number }[] = [];
  #otherSlot: Slot;
  #previousLogs: (readonly Entry[])[] = [];
  #previousCatalogs: Catalog[] = [];
  /** False while the catalog applies backpressure. Votes then overtake entries. */
  hasCapacity = true;

  constructor(disk: Disk) {
    this.#disk = disk;
    this.#otherSlot = slotOf(disk);
  }

  get from(): number {
    return Math.min(Number.POSITIVE_INFINITY, ...this.#touched.map(({ from }) => from));
  }

  get isIdle(): boolean {
    return this.#inFlight === undefined && this.#touched.length === 0;
  }

  push({ hardState, append, commitIndex = logIndex(0), messages }: PendingWrite): void {
    const from = append[0]?.index;
    if (from !== undefined) this.#touched.push({ from, count: append.length });
    this.#queue.push({ hardState, append, commitIndex, messagesAfterSync: messages });
  }

  next(): PendingWrite | "in flight" | undefined {
    if (this.#inFlight === undefined) {
      const batch = this.#queue.take(this.hasCapacity);
      if (batch === undefined) return undefined;
      this.#inFlight = { batch, steps: this.#stepsOf(batch) };
    }
    const { batch, steps } = this.#inFlight;
    if (steps.next().done !== true) return "in flight";
    this.#inFlight = undefined;
    this.#queue.written(batch.append);
    this.#forgetTouched(batch);
    return batch;
  }

  drop(): void {
    this.#queue = new WriteQueue();
    this.#inFlight = undefined;
    this.#touched = [];
  }

  applying({ applied, configuration }: Catalog): void {
    this.#previousCatalogs = [...this.#previousCatalogs.slice(1 - maxPrevious), { applied, configuration }];
  }

  raiseTerm(term: Term): void {
    this.#writeBothSlots({ hardState: { term, votedFor: undefined } });
  }

  logReset(): void {
    this.#previousLogs = [];
    this.#otherSlot = slotOf(this.#disk);
  }

  catalogSynced(): void {
    this.#previousCatalogs = [];
  }

  /** Call after `drop`. Reverts the writes that the `Loss` specifies, as far as previous states are available. */
  lose({ logWrites, slot, catalogWrites }: Loss): void {
    const disk = this.#disk;
    const log = logWrites > 0 ? (this.#previousLogs.at(-logWrites) ?? this.#previousLogs[0]) : undefined;
    if (log !== undefined) disk.entries = log.filter(({ index }) => index > disk.base.index);
    if (slot) Object.assign(disk, this.#otherSlot, { isAckRecordLost: true });
    const catalog = catalogWrites > 0 ? this.#previousCatalogs.at(-catalogWrites) : undefined;
    if (catalog !== undefined && catalog.applied.index >= disk.base.index) Object.assign(disk, catalog);
    this.#previousLogs = [];
    this.#previousCatalogs = [];
    this.#otherSlot = slotOf(disk);
  }

  revert(): boolean {
    const hasPrevious = this.#previousLogs.length > 0;
    this.lose({ logWrites: 1, slot: false, catalogWrites: 0 });
    return hasPrevious;
  }

  *#stepsOf({ hardState, append, commitIndex = this.#disk.commitIndex }: WriteBatch): Generator<void, void> {
    const disk = this.#disk;
    const first = append[0];
    const before = first !== undefined && first.index <= this.#last.index ? this.#positionBefore(first) : undefined;
    const lowered =
      before !== undefined && isUpToDateWith(this.#last, disk.acknowledged) ? { acknowledged: before } : {};
    if (hardState !== undefined && first === undefined) this.#writeBothSlots({ hardState, commitIndex });
    else if (hardState !== undefined) this.#writeBothSlots({ hardState, ...lowered });
    else if (lowered.acknowledged !== undefined) this.#writeSlot(lowered);
    if (first === undefined) return;
    yield;
    this.#previousLogs = [...this.#previousLogs.slice(1 - maxPrevious), disk.entries];
    disk.entries = [...disk.entries.filter(({ index }) => index < first.index), ...append];
    yield;
    if (isUpToDateWith(this.#last, disk.acknowledged)) this.#writeSlot({ acknowledged: this.#last, commitIndex });
  }

  get #last(): LogPosition {
    const { index, term } = this.#disk.entries.at(-1) ?? this.#disk.base;
    return { index, term };
  }

  #positionBefore({ index: following }: Entry): LogPosition {
    const { index, term } = this.#disk.entries.findLast((each) => each.index < following) ?? this.#disk.base;
    return { index, term };
  }

  /** Changing only the acknowledged position takes one write, so the other slot keeps the previous position. */
  #writeSlot(change: Partial<Slot>): void {
    this.#otherSlot = slotOf(this.#disk);
    Object.assign(this.#disk, change);
  }

  #writeBothSlots(change: Partial<Slot>): void {
    Object.assign(this.#disk, change);
    this.#otherSlot = slotOf(this.#disk);
  }

  #forgetTouched({ append }: WriteBatch): void {
    for (let remaining = append.length; remaining > 0;) remaining -= this.#touched.shift()?.count ?? remaining;
  }
}

function slotOf({ hardState, acknowledged, commitIndex }: Slot): Slot {
  return { hardState, acknowledged, commitIndex };
}
