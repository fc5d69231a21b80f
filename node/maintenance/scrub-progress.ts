import type { BlobId } from "../base/ids.ts";
import type { WallMs } from "../catalog/model/types.ts";
import type { ScrubProgress } from "../storage/types.ts";

/**
 * Since when, at least, a present replica of a node is known to be sound, as the node itself tells of its scrub; undefined:
 * it was not read since it was made. A replica that was made later is verified since then: its maker does so.
 */
export function verifiedAt(progress: ScrubProgress | undefined, blobId: BlobId): WallMs | undefined {
  if (progress === undefined) return undefined;
  const { cursor, roundStartedAt, previousRoundStartedAt } = progress;
  return cursor !== undefined && blobId <= cursor ? roundStartedAt : previousRoundStartedAt;
}

/** When the round began that read, or is to read, what was not read for the longest time. */
export function oldestVerifiedAt({ roundStartedAt, previousRoundStartedAt }: ScrubProgress): WallMs {
  return previousRoundStartedAt ?? roundStartedAt;
}

/** How much of its round a scrub has done, from 0 to 1. */
export function roundRatio({ cursor }: ScrubProgress): number {
  return cursor === undefined ? 0 : idFraction(cursor);
}

/** Where a blob stands in the order of all ids, from 0 to 1: ids are random, so it is how much of a round comes before it. */
export function idFraction(blobId: BlobId): number {
  return Number.parseInt(blobId.slice(0, 8), 16) / 2 ** 32;
}
