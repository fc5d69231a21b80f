/** Reads the objects of a remote again, the least recently verified first, within the operator's budget. */

import { sleep } from "../../base/flow/abort.ts";
import type { Job } from "../../base/flow/job.ts";
import type { ObjectId, RemoteObject } from "../../catalog/model/remote-types.ts";
import { isRun } from "../../catalog/remotes/backups.ts";
import type { PackedBlob } from "../../remote/format/sealed-blob.ts";
import { checkRun, isKeptRun } from "../remote-backup/check-backup.ts";
import { liveBlobsOf, reportCheck, slicesOf } from "./check-object.ts";
import type { RemoteContext } from "./context.ts";
import { storesEvidence } from "./ownership.ts";
import { confirmDamage, type Slice, transferBytes } from "./read-object.ts";

/** How many objects one scan of the rows selects. */
const queueLength = 1024;
const dayMs = 86_400_000;

export class RemoteScrub {
  readonly #context: RemoteContext;
  /** The next object is last. */
  #queue: ObjectId[] = [];
  /** How far the check of a large object has come, so that an outage does not restart it. */
  #progress: { readonly objectId: ObjectId; slices: number } | undefined;
  /** Since when the previous leader had been saving up for the first read. */
  #savingSince: number | undefined;

  constructor(context: RemoteContext) {
    this.#context = context;
    const { scrub } = context.record();
    this.#progress = scrub && { objectId: scrub.objectId, slices: scrub.slices };
    this.#savingSince = scrub?.since;
  }

  /** Checks one object, and returns the delay before the next. */
  async step(job: Job): Promise<number> {
    const context = this.#context;
    if (this.#progress === undefined) {
      if (this.#queue.length === 0) this.#queue = await this.#selectDue();
      const objectId = this.#queue.pop();
      if (objectId === undefined) return context.tuning.scanEveryMs;
      this.#progress = { objectId, slices: 0 };
    }
    const progress = this.#progress;
    const slicesBefore = progress.slices;
    const object = context.object(progress.objectId);
    try {
      if (object !== undefined && this.#isDue(object)) await this.#check(object, progress, job);
      this.#progress = undefined;
    } finally {
      this.#savingSince = undefined;
      // An object that the remote never returns must not hold up the others.
      if (progress.slices === slicesBefore) this.#progress = undefined;
    }
    return 0;
  }

  async #check(object: RemoteObject, progress: { slices: number }, job: Job): Promise<void> {
    const context = this.#context;
    if (isRun(object)) {
      await job.idleUntil(this.#pay({ ...object, entries: [], range: { offset: 0, length: object.sizeBytes } }, 0));
      if (isKeptRun(context, object)) await checkRun(context, object);
      return;
    }
    const blobs = await liveBlobsOf(context, object);
    let damaged: readonly PackedBlob[] = [];
    for (const slice of slicesOf(context, object, blobs).slice(progress.slices)) {
      // The second read of a damaged slice is free, so that no restart can come between the two for ever.
      await job.idleUntil(this.#pay(slice, progress.slices));
      damaged = await confirmDamage(context, slice);
      if (damaged.length > 0) break;
      progress.slices += 1;
    }
    await reportCheck(context, object, blobs, damaged);
  }

  /** Stores the position before a long wait, or restarts would keep the scrub at the start of one object for ever. */
  async #pay(slice: Slice, slices: number): Promise<void> {
    const context = this.#context;
    const { clock, tuning, options, id: remoteId } = context;
    const since = this.#savingSince;
    this.#savingSince = undefined;
    const waitMs = this.#budgetMs(slice);
    const isWorthStoring = slices > 0 || (waitMs >= tuning.scanEveryMs && Number.isFinite(waitMs));
    if (since === undefined && isWorthStoring && storesEvidence(options)) {
      const position = { objectId: slice.objectId, slices, since: clock.wallMs() };
      await context.propose({ type: "note-scrub", remoteId, position });
    }
    await this.#waitForBudget(slice, since === undefined ? 0 : Math.max(0, clock.wallMs() - since));
  }

  /** How long the daily budget takes to cover the read of `slice`. A budget of 0 covers nothing. */
  #budgetMs(slice: Slice): number {
    const { scrubRequestsPerDay, scrubBytesPerDay } = this.#context.record().settings;
    return dayMs * Math.max(1 / scrubRequestsPerDay, transferBytes(slice) / scrubBytesPerDay);
  }

  /**
   * Spreads the reads evenly over the day. The wait comes before the read, so neither an idle period nor a change of
   * leader allows a burst. `waitedMs` of it have passed already. @throws the signal's reason
   */
  async #waitForBudget(slice: Slice, waitedMs: number): Promise<void> {
    const { clock, tuning, signal } = this.#context;
    const startedMs = clock.monotonicMs() - waitedMs;
    for (;;) {
      signal.throwIfAborted();
      // The operator may change the budget meanwhile.
      const remainingMs = startedMs + this.#budgetMs(slice) - clock.monotonicMs();
      if (remainingMs <= 0) return;
      await sleep(clock, Math.min(Math.ceil(remainingMs), tuning.probeEveryMs), signal);
    }
  }

  async #selectDue(): Promise<ObjectId[]> {
    let due: readonly RemoteObject[] = [];
    for await (const objects of this.#context.objects())
      due = [...due, ...objects.filter((object) => this.#isDue(object))]
        .sort((one, other) => (other.verifiedAt ?? 0) - (one.verifiedAt ?? 0))
        .slice(-queueLength);
    return due.map(({ objectId }) => objectId);
  }

  #isDue(object: RemoteObject): boolean {
    const { liveBlobs, verifiedAt = 0 } = object;
    const { clock, tuning } = this.#context;
    // The absolute value, so that a clock that was once far ahead exempts no object.
    return (
      (liveBlobs > 0 || isKeptRun(this.#context, object)) &&
      Math.abs(clock.wallMs() - verifiedAt) >= tuning.minScrubAgeMs
    );
  }
}
