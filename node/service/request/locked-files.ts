/**
 * Counts the locked versions that a bulk removal has to skip, and builds the error that reports them. Used when purging
 * histories and when removing a client.
 */

import { DepositoError } from "../../base/errors.ts";
import { isLocked, lockedUntil } from "../../catalog/model/locks.ts";
import type { FileRecord, WallMs } from "../../catalog/model/types.ts";

export class LockedFiles {
  readonly #at: WallMs;
  #count = 0;
  #held = 0;
  #untilMs: WallMs = 0;

  constructor(at: WallMs) {
    this.#at = at;
  }

  get count(): number {
    return this.#count;
  }

  /** Counts the file and returns true if it is locked. */
  addIfLocked(file: Pick<FileRecord, "attributes">): boolean {
    if (!isLocked(file, this.#at)) return false;
    this.#count += 1;
    if (file.attributes?.isHeld === true) this.#held += 1;
    else this.#untilMs = Math.max(this.#untilMs, lockedUntil(file));
    return true;
  }

  /** Returns the error that reports the locked versions; undefined if there are none. */
  refusal(advice: string): DepositoError | undefined {
    if (this.#count === 0) return undefined;
    const until = this.#untilMs > 0 ? `, the last until ${new Date(this.#untilMs).toISOString()}` : "";
    const held = this.#held > 0 ? `, ${this.#held} of them until the client ends their legal hold` : "";
    const what = this.#count === 1 ? "1 locked version stays" : `${this.#count} locked versions stay`;
    return new DepositoError("forbidden", `${what}${until}${held}: ${advice}`);
  }
}
