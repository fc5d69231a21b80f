/**
 * The checks behind S3 Object Lock. A version cannot be destroyed during its retention period or while it is under
 * legal hold: such commands are refused when they are applied, whoever proposed them. A locked file that is replaced or
 * deleted becomes a noncurrent version, regardless of its folder's rules.
 */
import { refuse } from "./preconditions.ts";
import type { FileAttributes, FileRecord, Outcome, WallMs } from "./types.ts";

type Lockable = Pick<FileRecord, "attributes">;
/** The timestamps of a command that changes a file; see `expiryAt` in `command-types.ts`. */
export interface CommandTime {
  readonly at: WallMs;
  readonly expiryAt?: WallMs | undefined;
}

/** The time that a command uses to decide whether a lock or an age limit has expired. */
export function expiryTime({ at, expiryAt = at }: CommandTime): WallMs {
  return expiryAt;
}

/** The time of a request, and whether the requester may bypass a retention in `governance` mode. */
export interface LockRequest extends CommandTime {
  readonly bypassesGovernance?: true | undefined;
}

/** When the lock expires: 0 if the file has no lock, and infinity while it is under legal hold. */
export function lockedUntil({ attributes }: Lockable): WallMs {
  return attributes?.isHeld === true ? Number.POSITIVE_INFINITY : (attributes?.retention?.until ?? 0);
}

export function isLocked(file: Lockable, at: WallMs): boolean {
  return lockedUntil(file) > at;
}

/** Returns a refusal if a lock forbids this request to destroy the version. */
export function refuseByLock(file: Lockable, request: LockRequest): Outcome | undefined {
  const { isHeld, retention } = file.attributes ?? {};
  if (!isLocked(file, expiryTime(request))) return undefined;
  if (isHeld === true) return refuse("forbidden", "this version is under legal hold: remove the hold first");
  if (request.bypassesGovernance === true && retention?.mode === "governance") return undefined;
  return refuse("forbidden", `this version is locked until ${new Date(lockedUntil(file)).toISOString()}`);
}

/**
 * Returns a refusal if `change` would shorten an active retention or change its mode. Extending it is always allowed.
 */
export function refuseShorterLock(
  { attributes }: Lockable,
  change: FileAttributes | undefined,
  request: LockRequest,
): Outcome | undefined {
  const [before, after] = [attributes?.retention, change?.retention];
  if (before === undefined || after === undefined) return undefined;
  if (after.mode === before.mode && after.until >= before.until) return undefined;
  return refuseByLock({ attributes: { retention: before } }, request);
}
