import { uuidSizeBytes, uuidToBytes } from "../../catalog/codec/uuid-bytes.ts";
import type { WallMs } from "../../catalog/model/types.ts";
import type { ScrubProgress } from "../../storage/types.ts";

/**
 * Groups blobs that were verified at the same times on all nodes. `verifiedAt` compares only the id with the nodes'
 * cursors, and the file's age with the beginnings of their rounds, so two files between the same values have the same
 * result.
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

  /** The number of the group; `blobIdAt`: where the id begins in `bytes`. */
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
