/**
 * Periodically scans the catalog for this node's tasks (replicas to pull or delete) and passes them to the reconciler.
 * This catches tasks whose change notification was missed, mostly those from before the node started.
 */

import { sleep } from "../../base/flow/abort.ts";
import type { Throttle } from "../../base/flow/background-throttle.ts";
import type { Job } from "../../base/flow/job.ts";
import type { TaskRow } from "../../catalog/model/types.ts";
import { taskRange } from "../../catalog/tables/keys.ts";
import { type Row, taskOfRow } from "../../catalog/tables/read-rows.ts";
import type { Replication } from "../../consensus/types.ts";
import type { MaintenanceOptions } from "../options.ts";
import type { LostFileSearch } from "./lost-file-search.ts";
import type { PullAdmission } from "./pull-admission.ts";
import { throttledScan } from "./throttled-scan.ts";

/** The minimum pause between scans. The pause is also at least as long as the last scan took. */
const minPauseMs = 30_000;
/** Retry delay while the reconciler's queue is full. */
const retryMs = 1000;

export interface TaskScannerOptions extends Pick<MaintenanceOptions, "self" | "clock" | "jobs"> {
  readonly replication: Pick<Replication, "catalog" | "totals">;
  readonly throttle: Throttle;
  /** Whether pulls are in flight, which count as work of the repair job. */
  readonly isPulling?: () => boolean;
  readonly admission?: Pick<PullAdmission, "isWaiting" | "evictionCausedAt">;
}

type Search = Pick<LostFileSearch, "isDue" | "markStarted" | "reschedule">;
const noSearch: Search = { isDue: () => false, markStarted: () => undefined, reschedule: () => undefined };

/** When the tasks of one kind are scanned next. */
interface ScanSchedule {
  readonly state: TaskRow["state"];
  dueMs: number;
  isRequested: boolean;
}

/**
 * Skips the scan if the catalog's totals show no tasks. Pulls and deletions are scanned separately, so that pulls do
 * not wait behind millions of deletions.
 */
export class TaskScanner {
  readonly #options: TaskScannerOptions;
  readonly #enqueue: (row: TaskRow, isSearch: boolean) => boolean;
  readonly #search: Search;
  readonly #schedules: readonly ScanSchedule[];
  readonly #jobs: readonly Job[];

  /**
   * `enqueue` accepts a task, or returns false if its queue is full. When `search` is due, all missing replicas are
   * passed with `isSearch` set.
   */
  constructor(
    options: TaskScannerOptions,
    enqueue: (row: TaskRow, isSearch: boolean) => boolean,
    search: Search = noSearch,
  ) {
    this.#options = options;
    this.#enqueue = enqueue;
    this.#search = search;
    this.#schedules = (["missing", "pendingDeletion"] as const).map((state) => ({
      state,
      dueMs: 0,
      isRequested: true,
    }));
    this.#jobs = this.#schedules.map((schedule) => {
      const step = (signal: AbortSignal) => this.#runPass(schedule, signal);
      const remaining = () => this.#countTasks(schedule);
      if (schedule.state === "pendingDeletion")
        return options.jobs.add({ name: "deletion-scan", step, details: () => ({ remaining: remaining() }) });
      const state = () => (options.isPulling?.() === true ? "running" : "idle");
      return options.jobs.add({
        name: "repair",
        step,
        details: () => ({ state: state(), remaining: remaining() }),
        waitsForSpace: () => options.admission?.isWaiting === true,
        evictionCausedAt: () => options.admission?.evictionCausedAt ?? 0,
      });
    });
  }

  start(): void {
    for (const job of this.#jobs) job.wake();
  }

  /** Shows a failed pull as the last error of the repair job. */
  notePullError(error: unknown): void {
    this.#jobs[0]?.noteError(error);
  }

  /** Requests an early scan because a task was dropped. Without `state`, both kinds are scanned. */
  requestScan(state?: TaskRow["state"]): void {
    for (const schedule of this.#schedules)
      if (state === undefined || state === schedule.state) schedule.isRequested = true;
  }

  async close(): Promise<void> {
    await Promise.all(this.#jobs.map((job) => job.close()));
  }

  async #runPass(schedule: ScanSchedule, signal: AbortSignal): Promise<number> {
    const { clock } = this.#options;
    const startedMs = clock.monotonicMs();
    const isSearch = schedule.state === "missing" && this.#search.isDue();
    if (!schedule.isRequested && !isSearch && startedMs < schedule.dueMs) return retryMs;
    schedule.isRequested = false;
    if (isSearch) this.#search.markStarted();
    try {
      if (this.#countTasks(schedule) > 0) await this.#scan(schedule, isSearch, signal);
    } catch (error) {
      if (isSearch) this.#search.reschedule();
      throw error;
    } finally {
      const nowMs = clock.monotonicMs();
      schedule.dueMs = nowMs + Math.max(minPauseMs, nowMs - startedMs);
    }
    return retryMs;
  }

  async #scan({ state }: ScanSchedule, isSearch: boolean, signal: AbortSignal): Promise<void> {
    const { clock, self } = this.#options;
    const range = taskRange(self, undefined);
    const read = (row: Row) => {
      const task = taskOfRow(row);
      return task.state === state ? task : undefined;
    };
    for await (const tasks of throttledScan(this.#options, { signal, range, read }))
      for (const task of tasks) {
        while (!signal.aborted && !this.#enqueue(task, isSearch)) await sleep(clock, retryMs, signal);
        if (signal.aborted) return;
      }
  }

  #countTasks({ state }: ScanSchedule): number {
    const { replication, self } = this.#options;
    return replication.totals().nodes.get(self)?.[state] ?? 0;
  }
}
