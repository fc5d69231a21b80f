/** Retries the files of a batch request that failed with a transient error, and keeps the results of the others. */

import { isTransient } from "../connection/classify-error.ts";
import type { Connection } from "../connection/connection.ts";
import { newIdempotencyKey } from "../connection/idempotency-key.ts";
import { DepositoProblem } from "../errors.ts";
import type { FailedFile } from "./results.ts";

/** A node's results for a batch, in request order. If the node had to stop early, the last files have no result. */
export interface BatchResponse<Result> {
  readonly endpoint: string;
  readonly results: readonly (Result | FailedFile)[];
}

/**
 * Sends `files` until each has succeeded or failed permanently. Every retry uses the same idempotency key, so no change
 * is applied twice.
 */
export async function retryBatch<File extends { readonly name: string }, Result extends object>(
  connection: Connection,
  files: readonly File[],
  signal: AbortSignal | undefined,
  send: (files: readonly File[], key: string) => Promise<BatchResponse<Result>>,
): Promise<readonly (Result | FailedFile)[]> {
  const key = newIdempotencyKey();
  const retryPolicy = connection.retryPolicy();
  const results = new Map<File, Result | FailedFile>();
  for (let pending = files; pending.length > 0;) {
    let endpoint: string;
    try {
      const response = await send(pending, key);
      endpoint = response.endpoint;
      for (const [index, file] of pending.entries())
        results.set(file, response.results[index] ?? { name: file.name, error: notAttemptedError });
    } catch (error) {
      signal?.throwIfAborted();
      if (results.size === 0) throw error;
      // Some files already have results, so the error fails only the pending files.
      for (const file of pending) results.set(file, { name: file.name, error: error as Error });
      break;
    }
    pending = pending.filter((file) => isRetryable(results.get(file)));
    const failed = pending.length > 0 ? results.get(pending[0] as File) : undefined;
    if (failed === undefined || !("error" in failed)) break;
    try {
      await connection.failOver({ endpoint, error: failed.error, idleMs: 0 }, retryPolicy, { signal });
    } catch {
      signal?.throwIfAborted();
      break; // out of retries; each pending file already has its error
    }
  }
  return files.map((file) => results.get(file) ?? { name: file.name, error: notAttemptedError });
}

/** The error for files that the node did not attempt, because it stopped at an earlier file. */
const notAttemptedError = new DepositoProblem({
  slug: "no-quorum",
  status: 503,
  title: "The node stopped before this file",
  detail: "an earlier file in the batch could not be deposited; retry this file",
});

function isRetryable(result: object | undefined): boolean {
  return (
    result !== undefined && "error" in result && result.error instanceof DepositoProblem && isTransient(result.error)
  );
}
