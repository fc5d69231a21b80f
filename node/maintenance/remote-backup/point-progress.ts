/**
 * Measures for how long the leader has come no closer to the next recovery point. Uploads alone do not show that: a
 * line that is slower than the writes is always busy, and so is one whose points are all given up.
 */

import type { Clock } from "../../base/clock.ts";
import type { RemoteRecord, RemoteTotals } from "../../catalog/model/remote-types.ts";
import { isFinished, isPartial, isPoint } from "../../catalog/remotes/backups.ts";
import type { AwaitedBlobs } from "./awaited-blobs.ts";

/** For this long any upload is progress, since a backlog grows while somebody copies files in. */
const graceMs = 86_400_000;

export class PointProgress {
  readonly #clock: Pick<Clock, "monotonicMs">;
  #pointId: string | undefined;
  #sinceMs: number;
  #progressMs: number;
  #givenUp = 0;
  #last = { uploads: 0, presentBytes: 0, leastMissingBytes: 0 };

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
    this.#sinceMs = this.#progressMs = clock.monotonicMs();
  }

  get idleMs(): number {
    return this.#clock.monotonicMs() - this.#progressMs;
  }

  noteGivenUp(): void {
    this.#givenUp += 1;
  }

  note(
    { backups }: RemoteRecord,
    { presentBytes, missingBytes }: RemoteTotals,
    awaited: AwaitedBlobs | undefined,
  ): void {
    const nowMs = this.#clock.monotonicMs();
    const finished = backups.filter(isFinished);
    const pointId = finished.findLast(isPoint)?.id;
    if (pointId !== this.#pointId || !finished.slice(-1).some(isPartial)) {
      this.#pointId = pointId;
      this.#sinceMs = this.#progressMs = nowMs;
      this.#givenUp = 0;
    }
    const last = this.#last;
    const uploads = awaited?.progress ?? 0;
    const isInGrace = nowMs - this.#sinceMs < graceMs;
    const isBacklogCloser = isInGrace ? presentBytes > last.presentBytes : missingBytes < last.leastMissingBytes;
    // A point may be given up for a passing reason, such as a new key.
    if (this.#givenUp <= 2 && (awaited === undefined ? isBacklogCloser : uploads > last.uploads))
      this.#progressMs = nowMs;
    const leastMissingBytes = isInGrace ? missingBytes : Math.min(missingBytes, last.leastMissingBytes);
    this.#last = { uploads, presentBytes, leastMissingBytes };
  }
}
