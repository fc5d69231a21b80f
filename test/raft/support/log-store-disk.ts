import { logIndex, type Term } from "../../../node/base/ids.ts";
import { type WriteBatch, WriteQueue } from "../../../node/consensus/log/write-queue.ts";
import { isUpToDateWith } from "../../../node/raft/log-position.ts";
import type { Configuration, Entry, LogPosition } from "../../../node/raft/types.ts";
import type { Disk, DiskWrites, PendingWrite } from "./sim-node.ts";

/** What a power cut, or a disk that lies, may take away besides what was not synced. */
export interface Loss {
  /** So many of the last writes of the log, though each was synced. */
  readonly logWrites: number;
  /** The newest slot of the hard-state file. */
  readonly slot: boolean;
  /** So many of the last writes of the catalog, which are not synced one by one. */
  readonly catalogWrites: number;
}

type Slot = Pick<Disk, "hardState" | "promised" | "commitIndex">;
type Catalog = { readonly applied: LogPosition; readonly configuration: Configuration };

/** So many former states can come back. */
const maxFormer = 6;

/**
 * The disk as the real stores write it: what waits is merged by the driver's own queue, and each write reaches the disk in the
 * steps of `node/storage/log/log-store.ts`, between any two of which the process may die.
 */
export class StoredWrites implements DiskWrites {
  readonly #disk: Disk;
  #queue = new WriteQueue();
  #inFlight: { readonly batch: WriteBatch; readonly steps: Iterator<void> } | undefined;
  /** Of each write that waits: the first index that it touches, and how many entries it has. */
  #touched: { readonly from: number; readonly count: number }[] = [];
  #otherSlot: Slot;
  #formerLogs: (readonly Entry[])[] = [];
  #formerCatalogs: Catalog[] = [];
  /** False while the catalog takes no more entries: votes go ahead of them then. */
  hasRoom = true;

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

  next(): PendingWrite | "under way" | undefined {
    if (this.#inFlight === undefined) {
      const batch = this.#queue.take(this.hasRoom);
      if (batch === undefined) return undefined;
      this.#inFlight = { batch, steps: this.#stepsOf(batch) };
    }
    const { batch, steps } = this.#inFlight;
    if (steps.next().done !== true) return "under way";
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
    this.#formerCatalogs = [...this.#formerCatalogs.slice(1 - maxFormer), { applied, configuration }];
  }

  raiseTerm(term: Term): void {
    this.#writeBothSlots({ hardState: { term, votedFor: undefined } });
  }

  logReset(): void {
    this.#formerLogs = [];
    this.#otherSlot = slotOf(this.#disk);
  }

  catalogSynced(): void {
    this.#formerCatalogs = [];
  }

  /** After `drop`: takes away what `loss` says, as far as there is something older to come back. */
  lose({ logWrites, slot, catalogWrites }: Loss): void {
    const disk = this.#disk;
    const log = logWrites > 0 ? (this.#formerLogs.at(-logWrites) ?? this.#formerLogs[0]) : undefined;
    if (log !== undefined) disk.entries = log.filter(({ index }) => index > disk.base.index);
    if (slot) Object.assign(disk, this.#otherSlot, { isClaimLost: true });
    const catalog = catalogWrites > 0 ? this.#formerCatalogs.at(-catalogWrites) : undefined;
    if (catalog !== undefined && catalog.applied.index >= disk.base.index) Object.assign(disk, catalog);
    this.#formerLogs = [];
    this.#formerCatalogs = [];
    this.#otherSlot = slotOf(disk);
  }

  revert(): boolean {
    const hasFormer = this.#formerLogs.length > 0;
    this.lose({ logWrites: 1, slot: false, catalogWrites: 0 });
    return hasFormer;
  }

  *#stepsOf({ hardState, append, commitIndex = this.#disk.commitIndex }: WriteBatch): Generator<void, void> {
    const disk = this.#disk;
    const first = append[0];
    const before = first !== undefined && first.index <= this.#last.index ? this.#positionBefore(first) : undefined;
    const lowered = before !== undefined && isUpToDateWith(this.#last, disk.promised) ? { promised: before } : {};
    if (hardState !== undefined && first === undefined) this.#writeBothSlots({ hardState, commitIndex });
    else if (hardState !== undefined) this.#writeBothSlots({ hardState, ...lowered });
    else if (lowered.promised !== undefined) this.#writeSlot(lowered);
    if (first === undefined) return;
    yield;
    this.#formerLogs = [...this.#formerLogs.slice(1 - maxFormer), disk.entries];
    disk.entries = [...disk.entries.filter(({ index }) => index < first.index), ...append];
    yield;
    if (isUpToDateWith(this.#last, disk.promised)) this.#writeSlot({ promised: this.#last, commitIndex });
  }

  get #last(): LogPosition {
    const { index, term } = this.#disk.entries.at(-1) ?? this.#disk.base;
    return { index, term };
  }

  #positionBefore({ index: following }: Entry): LogPosition {
    const { index, term } = this.#disk.entries.findLast((each) => each.index < following) ?? this.#disk.base;
    return { index, term };
  }

  /** A change of the claim alone is one write: the other slot keeps the claim before. */
  #writeSlot(change: Partial<Slot>): void {
    this.#otherSlot = slotOf(this.#disk);
    Object.assign(this.#disk, change);
  }

  #writeBothSlots(change: Partial<Slot>): void {
    Object.assign(this.#disk, change);
    this.#otherSlot = slotOf(this.#disk);
  }

  #forgetTouched({ append }: WriteBatch): void {
    for (let left = append.length; left > 0; ) left -= this.#touched.shift()?.count ?? left;
  }
}

function slotOf({ hardState, promised, commitIndex }: Slot): Slot {
  return { hardState, promised, commitIndex };
}
