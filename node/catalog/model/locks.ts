/**
 * Locks of S3: until its retention is over, and while it is held, nothing ends the bytes of a file. The log refuses every command that
 * would, whoever orders it. What is replaced or removed becomes a former version, whatever the rules of its folder say.
 */
import { refuse } from "./preconditions.ts";
import type { FileAttributes, FileRecord, Outcome, WallMs } from "./types.ts";

type Lockable = Pick<FileRecord, "attributes">;
/** The times of a change of a file; see `expiryAt` in `command-types.ts`. */
export interface CommandTime {
  readonly at: WallMs;
  readonly expiryAt?: WallMs | undefined;
}

/** The time by which a command judges whether a lock or an age has run out. */
export function expiryTime({ at, expiryAt = at }: CommandTime): WallMs {
  return expiryAt;
}

/** When something is asked, and whether by who may shorten a retention of the mode `governance`. */
export interface LockRequest extends CommandTime {
  readonly bypassesGovernance?: true | undefined;
}

/** 0: it is not locked; infinite: until it is not held any more. */
export function lockedUntil({ attributes }: Lockable): WallMs {
  return attributes?.isHeld === true ? Number.POSITIVE_INFINITY : (attributes?.retention?.until ?? 0);
}

export function isLocked(file: Lockable, at: WallMs): boolean {
  return lockedUntil(file) > at;
}

/** For what would end the bytes. */
export function refuseByLock(file: Lockable, request: LockRequest): Outcome | undefined {
  const { isHeld, retention } = file.attributes ?? {};
  if (!isLocked(file, expiryTime(request))) return undefined;
  if (isHeld === true) return refuse("forbidden", "this version is under legal hold: end that first");
  if (request.bypassesGovernance === true && retention?.mode === "governance") return undefined;
  return refuse("forbidden", `this version is locked until ${new Date(lockedUntil(file)).toISOString()}`);
}

/** A retention may always become longer. Another mode is another retention. */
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
