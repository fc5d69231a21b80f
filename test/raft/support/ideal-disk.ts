/** The default disk model of the simulated Raft group. */

import type { Term } from "../../../node/base/ids.ts";
import { isUpToDateWith } from "../../../node/raft/log-position.ts";
import type { Entry, LogPosition } from "../../../node/raft/types.ts";
import type { Disk, DiskWrites, PendingWrite } from "./sim-node.ts";

/** A disk that performs each write of the core atomically and in order. */
export class IdealDiskWrites implements DiskWrites {
  readonly #disk: Disk;
  #queue: PendingWrite[] = [];
  /** The synced log before the last overwrite, which started at index `from`. */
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

  /** Undoes the last overwrite, so that the older entries reappear. Returns false if there is none to undo. */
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
