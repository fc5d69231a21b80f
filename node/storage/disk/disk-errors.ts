import { DepositoError, type ErrorCode } from "../../base/errors.ts";
import { LevelDbClosedError, LevelDbDamagedError, systemErrorCode } from "./storage-disk.ts";

/**
 * What an error of a disk means. This is the only place that decides its consequences:
 *
 *   wrong-bytes    the bytes are not those that were written  another copy replaces them; only this counts as a loss
 *   unreadable     the bytes may be right                     they are kept, read from another node, and tried again later
 *   write-failed   acknowledged bytes may be gone             the process ends (`fail-stop.ts`)
 */
export type DiskErrorKind = "corrupt" | "unreadable" | "write-failed";

/** Classifies every error of a disk. A missing file is handled before by the code that looks for it. */
export function classifyDiskError(error: unknown, during: "reading" | "writing"): DiskErrorKind {
  if (during === "writing") return "write-failed";
  const isDamage = error instanceof LevelDbDamagedError || systemErrorCode(error) === "LEVEL_CORRUPTION";
  // LevelDB gives a code only with some of its errors.
  return isDamage || /^(Error: )?Corruption:/.test(String(error)) ? "corrupt" : "unreadable";
}

/**
 * The error for a failed read: `damaged` for wrong bytes, else `storage-unreadable`. Errors that are classified
 * already, and those of a closed reader, stay as they are.
 */
export function readFailure(subject: string, cause: unknown, damaged: ErrorCode): Error {
  if (cause instanceof DepositoError || cause instanceof LevelDbClosedError) return cause;
  const isDamaged = classifyDiskError(cause, "reading") === "corrupt";
  return isDamaged
    ? new DepositoError(damaged, `${subject} is damaged: ${reasonOf(cause)}`, { cause })
    : new DepositoError("storage-unreadable", `${subject} cannot be read now: ${reasonOf(cause)}`, { cause });
}

/** @throws {DepositoError} `storage-unreadable`, for a disk that does not tell its room now */
export function throwSpaceUnknown(path: string, cause: unknown): never {
  throw readFailure(`the room in ${path}`, cause, "storage-unreadable");
}

/** The beginning of the message of a node that cannot start. */
export function unreadableAtStartMessage(path: string): string {
  return (
    `${path} cannot be read now, and nothing in it was changed. Look at its owner and rights, whether its disk has room, is mounted and sound, ` +
    "whether all of it was copied, and how many files may be open, and start the node again"
  );
}

function reasonOf(cause: unknown): string {
  return cause instanceof Error ? cause.message : String(cause);
}
