/** Takes, renews and releases WebDAV's locks. They are rows of the catalog, so they hold on every node. */

import { asExpectedError, DepositoError } from "../../base/errors.ts";
import { newLockToken } from "../../base/ids.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import type { Refusal } from "../../catalog/model/types.ts";
import { davLocksRange } from "../../catalog/tables/keys.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import {
  davLocksOfRow,
  type LockClaim,
  locksOver,
  maxLockDepth,
  type RootedLock,
  readDavLocks,
  refuseConflict,
  refuseLockedName,
  refuseUnlessHeld,
} from "../../catalog/webdav/dav-locks.ts";
import type { DavLock, LockCommand } from "../../catalog/webdav/lock-commands.ts";
import type { ServiceOptions } from "../options.ts";
import type { Grant } from "../request/grant.ts";
import { refusalOf } from "../request/permissions.ts";
import { proposeAudited } from "../request/propose.ts";

/**
 * The longest that a lock lasts without renewal, and so how long a crashed program holds others back. Windows asks for
 * exactly an hour.
 */
const maxLockMs = 3_600_000;

type Options = Pick<ServiceOptions, "replication" | "clock" | "random">;
export type LockRequest = Pick<DavLock, "isExclusive" | "isDeep" | "owner"> & { readonly forMs: number };

/** In all methods, a folder's name ends with `/`. The caller decides who may see a name's locks. */
export class DavLocks {
  readonly #options: Options;
  #isRemoving = false;

  constructor(options: Options) {
    this.#options = options;
  }

  /**
   * Makes the request's writes respect the locks, apart from those whose tokens it has.
   * @throws {DepositoError} `node-mismatch`
   */
  respect(grant: Grant, tokens: readonly string[]): void {
    if (!hasFeature(readLevel(this.#options.replication.catalog), "webdav"))
      throw new DepositoError(
        "node-mismatch",
        "WebDAV needs cluster level 11: upgrade every node, and then run deposito node raise-level",
      );
    grant.lockTokens = tokens;
  }

  /** The cluster's time, by which locks expire. */
  now(): number {
    return Math.floor(this.#options.clock.wallMs());
  }

  /** The locks that apply to the name. */
  over({ clientId }: Grant, name: string): readonly RootedLock[] {
    return locksOver(this.#options.replication.catalog, clientId, name, this.now());
  }

  /**
   * Returns a function like `over` for the files and folders directly in `folder`. While nothing in the folder is
   * locked, that function reads no row, and does not call `entry` for the name.
   */
  async overEntries(grant: Grant, folder: string): Promise<(entry: () => string) => readonly RootedLock[]> {
    const { catalog } = this.#options.replication;
    const inherited = this.over(grant, folder).filter(({ isDeep }) => isDeep);
    const [any] = await catalog.range({ ...davLocksRange(grant.clientId, folder), limit: 1 });
    if (any === undefined) return () => inherited;
    return (entry) => [...readDavLocks(catalog, grant.clientId, entry(), this.now()), ...inherited];
  }

  /**
   * Refuses a write to a locked name early; the log checks again. `isMembership` means that the write adds the name to
   * its folder or removes it.
   * @throws {DepositoError} `locked`
   */
  require(grant: Grant, name: string, isMembership: boolean): void {
    throwIf(refuseLockedName(this.#options.replication.catalog, this.#claim(grant), name, isMembership));
  }

  /** Like `require`, before a file or a whole folder loses its name. */
  async requireRemovable(grant: Grant, name: string): Promise<void> {
    this.require(grant, name, true);
    for await (const locks of this.#within(grant, name)) throwIf(refuseUnlessHeld(locks, this.#claim(grant)));
  }

  /** Locks the name for `forMs`, but at most for `maxLockMs`. @throws {DepositoError} `forbidden`, `locked` */
  async take(grant: Grant, name: string, { forMs, ...kind }: LockRequest): Promise<RootedLock> {
    requireMayLock(grant, name);
    if (kind.isDeep && name.endsWith("/") && name.split("/").length > maxLockDepth + 1)
      throw new DepositoError("forbidden", `a folder more than ${maxLockDepth} levels down takes only Depth: 0`);
    const token = newLockToken(this.#options.random);
    const lock = await this.#store(grant, { ...kind, token, holder: grant.keyId, root: name, expiresAt: 0 }, forMs);
    if (!lock.isDeep) return lock;
    // The new lock keeps later locks out of the folder, so this finds every one that conflicts.
    for await (const locks of this.#within(grant, name)) {
      const conflict = refuseConflict(lock, locks);
      if (conflict !== undefined) await this.release(grant, name, token);
      throwIf(conflict);
    }
    return lock;
  }

  /** Renews the lock whose token the request has. @throws {DepositoError} `forbidden`, `precondition-failed` */
  async renew(grant: Grant, name: string, forMs: number): Promise<RootedLock> {
    const lock = this.over(grant, name).find((each) => refuseUnlessHeld([each], this.#claim(grant)) === undefined);
    if (lock === undefined)
      throw new DepositoError("precondition-failed", "the header If must have the token of your lock on this name");
    requireMayLock(grant, lock.root);
    return await this.#store(grant, lock, forMs);
  }

  /**
   * Releases the lock with this token. An administrator may release anybody's lock.
   * @throws {DepositoError} `forbidden`, `lock-not-found`
   */
  async release(grant: Grant, name: string, token: string): Promise<void> {
    const lock = this.over(grant, name).find((each) => each.token === token);
    if (lock === undefined) throw new DepositoError("lock-not-found", "no lock on this name has that token");
    if (lock.holder !== grant.keyId && !grant.hasFullAccess)
      throw new DepositoError("forbidden", "only the lock's holder or an administrator may release it");
    await this.#unlock(grant, lock.root, [token]);
  }

  /** Ends the request's locks on what it has deleted or moved away, so that they do not pass to the name's next file. */
  async releaseWithin(grant: Grant, name: string): Promise<void> {
    const claim = this.#claim(grant);
    if (claim.tokens.length === 0) return;
    for await (const locks of this.#within(grant, name))
      if (locks[0] !== undefined && refuseUnlessHeld(locks, claim) === undefined)
        await this.#unlock(
          grant,
          locks[0].root,
          locks.map(({ token }) => token),
        );
  }

  /** On the leader, deletes the rows of expired locks. Call it at regular intervals. */
  async removeExpired(signal: AbortSignal): Promise<void> {
    const { replication } = this.#options;
    if (this.#isRemoving || replication.raft().role !== "leader") return;
    this.#isRemoving = true;
    try {
      for await (const rows of rangePages(replication, davLocksRange())) {
        if (signal.aborted) return;
        const unlocks = rows.map(davLocksOfRow).map(async ({ clientId, locks }) => {
          const expired = locks.find(({ expiresAt }) => expiresAt <= this.now());
          if (expired !== undefined) await this.#unlock({ clientId }, expired.root, []).catch(asExpectedError);
        });
        await Promise.all(unlocks);
      }
    } finally {
      this.#isRemoving = false;
    }
  }

  /** Yields the locks that were taken on the name and, for a folder, on each name below it. One list for each name. */
  async *#within({ clientId }: Grant, name: string): AsyncGenerator<readonly RootedLock[], void> {
    const { replication } = this.#options;
    if (!name.endsWith("/")) return yield readDavLocks(replication.catalog, clientId, name, this.now());
    for await (const rows of rangePages(replication, davLocksRange(clientId, name)))
      for (const row of rows) yield davLocksOfRow(row).locks.filter(({ expiresAt }) => expiresAt > this.now());
  }

  #claim({ clientId, keyId, lockTokens = [] }: Grant): LockClaim {
    return { clientId, holder: keyId, tokens: lockTokens, at: this.now() };
  }

  async #store({ clientId }: Grant, { root, ...given }: RootedLock, forMs: number): Promise<RootedLock> {
    const at = this.now();
    const lock = { ...given, expiresAt: at + Math.min(forMs, maxLockMs) };
    await this.#propose({ type: "lock-name", clientId, name: root, lock, at });
    return { ...lock, root };
  }

  #unlock({ clientId }: Pick<Grant, "clientId">, name: string, tokens: readonly string[]): Promise<void> {
    return this.#propose({ type: "unlock-name", clientId, name, tokens, at: this.now() });
  }

  async #propose(command: LockCommand): Promise<void> {
    const outcome = await proposeAudited(undefined, this.#options.replication, command);
    if (outcome.type === "refused") throwIf(outcome);
  }
}

/** A lock stops other writers, so it needs the right to replace all that it covers. */
function requireMayLock(grant: Grant, name: string): void {
  const details = { isPrefix: name.endsWith("/") };
  if (!grant.may("put", name, details)) throw refusalOf(grant, "put", name, undefined, details);
}

function throwIf(refusal: Refusal | undefined): void {
  if (refusal !== undefined) throw refusalError(refusal);
}
