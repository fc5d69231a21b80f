/**
 * The leader's job for one mirror (decision 73). In this order, the mirror is a whole backup at every moment:
 *
 *   find surplus objects ─► choose the backups ─► copy objects ─► copy covers ─► delete covers ─► delete the surplus
 *
 * Each round first lists the covers, which shows a mirror that was emptied or rolled back. Listing the objects, for what
 * is absent and for the surplus, is left to one round a day.
 */

import { asExpectedError, hasCode } from "../../base/errors.ts";
import { waitForAbort } from "../../base/flow/abort.ts";
import type { MirrorId, ObjectId, RemoteBackup } from "../../catalog/model/remote-types.ts";
import { isFinished, isPoint } from "../../catalog/remotes/backups.ts";
import { type FoundMirror, uncopiedBackups } from "../../catalog/remotes/mirrors.ts";
import { isBackupDamage, isReadable } from "../../remote/backups/backup-object.ts";
import { copyCover } from "../../remote/backups/copy-backup.ts";
import { openRemoteBackup } from "../../remote/backups/open-backup.ts";
import { ownerKey } from "../../remote/layout.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import { maxSuspects } from "../confirm-unused.ts";
import type { MaintenanceOptions } from "../options.ts";
import { checkBackup } from "../remote/check-backup.ts";
import { RemoteContext } from "../remote/context.ts";
import { sharedUpTo } from "../remote-ownership.ts";
import { ObjectCopier } from "./object-copier.ts";
import { noteMirror, openMirror, openOwnedMirror, requireMirror } from "./open-mirror.ts";
import {
  abortAbandoned,
  deleteFreed,
  emptyMirror,
  expiredIds,
  findSurplus,
  mayPrune,
  surveyCovers,
} from "./prune-mirror.ts";

/** Resolves once `signal` has aborted and the job has ended. */
export async function runMirror(options: MaintenanceOptions, found: FoundMirror, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return;
  const { id, name } = found.mirror;
  const context = new RemoteContext(options, { ...found.backup, name }, signal);
  const mirror = new MirrorJob(context, id);
  const { retryMs, maxRetryMs } = context.tuning;
  const backoff = () => ({ firstMs: retryMs, maxMs: maxRetryMs, random: options.random.random });
  const job = options.jobs.add({ name: "mirror", remote: name, step: () => mirror.step(), backoff, until: signal });
  job.wake();
  await waitForAbort(signal);
  await job.close();
  mirror.close();
}

/** How many polls pass between two looks for a mirror that is away. */
const pollsWhileAway = 10;
/** A round is long if it takes this many times the longest wait for a retry, so an hour. */
const longRoundRetries = 60;

class MirrorJob {
  readonly #context: RemoteContext;
  readonly #id: MirrorId;
  readonly #copier: ObjectCopier;
  /** No clone of this machine knows a backup that was begun after this log entry. */
  readonly #startIndex: number;
  #roundMs = Number.NEGATIVE_INFINITY;
  #comparedMs = Number.NEGATIVE_INFINITY;
  #lastRoundTookMs = Number.POSITIVE_INFINITY;
  #needsCollection = true;
  /** The surplus that is confirmed and not yet deleted. A retry takes it, and so needs no new check of the catalog. */
  #surplus: readonly ObjectId[] = [];
  #hasFailed = true;
  /** The backup has returned the cover of a point from before its late uploads, and may go on doing so. */
  #hasStaleCover = false;

  constructor(context: RemoteContext, id: MirrorId) {
    this.#context = context;
    this.#id = id;
    this.#startIndex = context.options.replication.applied;
    this.#copier = new ObjectCopier(context, id);
  }

  close(): void {
    this.#copier.close();
  }

  async step(): Promise<number> {
    const context = this.#context;
    const { pollMs, maxRetryMs } = context.tuning;
    try {
      if (!this.#isDue()) return pollMs;
      // A disk may be away for weeks. That is no failure of this job, and must cost the backup no requests.
      if (this.#hasFailed && !(await this.#answers())) return pollsWhileAway * pollMs;
      this.#hasFailed = true;
      this.#hasStaleCover = false;
      await (this.#found.mirror.state === "emptying" ? this.#empty() : this.#advance());
      this.#hasFailed = false;
      return this.#hasStaleCover || this.#copier.needsComparison ? maxRetryMs : 0;
    } finally {
      // The backup must not wait for a mirror that fails.
      if (!context.signal.aborted && this.#found.mirror.state === "switching")
        await noteMirror(context, this.#id, { step: "resume" });
    }
  }

  get #found(): FoundMirror {
    return requireMirror(this.#context, this.#id);
  }

  /** Until a new leader knows that no copy uses the backup, it could not delete what the backup must not inherit. */
  get #isPromoting(): boolean {
    const { options, id } = this.#context;
    return this.#found.mirror.promotion !== undefined && sharedUpTo(options, id) === undefined;
  }

  #isDue(): boolean {
    const context = this.#context;
    const { clock, tuning } = context;
    const found = this.#found;
    const { backup, mirror } = found;
    if (backup.isReadOnly || backup.isForeign) return false;
    if (mirror.state === "emptying") return sharedUpTo(context.options, context.id) === undefined;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#comparedMs >= tuning.listEveryMs) this.#copier.forget();
    if (this.#hasFailed || this.#copier.needsComparison || this.#isPromoting) return true;
    if (mirror.suspects !== undefined) return true;
    const { copyEveryMs } = mirror.settings;
    const hasPaused = nowMs - this.#roundMs >= copyEveryMs;
    const { backupEveryMs } = backup.settings;
    const isSlowerThanBackup = backupEveryMs > 0 && backupEveryMs < copyEveryMs;
    if (uncopiedBackups(found).length > 0 && (hasPaused || !isSlowerThanBackup)) return true;
    return hasPaused && (this.#needsCollection || expiredIds(found).length > 0) && mayPrune(context, this.#id);
  }

  async #answers(): Promise<boolean> {
    const context = this.#context;
    try {
      await (await openMirror(context, this.#id)).store.list(ownerKey, undefined, context.signal);
      return true;
    } catch (error) {
      if (!hasCode(error, "remote-unreachable")) throw error;
      return false;
    }
  }

  #empty(): Promise<void> {
    // The removal may be cancelled halfway.
    this.#copier.forget();
    return emptyMirror(this.#context, this.#id);
  }

  async #advance(): Promise<void> {
    const context = this.#context;
    const isPromoting = this.#isPromoting;
    // The former backup may be removed right after the switch, so the last listing is not enough.
    if (isPromoting) this.#copier.forget();
    const isWhole = await this.#round({ collects: isPromoting });
    if (!isWhole || !isPromoting || this.#hasStaleCover || this.#isCatchingUp()) return;
    await noteMirror(context, this.#id, { step: "pause" });
    // From here on the backup stands still, so one more round leaves nothing out.
    if (this.#found.mirror.state !== "switching" || !(await this.#round({ collects: true }))) return;
    // Applying the command stops this job, so the outcome is awaited without its signal.
    const outcome = await context.options.replication.propose({
      type: "note-mirror",
      mirrorId: this.#id,
      step: "switch",
    });
    if (outcome.type === "done") context.logger.info("a mirror has become the backup");
  }

  /** The pause lasts as long as it takes to copy what came during the round before. So it waits while rounds get shorter, or are long. */
  #isCatchingUp(): boolean {
    const { clock, tuning } = this.#context;
    const tookMs = clock.monotonicMs() - this.#roundMs;
    const isCatchingUp = tookMs > tuning.maxRetryMs && tookMs < this.#lastRoundTookMs / 2;
    this.#lastRoundTookMs = isCatchingUp ? tookMs : Number.POSITIVE_INFINITY;
    return isCatchingUp || tookMs > longRoundRetries * tuning.maxRetryMs;
  }

  /** Returns whether it has left nothing to do. */
  async #round({ collects }: { readonly collects: boolean }): Promise<boolean> {
    const context = this.#context;
    const { remote: target, wasOwnerless } = await openOwnedMirror(context, this.#id);
    this.#roundMs = context.clock.monotonicMs();
    if (wasOwnerless) this.#copier.forget();
    try {
      await this.#findLoss(target);
      if (this.#copier.needsComparison) await this.#compare(target);
      const isCollecting = (collects || this.#needsCollection) && mayPrune(context, this.#id);
      if (collects) this.#surplus = [];
      const surplus = isCollecting ? await this.#findSurplus(target) : [];
      const ids = expiredIds(this.#found);
      if (!(await this.#copyBackups(target))) return false;
      if (!(await this.#deleteFreed(ids, surplus))) return true;
      if (isCollecting) await abortAbandoned(context, target.store);
      if (isCollecting) this.#needsCollection = surplus.length >= maxSuspects;
      return !this.#needsCollection;
    } catch (error) {
      if (hasCode(error, "remote-full")) await this.#makeRoom(target).catch(asExpectedError);
      throw error;
    }
  }

  async #findLoss(target: OpenRemote): Promise<void> {
    const { absentIds } = await surveyCovers(this.#context, this.#id, target.store);
    if (absentIds.length === 0) return;
    this.#copier.forget();
    const deleted = expiredIds(this.#found).filter((id) => absentIds.includes(id));
    await noteMirror(this.#context, this.#id, { deleted, ...(absentIds.length > deleted.length && { hasLoss: true }) });
  }

  async #compare(target: OpenRemote): Promise<void> {
    const startedMs = this.#context.clock.monotonicMs();
    await this.#copier.compare(target);
    this.#comparedMs = startedMs;
    this.#needsCollection = true;
    this.#surplus = [];
  }

  async #findSurplus(target: OpenRemote): Promise<readonly ObjectId[]> {
    if (this.#surplus.length === 0) this.#surplus = await findSurplus(this.#context, target.store);
    return this.#surplus;
  }

  async #deleteFreed(ids: readonly string[], surplus: readonly ObjectId[]): Promise<boolean> {
    const isDeleted = await deleteFreed(this.#context, this.#id, { ids, surplus });
    if (isDeleted) this.#surplus = [];
    return isDeleted;
  }

  /** Deletes before the new backups are there, so the mirror falls back to an older one for a while. */
  async #makeRoom(target: OpenRemote): Promise<void> {
    if (!mayPrune(this.#context, this.#id)) return;
    const surplus = await this.#findSurplus(target);
    await this.#deleteFreed(expiredIds(this.#found), surplus);
  }

  async #copyBackups(target: OpenRemote): Promise<boolean> {
    const context = this.#context;
    const wanted = uncopiedBackups(this.#found);
    if (wanted.length > 0) await noteMirror(context, this.#id, { begun: wanted.map(({ id }) => id) });
    if (!(await this.#copier.catchUp(target))) return false;
    await this.#recheck(target);
    const copied: string[] = [];
    try {
      for (const backup of wanted.toReversed()) if (await this.#copyCover(target, backup)) copied.push(backup.id);
    } finally {
      if (copied.length > 0 && !context.signal.aborted) await this.#count(target, copied);
    }
    return true;
  }

  async #recheck(target: OpenRemote): Promise<void> {
    const context = this.#context;
    const { suspects, backups } = this.#found.mirror;
    if (suspects === undefined) return;
    await this.#copier.recheck(target, suspects);
    for (const backup of backups.filter(({ hasDamage }) => hasDamage)) {
      const read = async () => {
        const opened = await openRemoteBackup(
          { store: target.store, keys: target.keys, id: backup.id },
          context.signal,
        );
        if (opened.cover.runs === undefined) await opened.read(async () => undefined);
      };
      if ((await isReadable(read)) || (await this.#copyCover(target, backup))) continue;
      if (!expiredIds(this.#found).includes(backup.id)) await noteMirror(context, this.#id, { hasLoss: true });
    }
    await noteMirror(context, this.#id, { rechecked: suspects.index });
  }

  /**
   * A clone of this machine and of its backup's disk takes this job's new objects for surplus, until the mirror has a
   * cover that the clone does not know. So up to the first such cover, the objects are listed again after the covers.
   */
  async #count(target: OpenRemote, copied: readonly string[]): Promise<void> {
    if (this.#found.mirror.backups.every(({ index }) => index <= this.#startIndex)) await this.#copier.compare(target);
    await noteMirror(this.#context, this.#id, { copied });
  }

  async #copyCover(target: OpenRemote, { id }: RemoteBackup): Promise<boolean> {
    const context = this.#context;
    const listed = () =>
      context
        .record()
        .backups.filter(isFinished)
        .find((each) => each.id === id);
    const backup = listed();
    // The objects of one that has expired may have gone before they were copied.
    if (backup === undefined) return false;
    try {
      const cover = await copyCover({ source: await context.open(), target, id }, context.signal);
      const isStale = isPoint(backup) && !isPoint(cover);
      this.#hasStaleCover ||= isStale;
      return !isStale;
    } catch (error) {
      if (!isBackupDamage(error)) throw error;
      await checkBackup(context, backup);
      if (listed() !== undefined) throw error;
      return false;
    }
  }
}
