/** Per-file results of batch calls, where a file that fails yields an error value instead of failing the whole call. */

import { DepositoProblem } from "../errors.ts";
import type { RefusedFile } from "../wire/batch.ts";

/** A file that failed in a batch call. The other files are not affected. */
export interface FailedFile {
  readonly name: string;
  /** The error that the single-file call would have thrown. */
  readonly error: Error;
}

/** Converts one item of a batch response to a result, or to a `FailedFile` if the node refused it. */
export function toFileResult<Result extends object>(part: Result | RefusedFile, endpoint: string): Result | FailedFile {
  if (!isRefused(part)) return part;
  const { type, status, title, detail, instance: requestId } = part.problem;
  const slug = type.replace("/problems/", "");
  const retryAfterSeconds = status === 429 ? 1 : undefined;
  const error = new DepositoProblem({ slug, status, title, detail, requestId, endpoint, retryAfterSeconds });
  return { name: part.name, error };
}

function isRefused(part: object): part is RefusedFile {
  return "outcome" in part && part.outcome === "refused";
}

/** Returns the result of `action`, or a `FailedFile` with its error. @throws the signal's reason. */
export async function orFailed<T>(
  name: string,
  signal: AbortSignal | undefined,
  action: () => Promise<T>,
): Promise<T | FailedFile> {
  try {
    return await action();
  } catch (error) {
    signal?.throwIfAborted();
    return { name, error: error instanceof Error ? error : new Error(String(error)) };
  }
}
