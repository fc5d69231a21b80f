import type { Random } from "../../../node/base/clock.ts";
import type { SimulatedFile } from "./simulated-file.ts";
import type { SimulatedLevelDb } from "./simulated-leveldb.ts";

export type Inode = SimulatedFile | SimulatedDirectory | SimulatedLevelDb;

/** One name given, taken away, or given to something else. */
export interface NameChange {
  readonly name: string;
  readonly before: Inode | undefined;
  /** A sync of it failed: it is never written any more, and no later sync tells. */
  syncFailed: boolean;
}

/** The names in one directory, as processes see them, and the changes since they were synced. */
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

  /** The name stands for something else from now on, as after a mount: no power cut takes it back. */
  mount(name: string, inode: Inode | undefined): void {
    this.#changes = this.#changes.filter((change) => change.name !== name);
    this.#put(name, inode);
  }

  /** The name stands for something else for the moment. */
  setTemporarily(name: string, inode: Inode | undefined): void {
    this.#put(name, inode);
  }

  /** Takes in what only the other one has, as a copy by hand does. */
  merge(other: SimulatedDirectory): void {
    for (const [name, inode] of other.#names) {
      const existing = this.#names.get(name);
      if (existing === undefined) this.mount(name, inode);
      else if (existing.type === "directory" && inode.type === "directory") existing.merge(inode);
    }
  }

  /** What the name may stand for after a power cut: what it stands for now, and before each change that was not synced. */
  possibleAfterPowerCut(name: string): readonly (Inode | undefined)[] {
    return [this.#names.get(name), ...this.#changes.flatMap((entry) => (entry.name === name ? [entry.before] : []))];
  }

  beginSync(): NameChange | undefined {
    return this.#changes.at(-1);
  }

  endSync(through: NameChange | undefined): void {
    const synced = this.#changesThrough(through);
    // Whatever became of one change of a name, the next one that is written stands in its place.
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

  /** The power is gone: each name that was not synced falls back, with chance `lossRate` for each step; what fell back. */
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
