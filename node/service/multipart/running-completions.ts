/**
 * The completions that this node is carrying out. A client that tires of a long one sends it again, and that retry
 * waits here instead of reading the parts a second time.
 *
 * A waiting request learns only that the attempt has ended. It then starts over with its own rights and headers, and
 * finds the stored response like any later retry. An entry lasts as long as its attempt, and a waiter at most as long as
 * its connection.
 */

import { DepositoError } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import type { RequestContext } from "../types.ts";

export interface Attempt extends Pick<RequestContext, "onAbort"> {
  /** Equal for attempts that would store the same file. */
  readonly identity: string;
  /** The id for the file's blob, which must never be reused. */
  readonly blobId: BlobId;
  /** Gets the blob id of the attempt that the request runs or waits for. It will be the S3 version's id. */
  readonly onAttempt?: ((blobId: BlobId) => void) | undefined;
}

export class RunningCompletions {
  readonly #byIdentity = new Map<string, { readonly blobId: BlobId; readonly waiters: Set<() => void> }>();

  /**
   * Returns the result of `work`. If an equal attempt is running, returns undefined instead, once that has ended.
   * @throws {DepositoError} `upload-aborted` if the client disconnects while it waits; the errors of `work`
   */
  async runOrWait<T>(
    { identity, blobId, onAttempt, onAbort }: Attempt,
    work: () => Promise<T>,
  ): Promise<T | undefined> {
    const running = this.#byIdentity.get(identity);
    onAttempt?.(running?.blobId ?? blobId);
    if (running !== undefined) {
      await waitAmong(running.waiters, onAbort);
      return undefined;
    }
    const waiters = new Set<() => void>();
    this.#byIdentity.set(identity, { blobId, waiters });
    try {
      return await work();
    } finally {
      this.#byIdentity.delete(identity);
      for (const wake of waiters) wake();
    }
  }
}

async function waitAmong(waiters: Set<() => void>, onAbort: Attempt["onAbort"]): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  waiters.add(resolve);
  const unsubscribe = onAbort?.(() => reject(new DepositoError("upload-aborted", "the client has disconnected")));
  try {
    await promise;
  } finally {
    waiters.delete(resolve);
    unsubscribe?.();
  }
}
