import { hash } from "node:crypto";
import type { CommandId, LogIndex } from "../../base/ids.ts";
import { uuidText } from "../../catalog/codec/uuid-bytes.ts";
import { type BatchEffect, readBatchResponse } from "../../catalog/journal/batch-responses.ts";
import { indexOfCommand } from "../../catalog/journal/recent-commands.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { RequestIdempotency, type RequestIdentity } from "./idempotency.ts";

/** Files beyond these are carried out again when the request is repeated. */
const maxTrackedFiles = 100_000;

/** Identifies a request for many files, as a `RequestIdentity` does one for a single file. */
export type BatchRequestIdentity = Pick<RequestIdentity, "grant" | "key" | "attempt">;

/** What a request for many files has done. */
export interface PreviousAttempt {
  readonly since: LogIndex;
  /** By the names in its commands; several for a file that it has changed several times. */
  readonly effects: ReadonlyMap<FileName, readonly BatchEffect[]>;
}

/**
 * The ids of the batches that a request for many files orders, the same at every node. One follows the other without gaps: so a
 * repeated request finds what came of each file, however it divides them now.
 */
export class BatchIdempotency {
  readonly #request: BatchRequestIdentity;
  #count = 0;
  #effects: PreviousAttempt["effects"] | undefined;
  #since: LogIndex | undefined;
  /** Which of the equal requests with this key it is. */
  #occurrence: number | undefined;
  #latest: Promise<unknown> = Promise.resolve();
  /** How often each file has gone by itself. */
  readonly #singleCounts = new Map<string, number>();
  /** How many deposits of each known file this attempt has met; `caught up`: those that follow were not made before. */
  readonly #depositsSeen = new Map<FileName, number | "caught up">();

  constructor(request: BatchRequestIdentity) {
    this.#request = request;
  }

  /** The commands of the next change of a file that goes by itself: a second one of the same file has others. */
  forFile(file: Pick<RequestIdentity, "name" | "operation" | "fingerprint">): RequestIdempotency {
    const fileKey = `${file.operation} ${file.name}`;
    const before = this.#singleCounts.get(fileKey) ?? 0;
    if (before > 0 || this.#singleCounts.size < maxTrackedFiles) this.#singleCounts.set(fileKey, before + 1);
    const key = before === 0 ? this.#request.key : JSON.stringify([this.#request.key, before]);
    return new RequestIdempotency({ ...this.#request, ...file, key });
  }

  /** Proposes the next batch once those before it are decided. */
  async proposeNext<T>(propose: (id: CommandId) => Promise<T>): Promise<T> {
    const proposed = this.#latest.then(() => propose(this.#idAt(this.#count++)));
    // After one that failed none is proposed: a gap would end the search of a repeated request.
    this.#latest = proposed;
    proposed.catch(() => undefined);
    return await proposed;
  }

  /**
   * What came of the next deposit of the file when the request was carried out before; undefined: it is still to be made. Of several
   * deposits of one file those are, that follow the last one made, while the file still has its bytes: `isCurrent` tells that.
   */
  storedDeposit(catalog: CatalogView, name: FileName, isCurrent: () => boolean): BatchEffect | undefined {
    const effects = (this.#effects ??= this.#loadEffects(catalog)).get(name);
    const seen = this.#depositsSeen.get(name) ?? 0;
    if (effects === undefined || seen === "caught up") return undefined;
    const isLast = seen >= effects.length - 1;
    this.#depositsSeen.set(name, isLast && isCurrent() ? "caught up" : seen + 1);
    return effects.at(isLast ? -1 : seen);
  }

  /** What came of all of them, and the entry with which it began; undefined: it was not carried out before. */
  previousAttempt(catalog: CatalogView): PreviousAttempt | undefined {
    const effects = (this.#effects ??= this.#loadEffects(catalog));
    return this.#since === undefined ? undefined : { since: this.#since, effects };
  }

  #loadEffects(catalog: CatalogView): PreviousAttempt["effects"] {
    const effects = new Map<FileName, BatchEffect[]>();
    const { attempt } = this.#request;
    if (attempt !== undefined) {
      for (this.#occurrence = 0; indexOfCommand(catalog, this.#idAt(0)) !== undefined; ) this.#occurrence += 1;
      if (attempt === "later") this.#occurrence = Math.max(0, this.#occurrence - 1);
    }
    for (; ; this.#count++) {
      const index = indexOfCommand(catalog, this.#idAt(this.#count));
      if (index === undefined) return effects;
      this.#since ??= index;
      for (const [name, effect] of readBatchResponse(catalog, index) ?? []) {
        const before = effects.get(name as FileName);
        if (before !== undefined) before.push(effect);
        else if (effects.size < maxTrackedFiles) effects.set(name as FileName, [effect]);
      }
    }
  }

  /** Includes who asks, so that no client can name or guess a command of another. */
  #idAt(at: number): CommandId {
    const { grant, key } = this.#request;
    const digest = hash("sha256", JSON.stringify([grant.keyId, "many", key, at, this.#occurrence]), "buffer");
    digest[6] = ((digest[6] ?? 0) & 0x0f) | 0x40;
    digest[8] = ((digest[8] ?? 0) & 0x3f) | 0x80;
    return uuidText(digest) as CommandId;
  }
}
