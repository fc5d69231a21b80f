/**
 * Derives figures from a node's scrub cursor, for metrics and file health reports: when a replica was last verified,
 * and how much of the current round is done.
 */

import type { BlobId } from "../base/ids.ts";
import type { WallMs } from "../catalog/model/types.ts";
import type { ScrubProgress } from "../storage/types.ts";

/**
 * A lower bound on when a present replica was last verified, from its node's scrub progress. Undefined if the scrub has
 * not read it yet. A replica created after that time was verified when it was written.
 */
export function verifiedAt(progress: ScrubProgress | undefined, blobId: BlobId): WallMs | undefined {
  if (progress === undefined) return undefined;
  const { cursor, roundStartedAt, previousRoundStartedAt } = progress;
  return cursor !== undefined && blobId <= cursor ? roundStartedAt : previousRoundStartedAt;
}

/** The start of the round that covers the least recently verified replica. */
export function oldestVerifiedAt({ roundStartedAt, previousRoundStartedAt }: ScrubProgress): WallMs {
  return previousRoundStartedAt ?? roundStartedAt;
}

/** The completed fraction of the current round, from 0 to 1. */
export function roundRatio({ cursor }: ScrubProgress): number {
  return cursor === undefined ? 0 : idFraction(cursor);
}

/**
 * A blob's position in the id space, from 0 to 1. Ids are random, so this is the fraction of a round that precedes the
 * blob.
 */
export function idFraction(blobId: BlobId): number {
  return Number.parseInt(blobId.slice(0, 8), 16) / 2 ** 32;
}
