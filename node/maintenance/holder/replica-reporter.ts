/**
 * Proposes this node's replica reports (`made`, `lost`, `dropped`) to the log, in batches and one command at a time. It
 * also detects that the node was started from a stale copy of its data directory.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import { unlessAborted } from "../../base/flow/abort.ts";
import { invariant } from "../../base/invariant.ts";
import type { ReplicaReport } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { memberInEpoch } from "../../catalog/placement/members.ts";
import { readMembers } from "../../catalog/tables/read-rows.ts";
import { OutdatedDirectoryError } from "../../consensus/membership/outdated-directory.ts";
import { acceptedReportOf } from "../../consensus/membership/start-counter.ts";
import type { LocalDisk } from "../local-disk.ts";
import type { MaintenanceOptions } from "../options.ts";

const maxReportsPerCommand = 256;
/**
 * The minimum interval between commands, unless a batch is full. A command costs every node more than a report in it
 * does.
 */
const batchWindowMs = 200;
/** Delay before retrying a proposal that got no response. */
const retryMs = 500;

/** `onFatal` is called with `data-directory-foreign` if the data directory is a stale copy, or with `storage-failed`. */
interface ReplicaReporterOptions
  extends Pick<MaintenanceOptions, "self" | "replication" | "clock" | "logger" | "onFatal"> {
  readonly holder: Pick<LocalDisk, "lastWriteSequence">;
}

interface Waiter {
  /** Undefined for the announcement of a start, which carries no report. */
  readonly report: ReplicaReport | undefined;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Retrying a command that may have been lost is safe: `decide` ignores reports that are obsolete or arrive after newer
 * ones.
 *
 * Each report identifies the start of the node that sent it. If the catalog has a report from a later start, this data
 * directory is stale, such as a restored disk snapshot. The node must then stop: it would count on replicas that it
 * lacks, and all its reports would be ignored.
 */
export class ReplicaReporter {
  readonly #options: ReplicaReporterOptions;
  #waiting: Waiter[] = [];
  #isProposing = false;
  readonly #closing = new AbortController();
  /** Set during a pause, in which reports accumulate. */
  #cancelPause: (() => void) | undefined;
  #lastFlushMs = Number.NEGATIVE_INFINITY;
  #startAnnounced: Promise<void> | undefined;

  constructor(options: ReplicaReporterOptions) {
    this.#options = options;
  }

  /**
   * Resolves once the report is committed and applied here.
   * @throws {DepositoError} `no-quorum` if the reporter closes first.
   */
  add(report: ReplicaReport): Promise<void> {
    return this.#add(report);
  }

  #add(report: ReplicaReport | undefined): Promise<void> {
    if (this.#closing.signal.aborted) return Promise.reject(stoppingError());
    return new Promise((resolve, reject) => {
      // Deferred, or the first report of a batch of replicas would take a command of its own.
      if (this.#waiting.push({ report, resolve, reject }) === 1) queueMicrotask(() => this.#flushIfDue());
    });
  }

  /**
   * Resolves once no report from an earlier start of this node can take effect. Nothing may be deleted before then,
   * since such a report could mark the deleted copy as present. The announcement queues like any report, because a
   * command that overtook another would make that one stale.
   * @throws {DepositoError} `no-quorum` if the reporter closes first.
   */
  announceStart(): Promise<void> {
    this.#startAnnounced ??= this.#add(undefined);
    return this.#startAnnounced;
  }

  /** Rejects the queued reports. The node produces them again after its next start. */
  close(): void {
    this.#closing.abort(stoppingError());
    this.#cancelPause?.();
    for (const { reject } of this.#waiting.splice(0)) reject(stoppingError());
  }

  #flushIfDue(): void {
    if (
      this.#isProposing ||
      this.#closing.signal.aborted ||
      this.#waiting.length === 0 ||
      this.#cancelPause !== undefined
    )
      return;
    const nowMs = this.#options.clock.monotonicMs();
    const waitMs = this.#lastFlushMs + batchWindowMs - nowMs;
    if (waitMs > 0 && this.#waiting.length < maxReportsPerCommand) return this.#pause(waitMs);
    this.#lastFlushMs = nowMs;
    this.#isProposing = true;
    void this.#send(this.#waiting.splice(0, maxReportsPerCommand));
  }

  async #send(batch: readonly Waiter[]): Promise<void> {
    const reports = batch.flatMap(({ report }) => report ?? []);
    try {
      await this.#proposeReports(reports);
      for (const { resolve } of batch) resolve();
    } catch (error) {
      if (hasCode(error, "data-directory-foreign") || hasCode(error, "storage-failed")) {
        this.close();
        this.#options.onFatal(error);
      }
      if (error instanceof DepositoError) this.#retry(batch, error);
      else for (const { reject } of batch) reject(error);
    }
    this.#isProposing = false;
    this.#flushIfDue();
  }

  async #proposeReports(reports: readonly ReplicaReport[]): Promise<void> {
    const { self, replication } = this.#options;
    // A catalog that has not caught up may lack this node's latest reports.
    await unlessAborted(this.#closing.signal, replication.caughtUp);
    const { epoch, startCounter } = replication;
    this.#rejectStaleDirectory();
    const position = await startCounter.nextPosition();
    const outcome = await replication.propose({
      type: "report-replicas",
      node: self,
      membershipEpoch: epoch,
      position,
      reports,
    });
    if (outcome.type === "refused") throw refusalError(outcome);
    invariant(outcome.type === "done", () => `unexpected outcome of replica reports: ${outcome.type}`);
  }

  /**
   * The start counter misses a copy that was taken while the node ran, if the node has not restarted since. The GC
   * fence may reveal that case: a fence above our last staged number proves that this directory is a stale copy.
   * @throws {DepositoError} `data-directory-foreign`
   */
  #rejectStaleDirectory(): void {
    const { self, replication, holder } = this.#options;
    const { catalog, epoch, startCounter } = replication;
    const fence = memberInEpoch(readMembers(catalog), self, epoch)?.collectionFence ?? 0;
    if (startCounter.isOlderThan(acceptedReportOf(catalog, self), epoch) || fence > holder.lastWriteSequence)
      throw new OutdatedDirectoryError(self, readMembers(catalog).length > 1 ? "older" : "needed");
  }

  #retry(batch: readonly Waiter[], error: Error): void {
    if (this.#closing.signal.aborted) {
      for (const { reject } of batch) reject(stoppingError());
      return;
    }
    this.#options.logger.info({ reports: batch.length, err: error }, "retrying replica reports");
    this.#waiting.unshift(...batch);
    this.#pause(retryMs);
  }

  #pause(delayMs: number): void {
    this.#cancelPause = this.#options.clock.after(delayMs, () => {
      this.#cancelPause = undefined;
      this.#flushIfDue();
    });
  }
}

function stoppingError(): DepositoError {
  return new DepositoError("no-quorum", "this node is stopping");
}
