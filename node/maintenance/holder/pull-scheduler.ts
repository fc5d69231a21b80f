import type { Clock } from "../../base/clock.ts";
import { ByteThrottle } from "../../base/flow/byte-throttle.ts";
import type { ReplicaLane } from "../../catalog/model/types.ts";
import { type Pull, type PullPriority, PullPriorityQueue, pullLanes } from "./pull-priority-queue.ts";

export interface PullSchedulerOptions<K> {
  readonly clock: Clock;
  /** How many keys may wait; what failed gives way to any other, and is to be added again, and what is least urgent to more urgent ones. */
  readonly maxWaiting: number;
  /** How much may move at once now: the smallest replica counts 1, a large one as much as `maxPullWeight`. At least 1. */
  readonly maxWeight: () => number;
  /** Whether clients are served beside: then there are rests. */
  readonly hasClientTraffic: () => boolean;
  readonly rates: {
    waitMs(lane: ReplicaLane): number;
    charge(lane: ReplicaLane, bytes: number): void;
  };
  /**
   * Works on a key; answers after how many milliseconds to do so again, or undefined for done. Calls `onTransferred` when its bytes are
   * there and it only waits to tell of them: others may move theirs meanwhile.
   */
  readonly work: (key: K, priority: PullPriority, onTransferred: () => void) => Promise<number | undefined>;
  /** Something had to give way: it must be added again later. */
  readonly onEvicted: () => void;
  /** `work` rejected, which it never may. */
  readonly onFatal: (error: unknown) => void;
}

/** Bytes that count 1. */
const bytesPerWeight = 32 * 1024;
/** What one replica counts at most, however large. */
export const maxPullWeight = 128;
/** Keys under way at most, those too that only wait to tell. */
const maxInFlight = 2048;

/**
 * Which replicas are being made, and which is next: each key at most once at a time, as many at once as the width allows and
 * as fast as the rates allow, in the order of `PullPriorityQueue`, when `PullDutyCycle` lets them begin. A key added while it is worked on is
 * worked on again afterwards, so no change of it goes unseen.
 */
export class PullScheduler<K> {
  readonly #options: PullSchedulerOptions<K>;
  readonly #ready = new PullPriorityQueue<K>();
  /** Keys to come back to, with what cancels their timer. */
  readonly #retryTimers = new Map<K, () => void>();
  /** Keys under way, and how they were added meanwhile. */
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

  /** Works on `key` as soon as its turn comes; false when too much that is no less urgent waits already, or it is closed. */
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

  /** Keys of a lane that wait for their turn; those that wait for their time are left out. */
  waitingIn(lane: ReplicaLane): number {
    return this.#ready.sizeOf(lane);
  }

  isRunning(key: K): boolean {
    return this.#running.has(key);
  }

  /** Starts nothing any more; resolves when what is under way has ended. */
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
    // What failed may fail for ever, and would keep out all others as long.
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

  /** No lane may move now: goes on as soon as one may. */
  #startLater(): void {
    const { clock, rates } = this.#options;
    // What came since may have less to wait for.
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
  /** Whether this node serves clients too. */
  readonly hasClientTraffic: () => boolean;
  /** A rest is over: more may begin. */
  readonly onResume: () => void;
}

/** After a large replica that took minutes, too. */
const maxPauseMs = 500;

/**
 * When replicas may begin to be made: beside clients in turns, after each of which the node rests for as long as the turn took.
 *
 *   alone            ▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒
 *   beside clients   ▒▒▒    ▒▒  ▒▒▒▒▒     ▒▒▒
 *
 * So half of the time is the clients' own, however fast the machine is: where processors or disks are short a turn takes longer, and so
 * does the rest. And what begins together travels together, is synced together and told in one command.
 */
export class PullDutyCycle {
  readonly #options: PullDutyCycleOptions;
  /** When the turn under way began. */
  #startedMs: number | undefined;
  #cancelPause: (() => void) | undefined;

  constructor(options: PullDutyCycleOptions) {
    this.#options = options;
  }

  /** Whether something may begin now; beside clients that begins a turn, and all that begins at once belongs to it. */
  tryStart(): boolean {
    const { clock, hasClientTraffic } = this.#options;
    if (!hasClientTraffic()) return true;
    if (this.#startedMs !== undefined || this.#cancelPause !== undefined) return false;
    this.#startedMs = clock.monotonicMs();
    return true;
  }

  /** Nothing is under way any more. */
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

/** What a lane may have at most: repair everything, since files are at risk; rebalancing is never in a hurry. */
const laneShares: Readonly<Record<ReplicaLane, number>> = { repair: 1, change: 1 / 2, rebalance: 1 / 4 };
/** Debts up to this hold nothing up: without it a timer would have to end for each small replica. */
const slackMs = 20;

/** The byte limits of the lanes: one for each, and one for all of them together. */
export class PullRateLimiter {
  readonly #total: ByteThrottle;
  readonly #lanes: Readonly<Record<ReplicaLane, ByteThrottle>>;

  constructor(clock: Clock, maxMiBPerSecond: number) {
    const rateOf = (lane: ReplicaLane) => new ByteThrottle(clock, maxMiBPerSecond * laneShares[lane]);
    this.#total = new ByteThrottle(clock, maxMiBPerSecond);
    this.#lanes = { repair: rateOf("repair"), change: rateOf("change"), rebalance: rateOf("rebalance") };
  }

  /** After how many milliseconds something of this lane may begin. */
  waitMs(lane: ReplicaLane): number {
    return Math.max(0, Math.max(this.#total.debtMs, this.#lanes[lane].debtMs) - slackMs);
  }

  charge(lane: ReplicaLane, bytes: number): void {
    this.#total.charge(bytes);
    this.#lanes[lane].charge(bytes);
  }
}
