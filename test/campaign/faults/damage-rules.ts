import type { UnexpectedExit } from "../node-control.ts";

const afterFullDiskMs = 5000;
const bugPattern = /InvariantError|TypeError|ReferenceError|RangeError|SyntaxError|AssertionError/;

/**
 * What keeps the promises promisable: damage never takes a majority of the copies of anything.
 *
 *   log, catalog   bits are flipped only on the same minority of the voters, for the whole life of a cluster: damage
 *                  may sleep in a table until it is read, so no other node may be struck in the meantime either. An entry
 *                  that a majority synced keeps at least one intact copy, and the struck node may not vote before it has it.
 *   replicas       one replica of a file is struck only while another one lies intact on another disk, only of files with
 *                  two or more that are not changed, and never two of a file before an audit saw the first replaced.
 *   full disk      one node of each cluster has a disk that can be filled; another one than those above.
 *
 * All other faults take nothing away, and may strike whatever is there, all nodes at once included.
 */
export class DamageRules {
  /** The nodes whose log and catalog may be struck. */
  readonly victims: readonly string[];
  readonly #damaged = new Set<string>();
  /** Nodes that may end by themselves, and until when. */
  readonly #mayExitUntilMs = new Map<string, number>();

  constructor(voters: readonly string[]) {
    this.victims = voters.slice(Math.floor(voters.length / 2) + 1);
  }

  /** Whether a replica of these bytes was struck since the last audit. */
  isDamaged(sha256: string): boolean {
    return this.#damaged.has(sha256);
  }

  markDamaged(sha256: string): void {
    this.#damaged.add(sha256);
  }

  /** An audit saw every replica intact. */
  clearDamage(): void {
    this.#damaged.clear();
  }

  markDiskFull(id: string): void {
    this.#mayExitUntilMs.set(id, Number.POSITIVE_INFINITY);
  }

  markDiskFreed(id: string): void {
    this.#mayExitUntilMs.set(id, performance.now() + afterFullDiskMs);
  }

  /** Whether a node may end like this by itself: for want of space, or because its damage came to light, never by a bug. */
  allowsExit({ member, text }: UnexpectedExit): boolean {
    if (bugPattern.test(text)) return false;
    if (this.victims.includes(member.id)) return true;
    return performance.now() < (this.#mayExitUntilMs.get(member.id) ?? 0);
  }
}
