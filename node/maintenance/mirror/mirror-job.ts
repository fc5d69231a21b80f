/**
 * The leader's job for one mirror (decision 73). In this order, the mirror is a whole backup at every moment:
 *
 *   choose the backups ─► copy objects ─► copy covers ─► delete covers ─► delete the surplus objects
 *
 * A *cover* is a backup's own object, from which a restore starts. A *surplus* object is one that nothing needs any
 * more (`prune-mirror.ts`).
 *
 * Each round first lists the covers, which shows a mirror that was emptied or rolled back. Only one round a day lists
 * the objects, to find the absent and the surplus ones. The job only reads the backup.
 */

import { setMaxListeners } from "node:events";
import { asExpectedError, hasCode } from "../../base/errors.ts";
import { waitForAbort } from "../../base/flow/abort.ts";
import type { JobDefinition } from "../../base/flow/job.ts";
import type { MirrorId, RemoteBackup } from "../../catalog/model/remote-types.ts";
import { isFinished, isPoint, isWhole } from "../../catalog/remotes/backups.ts";
import { type FoundMirror, mirrorAsRemote, uncopiedBackups } from "../../catalog/remotes/mirrors.ts";
import { backupKey, isBackupDamage, isReadable } from "../../remote/backups/backup-object.ts";
import { copyCover } from "../../remote/backups/copy-backup.ts";
import { ownerKey } from "../../remote/layout.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import type { MaintenanceOptions } from "../options.ts";
import { checkBackup, readPoint } from "../remote/check-backup.ts";
import { RemoteContext } from "../remote/context.ts";
import { RemoteScrub } from "../remote/scrub.ts";
import { BackupReserve } from "../remote-backup/reserve.ts";
import { sharedUpTo } from "../remote-ownership.ts";
import { findArchive, noteEndOfArchive } from "./archive.ts";
import { CheckedMirror } from "./checked-mirror.ts";
import { ObjectCopier } from "./object-copier.ts";
import { noteMirror, openMirror, openOwnedMirror, requireMirror, whyNoCopying } from "./open-mirror.ts";
import { emptyMirror, MirrorPruner, outdatedPointId } from "./prune-mirror.ts";
import { expiredIds, MirrorSurveyor } from "./survey-mirror.ts";
import { maxPauseRetries, pollsWhileAway, probeStep } from "./watch-mirror.ts";

/** Runs the mirror's jobs: owner check, copying and scrub. Resolves once `signal` has aborted and they have ended. */
export async function runMirror(options: MaintenanceOptions, found: FoundMirror, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return;
  // Every job and every request in flight listens to the signal, so Node's warning about many listeners is turned off.
  setMaxListeners(0, signal);
  const { id, name } = found.mirror;
  const context = new RemoteContext(options, { ...found.backup, name }, signal);
  const mirror = new MirrorJob(context, id);
  const scrub = new RemoteScrub(new CheckedMirror(context, id));
  const mayScrub = () =>
    whyNoCopying(options.replication.catalog, context.record()) === undefined &&
    !requireMirror(context, id).mirror.isArchived;
  const { retryMs, maxRetryMs } = context.tuning;
  const backoff = () => ({ firstMs: retryMs, maxMs: maxRetryMs, random: options.random.random });
  const definitions: readonly JobDefinition[] = [
    { name: "owner-check", step: probeStep(context, id) },
    { name: "mirror", step: () => mirror.step() },
    { name: "scrub", step: async () => (mayScrub() ? await scrub.step() : context.tuning.pollMs) },
  ];
  const jobs = definitions.map((job) => options.jobs.add({ ...job, remote: name, backoff, until: signal }));
  for (const job of jobs) job.wake();
  await waitForAbort(signal);
  await Promise.all(jobs.map((job) => job.close()));
  mirror.close();
}

class MirrorJob {
  readonly #context: RemoteContext;
  readonly #id: MirrorId;
  readonly #copier: ObjectCopier;
  readonly #surveyor: MirrorSurveyor;
  readonly #pruner: MirrorPruner;
  readonly #reserve: BackupReserve;
  /**
   * The mirror's `doubtedAt` at the start of the last round. A new value means that the mirror may have lost objects.
   */
  #doubtedAt: number | undefined;
  #roundMs = Number.NEGATIVE_INFINITY;
  #comparedMs = Number.NEGATIVE_INFINITY;
  #lastRoundTookMs = Number.POSITIVE_INFINITY;
  #hasFailed = true;
  /**
   * Set if the last round copied only the newest point (`#firstPoint`). The next round then copies the other points,
   * even if that newest point has expired meanwhile.
   */
  #hadFirstPoint = false;
  /** The backup has returned the cover of a point from before its late uploads, and may go on doing so. */
  #hasStaleCover = false;

  constructor(context: RemoteContext, id: MirrorId) {
    this.#context = context;
    this.#id = id;
    this.#surveyor = new MirrorSurveyor(context, id);
    this.#pruner = new MirrorPruner(context, id, this.#surveyor);
    this.#reserve = new BackupReserve(context.options);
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

  /**
   * Whether a promotion is requested and may proceed. It waits until the leader has proved that no copy of this cluster
   * uses the mirror. Before that, the leader may not delete the objects that the new backup must not inherit.
   */
  get #isPromoting(): boolean {
    return this.#found.mirror.promotion !== undefined && sharedUpTo(this.#context.options, this.#id) === undefined;
  }

  #isDue(): boolean {
    const context = this.#context;
    const { clock, tuning } = context;
    const found = this.#found;
    const { backup, mirror } = found;
    if (whyNoCopying(context.options.replication.catalog, backup) !== undefined || mirror.isForeign) return false;
    if (mirror.state === "emptying") return sharedUpTo(context.options, this.#id) === undefined;
    if (mirror.unclaimedAt !== undefined) return false;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#comparedMs >= tuning.listEveryMs || mirror.doubtedAt !== this.#doubtedAt) this.#copier.forget();
    if (this.#hasFailed || this.#copier.needsComparison || this.#isPromoting) return true;
    if (mirror.suspects !== undefined) return true;
    const { copyEveryMs } = mirror.settings;
    const hasPaused = nowMs - this.#roundMs >= copyEveryMs;
    const { backupEveryMs } = backup.settings;
    const isSlowerThanBackup = backupEveryMs > 0 && backupEveryMs < copyEveryMs;
    if (uncopiedBackups(found).length > 0 && (hasPaused || !isSlowerThanBackup)) return true;
    return hasPaused && this.#pruner.isDue;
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
    if (!(await this.#round()) || !isPromoting || this.#hasStaleCover || this.#isCatchingUp()) return;
    await noteMirror(context, this.#id, { step: "pause" });
    // From here on the backup stands still, so one more round leaves nothing out.
    this.#pruner.collectSoon();
    if (this.#found.mirror.state !== "switching" || !(await this.#round())) return;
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
    return isCatchingUp || tookMs > maxPauseRetries * tuning.maxRetryMs;
  }

  /** Returns whether it has left nothing to do. */
  async #round(): Promise<boolean> {
    const context = this.#context;
    const target = await openOwnedMirror(context, this.#id);
    this.#roundMs = context.clock.monotonicMs();
    if (this.#found.mirror.doubtedAt !== this.#doubtedAt) this.#copier.forget();
    this.#doubtedAt = this.#found.mirror.doubtedAt;
    try {
      await this.#findLoss(target);
      await this.#keepRoomForMarks(target);
      const first = this.#copier.needsComparison ? this.#firstPoint() : undefined;
      const wanted = first ? [first] : undefined;
      if (first) await noteMirror(context, this.#id, { begun: [first.id] });
      if (this.#copier.needsComparison) await this.#compare(target, first);
      const isCopied = await this.#copyBackups(target, wanted).finally(() => first && this.#copier.forget());
      if (isCopied) this.#hadFirstPoint = first !== undefined;
      if (isCopied) await this.#pruner.prune({ isFull: false });
      return isCopied && first === undefined && !this.#pruner.isDue;
    } catch (error) {
      // The mirror's disk may now stay away until all its points have expired, so `#firstPoint` may be needed again.
      this.#hadFirstPoint = false;
      if (hasCode(error, "remote-full")) await this.#pruner.prune({ isFull: true }).catch(asExpectedError);
      throw error;
    }
  }

  /**
   * The point to copy by itself in this round, if any. A mirror that returns after all its points have expired may have
   * no room for both the old history and the new one. So it first gets only the newest point, after which the old
   * points can be deleted.
   */
  #firstPoint(): RemoteBackup | undefined {
    const found = this.#found;
    const lacking = uncopiedBackups(found).filter((each) => isWhole(each) && !each.hasDamage);
    const isOutdated = expiredIds(found).includes(outdatedPointId(found) ?? "") && found.mirror.suspects === undefined;
    return isOutdated && !this.#hadFirstPoint && lacking.length > 1 ? lacking.at(-1) : undefined;
  }

  /**
   * Reserves space on the mirror for ownership marks (`remote/marks.ts`). Deleting needs a new mark, so a mirror that
   * is completely full could never be freed.
   */
  #keepRoomForMarks(target: OpenRemote): Promise<void> {
    const store = mirrorAsRemote(this.#found);
    const withoutBackups = { ...store, backups: [], settings: { ...store.settings, backupEveryMs: 0 } };
    return this.#reserve.require(target, withoutBackups, this.#context.signal);
  }

  async #findLoss(target: OpenRemote): Promise<void> {
    const { absentIds } = await this.#surveyor.survey(target);
    if (absentIds.length === 0) return;
    this.#copier.forget();
    const deleted = expiredIds(this.#found).filter((id) => absentIds.includes(id));
    await noteMirror(this.#context, this.#id, { deleted, ...(absentIds.length > deleted.length && { hasLoss: true }) });
  }

  async #compare(target: OpenRemote, only: RemoteBackup | undefined): Promise<void> {
    const startedMs = this.#context.clock.monotonicMs();
    await this.#copier.compare(target, only).finally(() => noteEndOfArchive(this.#context, this.#id));
    this.#comparedMs = startedMs;
    this.#pruner.collectSoon();
  }

  async #copyBackups(
    target: OpenRemote,
    wanted: readonly RemoteBackup[] = uncopiedBackups(this.#found),
  ): Promise<boolean> {
    const context = this.#context;
    if (wanted.length > 0) await noteMirror(context, this.#id, { begun: wanted.map(({ id }) => id) });
    if (!(await this.#copier.catchUp(target))) return false;
    await this.#recheck(target);
    // Check the owner again: copying the objects may have taken long, and a new cover changes what a restore gives.
    await openOwnedMirror(context, this.#id, context.tuning.probeEveryMs);
    if (this.#found.mirror.doubtedAt !== this.#doubtedAt) return false;
    const copied: string[] = [];
    let damage: Error | undefined;
    // A point that is damaged or gone on the backup must not hold up the others, so its error is thrown at the end. For
    // example, a restored catalog lists points that the earlier cluster has deleted since.
    const skipDamaged = (error: unknown): false => {
      if (!isBackupDamage(error)) throw error;
      damage = error;
      return false;
    };
    try {
      for (const backup of wanted.toReversed())
        if (await this.#copyCover(target, backup).catch(skipDamaged)) copied.push(backup.id);
    } finally {
      if (copied.length > 0 && !context.signal.aborted) await noteMirror(context, this.#id, { copied });
    }
    if (this.#found.mirror.isOutranked) await this.#surveyor.survey(target);
    if (damage !== undefined) throw damage;
    return true;
  }

  async #recheck(target: OpenRemote): Promise<void> {
    const context = this.#context;
    const { suspects, backups } = this.#found.mirror;
    if (suspects === undefined) return;
    await this.#copier.recheck(target, suspects);
    for (const backup of backups.filter(({ hasDamage }) => hasDamage)) {
      const read = () => readPoint(context, target, backup.id, () => false);
      if ((await isReadable(read)) || (await findArchive(context, this.#id, backupKey(backup.id)))) continue;
      if (await this.#copyCover(target, backup)) continue;
      if (!expiredIds(this.#found).includes(backup.id)) await noteMirror(context, this.#id, { hasLoss: true });
    }
    await noteMirror(context, this.#id, { rechecked: suspects.index });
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
