import type { Term } from "../../../node/base/ids.ts";
import { isUpToDateWith } from "../../../node/raft/log-position.ts";
import type { Entry, LogPosition } from "../../../node/raft/types.ts";
import type { Disk, DiskWrites, PendingWrite } from "./sim-node.ts";

/** A disk on which each write of the core happens at once and whole, in the order in which they were asked for. */
export class IdealDiskWrites implements DiskWrites {
  readonly #disk: Disk;
  #queue: PendingWrite[] = [];
  /** The synced log as it was before entries from `from` on were last written over others. */
  #replaced: { readonly from: number; readonly entries: readonly Entry[] } | undefined;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  get from(): number {
    const firsts = this.#queue.map(({ append }) => append[0]?.index ?? Infinity);
    return Math.min(Infinity, ...firsts);
  }

  get isIdle(): boolean {
    return this.#queue.length === 0;
  }

  push(write: PendingWrite): void {
    this.#queue.push(write);
  }

  next(): PendingWrite | undefined {
    const write = this.#queue.shift();
    if (write === undefined) return undefined;
    const disk = this.#disk;
    const hadAcknowledgedLog = isUpToDateWith(this.#last, disk.acknowledged);
    if (write.hardState !== undefined) disk.hardState = write.hardState;
    const first = write.append[0];
    if (first !== undefined) {
      if (first.index <= this.#last.index) this.#replaced = { from: first.index, entries: disk.entries };
      disk.entries = [...disk.entries.filter(({ index }) => index < first.index), ...write.append];
    }
    if (hadAcknowledgedLog || isUpToDateWith(this.#last, disk.acknowledged)) disk.acknowledged = this.#last;
    disk.commitIndex = write.commitIndex ?? disk.commitIndex;
    return write;
  }

  drop(): void {
    this.#queue = [];
  }

  raiseTerm(term: Term): void {
    this.#disk.hardState = { term, votedFor: undefined };
  }

  logReset(): void {
    this.#replaced = undefined;
  }

  /** What was last written over older entries is gone, so that those are back; false when nothing was written so. */
  revert(): boolean {
    const disk = this.#disk;
    const replaced = this.#replaced;
    if (replaced === undefined || replaced.from <= disk.base.index) return false;
    disk.entries = replaced.entries.filter(({ index }) => index > disk.base.index);
    this.#replaced = undefined;
    return true;
  }

  get #last(): LogPosition {
    const { index, term } = this.#disk.entries.at(-1) ?? this.#disk.base;
    return { index, term };
  }
}
