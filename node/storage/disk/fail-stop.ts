import { DepositoError } from "../../base/errors.ts";

/**
 * Fail-stop after the first failed write or sync: nothing is written any more, and the process ends and recovers from what the
 * disk really holds. A retry could not be trusted: after a failed fsync the next one succeeds although the pages are lost, and
 * LevelDB acknowledges synced writes after an ENOSPC and loses them.
 */
export class FailStop {
  #firstFailure: DepositoError | undefined;
  #onFailure: (error: DepositoError) => void = () => undefined;

  /** Reports the first failure at once, even when the failed write is not awaited. */
  watch(onFailure: (error: DepositoError) => void): void {
    this.#onFailure = onFailure;
  }

  /** @throws {DepositoError} `storage-failed` when any guarded write failed before. */
  check(): void {
    if (this.#firstFailure !== undefined) {
      throw new DepositoError("storage-failed", `the disk failed before: ${this.#firstFailure.message}`, {
        cause: this.#firstFailure,
      });
    }
  }

  /**
   * Does one write or sync, unless one failed before; `operation` says which in the error.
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

  /** Ends all writing from now on; the error to throw. */
  fail(operation: string, cause: unknown): DepositoError {
    const reason = cause instanceof Error ? cause.message : String(cause);
    const error = new DepositoError("storage-failed", `${operation}: ${reason}`, { cause });
    if (this.#firstFailure === undefined) {
      this.#firstFailure = error;
      this.#onFailure(error);
    }
    return error;
  }
}
