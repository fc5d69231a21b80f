/**
 * Groups files that have the same last-scrubbed times on all nodes, so that a listing can share one health result among
 * files with the same group and holders.
 */

import { uuidSizeBytes, uuidToBytes } from "../../catalog/codec/uuid-bytes.ts";
import type { WallMs } from "../../catalog/model/types.ts";
import type { ScrubProgress } from "../../storage/types.ts";

/**
 * `verifiedAt` depends only on how the blob id compares with each node's scrub cursor, and how the creation time
 * compares with the start of each scrub pass. Files that fall between the same cursors and start times therefore get
 * the same result.
 */
export class ScrubGroups {
  readonly #cursors: readonly Buffer[];
  readonly #startTimes: readonly WallMs[];

  constructor(progress: readonly ScrubProgress[]) {
    this.#cursors = progress.flatMap(({ cursor }) => (cursor === undefined ? [] : [uuidToBytes(cursor)]));
    this.#startTimes = progress.flatMap(({ roundStartedAt, previousRoundStartedAt: previous }) =>
      previous === undefined ? [roundStartedAt] : [roundStartedAt, previous],
    );
  }

  /** Returns the file's group number. `blobIdAt` is the offset of the blob id in `bytes`. */
  groupOf(bytes: Uint8Array, blobIdAt: number, createdAt: WallMs): number {
    let passed = 0;
    for (const cursor of this.#cursors) if (isLess(cursor, bytes, blobIdAt)) passed += 1;
    let started = 0;
    for (const startTime of this.#startTimes) if (startTime < createdAt) started += 1;
    return passed * (this.#startTimes.length + 1) + started;
  }
}

function isLess(id: Uint8Array, bytes: Uint8Array, from: number): boolean {
  for (let at = 0; at < uuidSizeBytes; at += 1) {
    const difference = (id[at] ?? 0) - (bytes[from + at] ?? 0);
    if (difference !== 0) return difference < 0;
  }
  return false;
}
