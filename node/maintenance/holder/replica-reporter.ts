import type { Clock } from "../../base/clock.ts";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { unlessAborted } from "../../base/flow/abort.ts";
import type { NodeId } from "../../base/ids.ts";
import { invariant } from "../../base/invariant.ts";
import type { Logger } from "../../base/telemetry/logger.ts";
import type { ReplicaReport } from "../../catalog/commands/command-types.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { memberInEpoch } from "../../catalog/placement/members.ts";
import { readLastReport, readMembers } from "../../catalog/tables/read-rows.ts";
import { staleDirectoryError } from "../../consensus/membership/start-counter.ts";
import type { Replication } from "../../consensus/types.ts";
import type { LocalDisk } from "../local-disk.ts";

/** Reports that one command carries at most. */
const maxReportsPerCommand = 256;
/** From one command to the next, at least, unless there are that many: each costs every node more than a report in it does. */
const batchWindowMs = 200;
/** After a proposal without an answer, the same reports are proposed again this much later. */
const retryMs = 500;

interface Waiter {
  /** Undefined: only to be heard. */
  readonly report: ReplicaReport | undefined;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Brings a node's reports into the log, many in one command, one command at a time. A report whose command may have
 * been lost is proposed again: `decide` ignores what no longer fits, and what comes behind a younger one.
 *
 * Each start of the node is known by its reports. So an older copy of its data directory, a snapshot that was put back, is told
 * by a report of a later start: it would count on replicas that it does not have, and nothing that it reports would be taken.
 */
export class ReplicaReporter {
  readonly #self: NodeId;
  readonly #replication: Replication;
  readonly #holder: Pick<LocalDisk, "lastStaged">;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #onFatal: (error: unknown) => void;
  #waiting: Waiter[] = [];
  #isProposing = false;
  readonly #closing = new AbortController();
  /** Set while nothing is proposed: others gather. */
  #cancelPause: (() => void) | undefined;
  #lastFlushMs = Number.NEGATIVE_INFINITY;
  #startAnnounced: Promise<void> | undefined;

  constructor(options: {
    readonly self: NodeId;
    readonly replication: Replication;
    readonly holder: Pick<LocalDisk, "lastStaged">;
    readonly clock: Clock;
    readonly logger: Logger;
    /** Told `data-directory-foreign` when this is an older copy of the node's directory, and `storage-failed`. */
    readonly onFatal: (error: unknown) => void;
  }) {
    this.#self = options.self;
    this.#replication = options.replication;
    this.#holder = options.holder;
    this.#clock = options.clock;
    this.#logger = options.logger;
    this.#onFatal = options.onFatal;
  }

  /** Resolves once the report is decided and applied here. @throws {DepositoError} `no-quorum` when closed before. */
  add(report: ReplicaReport): Promise<void> {
    return this.#add(report);
  }

  #add(report: ReplicaReport | undefined): Promise<void> {
    if (this.#closing.signal.aborted) return Promise.reject(stoppingError());
    return new Promise((resolve, reject) => {
      this.#waiting.push({ report, resolve, reject });
      this.#flushIfDue();
    });
  }

  /**
   * Resolves once no report of an earlier start of this node can come to pass any more: nothing may be deleted before, as such
   * a report might tell of it. It waits its turn: a command that overtook another would make that one late.
   * @throws {DepositoError} `no-quorum` when closed before.
   */
  announceStart(): Promise<void> {
    this.#startAnnounced ??= this.#add(undefined);
    return this.#startAnnounced;
  }

  /** Reports that are not decided yet are made again by the next run of this node. */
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
    const nowMs = this.#clock.monotonicMs();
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
        this.#onFatal(error);
      }
      if (error instanceof DepositoError) this.#retry(batch, error);
      else for (const { reject } of batch) reject(error);
    }
    this.#isProposing = false;
    this.#flushIfDue();
  }

  async #proposeReports(reports: readonly ReplicaReport[]): Promise<void> {
    // An older catalog does not know yet what else this node has reported.
    await unlessAborted(this.#closing.signal, this.#replication.caughtUp);
    const { epoch, startCounter } = this.#replication;
    this.#rejectStaleDirectory();
    const position = await startCounter.nextPosition();
    const outcome = await this.#replication.propose({
      type: "report-replicas",
      node: this.#self,
      life: epoch,
      position,
      reports,
    });
    if (outcome.type === "refused") throw refusalError(outcome);
    invariant(outcome.type === "done", () => `replica reports: ${outcome.type}`);
  }

  /**
   * Where the copy was made while the node ran, and it was not started since, the fence may tell: none is ordered behind what was staged.
   * @throws {DepositoError} `data-directory-foreign`
   */
  #rejectStaleDirectory(): void {
    const { catalog, epoch, startCounter } = this.#replication;
    const fence = memberInEpoch(readMembers(catalog), this.#self, epoch)?.collectionFence ?? 0;
    if (startCounter.isOlderThan(readLastReport(catalog, this.#self), epoch) || fence > this.#holder.lastStaged)
      throw staleDirectoryError(this.#self);
  }

  #retry(batch: readonly Waiter[], error: Error): void {
    if (this.#closing.signal.aborted) {
      for (const { reject } of batch) reject(stoppingError());
      return;
    }
    this.#logger.info({ reports: batch.length, err: error }, "replica reports are proposed again");
    this.#waiting.unshift(...batch);
    this.#pause(retryMs);
  }

  #pause(delayMs: number): void {
    this.#cancelPause = this.#clock.after(delayMs, () => {
      this.#cancelPause = undefined;
      this.#flushIfDue();
    });
  }
}

function stoppingError(): DepositoError {
  return new DepositoError("no-quorum", "this node is stopping");
}
