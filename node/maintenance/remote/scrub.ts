/**
 * Reads the objects of a remote again, the least recently verified first, within the operator's budget.
 *
 * Every check is written to the log, which wakes all disks. So the scrub saves up a day's budget, and spends it in one
 * stretch. The saving comes first, so neither an idle period nor a change of leader adds to the budget.
 */

import type { ObjectId, RemoteObject } from "../../catalog/model/remote-types.ts";
import { isRun } from "../../catalog/remotes/backups.ts";
import type { PackedBlob } from "../../remote/format/sealed-blob.ts";
import { checkRun, isKeptRun } from "./check-backup.ts";
import { finishCheck, neededBlobsOf, slicesOf } from "./check-object.ts";
import type { RemoteContext } from "./context.ts";
import { backupsNeeding, HistoryReader, type Traffic } from "./history-reader.ts";
import { isNeeded } from "./inventory.ts";
import { confirmDamage, type Slice, transferBytes } from "./read-object.ts";

/** How many objects one scan of the rows selects. */
const queueLength = 1024;
const dayMs = 86_400_000;
const noTraffic: Traffic = { requests: 0, bytes: 0 };

interface Progress {
  readonly objectId: ObjectId;
  slices: number;
  /** Whether the budget has allowed the lookups in the backups. */
  mayLookUp: boolean;
}

export class RemoteScrub {
  readonly #context: RemoteContext;
  /** The next object is last. */
  #queue: ObjectId[] = [];
  /** How far the check of a large object has come, so that an outage does not restart it. */
  #progress: Progress | undefined;
  /** Since when the scrub has been saving up for the next stretch, on the wall clock. */
  #savingSince: number;
  /** What this stretch may still spend, in the unit of `#budgetMs`. */
  #creditMs = 0;
  /** The read that begins the next stretch. */
  #awaited: Slice | undefined;
  /** Lives for one stretch. */
  #history: HistoryReader | undefined;
  /** What the lookups in the backups have cost. That is known only afterwards, so the next object pays it. */
  #owed = noTraffic;
  /** The lookups for the current object. */
  #lookups = noTraffic;

  constructor(context: RemoteContext) {
    this.#context = context;
    const { scrub } = context.record();
    this.#progress = scrub && { objectId: scrub.objectId, slices: scrub.slices, mayLookUp: true };
    this.#savingSince = scrub?.since ?? context.clock.wallMs();
  }

  /** Checks one object, and returns the delay before the next. */
  async step(): Promise<number> {
    const context = this.#context;
    const waitMs = this.#awaited === undefined ? 0 : this.#waitMs(this.#awaited);
    // The operator may change the budget meanwhile.
    if (waitMs > 0) return Math.min(Math.ceil(waitMs), context.tuning.probeEveryMs);
    this.#awaited = undefined;
    if (this.#progress === undefined) {
      if (this.#queue.length === 0) this.#queue = await this.#selectDue();
      const objectId = this.#queue.pop();
      if (objectId === undefined) {
        this.#creditMs = 0;
        this.#history = undefined;
        return context.pauseAfterScanMs(context.totals().objects, context.tuning.scanEveryMs);
      }
      this.#owed = sum(this.#owed, this.#lookups);
      this.#lookups = noTraffic;
      this.#progress = { objectId, slices: 0, mayLookUp: false };
    }
    const progress = this.#progress;
    const slicesBefore = progress.slices;
    const object = context.object(progress.objectId);
    const history = (this.#history ??= new HistoryReader(context));
    try {
      if (object !== undefined && this.#isDue(object)) this.#awaited = await this.#check(history, object, progress);
    } catch (error) {
      // An object that the remote never returns must not hold up the others.
      if (progress.slices === slicesBefore) this.#progress = undefined;
      throw error;
    } finally {
      this.#lookups = sum(this.#lookups, history.takeTraffic());
    }
    if (this.#awaited === undefined) this.#progress = undefined;
    else this.#history = undefined;
    return 0;
  }

  /** Returns the slice at which the budget has run out, if it has. */
  async #check(history: HistoryReader, object: RemoteObject, progress: Progress): Promise<Slice | undefined> {
    const context = this.#context;
    if (isRun(object)) {
      const whole = { ...object, entries: [], range: { offset: 0, length: object.sizeBytes } };
      if (!(await this.#pay(whole, 0))) return whole;
      if (isKeptRun(context, object)) await checkRun(context, object);
      return undefined;
    }
    if (!progress.mayLookUp && object.liveBytes < object.sizeBytes && backupsNeeding(context, object).length > 0) {
      const lookup = { ...object, entries: [], range: undefined };
      if (!(await this.#pay(lookup, 0))) return lookup;
    }
    progress.mayLookUp = true;
    const blobs = await neededBlobsOf(context, history, object);
    let damaged: readonly PackedBlob[] = [];
    for (const slice of slicesOf(context, object, blobs.all).slice(progress.slices)) {
      if (!(await this.#pay(slice, progress.slices))) return slice;
      // The second read of a damaged slice is free, so that no restart can come between the two for ever.
      damaged = await confirmDamage(context, slice);
      if (damaged.length > 0) break;
      progress.slices += 1;
    }
    await finishCheck(context, history, object, blobs, damaged);
    return undefined;
  }

  /** Returns whether the budget covers the read now. */
  async #pay(slice: Slice, slices: number): Promise<boolean> {
    const context = this.#context;
    const { clock, tuning, id: remoteId } = context;
    const costMs = this.#budgetMs(slice);
    const isSpent = this.#creditMs < costMs;
    const savingMs = this.#savingMs(slice);
    if (isSpent && this.#waitMs(slice) <= 0) {
      this.#creditMs = savingMs;
      this.#savingSince = clock.wallMs();
    }
    // Without a stored position, restarts would keep the scrub at the start of one wait or one object for ever.
    const isWorthStoring = slices > 0 || (isSpent && savingMs >= tuning.scanEveryMs && Number.isFinite(savingMs));
    const position = { objectId: slice.objectId, slices, since: this.#savingSince };
    const { scrub: stored } = context.record();
    const isStored =
      stored?.objectId === position.objectId && stored.slices === slices && stored.since === position.since;
    if (isWorthStoring && !isStored) await context.propose({ type: "note-scrub", remoteId, position });
    if (this.#creditMs < costMs) return false;
    this.#creditMs -= costMs;
    this.#owed = noTraffic;
    return true;
  }

  /** How long the daily budget takes to cover the read of `slice`. A budget of 0 covers nothing. */
  #budgetMs(slice: Slice): number {
    const { scrubRequestsPerDay, scrubBytesPerDay } = this.#context.record().settings;
    const { requests, bytes } = sum(this.#owed, { requests: 1, bytes: transferBytes(slice) });
    // At least one byte, because 0 / 0 is no number.
    return dayMs * Math.max(requests / scrubRequestsPerDay, Math.max(1, bytes) / scrubBytesPerDay);
  }

  /** How long the scrub saves up for a stretch that begins with `slice`. */
  #savingMs(slice: Slice): number {
    return Math.max(this.#context.tuning.minScrubAgeMs, this.#budgetMs(slice));
  }

  /** How much of that time is left. A clock that is set back restarts the saving. */
  #waitMs(slice: Slice): number {
    const nowMs = this.#context.clock.wallMs();
    this.#savingSince = Math.min(this.#savingSince, nowMs);
    return this.#savingSince + this.#savingMs(slice) - nowMs;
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
    const { verifiedAt = 0 } = object;
    const { clock, tuning } = this.#context;
    // The absolute value, so that a clock that was once far ahead exempts no object.
    return isNeeded(this.#context, object) && Math.abs(clock.wallMs() - verifiedAt) >= tuning.minScrubAgeMs;
  }
}

function sum(one: Traffic, other: Traffic): Traffic {
  return { requests: one.requests + other.requests, bytes: one.bytes + other.bytes };
}
