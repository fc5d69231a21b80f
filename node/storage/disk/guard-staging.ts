/**
 * A lenient variant of `FailStop.guard` for operations that nothing acknowledged depends on yet, such as writing a
 * staging file, appending to a segment before its sync, or opening a directory. Running out of space or file
 * descriptors fails only that call, not the store.
 */

import { DepositoError } from "../../base/errors.ts";
import type { FailStop } from "./fail-stop.ts";
import { systemErrorCode } from "./storage-disk.ts";

/**
 * Runs one such operation. Which failures stop the whole store, and why:
 *
 *   no space in a write       Does not stop it. The bytes are known to be incomplete, are invisible, and are removed.
 *                             Only the uploads in that write fail, with `not-enough-space`.
 *   fdatasync, fsync          Stops it. The kernel may have dropped dirty pages and marked them clean, including
 *                             directory entries of other, acknowledged blobs. A second sync would succeed and prove
 *                             nothing; only a restart shows what is on disk. This includes ENOSPC, which a file
 *                             system with delayed allocation reports here, after it accepted the bytes.
 *   rename, unlink            Stops it. The outcome is unknown, so nothing that depends on it can be acknowledged.
 *   any other write           Stops it. A disk that failed one write with EIO or EROFS is not trusted with the next.
 *
 * @throws {DepositoError} `not-enough-space`, `internal-error` (out of file descriptors), `storage-failed`
 */
export async function guardStaging<T>(failStop: FailStop, operation: string, write: () => Promise<T>): Promise<T> {
  failStop.check();
  try {
    return await write();
  } catch (error) {
    switch (systemErrorCode(error)) {
      case "ENOSPC":
      case "EDQUOT":
        throw new DepositoError("not-enough-space", `${operation}: the disk is full`, { cause: error });
      case "EMFILE":
      case "ENFILE":
        throw new DepositoError("internal-error", `${operation}: too many open files`, { cause: error });
      default:
        throw failStop.fail(operation, error);
    }
  }
}
