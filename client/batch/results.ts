import type { RefusedFile } from "../batch-wire.ts";
import { DepositoProblem } from "../errors.ts";

/** A file of many that could not be done; the others are not concerned. */
export interface FailedFile {
  readonly name: string;
  /** As the call for this file alone would have thrown it. */
  readonly error: Error;
}

/** A file's part of an answer. */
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

/** Nodes of earlier releases do not know requests for many files. */
export function isUnknownRoute(error: unknown): error is DepositoProblem {
  return error instanceof DepositoProblem && error.slug === "no-such-route";
}

/** What `action` comes to, or why it failed. @throws the signal's reason */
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
