import { isTransient } from "../connection/classify-error.ts";
import type { Connection } from "../connection/connection.ts";
import { newIdempotencyKey } from "../connection/idempotency-key.ts";
import { DepositoProblem } from "../errors.ts";
import { type FailedFile, isUnknownRoute } from "./results.ts";

/** What a node answered for the first files of those that it was asked for: for all, unless it could not go on. */
export interface BatchResponse<Result> {
  readonly endpoint: string;
  readonly results: readonly (Result | FailedFile)[];
}

/**
 * Asks for many files until each is done or refused for good. Those whose refusal may pass are asked for again, with the same key:
 * so each counts once.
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
  for (let pending = files; pending.length > 0; ) {
    let endpoint: string;
    try {
      const response = await send(pending, key);
      endpoint = response.endpoint;
      for (const [index, file] of pending.entries())
        results.set(file, response.results[index] ?? { name: file.name, error: notAttemptedError });
    } catch (error) {
      signal?.throwIfAborted();
      if (results.size === 0) throw error;
      // Those that are decided stay so. A node of an earlier release is passed over, since only this request knows the key.
      if (!isUnknownRoute(error)) {
        for (const file of pending) results.set(file, { name: file.name, error: error as Error });
        break;
      }
      endpoint = error.endpoint ?? "";
    }
    pending = pending.filter((file) => isRetryable(results.get(file)));
    const failed = pending.length > 0 ? results.get(pending[0] as File) : undefined;
    if (failed === undefined || !("error" in failed)) break;
    try {
      await connection.failOver({ endpoint, error: failed.error, idleMs: 0 }, retryPolicy, { signal });
    } catch {
      signal?.throwIfAborted();
      break; // each has its own refusal already
    }
  }
  return files.map((file) => results.get(file) ?? { name: file.name, error: notAttemptedError });
}

/** For files behind the one at which a node could not go on. */
const notAttemptedError = new DepositoProblem({
  slug: "no-quorum",
  status: 503,
  title: "The node could not go on",
  detail: "files before this one could not be deposited",
});

function isRetryable(result: object | undefined): boolean {
  return (
    result !== undefined && "error" in result && result.error instanceof DepositoProblem && isTransient(result.error)
  );
}
