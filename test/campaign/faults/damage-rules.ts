/** Limits the storage faults of a campaign to those that the cluster guarantees to survive. */

import type { UnexpectedExit } from "../node-control.ts";

const afterFullDiskMs = 5000;
const bugPattern = /InvariantError|TypeError|ReferenceError|RangeError|SyntaxError|AssertionError/;

/**
 * Damage never destroys a majority of the copies of anything.
 *
 *   log, catalog   Bits are flipped only on one fixed minority of the voters. Damage can stay latent in a table until
 *                  it is read, so no other node may ever be damaged. An entry that a majority synced keeps at least
 *                  one intact copy, and a damaged node may not vote until it has the entry again.
 *   replicas       A replica is damaged only while another disk has an intact one, and only for unchanged files with
 *                  two or more replicas. A file is not damaged again until an audit has seen it repaired.
 *   full disk      One node of each cluster has a disk that can be filled. It is not in the minority above.
 *
 * All other faults destroy no data, and may hit any nodes, including all at once.
 */
export class DamageRules {
  /** The nodes whose log and catalog may be damaged. */
  readonly victims: readonly string[];
  readonly #damaged = new Set<string>();
  /** The nodes that may exit on their own, and until when. */
  readonly #mayExitUntilMs = new Map<string, number>();

  constructor(voters: readonly string[]) {
    this.victims = voters.slice(Math.floor(voters.length / 2) + 1);
  }

  /** Whether a replica with this digest was damaged since the last audit. */
  isDamaged(sha256: string): boolean {
    return this.#damaged.has(sha256);
  }

  markDamaged(sha256: string): void {
    this.#damaged.add(sha256);
  }

  /** Call this after an audit has found every replica intact. */
  clearDamage(): void {
    this.#damaged.clear();
  }

  markDiskFull(id: string): void {
    this.#mayExitUntilMs.set(id, Number.POSITIVE_INFINITY);
  }

  markDiskFreed(id: string): void {
    this.#mayExitUntilMs.set(id, performance.now() + afterFullDiskMs);
  }

  /** Whether this exit is allowed: a full disk or detected damage may cause one, a bug may not. */
  allowsExit({ member, text }: UnexpectedExit): boolean {
    if (bugPattern.test(text)) return false;
    if (this.victims.includes(member.id)) return true;
    return performance.now() < (this.#mayExitUntilMs.get(member.id) ?? 0);
  }
}
