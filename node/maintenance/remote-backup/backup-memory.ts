/** What a node holds in memory about its backups. Its jobs and its operators' requests share it. */

import { unlessAborted } from "../../base/flow/abort.ts";
import type { RemoteId } from "../../catalog/model/remote-types.ts";
import { RefusedBlobs } from "../remote/refused-blobs.ts";
import type { AwaitedBlobs } from "./awaited-blobs.ts";
import type { Chain } from "./chain.ts";

export class BackupMemory {
  readonly chains = new Map<RemoteId, Chain>();
  /** One for each coming point. Only a leader has any. */
  readonly awaited = new Set<AwaitedBlobs>();
  readonly refused = new RefusedBlobs();
  readonly #turns = new Map<RemoteId, Promise<unknown>>();

  /** Runs one backup to a remote at a time, since each builds on the one before. */
  inTurn<Result>(remoteId: RemoteId, signal: AbortSignal, work: () => Promise<Result>): Promise<Result> {
    const previous = this.#turns.get(remoteId) ?? Promise.resolve();
    const result = unlessAborted(signal, previous).then(work);
    this.#turns.set(
      remoteId,
      Promise.allSettled([previous, result]).then(() => undefined),
    );
    return result;
  }

  forget(remoteId: RemoteId): void {
    this.chains.get(remoteId)?.close();
    this.chains.delete(remoteId);
  }
}
