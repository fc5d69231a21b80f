/** Supplies the file names that concurrent test clients share. */

import { pick, type Random } from "../support/seeded-random.ts";

export interface NamePoolOptions {
  readonly prefix: string;
  /** How many names are in use at a time. Keep it small, so that clients contend for them. */
  readonly activeNames: number;
  /** A name is retired after this many operations. */
  readonly maxOperations: number;
  /**
   * A name is also retired after this many unknown outcomes. Each could take effect at any later time, which makes a
   * history expensive to check.
   */
  readonly maxUnknown: number;
}

/** Retires each name before its history gets too long for the checker to decide. */
export class NamePool {
  /** Every name ever used, including retired ones. */
  readonly all: string[] = [];
  readonly #options: NamePoolOptions;
  readonly #inUse: { readonly name: string; operations: number; unknown: number }[] = [];

  constructor(options: NamePoolOptions) {
    this.#options = options;
    while (this.#inUse.length < options.activeNames) this.#inUse.push(this.#createName());
  }

  pick(random: Random): string {
    return pick(this.#inUse, random).name;
  }

  /** Counts a finished operation on the name. */
  recordOperation(name: string, isUnknown: boolean): void {
    const index = this.#inUse.findIndex((entry) => entry.name === name);
    const entry = this.#inUse[index];
    if (entry === undefined) return; // retired while the operation was in flight
    entry.operations++;
    if (isUnknown) entry.unknown++;
    const { maxOperations, maxUnknown } = this.#options;
    if (entry.operations >= maxOperations || entry.unknown >= maxUnknown) this.#inUse[index] = this.#createName();
  }

  #createName() {
    const name = `${this.#options.prefix}/é ${this.all.length}`;
    this.all.push(name);
    return { name, operations: 0, unknown: 0 };
  }
}
