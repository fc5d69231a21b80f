/** A simulated directory: its visible entries, and the unsynced changes that a power cut may undo. */

import type { Random } from "../../../node/base/clock.ts";
import type { SimulatedFile } from "./simulated-file.ts";
import type { SimulatedLevelDb } from "./simulated-leveldb.ts";

export type Inode = SimulatedFile | SimulatedDirectory | SimulatedLevelDb;

/** A directory entry that was created, removed or replaced. */
export interface NameChange {
  readonly name: string;
  readonly before: Inode | undefined;
  /** After a failed sync, the change is never written, and later syncs report no error. */
  syncFailed: boolean;
}

export class SimulatedDirectory {
  readonly type = "directory";
  readonly #names = new Map<string, Inode>();
  #changes: NameChange[] = [];

  get(name: string): Inode | undefined {
    return this.#names.get(name);
  }

  entries(): [string, Inode][] {
    return [...this.#names];
  }

  [Symbol.iterator](): IterableIterator<[string, Inode]> {
    return this.#names[Symbol.iterator]();
  }

  set(name: string, inode: Inode | undefined): void {
    this.#changes.push({ name, before: this.#names.get(name), syncFailed: false });
    this.#put(name, inode);
  }

  /** Sets an entry as a mount does: a power cut does not undo it. */
  mount(name: string, inode: Inode | undefined): void {
    this.#changes = this.#changes.filter((change) => change.name !== name);
    this.#put(name, inode);
  }

  /** Sets an entry without recording a change. The caller must restore it. */
  setTemporarily(name: string, inode: Inode | undefined): void {
    this.#put(name, inode);
  }

  /** Adds the entries that exist only in `other`, recursively, as a manual copy would. */
  merge(other: SimulatedDirectory): void {
    for (const [name, inode] of other.#names) {
      const existing = this.#names.get(name);
      if (existing === undefined) this.mount(name, inode);
      else if (existing.type === "directory" && inode.type === "directory") existing.merge(inode);
    }
  }

  /**
   * The inodes that the name may refer to after a power cut: the current one, and the one before each unsynced change.
   */
  possibleAfterPowerCut(name: string): readonly (Inode | undefined)[] {
    return [this.#names.get(name), ...this.#changes.flatMap((entry) => (entry.name === name ? [entry.before] : []))];
  }

  beginSync(): NameChange | undefined {
    return this.#changes.at(-1);
  }

  endSync(through: NameChange | undefined): void {
    const synced = this.#changesThrough(through);
    // A later synced change of the same name supersedes a change whose sync failed.
    const isSuperseded = ({ name }: NameChange, index: number) =>
      synced.slice(index + 1).some((later) => later.name === name && !later.syncFailed);
    this.#changes.splice(
      0,
      synced.length,
      ...synced.filter((entry, index) => entry.syncFailed && !isSuperseded(entry, index)),
    );
  }

  failSync(through: NameChange | undefined): void {
    for (const change of this.#changesThrough(through)) change.syncFailed = true;
  }

  /**
   * Simulates a power cut: undoes unsynced changes, newest first, each with probability `lossRate`. Returns the
   * reverted entries.
   */
  loseUnsynced(random: Random, lossRate: number): { readonly name: string; readonly inode: Inode | undefined }[] {
    const survivors = new Set<string>();
    const lost = new Map<string, Inode | undefined>();
    for (const { name, before } of this.#changes.toReversed()) {
      if (survivors.has(name)) continue;
      if (random() < lossRate) lost.set(name, before);
      else survivors.add(name);
    }
    for (const [name, inode] of lost) this.#put(name, inode);
    this.#changes = [];
    return [...lost].map(([name, inode]) => ({ name, inode }));
  }

  #put(name: string, inode: Inode | undefined): void {
    if (inode === undefined) this.#names.delete(name);
    else this.#names.set(name, inode);
  }

  #changesThrough(change: NameChange | undefined): NameChange[] {
    return change === undefined ? [] : this.#changes.slice(0, this.#changes.indexOf(change) + 1);
  }
}
