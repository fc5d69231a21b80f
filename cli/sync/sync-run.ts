/**
 * Executes the transfers and deletions of one `deposito sync`, or predicts them in a dry run, and counts the outcomes
 * for the summary.
 */

import type { ReportedLinks } from "../download/download-target.ts";
import { CommandError } from "../errors/command-error.ts";
import type { TransferProgress } from "../output/progress.ts";
import type { Session } from "../session.ts";
import { AdaptiveConcurrency, concurrencyFor } from "../transfer/adaptive-concurrency.ts";
import { inParallel } from "../transfer/in-parallel.ts";
import { hasSameBytes } from "./compare-files.ts";
import type { Direction, Removal, RequiredWork, SyncOutcome } from "./direction.ts";
import type { SyncPair } from "./list-files.ts";

interface RunOptions {
  readonly dryRun: boolean;
  /** What happens to a file with other bytes that is newer at the destination. */
  readonly onNewer: "refuse" | "skip" | "replace";
  readonly parallel: number | undefined;
  readonly links: ReportedLinks;
}

/** One run of a sync. Each file is counted once, under its outcome; no count is derived from the others. */
export class SyncRun {
  readonly #session: Session;
  readonly #direction: Direction;
  readonly #options: RunOptions;
  readonly #counts = { copied: 0, recounted: 0, same: 0, newer: 0, removed: 0, kept: 0, failed: 0 };

  constructor(session: Session, direction: Direction, options: RunOptions) {
    this.#session = session;
    this.#direction = direction;
    this.#options = options;
  }

  /** Counts files that are already up to date. */
  skip(count: number): void {
    this.#counts.same += count;
  }

  async apply(pairs: readonly SyncPair[], work: RequiredWork): Promise<void> {
    if (pairs.length === 0) return;
    const { output } = this.#session;
    const { dryRun, parallel } = this.#options;
    const direction = this.#direction;
    const bytesOf = (pair: SyncPair) => (work === "bytes" ? direction.sizeOf(pair) : 0);
    const totalBytes = pairs.reduce((sum, pair) => sum + bytesOf(pair), 0);
    const progress = await output.openProgress(pairs.length, dryRun || work !== "bytes" ? undefined : totalBytes);
    const syncFile = async (pair: SyncPair) => {
      const transfer = progress.start(direction.nameOf(pair));
      await this.#count(pair, () => this.#syncFile(pair, work, transfer));
      transfer.end();
    };
    // A dry run is sequential, so that its output has a stable order.
    await inParallel(pairs, parallel ?? (dryRun ? 1 : concurrencyFor(pairs.length, totalBytes)), syncFile, bytesOf);
    output.closeProgress();
  }

  /**
   * Deletes nothing after a failure. A dry run lists the files anyway, because the failure may not recur in the real
   * run.
   */
  async remove(pairs: readonly SyncPair[]): Promise<void> {
    if (pairs.length === 0) return;
    const { output, exitCode } = this.#session;
    const { dryRun } = this.#options;
    if (exitCode !== 0 && !dryRun) return output.note(output.texts.nothingDeleted);
    await inParallel(pairs, new AdaptiveConcurrency(), (pair) =>
      this.#count(pair, async () => {
        if (!dryRun) return await this.#direction.remove(pair);
        this.#announce(pair, "remove");
        return "removed";
      }),
    );
  }

  get summary(): string {
    const { syncSummary, syncPlanSummary, syncCounts } = this.#session.output.texts;
    const { copied, same, removed } = this.#counts;
    const others = (["recounted", "newer", "failed"] as const)
      .filter((kind) => this.#counts[kind] > 0)
      .map((kind) => syncCounts[kind](this.#counts[kind]));
    if (this.#options.dryRun) return [syncPlanSummary(copied, removed, same), ...others].join(", ");
    const removals = removed > 0 ? [syncCounts.removed(removed)] : [];
    return [syncSummary(copied, same), ...removals, ...others].join(", ");
  }

  async #syncFile(pair: SyncPair, work: RequiredWork, transfer: TransferProgress): Promise<SyncOutcome> {
    const { output, signal } = this.#session;
    const { dryRun, onNewer } = this.#options;
    const direction = this.#direction;
    const texts = output.texts.syncNewer;
    const name = direction.nameOf(pair);
    const isNewer = onNewer !== "replace" && work === "bytes" && direction.isNewerAtDestination(pair);
    if (isNewer && !(await hasSameBytes(pair, signal))) {
      if (onNewer === "refuse")
        this.#session.fail(new CommandError("conflict", texts.refused(name), texts.refusedHint));
      else if (dryRun) output.result({ name, would: "keep" }, `${texts.wouldKeep}  ${name}`);
      else output.result({ name, outcome: "kept" }, `${texts.kept}  ${name}`);
      return "newer";
    }
    // Setting the time back would let an edit from between the two times replace this file later.
    if (onNewer === "skip" && isNewer && !direction.needsReplicas(pair)) return "same";
    return await (dryRun ? this.#predict(pair, work) : direction.apply(pair, work, transfer));
  }

  async #count(pair: SyncPair, action: () => Promise<SyncOutcome | Removal>): Promise<void> {
    let outcome: SyncOutcome | Removal | "failed" = "failed";
    await this.#session.attempt(this.#direction.nameOf(pair), () =>
      this.#options.links.reportOnce(async () => {
        outcome = await action();
      }),
    );
    this.#counts[outcome] += 1;
  }

  async #predict(pair: SyncPair, work: RequiredWork): Promise<SyncOutcome> {
    this.#session.signal.throwIfAborted();
    const outcome = await this.#direction.predict(pair, work);
    if (outcome !== "same") this.#announce(pair, outcome === "copied" ? "copy" : "recount");
    return outcome;
  }

  #announce(pair: SyncPair, would: "copy" | "recount" | "remove"): void {
    const { output } = this.#session;
    const name = this.#direction.nameOf(pair);
    output.result({ name, would }, `${output.texts.would[would]}  ${name}`);
  }
}
