import type { Clock } from "../../base/clock.ts";
import type { BlobId, Staged } from "../../base/ids.ts";

/** Of what took less, other nodes make theirs before the garbage collection begins to ask. */
const minTrackedMs = 60_000;
/** Other nodes may take so many times as long for their copy of the same bytes. */
const waitFactor = 8;
const maxWaitMs = 24 * 3_600_000;

/**
 * Copies that no command names yet, because their deposit waits until other nodes have made theirs: of hundreds of gigabytes that takes
 * hours. The fence of the garbage collection stays below them.
 */
export class UncommittedCopies {
  readonly #clock: Clock;
  readonly #copies = new Map<BlobId, { readonly staged: Staged; readonly untilMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(blobId: BlobId, staged: Staged, durationMs: number): void {
    if (durationMs < minTrackedMs) return;
    const untilMs = this.#clock.monotonicMs() + Math.min(waitFactor * durationMs, maxWaitMs);
    this.#copies.set(blobId, { staged, untilMs });
  }

  discard(blobIds: readonly BlobId[]): void {
    for (const blobId of blobIds) this.#copies.delete(blobId);
  }

  /** The lowest number of them; those that a row names by now are left out from then on. */
  lowestStaged(isReferenced: (blobId: BlobId) => boolean): Staged | undefined {
    let lowest: Staged | undefined;
    for (const [blobId, { staged, untilMs }] of this.#copies) {
      if (untilMs <= this.#clock.monotonicMs() || isReferenced(blobId)) this.#copies.delete(blobId);
      else if (lowest === undefined || staged < lowest) lowest = staged;
    }
    return lowest;
  }
}
