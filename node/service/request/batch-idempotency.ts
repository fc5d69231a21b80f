/**
 * Makes a batch request (one request for many files) idempotent. It derives the command ids of the request's log
 * entries from its idempotency key, so that a retry on any node can look up what happened to each file.
 */

import { hash } from "node:crypto";
import type { CommandId, LogIndex } from "../../base/ids.ts";
import { uuidFrom } from "../../catalog/codec/uuid-bytes.ts";
import { type BatchEffect, readBatchResponse } from "../../catalog/journal/batch-responses.ts";
import { indexOfCommand } from "../../catalog/journal/recent-commands.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { CatalogView, FileRecord } from "../../catalog/model/types.ts";
import { RequestIdempotency, type RequestIdentity } from "./idempotency.ts";

/** A retry processes files beyond this limit a second time. */
const maxTrackedFiles = 100_000;

/** Identifies a batch request, as `RequestIdentity` identifies a request for one file. */
export type BatchRequestIdentity = Pick<RequestIdentity, "grant" | "key" | "attempt">;

/** What earlier attempts of a batch request did. */
export interface PreviousAttempt {
  readonly since: LogIndex;
  /** Keyed by the file name in the command. A file that was changed several times has several effects. */
  readonly effects: ReadonlyMap<FileName, readonly BatchEffect[]>;
}

/**
 * Numbers the batch commands of one request consecutively. Because there are no gaps, a retry finds the result for
 * every file, even if it splits the files into batches differently.
 */
export class BatchIdempotency {
  readonly #request: BatchRequestIdentity;
  #count = 0;
  #effects: PreviousAttempt["effects"] | undefined;
  #firstBatchIndex: LogIndex | undefined;
  #lastBatchIndex = 0;
  /** This request's index among identical requests with the same key. */
  #occurrence: number | undefined;
  #latest: Promise<unknown> = Promise.resolve();
  /** How often each file has been proposed outside a batch. */
  readonly #singleCounts = new Map<string, number>();
  /**
   * Per previously deposited file, how many of its deposits this attempt has seen. `caught up`: any further ones are
   * new.
   */
  readonly #depositsSeen = new Map<FileName, number | "caught up">();

  constructor(request: BatchRequestIdentity) {
    this.#request = request;
  }

  /**
   * The idempotency of a change that is proposed outside a batch. Each further change of the file gets different ids.
   */
  forFile(file: Pick<RequestIdentity, "name" | "operation" | "fingerprint">): RequestIdempotency {
    const fileKey = `${file.operation} ${file.name}`;
    const before = this.#singleCounts.get(fileKey) ?? 0;
    if (before > 0 || this.#singleCounts.size < maxTrackedFiles) this.#singleCounts.set(fileKey, before + 1);
    const key = before === 0 ? this.#request.key : JSON.stringify([this.#request.key, before]);
    return new RequestIdempotency({ ...this.#request, ...file, key });
  }

  /** Proposes the next batch after the previous ones have been decided. */
  async proposeNext<T>(propose: (id: CommandId) => Promise<T>): Promise<T> {
    const proposed = this.#latest.then(() => propose(this.#idAt(this.#count++)));
    // After a failure no further batch is proposed, because a retry's search would stop at the gap.
    this.#latest = proposed;
    proposed.catch(() => undefined);
    return await proposed;
  }

  /**
   * Returns the effect that the file's next deposit had in an earlier attempt, or undefined if that deposit must still
   * run.
   *
   * A request may deposit one name several times. Suppose that it has three deposits of `a`, and an earlier attempt
   * completed two. The retry gets the stored effects for those two. The third runs only if `a` still has the bytes of
   * the second (`isCurrent`), so that the retry does not overwrite somebody else's later write.
   */
  storedDeposit(catalog: CatalogView, name: FileName, isCurrent: () => boolean): BatchEffect | undefined {
    const effects = (this.#effects ??= this.#loadEffects(catalog)).get(name);
    const seen = this.#depositsSeen.get(name) ?? 0;
    if (effects === undefined || seen === "caught up") return undefined;
    const isLast = seen >= effects.length - 1;
    this.#depositsSeen.set(name, isLast && isCurrent() ? "caught up" : seen + 1);
    return effects.at(isLast ? -1 : seen);
  }

  /**
   * All effects of earlier attempts, and the log index of their first batch. Undefined if there was no such attempt.
   */
  previousAttempt(catalog: CatalogView): PreviousAttempt | undefined {
    const effects = (this.#effects ??= this.#loadEffects(catalog));
    return this.#firstBatchIndex === undefined ? undefined : { since: this.#firstBatchIndex, effects };
  }

  /** Whether the version is newer than all that earlier attempts did. Call it after their effects were read. */
  isLater({ version }: Pick<FileRecord, "version">): boolean {
    return version > this.#lastBatchIndex;
  }

  #loadEffects(catalog: CatalogView): PreviousAttempt["effects"] {
    const effects = new Map<FileName, BatchEffect[]>();
    const { attempt } = this.#request;
    if (attempt !== undefined) {
      for (this.#occurrence = 0; indexOfCommand(catalog, this.#idAt(0)) !== undefined;) this.#occurrence += 1;
      if (attempt === "later") this.#occurrence = Math.max(0, this.#occurrence - 1);
    }
    for (; ; this.#count++) {
      const index = indexOfCommand(catalog, this.#idAt(this.#count));
      if (index === undefined) return effects;
      this.#firstBatchIndex ??= index;
      this.#lastBatchIndex = index;
      for (const [name, effect] of readBatchResponse(catalog, index) ?? []) {
        const before = effects.get(name as FileName);
        if (before !== undefined) before.push(effect);
        else if (effects.size < maxTrackedFiles) effects.set(name as FileName, [effect]);
      }
    }
  }

  /** The id includes the requester's key id, so no client can produce or guess another client's command id. */
  #idAt(at: number): CommandId {
    const { grant, key } = this.#request;
    const digest = hash("sha256", JSON.stringify([grant.keyId, "many", key, at, this.#occurrence]), "buffer");
    return uuidFrom(digest) as CommandId;
  }
}
