/**
 * Tracks large local copies whose deposit is not committed yet because other nodes are still writing theirs, which can
 * take hours. The garbage collector keeps its fence below these copies, so that the deposit can still succeed.
 */

import type { Clock } from "../../base/clock.ts";
import type { BlobId, WriteSequence } from "../../base/ids.ts";

/** Faster writes need no tracking: the other nodes finish theirs before garbage collection considers the copy. */
const minTrackedMs = 60_000;
/** Other nodes may take this many times as long to write their copy of the same bytes. */
const waitFactor = 8;
const maxWaitMs = 24 * 3_600_000;

export class UncommittedCopies {
  readonly #clock: Clock;
  readonly #copies = new Map<BlobId, { readonly writeSequence: WriteSequence; readonly untilMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(blobId: BlobId, writeSequence: WriteSequence, durationMs: number): void {
    if (durationMs < minTrackedMs) return;
    const untilMs = this.#clock.monotonicMs() + Math.min(waitFactor * durationMs, maxWaitMs);
    this.#copies.set(blobId, { writeSequence, untilMs });
  }

  discard(blobIds: readonly BlobId[]): void {
    for (const blobId of blobIds) this.#copies.delete(blobId);
  }

  /**
   * The lowest staged number of the tracked copies. Stops tracking copies that have timed out or are referenced by now.
   */
  lowestWriteSequence(isReferenced: (blobId: BlobId) => boolean): WriteSequence | undefined {
    let lowest: WriteSequence | undefined;
    for (const [blobId, { writeSequence, untilMs }] of this.#copies) {
      if (untilMs <= this.#clock.monotonicMs() || isReferenced(blobId)) this.#copies.delete(blobId);
      else if (lowest === undefined || writeSequence < lowest) lowest = writeSequence;
    }
    return lowest;
  }
}
