/**
 * Finishes the removal of a remote once no file refers to it: renews the backups on the other remotes, deletes its own
 * backups, its objects and its `owner`, and forgets it. Each step can be repeated, and the operator may cancel the
 * removal between any two. What the cluster does not know stays there, with the objects that it may need. A
 * cluster that is not the owner deletes nothing, and one whose copy may need the remote waits (`../remote-ownership.ts`).
 * Unless the operator has asked for the deletion, and no backup is protected, the remote is only forgotten.
 */

import type { RemoteId, RemoteRecord } from "../../catalog/model/remote-types.ts";
import { defaultBackupOf, isFinished } from "../../catalog/remotes/backups.ts";
import { isDetaching } from "../../catalog/remotes/protection.ts";
import { isDrained, readRemotes, readRemoteTotals } from "../../catalog/remotes/read-remotes.ts";
import { announcesPoints } from "../../catalog/remotes/standby.ts";
import { backupsPrefix, dataPrefix, listObjects, newestPointKey } from "../../remote/layout.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import { unlessForeign } from "../../remote/owner.ts";
import { freeReserve } from "../../remote/reserve-objects.ts";
import { backUp } from "../remote-backup/back-up.ts";
import { deleteBackups } from "../remote-backup/expire.ts";
import type { BackupOptions } from "../remote-backup/write-backup.ts";
import { sharedUpTo } from "../remote-ownership.ts";
import type { RemoteContext } from "./context.ts";
import type { ObjectCollector } from "./object-collector.ts";
import { idInKey } from "./unknown.ts";

export class Drain {
  readonly #context: RemoteContext;
  readonly #collector: ObjectCollector;
  readonly #backupOptions: BackupOptions;
  /** When the remote was found empty, and the other remotes that have got a backup since. */
  #drained:
    | { readonly atMs: number; readonly index: number; readonly changedBy: number; readonly renewed: Set<RemoteId> }
    | undefined;
  /** `changedBy` of the removal for which the catalog has been verified. */
  #confirmed: number | undefined;

  constructor(context: RemoteContext, collector: ObjectCollector, backupOptions: BackupOptions) {
    this.#context = context;
    this.#collector = collector;
    this.#backupOptions = backupOptions;
  }

  get canFinish(): boolean {
    const { options, id } = this.#context;
    const deletesNothing = this.#isDetaching || this.#context.record().isForeign === true;
    return this.#isDrained && (deletesNothing || sharedUpTo(options, id) === undefined);
  }

  get #isDetaching(): boolean {
    return isDetaching(this.#context.options.replication.catalog, this.#context.record());
  }

  get #isDrained(): boolean {
    return isDrained(this.#context.options.replication.catalog, this.#context.record());
  }

  async finish(): Promise<void> {
    const context = this.#context;
    const { id: remoteId, signal } = context;
    if (context.totals().objects > 0 && !(await this.#renewOtherBackups())) return;
    // Without its row of totals, a remote looks empty.
    const record = context.record();
    if (this.#confirmed !== record.changedBy && (await context.confirmUnused([record], isDrained)).length === 0) return;
    this.#confirmed = record.changedBy;
    if (this.#isDetaching) {
      const at = context.clock.wallMs();
      await context.options.replication.propose({ type: "forget-remote", remoteId, acceptLoss: false, at });
      return;
    }
    // The record shows another owner before the removal ends, so that the operator learns that the objects stay.
    const isKnownForeign = context.record().isForeign === true;
    const owned = await (isKnownForeign ? unlessForeign(context.openForEmptying()) : context.openForEmptying());
    await context.barrier();
    const { backups } = context.record();
    if (!this.#isDrained || this.#isDetaching) return;
    if (owned !== undefined) await deleteBackups(owned.store, backups, signal);
    if (backups.length > 0)
      await context.propose({ type: "note-backup", remoteId, expire: backups.map(({ id }) => id) });
    if (!this.#isDrained || (owned !== undefined && this.#awaitsOtherBackups())) return;
    await this.#collector.collectAll({ keepsBytes: owned === undefined });
    if (!this.#isDrained || context.totals().objects > 0) return;
    const isEmptied = owned !== undefined && (await this.#release(owned));
    if (!this.#isDrained) return;
    // Applying the command stops this job, so the outcome is awaited without its signal.
    const outcome = await context.options.replication.propose({ type: "forget-remote", remoteId, acceptLoss: false });
    if (outcome.type === "done") context.logger.info({ isEmptied }, "removed a drained remote");
  }

  /** The other remotes' backups point to the objects here. Returns false while files are still on their way there. */
  async #renewOtherBackups(): Promise<boolean> {
    const { options, clock, tuning, signal, id, logger } = this.#context;
    const { changedBy } = this.#context.record();
    if (this.#drained?.changedBy !== changedBy)
      this.#drained = { atMs: clock.monotonicMs(), index: options.replication.applied, changedBy, renewed: new Set() };
    const { atMs, index, renewed } = this.#drained;
    for (const other of readRemotes(options.replication.catalog)) {
      if (other.id === id || other.state !== "active" || !other.backups.some(isFinished) || renewed.has(other.id))
        continue;
      if (this.#isUploading(other) && clock.monotonicMs() - atMs < tuning.drainWaitMs) return false;
      logger.debug({ other: other.name }, "the removal needs a new backup on another remote");
      await unlessForeign(backUp(this.#backupOptions, other.id, signal));
      renewed.add(other.id);
    }
    // Until a partial backup is followed by a point, a restore takes the one before.
    const awaitsPoint = (other: RemoteRecord) =>
      renewed.has(other.id) && !this.#isFailing(other) && (defaultBackupOf(other)?.index ?? index) < index;
    return (
      clock.monotonicMs() - atMs >= tuning.drainWaitMs || !readRemotes(options.replication.catalog).some(awaitsPoint)
    );
  }

  /** Another remote that is being removed takes no new backup, and keeps its old ones if the removal is cancelled. */
  #awaitsOtherBackups(): boolean {
    const { options, id } = this.#context;
    const isWaitedFor = (other: RemoteRecord) =>
      other.id !== id && other.backups.some(isFinished) && this.#drained?.renewed.has(other.id) !== true;
    return this.#context.totals().objects > 0 && readRemotes(options.replication.catalog).some(isWaitedFor);
  }

  #isUploading(remote: RemoteRecord): boolean {
    const { catalog } = this.#context.options.replication;
    return !this.#isFailing(remote) && readRemoteTotals(catalog, remote.id).missingFiles > 0;
  }

  #isFailing(remote: RemoteRecord): boolean {
    return this.#context.options.remotes.states().some(({ id, failure }) => id === remote.id && failure !== undefined);
  }

  /** Frees the prefix, unless objects remain. Their keys are in `owner`. */
  async #release(owned: OpenRemote): Promise<boolean> {
    const { signal } = this.#context;
    await freeReserve(owned.store, signal);
    for (const prefix of [backupsPrefix, dataPrefix])
      for await (const objects of listObjects(owned.store, prefix, signal))
        if (objects.some(({ key }) => idInKey(prefix, key) !== undefined)) return false;
    if (announcesPoints(this.#context.record())) await owned.store.delete([newestPointKey], signal);
    await owned.releaseOwner(signal);
    return true;
  }
}
