/**
 * Derives figures from a node's scrub cursor, for metrics and file health reports: when a replica was last verified,
 * how much of the current round is done, and whether a round can end in time.
 */

import type { BlobId } from "../base/ids.ts";
import type { RepairSettings } from "../base/settings.ts";
import type { WallMs } from "../catalog/model/types.ts";
import type { ScrubProgress } from "../storage/types.ts";

/** The fraction of the scrub interval that a round takes. The remainder is slack for slow reads. */
const roundShare = 0.45;
/** The fixed cost of checking a replica, charged to the rate limit in addition to its bytes. */
export const checkOverheadBytes = 4096;

export function roundMsOf({ scrubIntervalHours }: Pick<RepairSettings, "scrubIntervalHours">): number {
  return scrubIntervalHours * 3_600_000 * roundShare;
}

export interface SlowScrub {
  readonly nodes: readonly string[];
  readonly hours: number;
  readonly neededMiBPerSecond: number;
}

/** The nodes that hold more than the scrub can verify on schedule, or undefined if there are none. */
export function findSlowScrub(
  nodes: readonly { readonly id: string; readonly present: number; readonly bytes: number }[],
  repair: Pick<RepairSettings, "scrubIntervalHours" | "maxMiBPerSecond">,
): SlowScrub | undefined {
  const neededRate = ({ present, bytes }: (typeof nodes)[number]) =>
    (bytes + present * checkOverheadBytes) / 2 ** 20 / (roundMsOf(repair) / 1000);
  const slow = nodes.filter((node) => neededRate(node) > repair.maxMiBPerSecond);
  if (slow.length === 0) return undefined;
  const neededMiBPerSecond = Math.ceil(Math.max(...slow.map(neededRate)));
  return { nodes: slow.map(({ id }) => id), hours: repair.scrubIntervalHours, neededMiBPerSecond };
}

export function slowScrubWarning({ nodes, hours, neededMiBPerSecond }: SlowScrub): string {
  return (
    `the scrub of ${nodes.join(", ")} cannot keep its schedule of two rounds in ${hours} hours. ` +
    `Raise repair.maxMiBPerSecond to more than ${neededMiBPerSecond}, raise repair.scrubIntervalHours, or add a node`
  );
}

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
