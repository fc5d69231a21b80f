/**
 * A node's background jobs. A job repeats one step, never two at once, and each step says when the next is due:
 *
 *   idle, standby ── due, or woken ──► running ── fails ──► retrying ── back-off ──► running
 *
 * A step paces its own work with a throttle (`background-throttle.ts`, `byte-throttle.ts`), and stores its position if
 * it has one.
 */

import { alignedDelay, type Clock } from "../clock.ts";
import { DepositoError, isFatalError } from "../errors.ts";
import type { Logger } from "../telemetry/logger.ts";
import { type Backoff, backoffMs, steadyBackoff } from "./backoff.ts";
import type { JobName } from "./job-names.ts";
import { TemporaryCopies } from "./temporary-copies.ts";

/** `standby` is a job that only the leader does, on another node. */
export const jobStates = ["idle", "running", "retrying", "standby"] as const;

/** What only the job itself knows. */
export interface JobDetails {
  /** Replaces `idle`, for a job that is the leader's or whose work goes on between its steps. */
  readonly state?: (typeof jobStates)[number] | undefined;
  /** The part that the job is working on, if it has several. */
  readonly task?: string | undefined;
  /** The completed fraction of the current pass, from 0 to 1. */
  readonly progress?: number | undefined;
  /** How many items wait for the job. */
  readonly remaining?: number | undefined;
  /** When it last finished an item, on the wall clock. */
  readonly lastDoneAt?: number | undefined;
}

export interface JobStatus extends JobDetails {
  readonly name: string;
  readonly remote?: string | undefined;
  readonly state: (typeof jobStates)[number];
  /** How many steps in a row have failed. */
  readonly failures: number;
  /** Stays after the job has recovered. `at` is on the wall clock. */
  readonly lastError?: { readonly at: number; readonly code: string; readonly message: string } | undefined;
}

/** A job whose steps have all failed since `sinceMs`, on the wall clock. */
export interface FailingJob extends Pick<JobStatus, "name" | "remote"> {
  readonly sinceMs: number;
}

export interface JobDefinition {
  readonly name: JobName;
  /** The name of the remote that the job works on. */
  readonly remote?: string | undefined;
  /**
   * Resolves to the delay in milliseconds before the next step, or to undefined to wait for `wake`.
   * @throws {DepositoError} to be retried. Any other error, a failed disk and a damaged catalog stop the node.
   */
  readonly step: (signal: AbortSignal, job: Job) => Promise<number | undefined>;
  /** By default, a failed step is retried every second. */
  readonly backoff?: (error: DepositoError) => Backoff;
  readonly details?: () => JobDetails;
  /** Whether the job holds back work that would cause an eviction. */
  readonly waitsForSpace?: () => boolean;
  /** When the job last took space that eviction must free, on the wall clock; 0 if never. */
  readonly evictionCausedAt?: () => number;
  /** Closes the job when it aborts. */
  readonly until?: AbortSignal;
}

export interface JobsOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called with an error that must stop the node. */
  readonly onFatal: (error: unknown) => void;
}

/** All jobs of one node. */
export class Jobs {
  readonly temporaryCopies: TemporaryCopies;
  readonly #options: JobsOptions;
  readonly #open = new Set<Job>();

  constructor(options: JobsOptions) {
    this.#options = options;
    this.temporaryCopies = new TemporaryCopies(options.clock);
  }

  /** The job is listed until it is closed. Its first step waits for `wake`. */
  add(definition: JobDefinition): Job {
    return new Job(definition, this.#options, this.#open);
  }

  list(): readonly JobStatus[] {
    return [...this.#open].map((job) => job.status());
  }

  spaceReport(): { readonly waitingForSpace: readonly string[]; readonly evictionCausedAt: number } {
    const all = [...this.#open].map((job) => job.definition);
    return {
      waitingForSpace: all.filter((job) => job.waitsForSpace?.()).map(({ name }) => name),
      evictionCausedAt: Math.max(0, ...all.map((job) => job.evictionCausedAt?.() ?? 0)),
    };
  }

  failing(): readonly FailingJob[] {
    return [...this.#open].flatMap((job) => job.failing ?? []);
  }
}

export class Job {
  readonly #definition: JobDefinition;
  readonly #options: JobsOptions;
  readonly #open: Set<Job>;
  readonly #stopping = new AbortController();
  #state: JobStatus["state"] = "idle";
  #failures = 0;
  #failing: FailingJob | undefined;
  #lastError: JobStatus["lastError"];
  #isStepping = false;
  #stepEnded: Promise<void> = Promise.resolve();
  /** When the next step is due, on the monotonic clock. */
  #dueMs = Number.POSITIVE_INFINITY;
  #cancelTimer: (() => void) | undefined;

  constructor(definition: JobDefinition, options: JobsOptions, open: Set<Job>) {
    this.#definition = definition;
    this.#options = options;
    this.#open = open.add(this);
    definition.until?.addEventListener("abort", () => void this.close(), { once: true });
  }

  /** Resolves when the step in flight has ended. */
  get stepEnded(): Promise<void> {
    return this.#stepEnded;
  }

  get definition(): JobDefinition {
    return this.#definition;
  }

  get failing(): FailingJob | undefined {
    return this.#failing;
  }

  get isStepping(): boolean {
    return this.#isStepping;
  }

  /** Starts a step within `delayMs`. A step in flight may have missed the cause, so another follows it. */
  wake(delayMs = 0): void {
    if (this.#stopping.signal.aborted) return;
    const dueMs = this.#options.clock.monotonicMs() + delayMs;
    if (this.#isStepping) this.#dueMs = Math.min(this.#dueMs, dueMs);
    else if (delayMs === 0) this.#start();
    else if (dueMs < this.#dueMs) this.#startAfter(delayMs);
  }

  /** Aborts the step in flight, and resolves when it has ended. */
  async close(): Promise<void> {
    this.#stopping.abort(new DepositoError("no-quorum", "this node is stopping"));
    this.#cancelTimer?.();
    this.#open.delete(this);
    await this.#stepEnded;
  }

  /** Shows the job as idle while its step waits for work. */
  async idleUntil<Result>(work: Promise<Result>): Promise<Result> {
    this.#state = "idle";
    try {
      return await work;
    } finally {
      this.#state = "running";
    }
  }

  /** Records the failure of one item, which the job retries by itself. */
  noteError(error: unknown): void {
    const code = error instanceof DepositoError ? error.code : "internal-error";
    const message = error instanceof Error ? error.message : String(error);
    this.#lastError = { at: Math.round(this.#options.clock.wallMs()), code, message };
  }

  status(): JobStatus {
    const { name, remote, details, waitsForSpace } = this.#definition;
    const { state: between = "idle", ...known } = details?.() ?? {};
    const state = this.#state === "idle" ? between : this.#state;
    if (waitsForSpace?.() === true) known.task = "waiting for space";
    return { name, remote, state, ...known, failures: this.#failures, lastError: this.#lastError };
  }

  #startAfter(delayMs: number): void {
    const { clock } = this.#options;
    this.#cancelTimer?.();
    this.#dueMs = clock.monotonicMs() + delayMs;
    // Aligning would undo a retry's jitter, and could bring it before the time that a remote has asked for.
    const timerMs = this.#state === "retrying" ? delayMs : alignedDelay(clock, delayMs);
    this.#cancelTimer = clock.after(timerMs, () => this.#start());
  }

  #start(): void {
    this.#cancelTimer?.();
    this.#dueMs = Number.POSITIVE_INFINITY;
    this.#isStepping = true;
    this.#state = "running";
    this.#stepEnded = this.#step();
  }

  async #step(): Promise<void> {
    const { clock, onFatal } = this.#options;
    const { signal } = this.#stopping;
    let delayMs: number | undefined;
    try {
      delayMs = await this.#definition.step(signal, this);
      if (!signal.aborted) this.#noteSuccess();
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof DepositoError) || isFatalError(error)) return onFatal(error);
      delayMs = this.#noteFailure(error);
    } finally {
      this.#isStepping = false;
    }
    if (signal.aborted) return;
    const wokenInMs = this.#dueMs - clock.monotonicMs();
    if (wokenInMs <= 0) return this.#start();
    const nextMs = Math.min(delayMs ?? wokenInMs, wokenInMs);
    if (Number.isFinite(nextMs)) this.#startAfter(nextMs);
  }

  #noteSuccess(): void {
    const hadFailed = this.#failures > 0;
    this.#state = "idle";
    this.#failures = 0;
    this.#failing = undefined;
    if (!hadFailed || this.#failingCodes().length > 0) return;
    const { name: job, remote } = this.#definition;
    this.#options.logger.info({ job, remote }, "a background job works again");
  }

  /** Returns the delay before the next attempt. Only a new kind of failure is logged, so an outage takes few lines. */
  #noteFailure(error: DepositoError): number {
    const { name: job, remote, backoff } = this.#definition;
    const isKnown = this.#failingCodes().includes(error.code);
    const level = isKnown ? "debug" : error.code.startsWith("remote-") ? "warn" : "info";
    this.#options.logger[level]({ job, remote, err: error }, "a background job failed; retrying");
    this.#state = "retrying";
    this.#failures += 1;
    const sinceMs = this.#failing?.sinceMs ?? Math.round(this.#options.clock.wallMs());
    this.#failing = { name: job, remote, sinceMs };
    this.noteError(error);
    return backoffMs(backoff?.(error) ?? steadyBackoff(1000), this.#failures, (error.retryAfterSeconds ?? 0) * 1000);
  }

  /** How this job is failing now, and the others for its remote, which mostly fail together. */
  #failingCodes(): readonly string[] {
    const { remote } = this.#definition;
    const related = remote === undefined ? [this] : [...this.#open].filter((job) => job.#definition.remote === remote);
    return related.flatMap((job) => (job.#failures > 0 && job.#state !== "idle" ? (job.#lastError?.code ?? []) : []));
  }
}
