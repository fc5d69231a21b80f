/**
 * Reads the objects of a store again, within the operator's budget. Each mirror gets the same budget as the backup.
 * A remote's least recently verified object is first. A mirror records no such times, so its objects take turns by id.
 *
 * Every check is written to the log, which wakes all disks. So the scrub saves up a day's budget, and spends it in one
 * stretch. The saving comes first, so neither an idle period nor a change of leader adds to the budget.
 */

import { hasCode } from "../../base/errors.ts";
import type { ObjectId, RemoteObject } from "../../catalog/model/remote-types.ts";
import { isRun } from "../../catalog/remotes/backups.ts";
import { checkObject } from "./check-object.ts";
import type { CheckedStore } from "./checked-store.ts";
import type { RemoteContext } from "./context.ts";
import type { HistoryReader, Traffic } from "./history-reader.ts";
import { isNeeded } from "./inventory.ts";
import { type Slice, transferBytes } from "./read-object.ts";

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
  readonly #store: CheckedStore;
  readonly #context: RemoteContext;
  readonly #isMirror: boolean;
  /** The next object is last. */
  #queue: RemoteObject[] = [];
  /** On a mirror, the object with which the next queue begins. */
  #next: ObjectId | undefined;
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

  constructor(store: CheckedStore) {
    const { id, scrub } = store.record();
    this.#store = store;
    this.#context = store.context;
    this.#isMirror = id !== store.context.id;
    this.#progress = scrub && { objectId: scrub.objectId, slices: scrub.slices, mayLookUp: true };
    this.#next = scrub?.objectId;
    this.#savingSince = scrub?.since ?? store.context.clock.wallMs();
  }

  /** Checks one object, and returns the delay before the next. */
  async step(): Promise<number> {
    const { probeEveryMs } = this.#context.tuning;
    const waitMs = this.#awaited === undefined ? 0 : this.#waitMs(this.#awaited);
    // The operator may change the budget meanwhile.
    if (waitMs > 0) return Math.min(Math.ceil(waitMs), probeEveryMs);
    if (this.#isMirror && !this.#mayReadMirror()) return probeEveryMs;
    this.#awaited = undefined;
    const history = (this.#history ??= this.#store.history());
    let slicesBefore = 0;
    try {
      if (this.#queue.length === 0) this.#queue = await this.#select(history);
      const object = this.#queue.at(-1);
      if (object === undefined) return this.#rest();
      const progress = this.#progressIn(object);
      slicesBefore = progress.slices;
      this.#awaited = await this.#check(history, object, progress);
    } catch (error) {
      // An object that the store never returns must not hold up the others.
      if (this.#progress?.slices === slicesBefore) this.#leaveObject();
      // A mirror's disk may be away for weeks, which is no failure of this job.
      if (this.#isMirror && hasCode(error, "remote-unreachable")) return probeEveryMs;
      throw error;
    } finally {
      this.#lookups = sum(this.#lookups, history.takeTraffic());
    }
    if (this.#awaited === undefined) this.#leaveObject();
    else this.#history = undefined;
    return 0;
  }

  #rest(): number {
    const context = this.#context;
    this.#creditMs = 0;
    this.#history = undefined;
    return context.pauseAfterScanMs(context.totals().objects, context.tuning.scanEveryMs);
  }

  #progressIn({ objectId }: RemoteObject): Progress {
    if (this.#progress?.objectId === objectId) return this.#progress;
    this.#owed = sum(this.#owed, this.#lookups);
    this.#lookups = noTraffic;
    return (this.#progress = { objectId, slices: 0, mayLookUp: false });
  }

  #leaveObject(): void {
    this.#queue.pop();
    this.#progress = undefined;
  }

  /**
   * Whether the scrub may read the mirror now. It may not if the mirror is unreachable, or has another owner, whose
   * deletions would look like damage. Nor may it with a budget of 0, because even selecting objects reads the mirror.
   */
  #mayReadMirror(): boolean {
    const { id, isForeign, settings } = this.#store.record();
    const { failure } = this.#context.options.remotes.states().find((each) => each.id === id) ?? {};
    return (
      !isForeign && failure !== "remote-unreachable" && settings.scrubRequestsPerDay * settings.scrubBytesPerDay > 0
    );
  }

  /** Returns the slice at which the budget has run out, if it has. */
  async #check(history: HistoryReader, queued: RemoteObject, progress: Progress): Promise<Slice | undefined> {
    const [store, context] = [this.#store, this.#context];
    const row = context.object(queued.objectId);
    if (!this.#isMirror && (row === undefined || !this.#isDue(row))) return undefined;
    // A point on a mirror may still need an object whose row is gone. The queued record then stands in for the row.
    const object = row?.state === "stored" ? row : queued;
    if (isRun(object)) {
      const whole = { ...object, entries: [], range: { offset: 0, length: object.sizeBytes } };
      if (!(await this.#pay(whole, 0))) return whole;
      await store.checkRun(history, object);
      return undefined;
    }
    if (!progress.mayLookUp && object.liveBytes < object.sizeBytes && history.backupsNeeding(object).length > 0) {
      const lookup = { ...object, entries: [], range: undefined };
      if (!(await this.#pay(lookup, 0))) return lookup;
    }
    progress.mayLookUp = true;
    const mayRead = (slice: Slice, slices: number) => this.#pay(slice, (progress.slices = slices));
    const checked = await checkObject(context, history, object, { store, first: progress.slices, mayRead });
    return checked.type === "paused" ? checked.slice : undefined;
  }

  /** Returns whether the budget covers the read now. */
  async #pay(slice: Slice, slices: number): Promise<boolean> {
    const context = this.#context;
    const { clock, tuning } = context;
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
    const { id: remoteId, scrub: stored } = this.#store.record();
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

  async #select(history: HistoryReader): Promise<RemoteObject[]> {
    if (!this.#isMirror) return await this.#selectDue();
    // A new pass over the mirror starts without credit, so that no object is read twice in one stretch.
    if (this.#next === undefined) this.#creditMs = 0;
    const objects: RemoteObject[] = [];
    for await (const object of this.#store.objectsFrom(history, this.#next))
      if (objects.push(object) > queueLength) break;
    this.#next = objects[queueLength]?.objectId;
    return objects.slice(0, queueLength).reverse();
  }

  async #selectDue(): Promise<RemoteObject[]> {
    const resumed = this.#progress && this.#context.object(this.#progress.objectId);
    if (resumed !== undefined) return [resumed];
    let due: RemoteObject[] = [];
    for await (const objects of this.#context.objects())
      due = [...due, ...objects.filter((object) => this.#isDue(object))]
        .sort((one, other) => (other.verifiedAt ?? 0) - (one.verifiedAt ?? 0))
        .slice(-queueLength);
    return due;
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
