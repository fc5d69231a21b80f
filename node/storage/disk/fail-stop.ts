/**
 * Stops all writing after the first failed write or sync. The process then exits, and recovers at the next start from
 * what is really on disk. Retrying would be unsafe: after a failed fsync, the next one succeeds although the pages are
 * lost, and after ENOSPC, LevelDB acknowledges synced writes and then loses them.
 */

import { DepositoError } from "../../base/errors.ts";
import { unfitFileSystemMessage } from "./disk-errors.ts";

/** Remembers the first failure, and rejects every guarded write after it. */
export class FailStop {
  #firstFailure: DepositoError | undefined;
  #onFailure: (error: DepositoError) => void = () => undefined;

  /** Registers a callback that gets the first failure immediately, even if nobody awaits the failed write. */
  watch(onFailure: (error: DepositoError) => void): void {
    this.#onFailure = onFailure;
  }

  get hasFailed(): boolean {
    return this.#firstFailure !== undefined;
  }

  /** @throws {DepositoError} `storage-failed` if an earlier guarded write failed. */
  check(): void {
    if (this.#firstFailure !== undefined) {
      throw new DepositoError(
        "storage-failed",
        `storage has stopped after an earlier disk failure: ${this.#firstFailure.message}`,
        {
          cause: this.#firstFailure,
        },
      );
    }
  }

  /**
   * Runs one write or sync, unless an earlier one failed. `operation` describes it in the error message.
   * @throws {DepositoError} `storage-failed`
   */
  async guard<T>(operation: string, write: () => Promise<T>): Promise<T> {
    this.check();
    try {
      return await write();
    } catch (error) {
      throw this.fail(operation, error);
    }
  }

  /** Stops all further writes, and returns the error for the caller to throw. */
  fail(operation: string, cause: unknown): DepositoError {
    const reason = cause instanceof Error ? cause.message : String(cause);
    const message = unfitFileSystemMessage(cause) ?? `${operation}: ${reason}`;
    const error = new DepositoError("storage-failed", message, { cause });
    if (this.#firstFailure === undefined) {
      this.#firstFailure = error;
      this.#onFailure(error);
    }
    return error;
  }
}
