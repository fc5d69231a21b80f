/**
 * WebDAV's write locks (RFC 4918 §6 and §7). They have nothing to do with S3's Object Lock.
 *
 * A name's locks share one row. A folder's name ends with `/`. A write to `docs/2026/plan.odt` is held back by:
 *
 *   the locks of docs/2026/plan.odt
 *   the deep locks of docs/2026/ and docs/
 *   the shallow locks of docs/2026/, if the write adds or removes that name
 *
 * Only commands with `lockTokens` are held back, and only WebDAV sets that field.
 */

import type { ClientId } from "../../base/ids.ts";
import { decodeFields, encodeFields, type Fields } from "../codec/fields.ts";
import { repeated } from "../codec/layouts.ts";
import { refuse } from "../model/preconditions.ts";
import type { CatalogView, Refusal, WallMs } from "../model/types.ts";
import type { KeyId } from "../tables/access-keys.ts";
import { davLocksKey, parseBucketKey } from "../tables/keys.ts";
import type { Row } from "../tables/read-rows.ts";
import { type DavLock, davLockField } from "./lock-commands.ts";

/** A lock, with the name on which it was taken. */
export interface RootedLock extends DavLock {
  readonly root: string;
}

/**
 * A deep lock can be taken at most this many folders down. Each write reads a row for each of those folders, and a name
 * can have 500 segments. The log applies this limit, so it must not change.
 */
export const maxLockDepth = 16;

/** Who wants to write, and when. */
export interface LockClaim {
  readonly clientId: ClientId;
  readonly holder: KeyId;
  readonly tokens: readonly string[];
  readonly at: WallMs;
}

const row = repeated(davLockField);

export function encodeDavLocks(locks: readonly DavLock[]): Uint8Array | undefined {
  return locks.length === 0 ? undefined : encodeFields(row.write(locks) as Fields);
}

function decode(root: string, value: Uint8Array): readonly RootedLock[] {
  return decodeFields(value, "catalog-damaged", "the locks of a name", row.read).map((lock) => ({ ...lock, root }));
}

/** Decodes a row of locks, including the expired ones. @throws {DepositoError} `catalog-damaged` */
export function davLocksOfRow({ key, value }: Row): { clientId: ClientId; locks: readonly RootedLock[] } {
  const { clientId, bucket: root } = parseBucketKey(key);
  return { clientId, locks: decode(root, value) };
}

/** The locks that were taken on exactly this name, and have not expired. */
export function readDavLocks(view: CatalogView, clientId: ClientId, name: string, at: WallMs): readonly RootedLock[] {
  const value = view.get(davLocksKey(clientId, name));
  return value === undefined ? [] : decode(name, value).filter(({ expiresAt }) => expiresAt > at);
}

/** The name's own locks, and the deep locks of the folders around it. */
export function locksOver(view: CatalogView, clientId: ClientId, name: string, at: WallMs): readonly RootedLock[] {
  const locks = [...readDavLocks(view, clientId, name, at)];
  let folder = "";
  for (const segment of parentOf(name)
    .split("/", maxLockDepth + 1)
    .slice(0, -1)) {
    folder += `${segment}/`;
    locks.push(...readDavLocks(view, clientId, folder, at).filter(({ isDeep }) => isDeep));
  }
  return locks;
}

/** The folder that contains the name: `a/b/` for both `a/b/c` and `a/b/c/`. Empty at the top. */
export function parentOf(name: string): string {
  return name.length < 2 ? "" : name.slice(0, name.lastIndexOf("/", name.length - 2) + 1);
}

/** Refuses a write to a locked name, unless the claim has the holder's key and the token of one of `locks`. */
export function refuseUnlessHeld(locks: readonly RootedLock[], { holder, tokens }: LockClaim): Refusal | undefined {
  const isHeld = locks.some((lock) => lock.holder === holder && tokens.includes(lock.token));
  return locks[0] === undefined || isHeld ? undefined : refuseLocked(locks[0]);
}

/**
 * Refuses a write to the name if a lock holds it back. Set `isMembership` if the write adds the name to its folder or
 * removes it, because the folder's shallow locks then count too.
 */
export function refuseLockedName(
  view: CatalogView,
  claim: LockClaim,
  name: string,
  isMembership: boolean,
): Refusal | undefined {
  const { clientId, at } = claim;
  const isFolderLocked = isMembership && readDavLocks(view, clientId, parentOf(name), at).length > 0;
  return (
    refuseUnlessHeld(locksOver(view, clientId, name, at), claim) ??
    (isFolderLocked ? refuseUnlessHeld(locksOver(view, clientId, parentOf(name), at), claim) : undefined)
  );
}

/** Refuses a new lock that cannot exist beside one of `others`. */
export function refuseConflict(lock: DavLock, others: readonly RootedLock[]): Refusal | undefined {
  const other = others.find(({ token, isExclusive }) => token !== lock.token && (isExclusive || lock.isExclusive));
  return other && refuseLocked(other);
}

/** The message does not name the locked file, which may be one in the folder that the caller may not see. */
function refuseLocked({ expiresAt }: DavLock): Refusal {
  const until = new Date(expiresAt).toISOString();
  return refuse("locked", `another program has a lock on this, until ${until} unless it renews or releases the lock`);
}
