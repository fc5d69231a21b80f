/**
 * Schedules the pulls by which a node fetches its missing replicas. `PullScheduler` handles priority, concurrency and
 * retries, `PullDutyCycle` leaves half of the time to clients, and `PullRateLimiter` limits the bandwidth.
 */

import type { Clock } from "../../base/clock.ts";
import { ByteThrottle } from "../../base/flow/byte-throttle.ts";
import type { ReplicaLane } from "../../catalog/model/types.ts";
import { type Pull, type PullPriority, PullPriorityQueue, pullLanes } from "./pull-priority-queue.ts";

export interface PullSchedulerOptions<K> {
  readonly clock: Clock;
  /**
   * Queue capacity. A full queue first drops a key that awaits a retry, then the least urgent key. The owner must add
   * dropped keys again.
   */
  readonly maxWaiting: number;
  /** The current concurrency limit, at least 1. A small replica weighs 1, a large one up to `maxPullWeight`. */
  readonly maxWeight: () => number;
  /** Whether clients are active. If so, the scheduler pauses between bursts. */
  readonly hasClientTraffic: () => boolean;
  readonly rates: {
    waitMs(lane: ReplicaLane): number;
    charge(lane: ReplicaLane, bytes: number): void;
  };
  /**
   * Processes a key. Resolves to a retry delay in milliseconds, or to undefined when done. Calls `onTransferred` once
   * the bytes are stored and only the report remains, so that other transfers can start.
   */
  readonly work: (key: K, priority: PullPriority, onTransferred: () => void) => Promise<number | undefined>;
  /** Called when a more urgent key displaced a queued key, which must be added again later. */
  readonly onEvicted: () => void;
  /** Called if `work` rejects, which is a bug. */
  readonly onFatal: (error: unknown) => void;
}

const bytesPerWeight = 32 * 1024;
/** The maximum weight of one replica, however large. */
export const maxPullWeight = 128;
/** The maximum number of keys in flight, including those that only wait for their report. */
const maxInFlight = 2048;

/**
 * Runs `work` for queued keys in the order of `PullPriorityQueue`, within the weight limit, the rate limits and the
 * duty cycle. A key never runs twice concurrently. A key that is added while it runs is run again afterwards, so no
 * change is missed.
 */
export class PullScheduler<K> {
  readonly #options: PullSchedulerOptions<K>;
  readonly #ready = new PullPriorityQueue<K>();
  /** Keys that await a retry, each with the function that cancels its timer. */
  readonly #retryTimers = new Map<K, () => void>();
  /** Keys in flight. `requeued` is set if the key was added again in the meantime. */
  readonly #running = new Map<K, { requeued: PullPriority | undefined }>();
  #weightInFlight = 0;
  readonly #dutyCycle: PullDutyCycle;
  #cancelTimer: (() => void) | undefined;
  readonly #closeWaiters: (() => void)[] = [];
  #isClosed = false;

  constructor(options: PullSchedulerOptions<K>) {
    this.#options = options;
    const { clock, hasClientTraffic } = options;
    this.#dutyCycle = new PullDutyCycle({ clock, hasClientTraffic, onResume: () => this.#startReady() });
  }

  /**
   * Queues `key`. Returns false if the scheduler is closed, or the queue is full of keys that are at least as urgent.
   */
  add(key: K, priority: PullPriority): boolean {
    if (this.#isClosed) return false;
    const running = this.#running.get(key);
    if (running !== undefined) {
      running.requeued = priority;
      return true;
    }
    if (!this.#ready.has(key) && !this.#retryTimers.has(key) && !this.#ensureSlot(priority)) return false;
    this.#retryTimers.get(key)?.();
    this.#retryTimers.delete(key);
    this.#ready.set(key, priority);
    this.#startReady();
    return true;
  }

  /** The number of keys queued in a lane, excluding those that await a retry. */
  waitingIn(lane: ReplicaLane): number {
    return this.#ready.sizeOf(lane);
  }

  get isBusy(): boolean {
    return this.#running.size + this.#ready.size > 0;
  }

  isRunning(key: K): boolean {
    return this.#running.has(key);
  }

  /** Stops starting work, and resolves when the work in flight has finished. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancelTimer?.();
    this.#dutyCycle.close();
    for (const cancel of this.#retryTimers.values()) cancel();
    this.#retryTimers.clear();
    this.#ready.clear();
    if (this.#running.size > 0) await new Promise<void>((resolve) => this.#closeWaiters.push(resolve));
  }

  #ensureSlot(priority: PullPriority): boolean {
    if (this.#ready.size + this.#retryTimers.size < this.#options.maxWaiting) return true;
    // Drop a failed key first: it may keep failing, and would occupy its slot for ever.
    const [failed] = this.#retryTimers;
    if (failed !== undefined) {
      const [key, cancel] = failed;
      cancel();
      return this.#retryTimers.delete(key);
    }
    if (this.#ready.evictLessUrgent(priority) === undefined) return false;
    this.#options.onEvicted();
    return true;
  }

  get #hasCapacity(): boolean {
    return this.#weightInFlight < this.#options.maxWeight() && this.#running.size < maxInFlight;
  }

  #startReady(): void {
    const { rates } = this.#options;
    if (this.#ready.size === 0 || !this.#hasCapacity || !this.#dutyCycle.tryStart()) return;
    while (this.#ready.size > 0 && this.#hasCapacity) {
      const next = this.#ready.take((lane) => rates.waitMs(lane) === 0);
      if (next === undefined) {
        this.#startLater();
        break;
      }
      this.#start(next);
    }
    if (this.#weightInFlight === 0) this.#dutyCycle.end();
  }

  /** All lanes are rate-limited: sets a timer for when the first of them may start. */
  #startLater(): void {
    const { clock, rates } = this.#options;
    // Replace any earlier timer, since a newly added key may have a shorter wait.
    this.#cancelTimer?.();
    const waits = pullLanes.filter((lane) => this.#ready.sizeOf(lane) > 0).map((lane) => rates.waitMs(lane));
    this.#cancelTimer = clock.after(Math.min(...waits), () => {
      this.#cancelTimer = undefined;
      this.#startReady();
    });
  }

  #start({ key, priority }: Pull<K>): void {
    const { rates, work, onFatal } = this.#options;
    const weight = Math.min(Math.max(1, Math.ceil(priority.bytes / bytesPerWeight)), maxPullWeight);
    this.#weightInFlight += weight;
    this.#running.set(key, { requeued: undefined });
    rates.charge(priority.lane, priority.bytes);
    let heldWeight = weight;
    const release = () => {
      this.#weightInFlight -= heldWeight;
      heldWeight = 0;
      if (this.#weightInFlight === 0) this.#dutyCycle.end();
    };
    const onTransferred = () => {
      release();
      if (!this.#isClosed) this.#startReady();
    };
    const finish = (retryMs: number | undefined) => {
      release();
      this.#finish({ key, priority }, retryMs);
    };
    work(key, priority, onTransferred).then(finish, (error: unknown) => {
      finish(undefined);
      onFatal(error);
    });
  }

  #finish({ key, priority }: Pull<K>, retryMs: number | undefined): void {
    const requeued = this.#running.get(key)?.requeued;
    this.#running.delete(key);
    if (this.#isClosed) {
      if (this.#running.size === 0) for (const resolve of this.#closeWaiters.splice(0)) resolve();
      return;
    }
    if (requeued !== undefined) this.#ready.set(key, requeued);
    else if (retryMs !== undefined) {
      const wake = () => {
        this.#retryTimers.delete(key);
        this.#ready.set(key, priority);
        this.#startReady();
      };
      this.#retryTimers.set(key, this.#options.clock.after(retryMs, wake));
    }
    this.#startReady();
  }
}

export interface PullDutyCycleOptions {
  readonly clock: Clock;
  /** Whether clients are active on this node. */
  readonly hasClientTraffic: () => boolean;
  /** Called when a pause ends. */
  readonly onResume: () => void;
}

/** Caps the pause, even after a large replica that took minutes. */
const maxPauseMs = 500;

/**
 * While clients are active, runs pulls in bursts, and pauses after each burst for as long as it took.
 *
 *   no clients       ▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒
 *   with clients     ▒▒▒    ▒▒  ▒▒▒▒▒     ▒▒▒
 *
 * Clients thus get half of the time on any machine: a slow CPU or disk lengthens both the burst and the pause. Pulls
 * that start together also share a transfer, a sync and a report.
 */
export class PullDutyCycle {
  readonly #options: PullDutyCycleOptions;
  /** When the current burst started. */
  #startedMs: number | undefined;
  #cancelPause: (() => void) | undefined;

  constructor(options: PullDutyCycleOptions) {
    this.#options = options;
  }

  /**
   * Whether pulls may start now. While clients are active, this opens a burst, which covers all pulls started in this
   * call.
   */
  tryStart(): boolean {
    const { clock, hasClientTraffic } = this.#options;
    if (!hasClientTraffic()) return true;
    if (this.#startedMs !== undefined || this.#cancelPause !== undefined) return false;
    this.#startedMs = clock.monotonicMs();
    return true;
  }

  /** Ends the burst. Called when no transfer is in flight. */
  end(): void {
    if (this.#startedMs === undefined) return;
    const { clock, onResume } = this.#options;
    const durationMs = clock.monotonicMs() - this.#startedMs;
    this.#startedMs = undefined;
    if (durationMs === 0) return;
    this.#cancelPause = clock.after(Math.min(durationMs, maxPauseMs), () => {
      this.#cancelPause = undefined;
      onResume();
    });
  }

  close(): void {
    this.#startedMs = undefined;
    this.#cancelPause?.();
  }
}

/**
 * Each lane's maximum share of the bandwidth. Repair may use all of it, since files are at risk; rebalancing is never
 * urgent.
 */
const laneShares: Readonly<Record<ReplicaLane, number>> = { repair: 1, change: 1 / 2, rebalance: 1 / 4 };
/** Rate debt up to this does not delay a pull. Otherwise every small replica would wait for a timer. */
const slackMs = 20;

/** Bandwidth limits for pulls: one for each lane, and one for their total. */
export class PullRateLimiter {
  readonly #total: ByteThrottle;
  readonly #lanes: Readonly<Record<ReplicaLane, ByteThrottle>>;

  constructor(clock: Clock, maxMiBPerSecond: number) {
    const rateOf = (lane: ReplicaLane) => new ByteThrottle(clock, maxMiBPerSecond * laneShares[lane]);
    this.#total = new ByteThrottle(clock, maxMiBPerSecond);
    this.#lanes = { repair: rateOf("repair"), change: rateOf("change"), rebalance: rateOf("rebalance") };
  }

  /** Milliseconds until a pull in this lane may start. */
  waitMs(lane: ReplicaLane): number {
    return Math.max(0, Math.max(this.#total.debtMs, this.#lanes[lane].debtMs) - slackMs);
  }

  charge(lane: ReplicaLane, bytes: number): void {
    this.#total.charge(bytes);
    this.#lanes[lane].charge(bytes);
  }
}
